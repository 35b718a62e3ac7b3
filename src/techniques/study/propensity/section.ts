/** The section and the methods sentence of a propensity model. */

import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import type { Propensity } from "../contract/answer.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { type Context, levelClause, levelLabel } from "../presentation/context.ts";
import { describeMeasures, fitSection } from "../presentation/fitSection.ts";
import { fixed } from "../presentation/numbers.ts";
import { sortSiteCoefficients } from "../presentation/siteOrder.ts";
import { partText } from "../presentation/sizes.ts";
import { termLabeler } from "../presentation/termRows.ts";
import type { PropensitySpec } from "../regression/keys.ts";

const ESTIMANDS = {
	ate: "the average treatment effect",
	att: "the average effect on the treated",
	overlap: "the average effect in the overlap population",
};

export const propensityPresentation: KindPresentation<PropensitySpec, Propensity> = {
	title: () => "Propensity weights",
	plainName: () => "propensity model",
	section: (fit, context) =>
		fitSection(fit, context, {
			outcomeClause: levelClause(fit.groups[1]?.group, "treatment"),
			tables: balanceTables(fit, context),
			measures: describeMeasures([["log likelihood", fit.logLikelihood, 1]]),
		}),
	method: ({ formula, estimand }, { spec }) =>
		`estimated propensity scores with the logistic regression ${formula}, derived ${spec.stabilized ? "stabilized " : ""}weights for ${ESTIMANDS[estimand]}, and assessed balance by standardized mean differences`,
	sortSites: sortSiteCoefficients,
};

export const propensityCells: SmallCells<Propensity> = {
	listCounts: (fit) => ({
		groups: fit.groups.map((one) => ({ ...one, by: readTreatment(fit) })),
		events: [],
	}),
	hideFields: () => ({}),
};

function readTreatment({ formula }: Propensity): string {
	return formula.split("~")[0]!.trim();
}

function balanceTables(fit: Propensity, context: Context): PrintedTable[] {
	const { groups, balance } = fit;
	const labelOfTerm = termLabeler(fit, context);
	const treatment = readTreatment(fit);
	return [
		{
			title: "Treatment groups",
			columns: ["Group", "Records", "Effective sample size"],
			rows: groups.map((one) => [
				levelLabel(treatment, one.group, context),
				partText(one.records, context),
				context.size ? partText(one.effectiveRecords, context) : fixed(one.effectiveRecords, 1),
			]),
		},
		{
			title: "Balance: standardized mean differences, treated minus control",
			columns: ["Term", "Before weighting", "After weighting"],
			rows: balance.map(({ term, before, after }) => [labelOfTerm(term), fixed(before, 3), fixed(after, 3)]),
		},
	];
}

/** The analysis `event_rates`. */
import { z } from "zod";
import { buildCellDesign, describeDesignedKind, readCellFormula } from "../cells/design.ts";
import { cellFindings } from "../cells/findings.ts";
import { type AnalysisKind, analysisName } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { invalid } from "../formula/syntax.ts";
import type { Design } from "../formula/types.ts";
import { guardsReveal, usesSite } from "../regression/fitDisclosures.ts";
import { formulaKey, referenceKey } from "../regression/keys.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { type EventRates, estimateEventRates } from "./eventRates.ts";
import { eventRatesCells, eventRatesPresentation } from "./section.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		event_rates: EventRates;
	}
}

const USAGE =
	"Write a formula with the events and at most one grouping variable, as in deaths ~ sex or deaths ~ 1, and set `personTime`.";

const keys = z
	.strictObject({
		kind: z.literal("event_rates").describe("Rates of events per person-time or population, by group."),
		name: analysisName.optional(),
		formula: formulaKey.describe(
			"The events and the groups, such as `deaths ~ sex`, `I(status == 2) ~ site()` or `deaths ~ 1`. The left side is each record's event count or a binary outcome.",
		),
		personTime: z
			.string()
			.min(1)
			.max(400)
			.describe(
				"Each record's time at risk or population: a column, or an expression such as `days / 365.25`.",
			),
		per: z
			.number()
			.min(1e-6)
			.max(1e12)
			.optional()
			.describe(
				"The multiplier of the rates. For example, 1000 gives events per 1,000 units of person-time. The default is 1.",
			),
		reference: referenceKey.optional(),
	})
	.describe("Rates and rate ratios with exact Poisson intervals. Only for exact studies.");

type EventRatesSpec = z.infer<typeof keys>;

export const eventRatesKind: AnalysisKind<EventRatesSpec, EventRates> = {
	...describeDesignedKind(buildDesign, ({ personTime }) => personTime),
	keys,
	exact: (spec, setting) => estimateEventRates(spec, buildDesign(spec, setting), setting),
	findings: cellFindings,
	disclosedAs: discloseAsModel("for rates, each group's events and person-time"),
	reveals: (spec, setting) => [
		...guardsReveal(spec, setting),
		"the number of outcomes that are not counts, the number of negative person-times, and for each group the number of records or persons whose person-time is not 0",
		"for each group, the numbers of records and events, the total person-time, and the numbers of records or persons with and without an event, however few (the answer hides small numbers of events)",
		...(usesSite(spec.formula)
			? [
					"because of site(), all of these for each organization, and how many organizations fail a disclosure guard",
				]
			: []),
	],
	smallCells: eventRatesCells,
	presentation: eventRatesPresentation,
	loadReport: async () => (await import("./report.ts")).eventRatesReport,
};

function buildDesign({ formula, personTime, reference }: EventRatesSpec, setting: StudySetting): Design {
	const parts = readCellFormula(formula, USAGE);
	if (parts.strata[0]) throw invalid(parts.strata[0], `Rates have no strata. ${USAGE}`);

	// As in Surv(), a status of 1 or 2 means 0 or 1 events.
	const options = { offset: personTime, reference };
	const design = buildCellDesign(parts, setting, options);
	const [low, high] = design.response.bounds;
	const isStatus = low === 1 && high === 2 && parts.response.kind === "name";
	return isStatus ? buildCellDesign(parts, setting, { ...options, binary: true }) : design;
}

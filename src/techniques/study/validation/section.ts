/** A validation as tables and a methods sentence. */

import { listText } from "#src/jobs/results/methods.ts";
import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Estimate, Performance, Validation } from "../contract/answer.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import { SITE } from "../formula/columns.ts";
import type { Context, SectionBody } from "../presentation/context.ts";
import { coefficientTable } from "../presentation/fitSection.ts";
import { listModelEvents } from "../presentation/groupCounts.ts";
import { decimalsOf, fixed, NO_VALUE, timeText } from "../presentation/numbers.ts";
import { diagnoseRidge } from "../presentation/ridgeWarning.ts";
import { sortBySite } from "../presentation/siteOrder.ts";
import { countCells, countTitles, modelSentence, modelText } from "../presentation/siteTables.ts";
import { partText } from "../presentation/sizes.ts";
import type { ValidationSpec } from "./keys.ts";
import { MEASURES } from "./performance.ts";

export type Measure = (typeof MEASURES)[number];

export const TITLES: Record<Measure, string> = {
	auc: "AUC",
	concordance: "Concordance",
	rSquared: "R²",
	rmse: "RMSE",
	slope: "Slope",
	intercept: "Intercept",
	observedOverExpected: "Observed / expected",
};
const CALIBRATION: readonly Measure[] = ["slope", "intercept", "observedOverExpected"];
const APPARENT = "Apparent";
export const POOLED = "Cross-validated";

export interface Labeled {
	readonly label: string;
	readonly performance: Performance;
}

export const validationPresentation: KindPresentation<ValidationSpec, Validation> = {
	title: () => "Validation",
	plainName: () => "validated model",
	section: validationSection,
	method: validationText,
	diagnose: diagnoseRidge,
	sortSites: (result, context) => ({ ...result, sites: sortBySite(result.sites, context) }),
};

export const validationCells: SmallCells<Validation> = {
	listCounts: (result) => ({
		groups: result.sites.flatMap(({ site, performance }) =>
			performance ? { ...performance, by: SITE, group: site } : [],
		),
		events: listModelEvents(result),
		externalRecords: sumOf(
			result.sites.map((one) => ("excluded" in one ? (one.performance?.records ?? 0) : 0)),
		),
	}),
	hideFields: () => ({}),
};

/** The apparent performance, the cross-validated one, and that of each site. */
export function performancesOf(
	{ apparent, crossValidated, sites }: Validation,
	nameOf: Context["nameOf"],
	mark = " (external)",
): Labeled[] {
	return [
		{ label: APPARENT, performance: apparent },
		...(crossValidated ? [{ label: POOLED, performance: crossValidated }] : []),
		...sites.flatMap((one) =>
			"performance" in one && one.performance
				? [{ label: nameOf(one.site) + ("excluded" in one ? mark : ""), performance: one.performance }]
				: [],
		),
	];
}

function validationSection(result: Validation, context: Context): SectionBody {
	const all = performancesOf(result, context.nameOf);
	const measures = MEASURES.filter((measure) => all.some(({ performance }) => performance[measure]));
	const hasInterval = (measure: Measure) =>
		all.some(({ performance }) => typeof performance[measure]?.lower === "number");
	const tableOf = (title: string, shown: readonly Measure[], hasCounts: boolean): PrintedTable => ({
		title: shown.some(hasInterval) ? `${title} (95% CI)` : title,
		columns: ["Predictions", ...(hasCounts ? countTitles(result) : []), ...shown.map((one) => TITLES[one])],
		rows: all.map(({ label, performance }) => [
			label,
			...(hasCounts ? countCells(performance, context) : []),
			...shown.map((measure) =>
				measureText(
					performance[measure],
					all.map((one) => one.performance[measure]),
				),
			),
		]),
		indented: [...all.keys()].slice(result.crossValidated ? 2 : all.length),
	});
	return {
		summary: [
			modelSentence(result),
			...(result.model === "cox" ? [`It predicts the risk by time ${timeText(context.spec.horizon!)}.`] : []),
		],
		tables: [
			tableOf(
				"Discrimination",
				measures.filter((one) => !CALIBRATION.includes(one)),
				true,
			),
			tableOf(
				"Calibration",
				measures.filter((one) => CALIBRATION.includes(one)),
				false,
			),
			groupsTable(all[result.crossValidated ? 1 : 0]!, context),
			coefficientTable({ ...result.fit, ...(result.splines && { splines: result.splines }) }, context),
			...unvalidatedTables(result, context),
		],
		notes: notesOf(result),
	};
}

function groupsTable({ label, performance }: Labeled, context: Context): PrintedTable {
	const column = performance.calibration.map(({ observed }) => observed);
	return {
		title: `${label} calibration by group of predictions`,
		columns: ["Group", "Records", "Predicted", "Observed (95% CI)"],
		rows: performance.calibration.map(({ records, predicted, observed }, at) => [
			String(at + 1),
			partText(records, context),
			fixed(predicted, chooseDecimals(column)),
			measureText(observed, column),
		]),
	};
}

function unvalidatedTables({ sites }: Validation, { nameOf }: Context): PrintedTable[] {
	const rows = sites.flatMap((one) => {
		if ("excluded" in one)
			return [
				[
					nameOf(one.site),
					`${one.performance ? "In no fit, but tests the others' model" : "Excluded"}. ${describeFinding(one.excluded)}`,
				],
			];
		return one.withheld === undefined
			? []
			: [[nameOf(one.site), `Not left out. ${describeFinding(one.withheld)}`]];
	});
	return rows.length === 0 ? [] : [{ title: "Sites", columns: ["Site", "Status"], rows }];
}

function isExternal(site: Validation["sites"][number]): boolean {
	return "excluded" in site && site.performance !== undefined;
}

function notesOf({
	model,
	apparent,
	crossValidated,
	logBaselineHazard,
	sites,
	records,
	persons = records,
	metrics,
}: Validation): string[] {
	const notes = [
		"The apparent performance is measured on the records that were used to fit the model, so it is optimistic.",
		crossValidated &&
			"Each site's row shows how the model fitted to the other sites performs on that site's records. The cross-validated row pools those predictions. Intervals treat the models as fixed.",
		sites.some(isExternal) &&
			"An external site is not included in any fit or pooled row. Its row shows how the model fitted to all included sites performs on its records.",
		model === "binomial" &&
			"An AUC over several sites is approximate, because it comes from a histogram of the predictions.",
		model === "cox" &&
			`The predicted risk is 1 - exp(-exp(${fixed(logBaselineHazard, 4)} + linear predictor)). The concordance compares records within a site.`,
		model === "cox" &&
			!apparent.concordance &&
			"The concordance is available only if every site that it covers loads its records into memory instead of streaming them.",
		persons < records &&
			(metrics
				? "Each record has the same weight, and the intervals are clustered by person."
				: "Where persons have several records, only slopes and intercepts have intervals, which are clustered by person."),
	];
	return notes.filter((note) => typeof note === "string");
}

/** @param column the measures that it is shown with, which all get the same decimals */
export function measureText(measure: Estimate | undefined, column = [measure]): string {
	if (measure === undefined) return NO_VALUE;
	const [estimate, lower, upper] = [measure.estimate, measure.lower, measure.upper].map((value) =>
		fixed(value, chooseDecimals(column)),
	);
	return measure.lower === null ? estimate! : `${estimate} (${lower} to ${upper})`;
}

function chooseDecimals(column: readonly (Estimate | undefined)[]): number {
	return Math.max(...column.flatMap((measure) => (measure ? decimalsFor(measure) : [])));
}

function decimalsFor({ estimate, lower, upper }: Estimate): number {
	return lower === null || upper === null ? decimalsOf(estimate, 3) : decimalsOf(upper - lower, 2);
}

const ASSESSED = {
	binomial: [
		"the AUC with DeLong's interval (approximated from a histogram of the predictions when over several organizations)",
		"the calibration slope and intercept",
		"the ratio of observed to expected events",
	],
	cox: [
		"Harrell's concordance within organizations",
		"the calibration slope",
		"the ratio of observed to expected risk at that time (observed with inverse-probability-of-censoring weights from each organization's Kaplan-Meier curve, and predicted from the event-weighted mean of the organizations' log Breslow baseline hazards)",
	],
	other: ["R²", "the root mean squared error", "the calibration slope and intercept"],
};

function validationText(result: Validation, { spec }: Context): string {
	const { model, sites } = result;
	const included = sites.filter((one) => !("excluded" in one)).length;
	const external = sites.filter(isExternal).length;
	const leftOut = sites.filter((one) => "performance" in one).length - external;
	const externally =
		external === 0
			? ""
			: `, and externally at ${external} of the organizations that were not included in any fit`;
	const details = [
		...(model === "cox" ? [`stratified by organization with follow-up censored at ${spec.horizon}`] : []),
		...(spec.offset === undefined ? [] : [`with the offset ${spec.offset}`]),
		...(spec.ridge ? [`with a ridge penalty of ${spec.ridge}`] : []),
	];
	const measures = ASSESSED[model === "binomial" || model === "cox" ? model : "other"];
	const crossValidation =
		leftOut === 0
			? ""
			: ` and by internal-external cross-validation, leaving out each of ${leftOut} organizations in turn`;
	return `fitted ${modelText(result)} to the records of ${included} of ${sites.length} organizations${details.map((one) => `, ${one}`).join("")}, and assessed ${listText([...measures, "calibration in up to ten groups of predictions"])}, on the same records${crossValidation}${externally}`;
}

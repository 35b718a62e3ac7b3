/** A validation as tables, curves, a methods sentence and tidy rows. */
import { type Figure, pagedFigures } from "../../../charts/figure.ts";
import { type ForestRow, forestPlots } from "../../../charts/forestPlot.ts";
import { qualityCurves } from "../../../charts/qualityCurves.ts";
import { listText } from "../../../jobs/results/methods.ts";
import type { PrintedTable } from "../../../jobs/results/presentation.ts";
import type { Estimate, Performance, Validation } from "../contract/answer.ts";
import type { Context, SectionBody } from "../presentation/context.ts";
import { fitSection } from "../presentation/fitSection.ts";
import { decimalsOf, fixed, NO_VALUE, timeText } from "../presentation/numbers.ts";
import {
	countCells,
	countTitles,
	forestPlace,
	modelSentence,
	modelText,
	siteRows,
} from "../presentation/siteTables.ts";
import { partText } from "../presentation/sizes.ts";
import { MEASURES } from "./performance.ts";

type Measure = (typeof MEASURES)[number];

const TITLES: Record<Measure, string> = {
	auc: "AUC",
	concordance: "Concordance",
	rSquared: "R²",
	rmse: "RMSE",
	slope: "Slope",
	intercept: "Intercept",
	observedOverExpected: "Observed / expected",
};
const CALIBRATION: readonly Measure[] = ["slope", "intercept", "observedOverExpected"];
/** The value of a model that guesses, or of one that is calibrated. */
const NEUTRAL: Partial<Record<Measure, number>> = { auc: 0.5, concordance: 0.5, slope: 1 };
const [APPARENT, POOLED] = ["Apparent", "Cross-validated"];

interface Labeled {
	readonly label: string;
	readonly performance: Performance;
}

/** The apparent performance, the cross-validated one, and that of each site. */
function performancesOf(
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

export function validationSection(result: Validation, context: Context): SectionBody {
	const all = performancesOf(result, context.nameOf);
	const measures = MEASURES.filter((measure) => all.some(({ performance }) => performance[measure]));
	const tableOf = (title: string, shown: readonly Measure[], hasCounts: boolean): PrintedTable => ({
		title,
		columns: ["Predictions", ...(hasCounts ? countTitles(result) : []), ...shown.map((one) => TITLES[one])],
		rows: all.map(({ label, performance }) => [
			label,
			...(hasCounts ? countCells(performance, context) : []),
			...shown.map((measure) => measureText(performance[measure])),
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
				"Discrimination (95% CI)",
				measures.filter((one) => !CALIBRATION.includes(one)),
				true,
			),
			tableOf(
				"Calibration (95% CI)",
				measures.filter((one) => CALIBRATION.includes(one)),
				false,
			),
			groupsTable(all[result.crossValidated ? 1 : 0]!, context),
			...fitSection({ ...result.fit, ...(result.splines && { splines: result.splines }) }, context).tables,
			...unvalidatedTables(result, context),
		],
		notes: notesOf(result),
	};
}

function groupsTable({ label, performance }: Labeled, context: Context): PrintedTable {
	return {
		title: `${label} calibration by group of predictions`,
		columns: ["Group", "Records", "Predicted", "Observed (95% CI)"],
		rows: performance.calibration.map(({ records, predicted, observed }, at) => [
			String(at + 1),
			partText(records, context),
			fixed(predicted, decimalsFor(observed)),
			measureText(observed),
		]),
	};
}

function unvalidatedTables({ sites }: Validation, { nameOf }: Context): PrintedTable[] {
	const rows = sites.flatMap((one) => {
		if ("excluded" in one)
			return [
				[
					nameOf(one.site),
					`${one.performance ? "In no fit, but tests the others' model" : "Excluded"}. ${one.excluded.reason}`,
				],
			];
		return one.withheld === undefined ? [] : [[nameOf(one.site), `Not left out. ${one.withheld}`]];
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
}: Validation): string[] {
	const notes = [
		"The apparent performance is that on the records that the model was fitted to, so it is optimistic.",
		crossValidated &&
			"Each site's row measures the model of the other sites on its records. The cross-validated row pools those predictions. Intervals treat the models as fixed.",
		sites.some(isExternal) &&
			"An external site is in no fit and in no pooled row. Its row measures the model of all fitted sites on its records.",
		model === "binomial" &&
			"An AUC over several sites is approximate, because it comes from a histogram of the predictions.",
		model === "cox" &&
			`The predicted risk is 1 - exp(-exp(${fixed(logBaselineHazard, 4)} + linear predictor)). The concordance compares records within a site.`,
		model === "cox" && !apparent.concordance && "A concordance needs each of its sites' records in memory.",
		persons < records &&
			"Where persons have several records, only slopes and intercepts have intervals, which are clustered by person.",
	];
	return notes.filter((note) => typeof note === "string");
}

function measureText(measure: Estimate | undefined): string {
	if (measure === undefined) return NO_VALUE;
	const [estimate, lower, upper] = [measure.estimate, measure.lower, measure.upper].map((value) =>
		fixed(value, decimalsFor(measure)),
	);
	return measure.lower === null ? estimate! : `${estimate} (${lower} to ${upper})`;
}

function decimalsFor({ estimate, lower, upper }: Estimate): number {
	return lower === null || upper === null ? decimalsOf(estimate, 3) : decimalsOf(upper - lower, 2);
}

export function validationFigures(result: Validation, context: Context): Figure[] {
	const all = performancesOf(result, context.nameOf);
	const pooled = all.slice(0, result.crossValidated ? 2 : 1);
	const sites = all.slice(pooled.length);
	return [
		...pooled.map(({ label, performance }) =>
			curvesFigure(`${label} performance`, performance, result, context),
		),
		...MEASURES.flatMap((measure) => siteForest(measure, sites, result.crossValidated, context)),
		...sites
			.filter(({ performance }) => performance.calibration.length > 1)
			.map(({ label, performance }) =>
				curvesFigure(`Calibration at ${label} of the other sites' model`, performance, result, context),
			),
	];
}

function curvesFigure(
	title: string,
	{ roc, auc, calibration }: Performance,
	{ model }: Validation,
	{ spec }: Context,
): Figure {
	const isOutcome = model === "gaussian";
	const quantity = isOutcome ? "mean" : `risk${model === "cox" ? ` by time ${timeText(spec.horizon!)}` : ""}`;
	const points = calibration.flatMap(({ predicted, observed }) =>
		observed.estimate === null
			? []
			: [{ predicted, observed: observed.estimate, interval: forestPlace(observed).interval }],
	);
	return {
		title,
		caption: `${roc ? "The ROC curve is approximate, and that of a model that guesses is the diagonal. " : ""}Each dot is a group of records with similar predictions, and a bar its 95% interval. A calibrated model follows the diagonal.`,
		svg: qualityCurves({
			roc: roc && { points: roc, note: `AUC ${measureText(auc)}` },
			calibration: {
				points,
				isOutcome,
				predictedTitle: `Predicted ${quantity}`,
				observedTitle: `Observed ${quantity}`,
			},
		}),
	};
}

function siteForest(
	measure: Measure,
	sites: readonly Labeled[],
	pooled: Performance | undefined,
	context: Context,
): Figure[] {
	const neutral = NEUTRAL[measure];
	if (neutral === undefined || !sites.some(({ performance }) => performance[measure])) return [];
	const rowOf = ({ label, performance }: Labeled, role: ForestRow["role"]): ForestRow => ({
		label,
		role,
		...(performance[measure] && forestPlace(performance[measure])),
		effectText: measureText(performance[measure]),
		pText: partText(performance.records, context),
	});
	const rows = [
		...sites.map((one) => rowOf(one, "single")),
		...(pooled ? [rowOf({ label: POOLED, performance: pooled }, "pooled")] : []),
	];
	const effect = measure === "slope" ? "Calibration slope" : TITLES[measure];
	const caption = `Each site's records were predicted by the model of the other sites. Lines and the diamond are 95% intervals. The dashed line is a model that ${measure === "slope" ? "is calibrated" : "guesses"}.`;
	const pages = forestPlots({ effect, isRatio: false, rows, neutral, titles: ["Site left out", "Records"] });
	return pagedFigures(`${effect} by site left out`, caption, pages);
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

export function validationText(result: Validation, { spec }: Context): string {
	const { model, sites } = result;
	const included = sites.filter((one) => !("excluded" in one)).length;
	const external = sites.filter(isExternal).length;
	const leftOut = sites.filter((one) => "performance" in one).length - external;
	const externally =
		external === 0 ? "" : `, and externally at ${external} of the organizations that were in no fit`;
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

/** A row's `group` is `Apparent`, `Cross-validated` or a site. Its `level` numbers a calibration group or a point of the ROC curve. */
export function validationRows(result: Validation) {
	const { logBaselineHazard, sites } = result;
	return [
		...(logBaselineHazard === undefined
			? []
			: [{ quantity: "logBaselineHazard", estimate: logBaselineHazard }]),
		...performancesOf(result, String, "").flatMap(({ label: group, performance }) => [
			...siteRows(performance, group),
			...MEASURES.flatMap((quantity) =>
				performance[quantity] ? [{ quantity, group, ...performance[quantity] }] : [],
			),
			...performance.calibration.flatMap(({ records, predicted, observed }, at) => [
				{ quantity: "calibrationRecords", group, level: at + 1, estimate: records },
				{ quantity: "predicted", group, level: at + 1, estimate: predicted },
				{ quantity: "observed", group, level: at + 1, ...observed },
			]),
			...(performance.roc ?? []).flatMap(([falsePositives, truePositives], at) => [
				{ quantity: "falsePositiveRate", group, level: at + 1, estimate: falsePositives },
				{ quantity: "truePositiveRate", group, level: at + 1, estimate: truePositives },
			]),
		]),
		...sites.flatMap((one) => {
			if ("excluded" in one) return siteRows(one, one.site);
			return one.withheld === undefined
				? []
				: [{ quantity: "withheld", group: one.site, note: one.withheld }];
		}),
	];
}

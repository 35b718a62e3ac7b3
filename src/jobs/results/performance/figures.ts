/** A model's performance as figures, for the dashboard, model cards and reports. */
import { drawDecisionCurve } from "#src/charts/decisionCurve.ts";
import { type Figure, type Point, pagedFigures } from "#src/charts/figure.ts";
import { type ForestRow, forestPlots } from "#src/charts/forestPlot.ts";
import { type CalibrationCurve, drawCalibrationCurves, qualityCurves } from "#src/charts/qualityCurves.ts";
import { capitalized } from "../presentation.ts";
import {
	chooseColumnDecimals,
	countsOnlyPersons,
	formatEstimate,
	getInterval,
	listLeadingMeasures,
	MEASURE_LABELS,
	nameClasses,
	type ShownPart,
	type ShownPerformance,
	type ShownPoint,
} from "./shown.ts";

/** The value of a model that guesses, or of one that is calibrated. */
const NEUTRAL = { concordance: 0.5, auc: 0.5, r2: 0, calibrationIntercept: 0, calibrationSlope: 1 } as const;
/** With fewer points between its ends, a line would misrepresent the ROC curve. */
const MIN_ROC_POINTS = 4;
const DOTS =
	"Each dot is a group of records with similar predictions, and each bar is its 95% interval. A calibrated model follows the diagonal.";

/** Returns every figure for which there are enough points. */
export function drawPerformance(shown: ShownPerformance): Figure[] {
	const { horizons = [], groups = [], sites = [] } = shown;
	const atHorizons = horizons.map(({ time, calibration }) =>
		buildCurve(calibration, "risk", `At time ${time}`),
	);
	const ofClasses = nameClasses(shown).map(({ name, calibration }) =>
		buildCurve(calibration, "probability", name),
	);
	return [
		...drawOverall(shown),
		...drawInPairs(
			"Calibration at each horizon",
			`${DOTS} The observed risks are Kaplan-Meier estimates.`,
			atHorizons,
		),
		...drawInPairs("Calibration of each class", DOTS, ofClasses),
		...drawDecisions(shown),
		...drawForests(shown, groups, "subgroup"),
		...drawForests(shown, sites, "site"),
	];
}

function buildCurve(
	groups: readonly ShownPoint[] | undefined,
	quantity: "probability" | "risk" | "mean",
	title: string,
): CalibrationCurve | undefined {
	const points = (groups ?? []).flatMap(({ predicted, observed }) =>
		observed ? [{ predicted, observed: observed.value, interval: getInterval(observed) }] : [],
	);
	if (points.length < 2) return undefined;
	return {
		points,
		title,
		isOutcome: quantity === "mean",
		predictedTitle: `Predicted ${quantity}`,
		observedTitle: `Observed ${quantity === "probability" ? "proportion" : quantity}`,
	};
}

function drawOverall(shown: ShownPerformance): Figure[] {
	const { auc, r2, meanAbsoluteError, rootMeanSquaredError } = shown.measures;
	if (r2 ?? meanAbsoluteError ?? rootMeanSquaredError) {
		const curve = buildCurve(shown.calibration, "mean", "Observed against predicted");
		return drawInPairs("Observed against predicted values", DOTS, [curve]);
	}

	const calibration = buildCurve(shown.calibration, "probability", "Calibration");
	const points = shown.roc ?? traceRoc(shown);
	if (auc === undefined || points === undefined) return drawInPairs("Calibration", DOTS, [calibration]);
	const lines =
		"The ROC curve joins a limited number of thresholds with straight lines, so its area can differ from the AUC.";
	return [
		{
			title: calibration ? "Discrimination and calibration" : "Discrimination",
			caption: calibration ? `${lines} ${DOTS}` : lines,
			svg: qualityCurves({ roc: { points, note: `AUC ${formatEstimate(auc)}` }, calibration }),
		},
	];
}

/** Returns the points of the ROC curve that the thresholds and the groups of the calibration curve give. */
function traceRoc(shown: ShownPerformance): Point[] | undefined {
	const ofThresholds = (shown.thresholds ?? []).flatMap(({ sensitivity, specificity }): Point[] =>
		sensitivity && specificity ? [[1 - specificity.value, sensitivity.value]] : [],
	);
	const ofGroups = traceGroups(shown);
	// Noise or withheld groups can make the two sets disagree.
	for (const inner of [[...ofThresholds, ...ofGroups], ofThresholds]) {
		const points = inner
			.map(([x, y]): Point => [Number(x.toFixed(6)), Number(y.toFixed(6))])
			.sort((one, other) => one[0] - other[0] || one[1] - other[1]);
		const curve: Point[] = [[0, 0], ...points, [1, 1]];
		const rises = curve.every(([x, y], at) => at === 0 || (x >= curve[at - 1]![0] && y >= curve[at - 1]![1]));
		if (rises && new Set(points.map(String)).size >= MIN_ROC_POINTS) return curve;
	}
	return undefined;
}

/** The boundary between two groups of the calibration curve is a threshold, if no group is missing. */
function traceGroups({ calibration = [], measures }: ShownPerformance): Point[] {
	let [cases, controls] = [0, 0];
	const above: Point[] = [];
	for (const { records, observed } of calibration.toReversed()) {
		if (typeof records !== "number" || observed === undefined) return [];
		cases += records * observed.value;
		controls += records * (1 - observed.value);
		above.push([controls, cases]);
	}
	const share = measures.meanObserved?.value ?? 0;
	const isComplete = cases > 0 && controls > 0 && Math.abs(cases / (cases + controls) - share) < 0.02 * share;
	return isComplete ? above.slice(0, -1).map(([x, y]) => [x / controls, y / cases]) : [];
}

function drawInPairs(
	title: string,
	caption: string,
	all: readonly (CalibrationCurve | undefined)[],
): Figure[] {
	const curves = all.filter((curve) => curve !== undefined);
	const pages = Array.from({ length: Math.ceil(curves.length / 2) }, (_, page) =>
		drawCalibrationCurves(curves.slice(2 * page, 2 * page + 2)),
	);
	return pagedFigures(title, caption, pages);
}

function drawDecisions({ decisionCurve = [], comparison }: ShownPerformance): Figure[] {
	const others = new Map(comparison?.decisionCurve?.map(({ threshold, other }) => [threshold, other]));
	// Above the highest prediction nobody is treated, and the curve stays at 0.
	const lastUsed = decisionCurve.findLastIndex(
		({ threshold, netBenefit }) => netBenefit.value !== 0 || others.get(threshold),
	);
	const points = decisionCurve.slice(0, lastUsed + 2).map(({ threshold, netBenefit, treatAll }) => ({
		threshold,
		model: netBenefit.value,
		interval: getInterval(netBenefit),
		treatAll,
		other: others.get(threshold),
	}));
	if (points.length < 2) return [];
	const caption =
		"Net benefit is the share of true positives, less the share of false positives weighted by the odds of the threshold. The model is useful at thresholds where its curve is above the other lines. The band is the curve's 95% interval.";
	return [{ title: "Decision curve", caption, svg: drawDecisionCurve(points) }];
}

/** Draws one forest plot of discrimination, and one of calibration. The tables have the other measures. */
function drawForests(shown: ShownPerformance, parts: readonly ShownPart[], noun: string): Figure[] {
	const names = listLeadingMeasures(parts).filter((name) => name !== "calibrationSlope");
	return names.flatMap((name) => {
		if (parts.filter(({ measures }) => measures?.[name]).length < 2) return [];
		const decimals = chooseColumnDecimals(parts.map(({ measures }) => measures?.[name]));
		const buildRow = (part: ShownPart, role: ForestRow["role"]): ForestRow => {
			const estimate = part.measures?.[name];
			const missing = part.withheld === undefined ? "not estimable" : "withheld";
			const { records } = part;
			return {
				label: part.name,
				role,
				estimate: estimate?.value,
				interval: estimate && getInterval(estimate),
				effectText: estimate ? formatEstimate(estimate, decimals) : missing,
				pText: String(typeof records === "number" ? Math.round(records) : (records ?? "")),
			};
		};
		const rows = [
			...parts.map((part) => buildRow(part, "single")),
			buildRow({ ...shown, name: `All records${shown.capText ?? ""}` }, "pooled"),
		];
		const label = capitalized(MEASURE_LABELS[name]);
		const isCalibration = name === "calibrationIntercept";
		const pages = forestPlots({
			effect: isCalibration ? "Intercept" : label,
			isRatio: false,
			rows,
			neutral: NEUTRAL[name],
			titles: [capitalized(noun), countsOnlyPersons(shown) ? "Persons" : "Records"],
		});
		const caption = `Lines and the diamond are 95% intervals. The dashed line marks a model that ${isCalibration ? "is calibrated" : "guesses"}.`;
		return pagedFigures(`${label} by ${noun}`, caption, pages);
	});
}

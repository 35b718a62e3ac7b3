/** Turns each measurement of a model's performance into a part of its card or report. */

import { listText } from "#src/jobs/results/methods.ts";
import { drawPerformance } from "#src/jobs/results/performance/figures.ts";
import { explainPerformance } from "#src/jobs/results/performance/notes.ts";
import {
	formatEstimate,
	listLeadingMeasures,
	MEASURE_LABELS,
	type ShownPerformance,
} from "#src/jobs/results/performance/shown.ts";
import { listSpreads, printPerformance } from "#src/jobs/results/performance/tables.ts";
import { capitalized } from "#src/jobs/results/presentation.ts";
import type { CardEvaluation, ModelCardFacts } from "#src/learning/formats/modelCard.ts";
import { USUAL_THRESHOLDS } from "#src/learning/performance/localPlan.ts";
import { MAX_TALLY_THRESHOLDS } from "#src/learning/performance/noised/releasedTallies.ts";
import {
	findPositiveClass,
	listCalibrationRows,
	type ShownLabel,
} from "#src/techniques/training/evaluation/qualityText.ts";
import { qualityFigure } from "../qualityFigure.ts";
import type { ModelMetrics } from "../records.ts";

/** A card leaves the federation with its model. A report stays with the person who asked for it. */
export type Audience = "card" | "report";

export const UNNAMED_SITE = "one center";

interface Measurement
	extends Pick<CardEvaluation, "kind" | "title" | "summary">,
		Partial<
			Pick<
				CardEvaluation,
				"warnings" | "notes" | "isInternal" | "job" | "caption" | "protection" | "hasNoise"
			>
		> {
	readonly shown?: ShownPerformance | undefined;
	/** With two classes, the one whose probability is measured. */
	readonly positiveClass?: string | undefined;
}

/** A table or a figure may be copied out of the document, so its title says which evaluation it shows. */
const CAPTIONS = {
	test: "on the test set",
	leftOut: "with each site left out",
	federation: "in the federated validation",
	own: "on this organization's records",
} as const;

function drawFigures(shown: ShownPerformance, caption: string): CardEvaluation["figures"] {
	return drawPerformance(shown).map((figure) => ({
		...figure,
		title: `${figure.title}, ${caption}`,
	}));
}

/** A card has the spread between sites, but does not say how each one fared. */
export function presentMeasurement(
	{ shown, warnings = [], notes = [], hasNoise = false, positiveClass, ...measurement }: Measurement,
	audience: Audience,
): CardEvaluation {
	const { caption = CAPTIONS[measurement.kind] } = measurement;
	if (shown === undefined) return { ...measurement, caption, warnings, notes, tables: [], figures: [] };

	const hidesSites = audience === "card";
	const visible = hidesSites ? { ...shown, sites: [] } : shown;
	const unnamed = shown.sites?.map((site) => ({ ...site, name: UNNAMED_SITE }));
	return {
		...measurement,
		caption,
		hasNoise,
		warnings,
		headline: writeHeadline(shown, positiveClass),
		tables: printPerformance(shown, { isBrief: true, hidesSites }),
		notes: [...notes, ...explainPerformance(hidesSites ? { ...shown, sites: unnamed } : shown)],
		figures: drawFigures(visible, caption),
		hasSubgroups: listLeadingMeasures(shown.groups ?? []).length > 0,
		hasSites: listSpreads(shown).length > 0,
	};
}

/** The intercept of the other class has the opposite sign, so its label names the class. */
function nameInterceptClass(measure: string, className: string | undefined): string {
	const needsClass = measure === MEASURE_LABELS.calibrationIntercept && className !== undefined;
	return needsClass ? `${measure} for "${className}"` : measure;
}

function writeHeadline(
	{ measures, horizons = [], capText = "" }: ShownPerformance,
	positiveClass: string | undefined,
): string | undefined {
	const list = (own: ShownPerformance["measures"]) =>
		listLeadingMeasures([{ name: "", measures: own }]).map(
			(name) => `${nameInterceptClass(MEASURE_LABELS[name], positiveClass)} ${formatEstimate(own[name]!)}`,
		);
	const last = horizons.findLast((horizon) => list(horizon.measures).length > 0);
	const parts = [
		listText(list(measures)) + capText,
		last && `at time ${last.time}, ${listText(list(last.measures))}`,
	];
	return parts.filter(Boolean).join("; ") || undefined;
}

/** Presents the metrics that a training's last round measured. Its first table is the one that `althing train` prints. */
export function presentTestMetrics(
	{ quality, metricNotes = [] }: ModelCardFacts,
	metrics: ModelMetrics,
	label: ShownLabel,
): CardEvaluation[] {
	if (quality === undefined) return [];
	const { rows, warnings } = quality;
	const thresholds = metrics.tooNoisy ? [] : (metrics.thresholds ?? []);
	const decisions = { measures: {}, thresholds, decisionCurve: thresholds };
	const leading = [...rows.slice(0, 1), ...listCalibrationRows(metrics)];
	const positiveClass = findPositiveClass(label);
	const figure = qualityFigure(metrics, label);
	return [
		{
			kind: "test",
			title: "Performance on the test set",
			caption: CAPTIONS.test,
			headline: listText(
				leading.map(({ measure, model }) => `${nameInterceptClass(measure, positiveClass)} ${model}`),
			),
			summary: metricNotes,
			warnings,
			tables: [
				{
					title: "Performance",
					columns: ["Metric", "Value (95 % interval)", "Baseline"],
					rows: rows.map(({ measure, model, baseline = "none" }) => [
						capitalized(nameInterceptClass(measure, positiveClass)),
						model,
						baseline,
					]),
				},
				...printPerformance(decisions, { isBrief: true }),
			],
			notes:
				thresholds.length > 0
					? [
							`The thresholds and the decision curve refer to the probability of "${label.classes?.[1]}".`,
							...explainOmittedThresholds(thresholds),
						]
					: [],
			figures: [...(figure ? [figure] : []), ...drawFigures(decisions, CAPTIONS.test)],
		},
	];
}

/** Names the usual thresholds that `measureKnotHistograms` has left out. The metrics do not record which rule applied. */
function explainOmittedThresholds(rows: readonly { readonly threshold: number }[]): string[] {
	const omitted = USUAL_THRESHOLDS.filter((usual) => !rows.some(({ threshold }) => threshold === usual));
	return [
		`The table omits the thresholds ${listText(omitted.map(String))}, because a private training reports at most ${MAX_TALLY_THRESHOLDS} thresholds, spread over the range of its predictions, and only those that have enough records on each side to be measured with noise.`,
		"To measure other thresholds on your own records, run althing model evaluate with --thresholds.",
	];
}

/** Turns each measurement of a model's performance into a part of its card or report. */
import { listText } from "../../../src/jobs/results/methods.ts";
import { drawPerformance } from "../../../src/jobs/results/performance/figures.ts";
import { explainPerformance } from "../../../src/jobs/results/performance/notes.ts";
import {
	formatEstimate,
	listLeadingMeasures,
	MEASURE_LABELS,
	type ShownPerformance,
} from "../../../src/jobs/results/performance/shown.ts";
import { listSpreads, printPerformance } from "../../../src/jobs/results/performance/tables.ts";
import { capitalized } from "../../../src/jobs/results/presentation.ts";
import type { CardEvaluation, ModelCardFacts } from "../../../src/learning/formats/modelCard.ts";

/** A card leaves the federation with its model. A report stays with the person who asked for it. */
export type Audience = "card" | "report";

export type Measurement = Pick<CardEvaluation, "kind" | "title" | "summary"> &
	Partial<Pick<CardEvaluation, "warnings" | "notes">> & { readonly shown?: ShownPerformance | undefined };

export const TEST_TITLE = "Performance on the test set";

/** A card has the spread between sites, but does not say how each one fared. */
export function presentMeasurement(
	{ shown, warnings = [], notes = [], ...measurement }: Measurement,
	audience: Audience,
): CardEvaluation {
	if (shown === undefined) return { ...measurement, warnings, notes, tables: [], figures: [] };

	const hidesSites = audience === "card";
	const visible = hidesSites ? { ...shown, sites: [] } : shown;
	const unnamed = shown.sites?.map(({ measures, horizons }) => ({ name: "", measures, horizons }));
	return {
		...measurement,
		warnings,
		headline: writeHeadline(shown),
		tables: printPerformance(shown, { isBrief: true, hidesSites }),
		notes: [...notes, ...explainPerformance(hidesSites ? { ...shown, sites: unnamed } : shown)],
		figures: drawPerformance(visible),
		hasSubgroups: listLeadingMeasures(shown.groups ?? []).length > 0,
		hasSites: listSpreads(shown).length > 0,
	};
}

function writeHeadline({ measures, horizons = [] }: ShownPerformance): string | undefined {
	const list = (own: ShownPerformance["measures"]) =>
		listLeadingMeasures([{ name: "", measures: own }]).map(
			(name) => `${MEASURE_LABELS[name]} ${formatEstimate(own[name]!)}`,
		);
	const last = horizons.findLast((horizon) => list(horizon.measures).length > 0);
	const parts = [listText(list(measures)), last && `at time ${last.time}, ${listText(list(last.measures))}`];
	return parts.filter(Boolean).join("; ") || undefined;
}

/**
 * Presents the metrics that a training's last round measured. Its first table is the one that `althing train` prints.
 * @param shown the same metrics, for the tables and figures that it lacks
 */
export function presentTestMetrics(
	{ quality, metricNotes = [] }: Pick<ModelCardFacts, "quality" | "metricNotes">,
	{
		figure,
		shown,
	}: {
		readonly figure: CardEvaluation["figures"][number] | undefined;
		readonly shown: ShownPerformance | undefined;
	},
): CardEvaluation[] {
	if (quality === undefined) return [];
	const rows = quality.rows.map(({ measure, model, baseline = "none" }) => [
		capitalized(measure),
		model,
		baseline,
	]);
	const others = { measures: {}, thresholds: shown?.thresholds, decisionCurve: shown?.decisionCurve };
	const leading = quality.rows.slice(0, 1).map(({ measure, model }) => `${measure} ${model}`);
	const { calibrationIntercept, calibrationSlope } = shown?.measures ?? {};
	const calibration = writeHeadline({ measures: { calibrationIntercept, calibrationSlope } });
	return [
		{
			kind: "test",
			title: TEST_TITLE,
			headline: [...leading, calibration].filter(Boolean).join(", "),
			summary: metricNotes,
			warnings: quality.warnings,
			tables: [
				{ title: "Performance", columns: ["Metric", "Value (95 % interval)", "Baseline"], rows },
				...printPerformance(others, { isBrief: true }),
			],
			notes: [],
			figures: [...(figure ? [figure] : []), ...drawPerformance(others)],
		},
	];
}

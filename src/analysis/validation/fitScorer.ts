/** Scores rows with a study's fit, as `model predict` does, and reads the response of its formula. */
import { evaluate } from "../../data/expressions/evaluate.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import type { ScoredRows } from "../../learning/performance/localRows.ts";
import type { Frame } from "../../techniques/study/formula/types.ts";
import { buildFitModel, type FitModel, type StudyFit } from "../../techniques/study/models/fitModel.ts";
import { describeOutputs, type FitOutputs, predictFit } from "../../techniques/study/models/outputs.ts";
import { studyTable } from "../../techniques/study/rounds/studyTable.ts";
import { censored } from "../../techniques/study/survival/timeGrid.ts";
import { type Block, joinColumns, type PredictionTask, type Scorer } from "./scorer.ts";

const UNWEIGHTED = "The metrics do not use the analysis's weights.";
const ALL_ROWS = "The analysis kept one row of each person, but the metrics use all of them.";
const INTERVALS =
	"The model was fitted to start-stop data, so there are no metrics at horizons. The concordance compares the rows that are at risk at each event.";
const NO_BASELINE = "The fit has no baseline hazard, so there are no metrics at horizons.";
const ACROSS_STRATA =
	"The concordance also compares rows of different strata, so it differs from that of R's `coxph`.";

/** @throws AlthingError `model.cannot_predict`, `model.bad_horizon` */
export function openFitScorer(fit: StudyFit, asked?: readonly number[]): Scorer {
	const model = buildFitModel(fit);
	const { design, outcome, setting, schema } = model;
	const outputs = describeOutputs(model, asked);
	const predicts = describeTask(model, outputs);
	const features = columnsOf(schema.features);

	const read = setting.columns.filter(({ name }) => design.columns.includes(name));
	const isOutcome = (column: (typeof read)[number]) =>
		!("isCluster" in column) && !features.some(({ name }) => name === column.name);
	// A private study clamps its response, but the model is judged against the response as it was recorded.
	const columns = read.map((column) =>
		isOutcome(column) && "bounds" in column ? { ...column, isUnclamped: true as const } : column,
	);
	const organization = Math.max(0, setting.organizations.indexOf(fit.organization));

	function readFrame({ rows, values }: Block): Frame {
		// No prediction depends on a cluster, so its column is not read.
		const codesOf = (name: string) => {
			const codes = values.get(name);
			return (row: number) => codes?.[row] ?? 0;
		};
		const frame = design.frame(studyTable({ rows, codesOf }, columns, organization));
		return outcome.link === "hazard" ? censored(frame, outcome.horizon) : frame;
	}

	async function score(block: Block): Promise<ScoredRows> {
		const frame = readFrame(block);
		const spread = (values: Float64Array) => {
			const all = new Float64Array(block.rows).fill(Number.NaN);
			for (const [at, row] of frame.sourceRows.entries()) all[row] = values[at]!;
			return all;
		};
		const predicted = predictFit(model, outputs, joinColumns(block, features));
		const selectOutput = (output: number) => Float64Array.from(predicted, (own) => own[output] ?? Number.NaN);
		if (predicts.task !== "survival") return { predictions: [selectOutput(0)], outcomes: spread(frame.y) };

		// Strata have their own baseline hazards, which only the risks include.
		const scores =
			model.stratum && outputs.risks
				? selectOutput(outputs.risks.horizons.length - 1)
				: evaluate({ steps: model.score }, block.values, block.rows);
		return {
			predictions: predicts.horizons.map((_, output) => selectOutput(output)),
			outcomes: spread(frame.y),
			times: spread(frame.time),
			entries: frame.start && spread(frame.start),
			scores,
		};
	}

	const spec = fit.job.analyses[fit.index]!;
	const isStratified = design.grouping !== undefined || design.strataFactors.some(({ isSite }) => !isSite);
	const notes = [
		spec.weights !== undefined && UNWEIGHTED,
		spec.onePerPerson !== undefined && ALL_ROWS,
		design.start !== undefined && INTERVALS,
		outcome.link === "hazard" && !design.start && !outputs.risks && `${NO_BASELINE} ${outcome.remedy}`,
		outcome.link === "hazard" && isStratified && ACROSS_STRATA,
	];
	const words = design.time === undefined ? [] : design.response.name.split(/[^\p{L}\p{N}_.]+/u);
	const statuses = read.filter(({ name }) => words.includes(name));
	return {
		schema,
		predicts,
		statusColumn: statuses.length === 1 ? statuses[0]!.name : undefined,
		outcomeColumns: read.filter(isOutcome).map(({ name }) => name),
		hasIntervals: design.start !== undefined,
		notes: notes.filter((note) => note !== false),
		score,
		dispose: async () => {},
	};
}

function describeTask({ outcome, design }: FitModel, { risks, classes }: FitOutputs): PredictionTask {
	if (outcome.link === "hazard")
		return { task: "survival", horizons: design.start === undefined ? (risks?.horizons ?? []) : [] };
	return classes === undefined ? { task: "regression" } : { task: "classification", classes };
}

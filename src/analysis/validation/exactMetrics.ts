/** A model's exact metrics on this organization's test set, for its operator. */
import { AlthingError } from "#crypto/error.ts";
import { labelNamesOf } from "../../data/schema.ts";
import { widthOf } from "../../learning/measures/predictions.ts";
import { Tally, type TallyShape } from "../../learning/measures/tally.ts";
import { type TestMetrics, testMetricsOf } from "../../learning/measures/testMetrics.ts";
import { chooseHorizons, predictRisks } from "../../learning/survival/survivalForm.ts";
import { groupNames, groupsOf } from "../../techniques/evaluation/groups.ts";
import type { HeldOutRecords } from "../../techniques/evaluation/heldOutBlocks.ts";
import { predicted } from "../../techniques/evaluation/heldOutPass.ts";
import { ignoresBounds, notFinite, predictorOf } from "../../techniques/evaluation/predictor.ts";
import { type EvaluationRequest, shapeOf } from "../../techniques/evaluation/request.ts";
import { type MeasuredRecords, measureRecords } from "./measureRecords.ts";
import { describeTask, type PredictionTask } from "./scorer.ts";
import { joinBlocks, type ScoredBlock, shortenReport } from "./testBlocks.ts";

/** A test set that takes more numbers than this (128 MiB) is only tallied, as in a job, and gets no full report. */
const MAX_KEPT_NUMBERS = 2 ** 24;
const FINE_SCORE_BINS = 2048;

type TestSet = Pick<HeldOutRecords, "description" | "heldOutRows">;

export interface ExactMetrics extends TestMetrics {
	/** Absent if the test set is too large to be held in memory. */
	readonly performance?: Omit<MeasuredRecords, "comparison"> & ReturnType<typeof describeTask>;
}

/** What some of the test records add to the exact metrics, as plain data. */
export interface MetricsPart {
	/** The sums of a tally. They are 0 if the rows are kept. */
	readonly sums: Float64Array;
	readonly kept: readonly ScoredBlock[];
}

/**
 * Computes exact metrics, which must stay at this organization.
 * @throws AlthingError `data.*`, `learning.*`, `model.not_finite`, `model.bad_horizon`, `evaluation.no_records`,
 *   `evaluation.too_large`
 */
export function exactMetrics(records: HeldOutRecords, question: EvaluationRequest): Promise<ExactMetrics> {
	return metricsOfParts(records, question, async (take) => take(await metricsPart(records, question)));
}

/**
 * @param read hands over the {@link metricsPart} of each shard
 * @throws as {@link exactMetrics}
 */
export async function metricsOfParts(
	set: TestSet,
	question: EvaluationRequest,
	read: (take: (part: MetricsPart) => void) => Promise<void>,
): Promise<ExactMetrics> {
	if (set.heldOutRows === 0)
		throw new AlthingError(
			"evaluation.no_records",
			"The dataset has no test records. Evaluate on a larger dataset.",
		);
	if (set.heldOutRows > findMaxKeptRows(set)) return await tallyParts(set, question, read);

	const { predicts, toRisks } = await findTask(set, question);
	const parts: MetricsPart["kept"][] = [];
	await read(({ kept }) => parts.push(kept));
	const blocks = parts.flat();

	const names = groupNames(question.by);
	const subgroups = question.by && { list: () => names.map((name, group) => ({ group, name })) };
	const measure = (some: readonly ScoredBlock[], weights?: EvaluationRequest["weights"]) => {
		const records = joinBlocks(some, predicts, toRisks);
		return {
			records,
			report: measureRecords(records, { predicts, weights }, subgroups, question.thresholds),
		};
	};
	const { records, report } = measure(blocks, question.weights);
	const performance = { ...describeTask(predicts), ...report };

	// The short form measures a model on the labels that it was trained for.
	const clamped = question.models.some(ignoresBounds) ? blocks : clampLabels(blocks, set);
	const ofClamped = clamped === blocks && report.weights !== "rows" ? report : measure(clamped).report;
	const tallied = predicts.task === "survival" ? undefined : tallyBlocks(clamped, set, question);
	return { ...shortenReport(ofClamped, records, tallied), performance };
}

function findMaxKeptRows({ description }: TestSet): number {
	return Math.floor(MAX_KEPT_NUMBERS / (widthOf(shapeOf(description, undefined)) + 3));
}

async function findTask(
	{ description: { label } }: TestSet,
	{ models, horizons: asked }: EvaluationRequest,
): Promise<{ predicts: PredictionTask; toRisks?: (scores: Float64Array) => Float64Array }> {
	if (label.kind === "class") return { predicts: { task: "classification", classes: labelNamesOf(label) } };
	if (label.kind !== "survival") return { predicts: { task: "regression" } };

	const predictor = await predictorOf(models[0]!);
	const { form } = predictor;
	await predictor.dispose();
	// The model of an unfinished job has no baseline hazard, but it still ranks.
	if (!form?.baseline.times.length && asked === undefined)
		return { predicts: { task: "survival", horizons: [] } };
	if (form === undefined)
		throw new AlthingError(
			"model.bad_horizon",
			"This model has no baseline hazard yet. Leave out the horizons.",
		);
	const horizons = chooseHorizons(form, asked);
	return {
		predicts: { task: "survival", horizons },
		toRisks: (scores) => predictRisks(form.baseline, scores, horizons),
	};
}

/** Returns the same array if no label lies outside the schema's bounds. */
function clampLabels(
	blocks: readonly ScoredBlock[],
	{ description: { label } }: TestSet,
): readonly ScoredBlock[] {
	if (label.kind !== "number") return blocks;
	const [low, high] = label.bounds;
	const clamp = (value: number) => Math.max(low, Math.min(high, value));
	if (blocks.every(({ labels }) => Array.from(labels).every((value) => clamp(value) === value)))
		return blocks;
	return blocks.map((block) => ({ ...block, labels: Float64Array.from(block.labels, clamp) }));
}

function tallyBlocks(blocks: readonly ScoredBlock[], set: TestSet, question: EvaluationRequest): TestMetrics {
	const isUnbounded = set.description.label.kind === "number" && question.models.some(ignoresBounds);
	const tally = createTally(set, question, isUnbounded ? findBounds(blocks) : undefined);
	for (const { outputs, reference, labels, groups, personStarts } of blocks) {
		const predictions = { classes: tally.shape.classes, outputs, labels };
		tally.add({
			predictions,
			reference: reference && { ...predictions, outputs: reference },
			groups,
			personStarts,
		});
	}
	return readTally(tally, question);
}

/** Returns distinct bounds that hold every label and prediction. */
function findBounds(blocks: readonly ScoredBlock[]): TallyShape["bounds"] {
	let [low, high] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
	for (const { labels, outputs, reference = [] } of blocks)
		for (const values of [labels, outputs, reference])
			for (const value of Array.from(values)) [low, high] = [Math.min(low, value), Math.max(high, value)];
	return [low, high > low ? high : low + 1 + Math.abs(low)];
}

/** A tally has no concordance, and that of a number needs bounds that the model keeps to. */
async function tallyParts(
	set: TestSet,
	question: EvaluationRequest,
	read: (take: (part: MetricsPart) => void) => Promise<void>,
): Promise<TestMetrics> {
	const { kind } = set.description.label;
	const needsRows = kind === "survival" || (kind === "number" && question.models.some(ignoresBounds));
	if (needsRows || question.thresholds !== undefined)
		throw new AlthingError(
			"evaluation.too_large",
			`These metrics are limited to ${findMaxKeptRows(set).toLocaleString("en")} test records. Select fewer with --where.`,
		);

	const tally = createTally(set, question);
	await read(({ sums }) => {
		for (let i = 0; i < sums.length; i++) tally.sums[i]! += sums[i]!;
	});
	return readTally(tally, question);
}

/** @throws as {@link exactMetrics} */
export async function metricsPart(
	records: HeldOutRecords,
	question: EvaluationRequest,
): Promise<MetricsPart> {
	const tally = createTally(records, question);
	const isKept = records.heldOutRows <= findMaxKeptRows(records);
	const kept: ScoredBlock[] = [];
	const set = { description: records.description, columns: records.source.columns };
	for await (const { block, predictions, reference } of predicted(records, question)) {
		const { outputs } = predictions;
		if (!Array.from(outputs).every(Number.isFinite)) throw notFinite();
		const groups = question.by && groupsOf(question.by, set, { ...block, features: block.codes });
		const { personStarts } = block;
		if (isKept)
			kept.push({
				outputs,
				reference: reference?.outputs,
				labels: block.labels.slice(0, block.rows),
				groups,
				personStarts: personStarts?.slice(),
			});
		else tally.add({ predictions, reference, groups, personStarts });
	}
	return { sums: tally.sums, kept };
}

/** @param bounds in place of the label's own */
function createTally(
	{ description }: TestSet,
	{ by, models }: EvaluationRequest,
	bounds?: TallyShape["bounds"],
): Tally {
	return new Tally({
		...shapeOf(description, by),
		...(bounds && { bounds }),
		scoreBins: FINE_SCORE_BINS,
		sites: 0,
		hasReference: models.length > 1,
		isFull: by !== undefined,
	});
}

/** The exact comparison of two models is paired, and has a pass of its own (analysis/comparison). */
function readTally(tally: Tally, { by }: EvaluationRequest): TestMetrics {
	const { comparison: _, ...figures } = testMetricsOf(tally, 0, { groups: groupNames(by), sites: [] });
	return figures;
}

/** A model's exact metrics on this organization's test set, for its operator. */
import { AlthingError } from "../../../crypto/error.ts";
import { widthOf } from "../../learning/measures/predictions.ts";
import { Tally, type TallyShape } from "../../learning/measures/tally.ts";
import { type TestMetrics, testMetricsOf } from "../../learning/measures/testMetrics.ts";
import { refineMeasures } from "../../learning/measures/wholeTestSet.ts";
import { measureConcordances, type ScoredBlock } from "./exactConcordance.ts";
import { groupNames, groupsOf } from "./groups.ts";
import type { HeldOutRecords } from "./heldOutBlocks.ts";
import { predicted } from "./heldOutPass.ts";
import { ignoresBounds, notFinite } from "./predictor.ts";
import { type EvaluationRequest, shapeOf } from "./request.ts";

/**
 * The maximum number of outputs kept in memory (64 MiB). Above it, and where rows are weighted by person, the AUC is
 * computed from a fine histogram.
 */
const MAX_KEPT = 2 ** 23;
export const FINE_SCORE_BINS = 2048;

type TestSet = Pick<HeldOutRecords, "description" | "heldOutRows">;

/** What some of the test records add to the exact metrics, as plain data. */
export interface MetricsPart {
	readonly sums: Float64Array;
	/** Empty unless the whole test set is kept. Blocks have groups and persons only if no tally has taken them. */
	readonly kept: readonly ScoredBlock[];
}

/**
 * Computes exact metrics, which must stay at this organization.
 * @throws AlthingError `data.*`, `learning.*`, `model.not_finite`, `evaluation.no_records`
 */
export function exactMetrics(records: HeldOutRecords, question: EvaluationRequest): Promise<TestMetrics> {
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
): Promise<TestMetrics> {
	const { heldOutRows } = set;
	if (heldOutRows === 0) {
		throw new AlthingError(
			"evaluation.no_records",
			"The dataset has no test records. Evaluate on a larger dataset.",
		);
	}
	if (!needsAllRows(set, question)) return await sumParts(set, question, fineTally(set, question), read);

	const blocks = await collectBlocks(heldOutRows, read);
	if (set.description.label.kind === "survival") return measureConcordances(blocks, groupNames(question.by));

	const fine = fineTally(set, question, findBounds(blocks));
	const tally = new Tally(fine.tally.shape);
	for (const { outputs, reference, labels, groups, personStarts } of blocks) {
		const predictions = { classes: 0, outputs, labels };
		tally.add({
			predictions,
			reference: reference && { ...predictions, outputs: reference },
			groups,
			personStarts,
		});
	}
	return await sumParts(set, question, fine, async (take) => take({ sums: tally.sums, kept: blocks }));
}

/**
 * A concordance ranks the rows. A tally of numbers needs bounds, which for a model that ignores those of the schema must
 * follow from the rows.
 */
function needsAllRows({ description: { label } }: TestSet, { models }: EvaluationRequest): boolean {
	return label.kind === "survival" || (label.kind === "number" && models.some(ignoresBounds));
}

/** Returns distinct bounds that hold every label and prediction. */
function findBounds(blocks: readonly ScoredBlock[]): TallyShape["bounds"] {
	let [low, high] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
	for (const { labels, outputs, reference = [] } of blocks)
		for (const values of [labels, outputs, reference])
			for (const value of Array.from(values)) [low, high] = [Math.min(low, value), Math.max(high, value)];
	return [low, high > low ? high : low + 1 + Math.abs(low)];
}

async function sumParts(
	{ heldOutRows }: TestSet,
	question: EvaluationRequest,
	{ shape, tally, isKept }: ReturnType<typeof fineTally>,
	read: (take: (part: MetricsPart) => void) => Promise<void>,
): Promise<TestMetrics> {
	const width = widthOf(shape);
	const kept = isKept
		? { ...shape, outputs: new Float64Array(heldOutRows * width), labels: new Float64Array(heldOutRows) }
		: undefined;
	let row = 0;
	await read((part) => {
		for (let i = 0; i < tally.sums.length; i++) tally.sums[i]! += part.sums[i]!;
		for (const { outputs, labels } of part.kept) {
			kept?.outputs.set(outputs, row * width);
			kept?.labels.set(labels, row);
			row += labels.length;
		}
	});
	// The exact comparison of two models is paired, and has a pass of its own (analysis/comparison).
	const { comparison: _, ...figures } = testMetricsOf(tally, 0, {
		groups: groupNames(question.by),
		sites: [],
	});
	return kept === undefined
		? figures
		: { ...figures, measures: refineMeasures(figures.measures, kept, tally.width) };
}

/** A ranked row takes about 250 bytes. */
const MAX_COLLECTED_ROWS = 2_000_000;

/** @throws AlthingError `evaluation.too_large` */
async function collectBlocks(
	heldOutRows: number,
	read: (take: (part: MetricsPart) => void) => Promise<void>,
): Promise<ScoredBlock[]> {
	if (heldOutRows > MAX_COLLECTED_ROWS)
		throw new AlthingError(
			"evaluation.too_large",
			`The exact metrics of this model are limited to ${MAX_COLLECTED_ROWS.toLocaleString("en")} test records. Select fewer with --where.`,
		);
	const parts: MetricsPart["kept"][] = [];
	await read(({ kept }) => parts.push(kept));
	return parts.flat();
}

/** @throws as {@link exactMetrics} */
export async function metricsPart(
	records: HeldOutRecords,
	question: EvaluationRequest,
): Promise<MetricsPart> {
	const { tally, isKept } = fineTally(records, question);
	const kept: ScoredBlock[] = [];
	const set = { description: records.description, columns: records.source.columns };
	for await (const { block, predictions, reference } of predicted(records, question)) {
		const { outputs, labels } = predictions;
		if (!Array.from(outputs).every(Number.isFinite)) throw notFinite();
		const groups = question.by && groupsOf(question.by, set, { ...block, features: block.codes });
		const { personStarts } = block;
		if (needsAllRows(records, question))
			kept.push({
				outputs,
				reference: reference?.outputs,
				labels: block.labels.slice(0, block.rows),
				groups,
				personStarts: personStarts?.slice(),
			});
		else {
			tally.add({ predictions, reference, groups, personStarts });
			if (isKept) kept.push({ outputs, labels: new Float32Array(labels) });
		}
	}
	return { sums: tally.sums, kept };
}

/** @param bounds in place of the label's own */
function fineTally(
	{ description, heldOutRows }: TestSet,
	{ by, models }: EvaluationRequest,
	bounds?: TallyShape["bounds"],
) {
	const shape = { ...shapeOf(description, by), ...(bounds && { bounds }) };
	const tally = new Tally({
		...shape,
		scoreBins: FINE_SCORE_BINS,
		sites: 0,
		hasReference: models.length > 1,
		isFull: by !== undefined,
	});
	const isKept = description.person === undefined && heldOutRows * widthOf(shape) <= MAX_KEPT;
	return { shape, tally, isKept };
}

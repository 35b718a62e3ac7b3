/** Streams a participant's test set through a model in blocks, in constant memory. */
import { AlthingError } from "../../../crypto/error.ts";
import { chunksUntil } from "../../data/batches/streamedPass.ts";
import { RecordShaper, type RecordSource } from "../../data/columns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { changed, type Split, splitterOf } from "../../data/split/split.ts";
import { type Predictions, widthOf } from "../../learning/measures/predictions.ts";
import { exactAuc } from "../../learning/measures/ranking.ts";
import { type TalliedRecords, Tally, type TallyShape } from "../../learning/measures/tally.ts";
import { type TestMetrics, testMetricsOf } from "../../learning/measures/testMetrics.ts";
import { clamp, VALUE_STEPS } from "../queries/localVector.ts";
import { groupNames, groupsOf } from "./groups.ts";
import { type Predictor, predictorOf } from "./predictor.ts";
import { type EvaluationRequest, shapeOf } from "./request.ts";

export interface HeldOutRecords {
	readonly source: RecordSource;
	readonly description: DatasetSchema;
	readonly split: Split;
	/** The registered size of the test set. Any other size is an error. */
	readonly heldOutRows: number;
	readonly signal?: AbortSignal;
}

const BLOCK_ROWS = 256;
/**
 * The maximum number of outputs kept for sorting (64 MiB). Above it, the AUC is computed from a fine
 * histogram.
 */
const MAX_SORTED = 2 ** 23;
const FINE_SCORE_BINS = 2048;

/**
 * Computes exact metrics, which must stay at this organization.
 * @throws AlthingError `data.*`, `learning.*`, `model.not_finite`, `evaluation.no_records`
 */
export async function exactMetrics(
	records: HeldOutRecords,
	question: EvaluationRequest,
): Promise<TestMetrics> {
	const { description, heldOutRows } = records;
	if (heldOutRows === 0) {
		throw new AlthingError(
			"evaluation.no_records",
			"The dataset has no test records. Evaluate on a larger dataset.",
		);
	}
	const shape = shapeOf(description, question.by);
	const tally = new Tally({
		...shape,
		scoreBins: FINE_SCORE_BINS,
		sites: 0,
		hasReference: question.models.length > 1,
	});
	const width = widthOf(shape);
	const kept =
		shape.classes > 0 && heldOutRows * width <= MAX_SORTED
			? { ...shape, outputs: new Float64Array(heldOutRows * width), labels: new Float32Array(heldOutRows) }
			: undefined;
	let row = 0;
	for await (const block of predicted(records, question)) {
		const { outputs, labels } = block.predictions;
		if (!Array.from(outputs).every(Number.isFinite)) {
			throw new AlthingError(
				"model.not_finite",
				"The model's output is not finite for some records, which means that training diverged. Train it again with a lower learning rate.",
			);
		}
		tally.add(block);
		kept?.outputs.set(outputs, row * width);
		kept?.labels.set(labels, row);
		row += labels.length;
	}
	const figures = testMetricsOf(tally, 0, { groups: groupNames(question.by), sites: [] });
	return kept === undefined
		? figures
		: { ...figures, measures: { ...figures.measures, auc: exactAuc(kept) } };
}

/** A participant's part in a federated evaluation. */
export interface ParticipantQuery extends EvaluationRequest {
	readonly shape: TallyShape;
	/** The participant's index among those reported individually, or -1. */
	readonly site: number;
}

/**
 * Returns the tally before noise, in the integer units of a query's sums.
 * @throws AlthingError `data.*`, `learning.*`; never because of a prediction
 */
export async function exactTally(records: HeldOutRecords, question: ParticipantQuery): Promise<Float64Array> {
	const tally = new Tally(question.shape, VALUE_STEPS);
	for await (const block of predicted(records, question)) tally.add({ ...block, site: question.site });
	return tally.sums.map((sum) => sum * VALUE_STEPS);
}

async function* predicted(
	records: HeldOutRecords,
	{ models, by }: EvaluationRequest,
): AsyncIterable<TalliedRecords> {
	const { description, source } = records;
	const { classes, bounds } = shapeOf(description, by);
	const predictors: Predictor[] = [];
	try {
		for (const model of models) predictors.push(await predictorOf(model));
		for await (const block of heldOutBlocks(records)) {
			const given = block.labels.subarray(0, block.rows);
			const labels = classes === 0 ? given.map((label) => clamp(label, bounds)) : given;
			const said: Predictions[] = [];
			for (const predictor of predictors) {
				// Always predict a whole block. A graph for fewer rows may round differently, so one record could
				// affect the others.
				const outputs = await predictor.outputs(block);
				said.push({ classes, labels, outputs: outputs.subarray(0, block.rows * widthOf({ classes })) });
			}
			const groups =
				by && groupsOf(by, { description, columns: source.columns }, { ...block, features: block.codes });
			yield { predictions: said[0]!, reference: said[1], groups };
		}
	} finally {
		for (const predictor of predictors) await predictor.dispose();
	}
}

/**
 * Yields test records as codes and as network inputs. A block is valid until the next is requested, and the
 * last may be empty.
 */
async function* heldOutBlocks({ source, description, split, heldOutRows, signal }: HeldOutRecords) {
	const shaper = new RecordShaper(source, description);
	const { isHeldOut } = splitterOf(split, source, description);
	const record = new Float32Array(shaper.width);
	const columns = source.columns.length;
	const block = {
		codes: new Float64Array(BLOCK_ROWS * columns),
		features: new Float32Array(BLOCK_ROWS * shaper.width),
		labels: new Float64Array(BLOCK_ROWS),
		rows: 0,
	};
	let [read, heldOut] = [0, 0];
	for await (const chunk of chunksUntil(source, signal)) {
		for (let row = 0; row < chunk.rows; row++) {
			shaper.shape(chunk, row, read++, record);
			if (!isHeldOut(chunk, row)) continue;
			if (++heldOut > heldOutRows) throw changed(source.name);
			for (let i = 0; i < columns; i++) block.codes[block.rows * columns + i] = chunk.columns[i]![row]!;
			block.features.set(record, block.rows * shaper.width);
			block.labels[block.rows] = chunk.labels[row]!;
			if (++block.rows < BLOCK_ROWS) continue;
			yield block;
			block.rows = 0;
		}
	}
	if (heldOut < heldOutRows) throw changed(source.name);
	yield block;
}

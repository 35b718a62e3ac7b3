/** Streams a participant's test set through a model in blocks. If the schema names a person, each person counts once. */
import { AlthingError } from "../../../crypto/error.ts";
import { type Predictions, widthOf } from "../../learning/measures/predictions.ts";
import { type QualityShape, QualityTally } from "../../learning/measures/quality/qualityTally.ts";
import { exactAuc } from "../../learning/measures/ranking.ts";
import { type TalliedRecords, Tally, type TallyShape } from "../../learning/measures/tally.ts";
import { type TestMetrics, testMetricsOf } from "../../learning/measures/testMetrics.ts";
import { Padding, padded } from "../../privacy/kernel/padding.ts";
import { clamp, VALUE_STEPS } from "../queries/localVector.ts";
import { STEPS } from "../training/evaluation/exactEvaluation.ts";
import { PREDICTED_ROWS } from "../training/quality/networkOutputs.ts";
import { type Centre, centreOf } from "../training/quality/networkTally.ts";
import { groupNames, groupsOf } from "./groups.ts";
import {
	blankBlock,
	type HeldOutBlock,
	type HeldOutRecords,
	personBlocks,
	rowBlocks,
} from "./heldOutBlocks.ts";
import { notFinite, type Predictor, predictorOf } from "./predictor.ts";
import { type EvaluationRequest, shapeOf } from "./request.ts";

/**
 * The maximum number of outputs kept for sorting (64 MiB). Above it, and where rows are weighted by person, the AUC is
 * computed from a fine histogram.
 */
const MAX_SORTED = 2 ** 23;
const FINE_SCORE_BINS = 2048;

type TestSet = Pick<HeldOutRecords, "description" | "heldOutRows">;

/** What some of the test records add to the exact metrics, as plain data. */
export interface MetricsPart {
	readonly sums: Float64Array;
	/** Empty unless the whole test set can be sorted. */
	readonly kept: readonly Pick<Predictions, "outputs" | "labels">[];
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
	const { shape, tally, isSorted } = fineTally(set, question);
	const width = widthOf(shape);
	const kept = isSorted
		? { ...shape, outputs: new Float64Array(heldOutRows * width), labels: new Float32Array(heldOutRows) }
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
		: { ...figures, measures: { ...figures.measures, auc: exactAuc(kept) } };
}

/** @throws as {@link exactMetrics} */
export async function metricsPart(
	records: HeldOutRecords,
	question: EvaluationRequest,
): Promise<MetricsPart> {
	const { tally, isSorted } = fineTally(records, question);
	const kept: MetricsPart["kept"][number][] = [];
	for await (const block of predicted(records, question)) {
		const { outputs, labels } = block.predictions;
		if (!Array.from(outputs).every(Number.isFinite)) throw notFinite();
		tally.add(block);
		if (isSorted) kept.push({ outputs, labels: new Float32Array(labels) });
	}
	return { sums: tally.sums, kept };
}

function fineTally({ description, heldOutRows }: TestSet, { by, models }: EvaluationRequest) {
	const shape = shapeOf(description, by);
	const tally = new Tally({
		...shape,
		scoreBins: FINE_SCORE_BINS,
		sites: 0,
		hasReference: models.length > 1,
		isFull: by !== undefined,
	});
	const isSorted =
		shape.classes > 0 && description.person === undefined && heldOutRows * widthOf(shape) <= MAX_SORTED;
	return { shape, tally, isSorted };
}

/** What a pass over a participant's test set is asked to tally. */
export type ParticipantQuery = TallyQuery | QualityQuery;

/** A participant's part in the final evaluation of a network. */
export interface QualityQuery extends EvaluationRequest {
	readonly quality: QualityShape;
	readonly centre: Centre;
	/** Whether each person counts once, whatever the schema says. */
	readonly isByPerson: boolean;
	/** If present, the model takes as long as for this many rows (privacy/kernel/padding.ts). */
	readonly paddedRows?: number | undefined;
}

/** A participant's part in a federated evaluation. */
export interface TallyQuery extends EvaluationRequest {
	readonly shape: TallyShape;
	/** The participant's index among those reported individually, or -1. */
	readonly site: number;
	/** If the unit of privacy is the person, the maximum number of rows in a person's mean. */
	readonly rowsPerPerson?: number | undefined;
	/** Terms are rounded down to multiples of this many steps; 1 by default, which is exact up to 2^31 records. */
	readonly grain?: number;
}

/**
 * Returns the tally before noise: in the integer units of a query's sums or, for a quality tally, in records.
 * @throws AlthingError `data.*`, `learning.*`; never because of a prediction
 */
export async function exactTally(records: HeldOutRecords, question: ParticipantQuery): Promise<Float64Array> {
	if ("quality" in question) return await qualitySums(records, question);
	const tally = new Tally(question.shape, VALUE_STEPS / (question.grain ?? 1));
	for await (const block of predicted(records, question)) tally.add({ ...block, site: question.site });
	return tally.sums.map((sum) => sum * VALUE_STEPS);
}

async function qualitySums(records: HeldOutRecords, question: QualityQuery): Promise<Float64Array> {
	const { models, quality, isByPerson, paddedRows } = question;
	const tally = new QualityTally(quality, STEPS);
	const predictor = await predictorOf(models[0]!);
	let spentMs = 0;
	try {
		const centre = await centreOf(question.centre, (features) =>
			predictor.outputs({ codes: new Float64Array(), features }),
		);
		const add = async (to: QualityTally, block: HeldOutBlock) => {
			const predictions = await predictionsOf(predictor, block, records.description);
			to.add({ predictions, personStarts: block.personStarts, centre });
		};
		const read = async () => {
			for await (const block of isByPerson ? personBlocks(records) : rowBlocks(records)) {
				const startedMs = performance.now();
				await add(tally, block);
				spentMs += performance.now() - startedMs;
			}
		};
		if (paddedRows === undefined) await read();
		else {
			const rehearse = () => add(new QualityTally(quality, STEPS), blankBlock(records, isByPerson));
			const blockMs = await new Padding().rehearsedMs("block", rehearse);
			await padded(blockMs * (Math.ceil(paddedRows / PREDICTED_ROWS) + 1), read, () => spentMs);
		}
		return tally.sums;
	} finally {
		await predictor.dispose();
	}
}

async function predictionsOf(
	predictor: Predictor,
	block: HeldOutBlock,
	description: HeldOutRecords["description"],
): Promise<Predictions> {
	const { classes, bounds } = shapeOf(description, undefined);
	const given = block.labels.subarray(0, block.rows);
	const labels = classes === 0 ? given.map((label) => clamp(label, bounds)) : given;
	return { classes, labels, outputs: await outputsOf(predictor, block, widthOf({ classes })) };
}

async function* predicted(
	records: HeldOutRecords,
	{ models, by, rowsPerPerson }: EvaluationRequest & Pick<TallyQuery, "rowsPerPerson">,
): AsyncIterable<TalliedRecords> {
	const { description, source } = records;
	const isByPerson = (description.person ?? rowsPerPerson) !== undefined;
	const predictors: Predictor[] = [];
	try {
		for (const model of models) predictors.push(await predictorOf(model));
		for await (const block of isByPerson ? personBlocks(records, rowsPerPerson) : rowBlocks(records)) {
			const said: Predictions[] = [];
			for (const predictor of predictors) said.push(await predictionsOf(predictor, block, description));
			const groups =
				by && groupsOf(by, { description, columns: source.columns }, { ...block, features: block.codes });
			yield { predictions: said[0]!, reference: said[1], groups, personStarts: block.personStarts };
		}
	} finally {
		for (const predictor of predictors) await predictor.dispose();
	}
}

/** Returns `width` outputs for each row. */
async function outputsOf(predictor: Predictor, block: HeldOutBlock, width: number): Promise<Float64Array> {
	const room = block.labels.length;
	const outputs = new Float64Array(room * width);
	for (let first = 0; first < room; first += PREDICTED_ROWS) {
		const [from, to] = [first, first + PREDICTED_ROWS];
		const [columns, inputs] = [block.codes.length / room, block.features.length / room];
		const codes = block.codes.subarray(from * columns, to * columns);
		const features = block.features.subarray(from * inputs, to * inputs);
		outputs.set(await predictor.outputs({ codes, features }), first * width);
	}
	return outputs.subarray(0, block.rows * width);
}

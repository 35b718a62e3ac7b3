/** Streams a participant's test set through a model in blocks. If the schema names a person, each person counts once. */
import { type Predictions, widthOf } from "../../learning/measures/predictions.ts";
import type { QualityShape } from "../../learning/measures/quality/qualityTally.ts";
import { misuse } from "../../privacy/kernel/custody.ts";
import { Padding, padded } from "../../privacy/kernel/padding.ts";
import { type CellSum, sumCells } from "../../privacy/kernel/sumCells.ts";
import { disposing } from "../../resources.ts";
import { clamp } from "../queries/values.ts";
import { PREDICTED_ROWS } from "../training/quality/networkOutputs.ts";
import { type Centre, centreOf } from "../training/quality/networkTally.ts";
import { startQualitySum } from "../training/quality/qualitySum.ts";
import {
	blankBlock,
	type HeldOutBlock,
	type HeldOutRecords,
	personBlocks,
	rowBlocks,
} from "./heldOutBlocks.ts";
import { ignoresBounds, type PortableModel, type Predictor, predictorOf } from "./predictor.ts";
import { type EvaluationRequest, shapeOf } from "./request.ts";
import { type TallyQuery, tallyRule } from "./tallyRule.ts";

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

/**
 * Returns the tally before noise.
 * @throws AlthingError `data.*`, `learning.*`; never because of a prediction
 */
export async function exactTally(records: HeldOutRecords, question: ParticipantQuery): Promise<CellSum> {
	if ("quality" in question) return await qualitySums(records, question);

	const { description, source } = records;
	const outputs = widthOf(shapeOf(description, undefined));
	const sum = sumCells(
		tallyRule(question, { description, columns: source.columns }),
		{
			outputs,
			reference: question.models.length > 1 ? outputs : 0,
			labels: 1,
			codes: question.by ? source.columns.length : 0,
			labelCodes: question.by ? 1 : 0,
		},
		{ reads: ["heldOut"], isByPerson: countsPersons(records, question) },
	);

	// The noise needs labels within their bounds. A prediction beyond them must not count as an error for that.
	const { label } = description;
	const bound = ({ outputs }: Predictions, model: PortableModel) =>
		label.kind === "number" && ignoresBounds(model)
			? Float64Array.from(outputs, (output) => clamp(output, label.bounds))
			: outputs;

	for await (const { block, predictions, reference = predictions } of predicted(records, question)) {
		const fields = {
			...predictions,
			outputs: bound(predictions, question.models[0]!),
			reference: bound(reference, question.models.at(-1)!),
			codes: block.codes,
			labelCodes: block.labels,
		};
		sum.add({ ...block, fields });
	}
	return sum.result();
}

function countsPersons(
	{ description }: HeldOutRecords,
	{ rowsPerPerson }: Pick<TallyQuery, "rowsPerPerson">,
) {
	return (description.person ?? rowsPerPerson) !== undefined;
}

async function qualitySums(records: HeldOutRecords, question: QualityQuery): Promise<CellSum> {
	const { models, quality, isByPerson, paddedRows } = question;
	if (quality.classes !== shapeOf(records.description, undefined).classes)
		throw misuse("a quality tally has other classes than the records");

	await using predictor = disposing(await predictorOf(models[0]!));
	let spentMs = 0;
	const centre = await centreOf(question.centre, (features) =>
		predictor.outputs({ codes: new Float64Array(), features }),
	);
	const tally = startQualitySum(quality, centre, isByPerson);
	const add = async (to: typeof tally, block: HeldOutBlock) =>
		to.add({ ...block, fields: await predictionsOf(predictor, block, records.description) });
	const read = async () => {
		for await (const block of isByPerson ? personBlocks(records) : rowBlocks(records)) {
			const startedMs = performance.now();
			await add(tally, block);
			spentMs += performance.now() - startedMs;
		}
	};
	if (paddedRows === undefined) await read();
	else {
		const unused = startQualitySum(quality, centre, isByPerson);
		const rehearse = () => add(unused, blankBlock(records, isByPerson));
		const blockMs = await new Padding().rehearsedMs("block", rehearse);
		await padded(blockMs * (Math.ceil(paddedRows / PREDICTED_ROWS) + 1), read, () => spentMs);
	}
	return tally.result();
}

async function predictionsOf(
	predictor: Predictor,
	block: HeldOutBlock,
	description: HeldOutRecords["description"],
): Promise<Predictions> {
	const { classes, bounds } = shapeOf(description, undefined);
	const given = block.labels.subarray(0, block.rows);
	const labels = description.label.kind === "number" ? given.map((label) => clamp(label, bounds)) : given;
	return { classes, labels, outputs: await outputsOf(predictor, block, widthOf({ classes })) };
}

/** Yields each block with what the model, and the second one if any, predict for it. */
export async function* predicted(
	records: HeldOutRecords,
	{ models, rowsPerPerson }: EvaluationRequest & Pick<TallyQuery, "rowsPerPerson">,
): AsyncIterable<{ block: HeldOutBlock; predictions: Predictions; reference: Predictions | undefined }> {
	const { description } = records;
	const isByPerson = countsPersons(records, { rowsPerPerson });
	const predictors: Predictor[] = [];
	await using opened = new AsyncDisposableStack();
	for (const model of models) predictors.push(opened.use(disposing(await predictorOf(model))));
	for await (const block of isByPerson ? personBlocks(records, rowsPerPerson) : rowBlocks(records)) {
		const said: Predictions[] = [];
		for (const predictor of predictors) said.push(await predictionsOf(predictor, block, description));
		yield { block, predictions: said[0]!, reference: said[1] };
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
		const said = await predictor.outputs({ codes, features });
		// Otherwise a row would be tallied with the outputs of others.
		if (said.length !== PREDICTED_ROWS * width) throw misuse("the model does not fit the records");
		outputs.set(said, first * width);
	}
	return outputs.subarray(0, block.rows * width);
}

/**
 * Answers "is it better than mine?" on one organization's test rows. The result is exact, and must stay at that
 * organization.
 */

import { AlthingError } from "#crypto/error.ts";
import { FeatureEncoder } from "../../data/features/featureEncoder.ts";
import { type DatasetSchema, labelNamesOf } from "../../data/schema.ts";
import { changed } from "../../data/split/split.ts";
import { type JudgedMeasures, judged } from "../../learning/measures/comparison.ts";
import { widthOf } from "../../learning/measures/predictions.ts";
import { MIN_CLASS_UNITS } from "../../learning/performance/paired/gains.ts";
import { disposing } from "../../resources.ts";
import { notFinite, type PortableModel, predictorOf } from "../../techniques/evaluation/predictor.ts";
import { PREDICTED_ROWS } from "../../techniques/training/quality/networkOutputs.ts";
import type { MeasuredComparison } from "../validation/measureRecords.ts";
import { MAY_HAVE_SEEN, readScores } from "../validation/scoreColumn.ts";
import { type Baseline, baseline, nameLearner } from "./baseline/baseline.ts";
import { variableCount } from "./baseline/variables.ts";
import { comparePredictions } from "./paired.ts";
import { type ComparedRecords, type Sample, sampledRows } from "./sampledRows.ts";

/** What a model is compared with. */
export type Rival =
	| { readonly kind: "own" }
	| { readonly kind: "column"; readonly name: string }
	| { readonly kind: "model"; readonly name: string; readonly model: PortableModel };

export interface ComparisonRequest {
	readonly model: PortableModel;
	readonly rival: Rival;
	/** Ascending. */
	readonly thresholds?: readonly number[] | undefined;
}

export interface LocalComparison extends MeasuredComparison, Omit<JudgedMeasures, "measures"> {
	readonly against: Rival["kind"];
	/** The other model's ID, or the name of the column. */
	readonly name?: string;
	/** For an own model: its kind, and the number of rows that it was fitted to. */
	readonly learner?: Baseline["learner"];
	readonly trainingRows?: number;
	/** Sentences on how the comparison was made, and on what limits it. */
	readonly notes: string[];
}

/** Limits on each sample. They bound its memory, and an own model's time, which grows with the outputs too. */
const MAX_SAMPLE = { rows: 200_000, cells: 10_000_000, cellsOfAllOutputs: 40_000_000 };
/** A model of a smaller sample would not stand for what its organization can fit. */
const MIN_SAMPLED_ROWS = 2000;

/** Returns the most rows of a sample. @param variables in one row, or its columns if no model is fitted */
export function maxSampledRows(variables: number, outputs: number): number {
	const { rows, cells, cellsOfAllOutputs } = MAX_SAMPLE;
	return Math.floor(Math.min(rows, Math.min(cells, cellsOfAllOutputs / outputs) / variables));
}

/**
 * @throws AlthingError `data.*`, `learning.*`, `model.not_finite`, `evaluation.no_records`, `evaluation.too_large`; an
 *   `AbortError` when the signal aborts
 */
export async function compareLocally(
	records: ComparedRecords,
	{ model, rival, thresholds }: ComparisonRequest,
): Promise<LocalComparison> {
	const { description, source } = records;
	const encoder = new FeatureEncoder(description.features, source.embeddings);
	const { length: classes } = labelNamesOf(description.label);
	const width = widthOf({ classes });
	const most =
		rival.kind === "own"
			? maxSampledRows(variableCount(encoder), width)
			: maxSampledRows(encoder.columns.length + 2 * width, 1);
	const { train, test } = await sampledRows(records, {
		train: rival.kind === "model" ? 0 : most,
		test: most,
	});
	if (test.of === 0) throw noRecords(rival.kind === "column" ? "test records with a score" : "test records");

	const context = { ...records, encoder, classes };
	const { labels, persons } = test;
	const outputs = await outputsOn(context, model, test);
	const { name, notes, onlyRanks, outputs: others, ...own } = await rivalOn(context, rival, train, test);
	const compared = comparePredictions(
		{ classes, labels, outputs },
		{ classes, labels, outputs: others },
		{ persons, onlyRanks, thresholds, classes: labelNamesOf(description.label) },
	);
	return {
		against: rival.kind,
		...(rival.kind !== "own" && { name: rival.name }),
		...own,
		...judged(compared.measures, { rival: name, counted: persons === undefined ? "records" : "persons" }),
		...compared,
		notes: [...notes, ...testNotes(description, test)],
	};
}

type Context = ComparedRecords & { readonly encoder: FeatureEncoder; readonly classes: number };

interface RivalOutputs extends Pick<LocalComparison, "learner" | "trainingRows" | "notes"> {
	/** Completes "This model is better than ...". */
	readonly name: string;
	readonly outputs: Float64Array;
	readonly onlyRanks?: boolean;
}

async function rivalOn(context: Context, rival: Rival, train: Sample, test: Sample): Promise<RivalOutputs> {
	if (rival.kind === "own") return ownModelOn(context, train, test);
	if (rival.kind === "model")
		return { name: `model ${rival.name}`, outputs: await outputsOn(context, rival.model, test), notes: [] };

	const read = readScores(labelNamesOf(context.description.label), train, test.scores);
	const notes = [
		...read.notes,
		...(test.unscored > 0
			? [`${test.unscored} test rows have no score, and are excluded for both models.`]
			: []),
		MAY_HAVE_SEEN,
	];
	return { ...read, name: `the scores in column "${rival.name}"`, notes };
}

async function ownModelOn(context: Context, train: Sample, test: Sample): Promise<RivalOutputs> {
	const { length: trainingRows } = train.labels;
	if (train.of === 0) throw noRecords("training records");
	const isSampled = trainingRows < train.of;
	if (isSampled && trainingRows < MIN_SAMPLED_ROWS)
		throw new AlthingError(
			"evaluation.too_large",
			`With so many inputs and classes, the node could fit your own model to only ${trainingRows} rows. Fit it yourself, and compare it with the exported model.`,
		);

	const { learner, outputs } = await baseline(context, train, test.codes, context.signal);
	const rows = isSampled ? `${trainingRows} of your ${train.of}` : `your ${trainingRows}`;
	const notes = [
		`Your own model: ${nameLearner(learner, context.classes > 0)}, fitted without privacy to ${rows} training rows.`,
		...(isSampled ? ["It might perform better if it were fitted to all of the training rows."] : []),
	];
	const name = isSampled ? `your own model (fitted to ${trainingRows} sampled rows)` : "your own model";
	return { name, learner, trainingRows, outputs, notes };
}

/** @throws AlthingError `model.not_finite` */
async function outputsOn(context: Context, model: PortableModel, test: Sample): Promise<Float64Array> {
	const { encoder, source, signal } = context;
	const [columns, width, rows] = [encoder.columns.length, widthOf(context), test.labels.length];
	const outputs = new Float64Array(rows * width);
	const codes = new Float64Array(PREDICTED_ROWS * columns);
	const features = new Float32Array(PREDICTED_ROWS * encoder.width);
	await using predictor = disposing(await predictorOf(model));
	for (let first = 0; first < rows; first += PREDICTED_ROWS) {
		signal.throwIfAborted();
		const own = test.codes.subarray(first * columns, (first + PREDICTED_ROWS) * columns);
		codes.set(own);
		for (const [at, code] of own.entries())
			if (!encoder.write(at % columns, code, features, Math.floor(at / columns) * encoder.width))
				throw changed(source.name);
		const block = await predictor.outputs({ codes, features });
		outputs.set(block.subarray(0, (own.length / columns) * width), first * width);
	}
	if (!outputs.every(Number.isFinite)) throw notFinite();
	return outputs;
}

function testNotes({ label }: DatasetSchema, { labels, persons, of }: Sample): string[] {
	const notes =
		labels.length < of
			? [`The comparison uses a random sample of ${labels.length} of the ${of} test rows.`]
			: [];
	if (label.kind === "number" && labels.some((value) => value < label.bounds[0] || value > label.bounds[1]))
		notes.push("Some labels lie outside the schema's bounds. The comparison uses them without clamping.");

	const holders = labelNamesOf(label).map(() => new Set<number>());
	if (holders.length <= 2) return notes;
	for (const [row, one] of labels.entries()) holders[one]!.add(persons?.[row] ?? row);
	const rare = holders.filter(({ size }) => size < MIN_CLASS_UNITS).length;
	if (rare > 0 && rare < holders.length)
		notes.push(
			`The compared AUC leaves out ${rare} of the ${holders.length} classes, which are too rare in the test set.`,
		);
	return notes;
}

function noRecords(what: string): AlthingError {
	return new AlthingError(
		"evaluation.no_records",
		`The dataset has no ${what}. Compare on a larger dataset.`,
	);
}

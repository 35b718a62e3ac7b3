/**
 * Generates synthetic records from a public schema. They have its columns, bounds and classes, so the
 * simulated model has the right size. A schema says nothing about the difficulty of the task, so the caller
 * specifies it.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Dataset } from "../../data/dataset.ts";
import { BUCKETS, unlistedCode } from "../../data/features/buckets.ts";
import type { Bounds } from "../../data/features/featureColumns.ts";
import { codeAt, FeatureEncoder, positionOf } from "../../data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { labelNamesOf } from "../../data/schema.ts";
import { seededRandomForTests } from "../../data/testnetPartition.ts";

/** The number of latent factors, and the share of a column's variance that they explain. */
const MIN_CAUSES = 4;
const MAX_CAUSES = 32;
const COMMON_VARIANCE = 0.7;
/** Standard deviations from the middle of a column's bounds to either end. */
const DEVIATIONS = 2;
const MISSING_RATE = 0.1;
/** The limit on inputs and class scores together, 256 MiB. */
const MAX_VALUES = 2 ** 26;
/** Enough rows to calibrate the label noise to one percentage point of accuracy. */
const CALIBRATION_ROWS = 4000;

/**
 * Generates records whose columns follow a Gaussian factor model, and whose labels follow a random linear
 * rule plus Gaussian noise.
 * @param ceiling the best achievable score: accuracy, or the explained variance of a regression
 * @returns unscaled codes for `prepare`, deterministic in the arguments
 * @throws AlthingError `analysis.no_synthetic_records`
 */
export function syntheticRecords(
	description: DatasetSchema,
	rows: number,
	ceiling: number,
	seed = 1,
): Dataset {
	const { label } = description;
	const encoder = new FeatureEncoder(description.features);
	const labelNames = labelNamesOf(label);
	const outputs = Math.max(1, labelNames.length);
	const chance = label.kind === "class" ? 1 / outputs : 0;
	if (label.kind === "none" || encoder.width === 0) throw refusal("the schema needs features and a label");
	if (!(ceiling > chance && ceiling <= 1))
		throw refusal(`the best score must be above ${chance.toPrecision(2)} (random guessing) and at most 1`);
	const mostRows = Math.floor(MAX_VALUES / (encoder.width + outputs));
	if (rows > mostRows) throw refusal(`this schema allows at most ${mostRows} records; request fewer`);

	const random = seededRandomForTests(seed);
	const features = drawColumns(encoder, rows, Math.min(MAX_CAUSES, Math.max(MIN_CAUSES, outputs)), random);
	const scores = Array.from({ length: outputs }, () => drawScores(encoder, features, random));
	const labels =
		label.kind === "class"
			? drawClasses(scores, ceiling, random)
			: scores[0]!.map((score) =>
					within(label.bounds, Math.sqrt(ceiling) * score + Math.sqrt(1 - ceiling) * normal(random)),
				);
	return { features, labels, rows, columns: encoder.columns.map(({ name }) => name), labelNames };
}

function drawColumns(
	{ layout, columns }: FeatureEncoder,
	rows: number,
	causes: number,
	random: () => number,
): Float32Array {
	const loadings = layout.map(() => {
		const direction = normals(causes, random);
		const length = Math.hypot(...direction);
		return direction.map((value) => (Math.sqrt(COMMON_VARIANCE) * value) / length);
	});
	const codes = new Float32Array(rows * layout.length);
	for (let row = 0, at = 0; row < rows; row++) {
		const hidden = normals(causes, random);
		for (const [column, inputs] of layout.entries()) {
			let deviate = Math.sqrt(1 - COMMON_VARIANCE) * normal(random);
			for (let k = 0; k < causes; k++) deviate += loadings[column]![k]! * hidden[k]!;
			if (inputs.kind === "vector") throw refusal("text and images cannot be simulated");
			if (inputs.kind === "oneHot" && inputs.values === 0)
				codes[at++] = unlistedCode(Math.floor(random() * BUCKETS));
			else if (inputs.kind === "oneHot") codes[at++] = Math.floor(inputs.values / (1 + Math.exp(-deviate)));
			else if (inputs.fill !== undefined && random() < MISSING_RATE) codes[at++] = Number.NaN;
			else {
				const value = codeAt(inputs, within(inputs.bounds, deviate));
				const isWhole = columns[column]!.kind !== "number";
				const hours = inputs.cycles === undefined ? 0 : Math.floor(24 * random()) / 24;
				codes[at++] = isWhole ? Math.round(value) + hours : value;
			}
		}
	}
	return codes;
}

/** One random linear rule, applied to every record; with mean 0 and variance 1 over them. */
function drawScores(
	{ layout, width }: FeatureEncoder,
	codes: Float32Array,
	random: () => number,
): Float32Array {
	const weights = normals(width, random);
	const scores = new Float32Array(codes.length / layout.length);
	for (const [column, inputs] of layout.entries())
		for (let row = 0; row < scores.length; row++) {
			const code = codes[row * layout.length + column]!;
			if (inputs.kind === "oneHot") scores[row]! += weights[inputs.first + Math.max(0, code)]! / DEVIATIONS;
			else if (inputs.kind === "scaled" && !Number.isNaN(code)) {
				const [least, largest] = inputs.bounds;
				scores[row]! +=
					weights[inputs.first]! * ((2 * (positionOf(inputs, code) - least)) / (largest - least) - 1);
			}
		}
	const mean = scores.reduce((sum, score) => sum + score, 0) / scores.length;
	const variance = scores.reduce((sum, score) => sum + (score - mean) ** 2, 0) / scores.length;
	return scores.map((score) => (score - mean) / Math.sqrt(variance || 1));
}

/**
 * Assigns each record the class with the largest noisy score. The noise is calibrated so that a fraction
 * `ceiling` of the records keep their class.
 */
function drawClasses(scores: readonly Float32Array[], ceiling: number, random: () => number): Float32Array {
	const noise = scores.map(({ length }) => normals(length, random));
	const classesAt = (noiseShare: number, length: number) =>
		Float32Array.from({ length }, (_, row) => {
			const noised = scores.map((own, k) => (1 - noiseShare) * own[row]! + noiseShare * noise[k]![row]!);
			return noised.indexOf(Math.max(...noised));
		});
	const rows = scores[0]!.length;
	const clean = classesAt(0, Math.min(rows, CALIBRATION_ROWS));
	let noiseShare = 0;
	for (let step = 1 / 2; step > 2 ** -11; step /= 2) {
		const kept = classesAt(noiseShare + step, clean.length).filter((found, row) => found === clean[row]);
		if (kept.length >= ceiling * clean.length) noiseShare += step;
	}
	return classesAt(noiseShare, rows);
}

function within([least, largest]: Bounds, deviate: number): number {
	return least + (largest - least) * Math.min(1, Math.max(0, 0.5 + deviate / (2 * DEVIATIONS)));
}

/** The Box-Muller transform. */
function normal(random: () => number): number {
	return Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
}

function normals(length: number, random: () => number): Float32Array {
	return new Float32Array(length).map(() => normal(random));
}

function refusal(why: string): AlthingError {
	return new AlthingError("analysis.no_synthetic_records", `Cannot generate synthetic records: ${why}.`);
}

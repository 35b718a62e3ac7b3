/**
 * Worker tasks of an encrypted regression: they read this organization's columns in the aligned record order.
 */

import { AlthingError } from "#crypto/error.ts";
import { type Dataset, type Floats, gather } from "#src/data/dataset.ts";
import { derivedIndicators } from "#src/data/derivation/derivedFeature.ts";
import { type DatasetSchema, prepareAs } from "#src/data/schema.ts";
import { recordsOf as localRecordsOf } from "#src/jobs/kernel/records.ts";
import type { LocalJob, LocalOutcome } from "#src/jobs/localJob.ts";
import { MATRIX_SCALE } from "./gradient.ts";
import { preconditionerOf } from "./leastSquares.ts";
import type { Part } from "./messages.ts";
import { type EncryptedPlan, isLast, MAX_COLUMNS, recordsOf } from "./plan.ts";
import { decayOf, type EncryptedJob, heldOutRecords, isLeastSquares } from "./specification.ts";
import { unitsOf } from "./units.ts";

type Job = LocalJob<EncryptedJob, EncryptedPlan>;

/**
 * The records of one stage, plus the test set in the last stage. Features are row-major, and only the
 * submitter has labels.
 */
export interface StageRecords {
	/** A digest that is equal at organizations with the same records. */
	readonly digest: Uint8Array;
	/** The column names, with the constant last. */
	readonly names: readonly string[];
	readonly features: Float64Array;
	readonly heldOutFeatures: Float64Array;
	readonly labels?: Float64Array;
	readonly heldOutLabels?: Float64Array;
	/** The number of shared records in the training set. */
	readonly trainedRecords: number;
	readonly units: Pick<Part, "slopes" | "offsets" | "labelScale" | "unsetIndicators">;
	/** Present in the first stage of least squares. */
	readonly preconditioner?: ReturnType<typeof preconditionerOf>;
}

export interface EncryptedWorkerTasks {
	contribute(job: Job, task: { readonly stage: number }): Promise<LocalOutcome<StageRecords>>;
	/** The task of an organization that does not compute. */
	drawNoise(): Promise<LocalOutcome<Record<string, never>>>;
}

export const encryptedWorkerTasks: EncryptedWorkerTasks = {
	async contribute(job, { stage }) {
		const { spec, description, submitted: holdsLabels } = job;
		const records = localRecordsOf(job);
		if (records?.kind !== "whole" || records.digest === undefined)
			throw new AlthingError(
				"workers.protocol",
				"an encrypted regression needs its records in the aligned order",
			);
		const { digest } = records;
		const dataset = prepared(records.dataset, description);
		// The test set is at the end. There may be more records than the job requires.
		const count = isLast(spec, stage) ? heldOutRecords(spec) : 0;
		const first = dataset.rows - heldOutRecords(spec);
		const trained = gather(dataset, recordsOf(spec, stage, first));
		const heldOut = gather(
			dataset,
			Int32Array.from({ length: count }, (_, i) => first + i),
		);
		const hasConstant = holdsLabels || isLeastSquares(spec);
		const names = hasConstant ? [...dataset.columns, "constant"] : dataset.columns;
		const inputsOf = (some: Dataset<Float64Array>) => featuresOf(some, names.length, isLeastSquares(spec));
		const unset = isLast(spec, stage) ? unsetIndicators({ ...dataset, rows: first }, description) : [];
		const result: StageRecords = {
			digest,
			names,
			features: inputsOf(trained),
			heldOutFeatures: inputsOf(heldOut),
			trainedRecords: first,
			units: {
				...unitsOf(description, hasConstant, holdsLabels),
				...(unset.length > 0 && { unsetIndicators: unset }),
			},
			...(holdsLabels
				? { labels: Float64Array.from(trained.labels), heldOutLabels: Float64Array.from(heldOut.labels) }
				: {}),
		};
		if (stage > 0 || !isLeastSquares(spec)) return { result };
		const descent = { batch: spec.training.batch, decay: decayOf(spec) };
		const preconditioner = preconditionerOf(inputsOf({ ...dataset, rows: first }), names.length, descent);
		return { result: { ...result, preconditioner } };
	},
	drawNoise: async () => ({ result: {} }),
};

function unsetIndicators(
	{ columns, features, rows }: Dataset<Float64Array>,
	description: DatasetSchema,
): string[] {
	const indicators = derivedIndicators(description);
	const isSet = (input: number) => {
		for (let row = 0; row < rows; row++) if (features[row * columns.length + input] !== 0) return true;
		return false;
	};
	return columns.filter((name, input) => indicators.has(name) && !isSet(input));
}

/**
 * Scales the records. Errors name no record, because they reach the other organization, for which a position
 * in the aligned order identifies a person.
 * @throws AlthingError `data.*`
 */
function prepared(dataset: Dataset<Floats>, description: DatasetSchema): Dataset<Float64Array> {
	try {
		return prepareAs(Float64Array, dataset, description);
	} catch (error) {
		if (!(error instanceof AlthingError) || error.facts.record === undefined) throw error;
		const { label } = description;
		const column = String(error.facts.column ?? (label.kind === "none" ? "" : label.column));
		throw new AlthingError(
			error.code,
			`A record has no usable value in column "${column}". Correct the file, or declare the value in the dataset's schema (\`missing\` for a feature, \`classes\` for the label).`,
			{ column },
		);
	}
}

/**
 * @param width the dataset's number of columns, plus one for a final column of ones whose weight is the
 *   model's constant
 * @param isRounded whether to round to the grid of the encrypted products, so that both halves of a gradient
 *   use the same values
 */
function featuresOf(
	{ features, columns, rows }: Dataset<Float64Array>,
	width: number,
	isRounded: boolean,
): Float64Array {
	if (width > MAX_COLUMNS)
		throw new AlthingError(
			"encryption.too_many_columns",
			`An encrypted regression supports at most ${MAX_COLUMNS} columns per organization.`,
		);
	const values = new Float64Array(rows * width).fill(1);
	for (let row = 0; row < rows; row++)
		for (let j = 0; j < columns.length; j++)
			values[row * width + j] = features[row * columns.length + j] as number;
	if (isRounded)
		for (const [at, value] of values.entries()) values[at] = Math.round(value * MATRIX_SCALE) / MATRIX_SCALE;
	return values;
}

/**
 * Training rows as organizations share them: scaled to [-1, 1] by public bounds, and padded to the same
 * number at each organization.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { publicPermutation } from "#crypto/masking/publicPermutation.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { requirePlainColumns } from "#src/data/features/featureColumns.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { numberOf, type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";
import { type Condition, whereSchema } from "#src/techniques/queries/spec.ts";
import { rangeOf } from "#src/techniques/queries/values.ts";
import { boundedInputs } from "../../arithmetic/bounds.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { countedRows, oneCell, type PersonKeys } from "../../countedRows.ts";
import { MAX_SHARED_ROWS, requireRoom, sharedRowCap } from "../../recordCaps.ts";
import { type Revealed, ROUNDING_TRACE } from "../../revealed.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { type Measure, measures } from "../common/localMoments.ts";
import { deviationOf } from "../common/recordGroups.ts";

export const trainingKeys = {
	features: measures
		.min(1)
		.optional()
		.describe(
			"feature columns, with public bounds; by default, all features of the dataset's schema. A categorical column has one feature per category, so only differences between their coefficients are determined",
		),
	where: whereSchema,
	recordsPerSite: z
		.int()
		.min(10)
		.max(MAX_SHARED_ROWS)
		.optional()
		.describe(
			"Number of rows that each organization secret-shares, padded with empty rows to hide its true count; an organization whose dataset has a larger public size refuses the job. By default, the largest public size among the participants",
		),
	heldOut: z
		.number()
		.min(0)
		.max(0.5)
		.default(0.2)
		.describe(
			"fraction of the rows in the test set, which holds whole persons if the schema names a person; with 0, no accuracy is reported",
		),
};

export interface TrainingChoice extends PersonKeys {
	readonly features?: readonly Measure[] | undefined;
	readonly where: readonly Condition[];
	readonly recordsPerSite?: number | undefined;
	readonly batches?: number;
	readonly heldOut: number;
}

/** Bits of a feature. */
export const FEATURE_BITS = 12;
/** The minimum number of rows from each organization in a batch. */
const MIN_BATCH_ROWS = 4;

export function hasFullBatches({
	batches = 1,
	recordsPerSite,
}: Pick<TrainingChoice, "batches" | "recordsPerSite">): boolean {
	return recordsPerSite === undefined || batches * MIN_BATCH_ROWS <= recordsPerSite;
}

/** Returns one organization's cap on records, and the numbers of rows that it shares, padding included. */
export function rowsOf({ recordsPerSite, heldOut, batches = 1, byPerson }: TrainingChoice): {
	readonly cap: number;
	readonly all: number;
	readonly training: number;
	readonly testing: number;
} {
	const cap = Math.max(sharedRowCap(recordsPerSite), batches * MIN_BATCH_ROWS);
	const testing = Math.floor(cap * heldOut);
	// Whole persons may not fill the test set, so the training set needs room for every row.
	const training = byPerson ? cap : cap - testing;
	return { cap, all: training + testing, training, testing };
}

/**
 * Returns the feature names, which every organization derives identically.
 * @throws AlthingError `job.invalid` if the schema's features are tokens
 */
export function featureNames(
	{ features }: Pick<TrainingChoice, "features">,
	description: DatasetSchema,
): readonly string[] {
	if (features !== undefined) return features.map(({ column }) => column);
	if (description.features.scale === "none")
		throw new AlthingError(
			"job.invalid",
			`The features of ${description.name} are tokens (scale: none). List the numeric columns in program.features.`,
		);
	requirePlainColumns("Secure MPC", description.features);
	return new FeatureEncoder(description.features).inputs;
}

/**
 * Returns the columns in which a missing value excludes the record. The schema's own features have
 * substitutes.
 */
export function measuredFeatures({ features }: Pick<TrainingChoice, "features">): string[] {
	return (features ?? []).map(({ column }) => column);
}

/** Writes a record's features. */
type FeatureReader = (row: number, into: Float64Array) => void;

/** @throws AlthingError `query.unknown_column`, `query.not_numeric` */
export function featureReader(
	records: QueryRecords,
	{ features }: Pick<TrainingChoice, "features">,
	description: DatasetSchema,
): FeatureReader {
	if (features !== undefined) {
		const values = features.map(({ column }) => numberOf(records, column));
		const ranges = features.map((feature) => ({ ...feature, ...rangeOf(feature) }));
		return (row, into) => {
			for (const [i, value] of values.entries()) into[i] = deviationOf(value(row), ranges[i]!);
		};
	}
	const encoder = new FeatureEncoder({ ...description.features, scale: "symmetric" });
	const { dataset } = records;
	const columns = dataset.columns.length;
	const encoded = new Float64Array(encoder.width);
	return (row, into) => {
		// The encoder skips a missing value that has no substitute, so clear the previous record's values first.
		encoded.fill(0);
		for (let column = 0; column < columns; column++)
			encoder.write(column, dataset.features[row * columns + column]!, encoded);
		into.set(encoded);
	};
}

/** Seeds a fixed shuffle, since files are often sorted by label. */
const ORDER_SEED = sha256(new TextEncoder().encode("althing/mpc-training-order/1"));

/** An organization's training inputs: feature rows that end in a 1, and their targets. */
export type TrainingInputs = Readonly<
	Record<"training" | "trainingTargets" | "testing" | "testingTargets", Float64Array>
>;

/**
 * Builds an organization's rows. Padding rows are all zero and evenly spread, so that batches are alike.
 * @param outputs the number of targets per record, written by `targets`
 * @param hasTarget whether a record has a target; other records are skipped
 * @param bits fractional bits of a feature
 * @throws AlthingError `mpc.many_records`
 */
export function localRows(
	records: QueryRecords,
	choice: TrainingChoice,
	description: DatasetSchema,
	outputs: number,
	targets: (row: number, into: Float64Array) => void,
	hasTarget: (row: number) => boolean,
	bits = FEATURE_BITS,
): TrainingInputs {
	const read = featureReader(records, choice, description);
	const width = featureNames(choice, description).length + 1;
	const matches = rowFilter(records, choice.where, measuredFeatures(choice));
	const isUsed = (row: number) => matches(row) && hasTarget(row);
	const chosen = publicPermutation(records.dataset.rows, ORDER_SEED).filter(isUsed);
	const rows = rowsOf(choice);
	requireRoom(chosen.length, { key: "program.recordsPerSite", records: rows.cap });
	const testRows = Math.floor((chosen.length * rows.testing) / rows.cap);
	const tested = choice.byPerson
		? wholePersons([...countedRows(records.dataset, choice, oneCell(isUsed))], testRows)
		: new Set(chosen.slice(0, testRows));
	const shared = (some: readonly number[], room: number) => {
		const features = new Float64Array(room * width);
		const wanted = new Float64Array(room * outputs);
		for (const [i, row] of some.entries()) {
			const place = Math.floor((i * room) / some.length);
			const into = features.subarray(place * width, (place + 1) * width);
			read(row, into);
			into[width - 1] = 1;
			for (const [column, value] of into.entries()) into[column] = Math.round(value * 2 ** bits);
			targets(row, wanted.subarray(place * outputs, (place + 1) * outputs));
		}
		return [features, wanted] as const;
	};
	const [training, trainingTargets] = shared(
		chosen.filter((row) => !tested.has(row)),
		rows.training,
	);
	const [testing, testingTargets] = shared(
		chosen.filter((row) => tested.has(row)),
		rows.testing,
	);
	return { training, trainingTargets, testing, testingTargets };
}

/** Takes the rows of each person who still fits within `maxRows`, in the fixed shuffle. */
function wholePersons(persons: readonly (readonly number[])[], maxRows: number): ReadonlySet<number> {
	const taken = new Set<number>();
	for (const person of publicPermutation(persons.length, ORDER_SEED))
		if (taken.size + persons[person]!.length <= maxRows) for (const row of persons[person]!) taken.add(row);
	return taken;
}

/** Describes what a training program opens in addition to its model. */
export function revealedByTraining(choice: TrainingChoice): Revealed[] {
	const heldOut = {
		id: "held_out_quality",
		what: "the number of held-out records, which implies the approximate number of all records, and how many of them the model classifies correctly",
	};
	return [
		...(choice.heldOut === 0 ? [] : [heldOut]),
		{
			id: "few_records",
			what: "the features and labels of individual records if few match `where`, because training has no minimum number of records",
		},
		{ id: "divergence", what: "whether the training diverged, and whether it converged" },
		ROUNDING_TRACE,
	];
}

/**
 * Returns the rows of each batch that training reaches, as indices into {@link SharedRows}. Every row is in
 * exactly one batch, so batch sizes may differ by one row per participant.
 */
export function batchRows(
	sites: number,
	rowsPerSite: number,
	{ steps, batches }: { readonly steps: number; readonly batches: number },
): number[][] {
	const start = (batch: number) => Math.floor((batch * rowsPerSite) / batches);
	return Array.from({ length: Math.min(steps, batches) }, (_, batch) =>
		Array.from({ length: sites }, (_, site) =>
			Array.from(
				{ length: start(batch + 1) - start(batch) },
				(_, i) => site * rowsPerSite + start(batch) + i,
			),
		).flat(),
	);
}

/** The training or test rows of all organizations, concatenated. */
export interface SharedRows {
	/** The total number of rows. */
	readonly count: number;
	readonly features: Numbers;
	readonly targets: Numbers;
	/** Returns the features of these rows, in row-major or column-major order. */
	at(rows: readonly number[], order?: "rows" | "columns"): Numbers;
}

/** The features of all organizations, one organization after another, each validated to be in [-1, 1]. */
export function sharedFeatures(
	circuit: StageCircuit,
	name: string,
	lengthPerSite: number,
	bits = FEATURE_BITS,
): Numbers {
	const unit = 2n ** BigInt(bits);
	return Numbers.join(boundedInputs(circuit, name, lengthPerSite, { least: -unit, largest: unit }, bits));
}

/** @param width the length of a feature row, including the final 1 */
export function sharedRows(
	circuit: StageCircuit,
	kind: "training" | "testing",
	rowsPerSite: number,
	width: number,
	outputs: number,
): SharedRows {
	const features = sharedFeatures(circuit, kind, rowsPerSite * width);
	const targets = Numbers.join(
		boundedInputs(circuit, `${kind}Targets`, rowsPerSite * outputs, { least: 0n, largest: 1n }),
	);
	const columns = Array.from({ length: width }, (_, column) => column);
	return {
		count: rowsPerSite * circuit.contributors,
		features,
		targets,
		at: (rows, order = "rows") =>
			features.at(
				order === "rows"
					? rows.flatMap((row) => columns.map((column) => row * width + column))
					: columns.flatMap((column) => rows.map((row) => row * width + column)),
			),
	};
}

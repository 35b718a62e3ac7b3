/** The rules, phases and network of `model.kind: additive` (../additive). */

import { BUCKET_BITS } from "#src/data/features/buckets.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

/** The quantiles between which a numeric column's curve is straight. */
export const KNOTS = 7;
/** A curve also bends where each of its tails ends. */
export const BENDS = KNOTS + 2;
/** The most interactions in a model. */
export const MAX_PAIRS = 8;
/** The network grows with the square of the numeric columns, and their quantiles get noisier. */
export const MAX_CURVES = 128;
export const MIN_ADDITIVE_ROUNDS = 50;
export const ADDITIVE_MOMENTUM = 0.7;

export const MIN_CELLS = 64;
export const MAX_CELLS = 4096;
/** A model with {@link MIN_CELLS_FOR_TABLES} keeps this many from its codes. */
export const TABLE_CELLS = 384;
export const MIN_CELLS_FOR_TABLES = 512;
/** The most columns whose codes get weights, the most tables, and the most levels on a table's two axes together. */
export const MAX_CODED = 6;
export const MAX_TABLES = 4;
export const MAX_TABLE_LEVELS = 32;
/** With fewer training records, noise hides nearly every table. */
const MIN_RECORDS_FOR_TABLES = 3000;
/** A code with fewer records has little chance to stand out from the noise. */
const RECORDS_PER_CODE = 25;

/** Each phase's share of the rounds, in order. Those of codes and tables are 0 in a model without cells. */
const PHASE_SHARES = {
	quantiles: 0.1,
	label: 0.02,
	means: 0.02,
	covariances: 0.06,
	curves: 0.22,
	buckets: 0,
	codes: 0,
	screening: 0.08,
	joint: 0.4,
	tables: 0,
	cells: 0,
	calibration: 0.12,
};

/**
 * A survival model measures a life table in the label's phase, and fits its baseline in the calibration. Only its events
 * carry much information, and with a few thousand of them the interactions that it found were mostly noise.
 */
const SURVIVAL_SHARES = { label: 0.05, screening: 0, calibration: 0.14 };
const CODE_SHARES = { buckets: 0.04, codes: 0.04 };
const TABLE_SHARES = { joint: 0.22, tables: 0.06, cells: 0.2 };

export type Phase = keyof typeof PHASE_SHARES;
export const PHASES = Object.keys(PHASE_SHARES) as [Phase, ...Phase[]];

/** For each phase, the round after its last. */
export type Schedule = Readonly<Record<Phase, number>>;

interface BoundedColumn {
	readonly kind: string;
	readonly bounds?: readonly (number | string)[] | undefined;
}

/** The keys of a job that shape an additive model. */
export interface AdditiveKeys {
	readonly model: {
		readonly kind?: unknown;
		readonly cells?: number | undefined;
	};
	readonly data: { readonly description: DatasetSchema };
	readonly training: { readonly rounds: number };
}

export function isAdditive({ model }: { readonly model: { readonly kind?: unknown } }): boolean {
	return model.kind === "additive";
}

/** Returns `model.cells`, which only an additive model has. */
export function cellsOf({ model }: Pick<AdditiveKeys, "model">): number | undefined {
	return isAdditive({ model }) ? model.cells : undefined;
}

/** Returns the `model.cells` for about this many training records or persons. */
export function cellsFor(schema: DatasetSchema, trainingRecords: number): number {
	const codes = codeColumnCount(schema) === 0 ? 0 : trainingRecords / RECORDS_PER_CODE;
	const hasTables =
		trainingRecords >= MIN_RECORDS_FOR_TABLES && axisCount(schema) > 1 && schema.label.kind !== "survival";

	const cells = MIN_CELLS * Math.max(1, Math.ceil(codes / MIN_CELLS));
	return Math.min(MAX_CELLS, hasTables ? Math.max(MIN_CELLS_FOR_TABLES, TABLE_CELLS + cells) : cells);
}

function codeColumnCount({ features }: DatasetSchema): number {
	return new FeatureEncoder(features).layout.filter(({ firstBit }) => firstBit !== undefined).length;
}

/** Counts the columns and parts of timestamps that a table can have on an axis. */
function axisCount({ features }: DatasetSchema): number {
	const plain = new FeatureEncoder(features).layout.filter(({ kind }) => kind !== "vector");
	return plain.reduce((count, { cycles = [] }) => count + 1 + cycles.length, 0);
}

export function hasTables(cells: number): boolean {
	return cells >= MIN_CELLS_FOR_TABLES;
}

/** Whether a column is a number from 0 to 1, as a flag is. */
export function isFraction({ kind, bounds }: BoundedColumn): boolean {
	return kind === "number" && bounds?.[0] === 0 && bounds[1] === 1;
}

/** Returns the columns that get a curve: numbers and dates. If they are too many, fractions get only a line. */
export function curvedAmong<Column extends BoundedColumn>(columns: readonly Column[]): Column[] {
	const numeric = columns.filter(({ kind }) => kind === "number" || kind === "date" || kind === "timestamp");
	return numeric.length > MAX_CURVES ? numeric.filter((column) => !isFraction(column)) : numeric;
}

export function curveCount({ features }: Pick<DatasetSchema, "features">): number {
	return curvedAmong(new FeatureEncoder(features).columns).length;
}

/** Divides the rounds among the phases. A phase that has nothing to measure gets none. */
export function scheduleOf({
	model,
	data: { description: schema },
	training: { rounds },
}: AdditiveKeys): Schedule {
	const { cells = 0 } = model;
	const { columns, layout } = new FeatureEncoder(schema.features);
	const isSurvival = schema.label.kind === "survival";
	const hasNumericLabel = isSurvival || schema.label.kind === "number";
	const shares = {
		...PHASE_SHARES,
		...(isSurvival && SURVIVAL_SHARES),
		...(cells > 0 && codeColumnCount(schema) > 0 && CODE_SHARES),
		...(hasTables(cells) && TABLE_SHARES),
		...(!hasNumericLabel && { label: 0 }),
		...(!hasNumericLabel && curveCount(schema) === 0 && { quantiles: 0 }),
		...(columns.length === 1 && layout[0]!.cycles === undefined && { screening: 0 }),
	};
	const total = PHASES.reduce((sum, phase) => sum + shares[phase], 0);

	let reached = 0;
	const ends = PHASES.map((phase) => {
		reached += shares[phase];
		return [phase, Math.round((rounds * reached) / total)];
	});
	return Object.fromEntries(ends);
}

/** Returns the phase of a round, counted from 0. */
export function phaseOf(schedule: Schedule, round: number): Phase {
	return PHASES.find((phase) => round < schedule[phase]) ?? "calibration";
}

/** Returns the units of the two hidden layers of the perceptron that holds the model (../additive/network.ts). */
export function additiveLayers(schema: DatasetSchema, outputs: number, cells = 0): number[] {
	const signals = outputs + 2 * MAX_PAIRS;
	const ofCodes = cells > 0 ? Math.min(MAX_CODED, codeColumnCount(schema)) * (BUCKET_BITS + 1) : 0;
	const ofTables = hasTables(cells) ? MAX_TABLES * MAX_TABLE_LEVELS : 0;
	return [BENDS * curveCount(schema) + 2 * signals + ofCodes + ofTables, 2 * signals + cells];
}

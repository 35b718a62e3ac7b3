/** The rules, phases and network of `model.kind: additive` (../additive). */
import { FeatureEncoder } from "../../../data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../../data/schema.ts";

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

/** Each phase's share of the rounds, in order. */
const PHASE_SHARES = {
	quantiles: 0.1,
	label: 0.02,
	means: 0.02,
	covariances: 0.06,
	curves: 0.22,
	screening: 0.08,
	joint: 0.4,
	calibration: 0.12,
};

export type Phase = keyof typeof PHASE_SHARES;
export const PHASES = Object.keys(PHASE_SHARES) as [Phase, ...Phase[]];

/** For each phase, the round after its last. */
export type Schedule = Readonly<Record<Phase, number>>;

interface BoundedColumn {
	readonly kind: string;
	readonly bounds?: readonly (number | string)[] | undefined;
}

export function isAdditive({ model }: { readonly model: { readonly kind?: unknown } }): boolean {
	return model.kind === "additive";
}

/** Whether a column is a number from 0 to 1, as a flag is. */
export function isFraction({ kind, bounds }: BoundedColumn): boolean {
	return kind === "number" && bounds?.[0] === 0 && bounds[1] === 1;
}

/** Returns the columns that get a curve: numbers and dates. If they are too many, fractions get only a line. */
export function curvedAmong<Column extends BoundedColumn>(columns: readonly Column[]): Column[] {
	const numeric = columns.filter(({ kind }) => kind === "number" || kind === "date");
	return numeric.length > MAX_CURVES ? numeric.filter((column) => !isFraction(column)) : numeric;
}

export function curveCount({ features }: Pick<DatasetSchema, "features">): number {
	return curvedAmong(new FeatureEncoder(features).columns).length;
}

/** Divides the rounds among the phases. A phase that has nothing to measure gets none. */
export function scheduleOf(schema: DatasetSchema, rounds: number): Schedule {
	const hasNumericLabel = schema.label.kind === "number";
	const shares = {
		...PHASE_SHARES,
		...(!hasNumericLabel && { label: 0 }),
		...(!hasNumericLabel && curveCount(schema) === 0 && { quantiles: 0 }),
		...(new FeatureEncoder(schema.features).columns.length === 1 && { screening: 0 }),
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
export function additiveLayers(schema: DatasetSchema, outputs: number): number[] {
	const signals = outputs + 2 * MAX_PAIRS;
	return [BENDS * curveCount(schema) + 2 * signals, 2 * signals];
}

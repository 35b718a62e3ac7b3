/**
 * How a statistic is computed from sums. It is a generator that yields a {@link Pass} over the rows and receives the
 * totals, so it never holds a row and does not know who added them up. The length of each vector follows from the plan.
 */
import { layOutPasses, type Results } from "./sideBySide.ts";

/** One prediction with its outcome. A pass reuses this object, so do not keep it. */
export interface Row {
	/** The probability of the second of two classes or of each of more, a number, or the risk at each horizon. */
	readonly predictions: Float64Array;
	/** The index of the class, the number, or 1 for an event and 0 for a censored row. */
	outcome: number;
	/** For survival: the time of the event or of censoring. */
	time: number;
	/** For survival: the row is at risk only after this time. It is -Infinity without delayed entry. */
	entry: number;
	/** For survival: a higher score predicts an earlier event. */
	score: number;
	weight: number;
	/** Whether this is the last row of an independent unit, such as a person. A unit's rows are consecutive. */
	endsUnit: boolean;
}

export type AddRow = (sums: Float64Array, row: Row) => void;

export interface Pass {
	readonly length: number;
	/** The stretches that hold variances. They shrink as rows are added, so a fixed-point sum must scale them apart. */
	readonly variances?: readonly { readonly start: number; readonly end: number }[];
	/** Returns the function that adds each row to these sums. Sums over disjoint units add up. */
	open(sums: Float64Array): (row: Row) => void;
	/** If the pass combines others, these and their stretches of the sums. Each may be run on its own. */
	readonly parts?: readonly { readonly pass: Pass; readonly start: number; readonly end: number }[];
}

export type Statistic<Result> = Generator<Pass, Result, Float64Array>;

/** Sums a vector over all rows. */
export function* sumRows(length: number, add: AddRow): Statistic<Float64Array> {
	return yield { length, open: (sums) => (row) => add(sums, row) };
}

/**
 * Returns the variances of some estimates by the infinitesimal jackknife: each is the sum over units of the squared
 * influence. For units with several rows, this is the cluster-robust variance.
 * @param addInfluences adds the row's influence on each estimate, times its weight
 */
export function* sumSquaredInfluences(length: number, addInfluences: AddRow): Statistic<Float64Array> {
	const open = (sums: Float64Array) => {
		const ofUnit = new Float64Array(length);
		return (row: Row) => {
			addInfluences(ofUnit, row);
			if (row.endsUnit) addSquares(sums, ofUnit);
		};
	};
	return yield { length, variances: [{ start: 0, end: length }], open };
}

/** Like {@link sumSquaredInfluences}, if each row influences one estimate only. A unit of one row then takes one addition. */
export function* sumSquaredInfluencesByGroup(
	groups: number,
	findGroup: (row: Row) => number,
	findInfluence: (row: Row, group: number) => number,
): Statistic<Float64Array> {
	const open = (sums: Float64Array) => {
		const ofUnit = new Float64Array(groups);
		let startsUnit = true;
		return (row: Row) => {
			const group = findGroup(row);
			const influence = findInfluence(row, group);
			if (startsUnit && row.endsUnit) sums[group]! += influence * influence;
			else {
				ofUnit[group]! += influence;
				if (row.endsUnit) addSquares(sums, ofUnit);
			}
			startsUnit = row.endsUnit;
		};
	};
	return yield { length: groups, variances: [{ start: 0, end: groups }], open };
}

/** Adds the square of each value to its sum, and sets the value to 0 for the next unit. */
export function addSquares(sums: Float64Array, values: Float64Array): void {
	for (let i = 0; i < values.length; i++) {
		sums[i]! += values[i]! * values[i]!;
		values[i] = 0;
	}
}

/** Computes statistics side by side, in as many passes as the longest of them needs. */
export function* combineStatistics<const All extends readonly Statistic<unknown>[]>(
	statistics: All,
): Statistic<Results<All>> {
	const steps = statistics.map((statistic) => statistic.next());
	for (;;) {
		const { parts, length } = layOutPasses(steps);
		if (parts.length === 0) return steps.map(({ value }) => value) as Results<All>;

		const open = (sums: Float64Array) => {
			const adders = parts.map(({ pass, start, end }) => pass.open(sums.subarray(start, end)));
			return (row: Row) => {
				for (let i = 0; i < adders.length; i++) adders[i]!(row);
			};
		};
		const variances = parts.flatMap(({ pass, start }) =>
			(pass.variances ?? []).map((own) => ({ start: start + own.start, end: start + own.end })),
		);
		const totals = yield { length, variances, open, parts };
		for (const { index, start, end } of parts)
			steps[index] = statistics[index]!.next(totals.subarray(start, end));
	}
}

/** Sums over independent units, such as persons with several rows. */
import type { AddRow, Row, Statistic } from "./passes.ts";

/** Adds up each unit's rows in a vector of `width` numbers, and then lets `addUnit` add that vector to the sums. */
export function* sumUnits(
	length: number,
	width: number,
	addRow: AddRow,
	addUnit: (sums: Float64Array, ofUnit: Float64Array) => void,
): Statistic<Float64Array> {
	const open = (sums: Float64Array) => {
		const ofUnit = new Float64Array(width);
		return (row: Row) => {
			addRow(ofUnit, row);
			if (!row.endsUnit) return;
			addUnit(sums, ofUnit);
			for (let i = 0; i < width; i++) ofUnit[i] = 0;
		};
	};
	return yield { length, open };
}

/** Returns for each condition the number of units with a row that meets it. */
export function countUnits(conditions: readonly ((row: Row) => boolean)[]): Statistic<Float64Array> {
	const { length } = conditions;
	return sumUnits(
		length,
		length,
		(ofUnit, row) => {
			for (let i = 0; i < length; i++) if (conditions[i]!(row)) ofUnit[i] = 1;
		},
		(sums, ofUnit) => {
			for (let i = 0; i < length; i++) sums[i]! += ofUnit[i]!;
		},
	);
}

/** A yes-or-no outcome of each row. */
export interface Outcome {
	/** As in the plan. */
	readonly hasPersons?: boolean | undefined;
	isCase(row: Row): boolean;
	/** Returns the row's weight, which is 0 if its outcome is unknown. */
	weigh(row: Row): number;
}

export type Sides = readonly [cases: number, controls: number];

/**
 * Counts the persons with a case, and those with a control. A person whose event is in one of 100 rows weighs only 0.01 as
 * a case, so the weights understate the size of the sample. Without persons, it takes no pass and returns zeros.
 */
export function* countPersons({ hasPersons, isCase, weigh }: Outcome): Statistic<Sides> {
	if (!hasPersons) return [0, 0];
	const [cases = 0, controls = 0] = yield* countUnits([isCase, (row) => !isCase(row) && weigh(row) > 0]);
	return [cases, controls];
}

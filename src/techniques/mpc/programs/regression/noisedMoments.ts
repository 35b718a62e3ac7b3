/** The noised sums of columns and of their products, from which recipients compute correlations and regressions. */
import { upperIndex, upperPairs } from "../../arithmetic/semidefinite.ts";
import type { Opened } from "../../program.ts";
import { columnList, type Revealed } from "../../revealed.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { type Measure, NOISED_BITS } from "../common/localMoments.ts";

/** One record's maximum contribution to a noised sum. */
const UNITS = 2 ** (2 * NOISED_BITS);

/** Opens all sums with noise: one record moves the number of records, each sum and each product by 1 at most. */
export function openNoised(circuit: StageCircuit, columns: number): void {
	const products = upperPairs(columns).length;
	const scaled = (name: string, length: number, units: number) =>
		circuit.combine([[circuit.sumOfInputs(name, length), BigInt(units)]]);
	const all = circuit.join([
		scaled("records", 1, UNITS),
		scaled("sums", columns, 2 ** NOISED_BITS),
		scaled("products", products, 1),
	]);
	circuit.output("moments", circuit.noised("moments", all, UNITS * Math.sqrt(1 + columns + products)));
}

/** Describes what {@link openNoised} opens. */
export function revealedMoments(columns: readonly Measure[]): Revealed {
	return {
		id: "result",
		what: `the number of records and the means, variances and covariances of ${columnList(columns)} over all organizations`,
	};
}

/**
 * Reads the outputs of {@link openNoised}: the number of records, a column's sum, or the sum of two columns'
 * products.
 */
export function noisedMoment({ outputs, deviation }: Opened, columns: number) {
	const place = (i?: number, j?: number) => {
		if (i === undefined) return 0;
		if (j === undefined) return 1 + i;
		return 1 + columns + upperIndex(columns, Math.min(i, j), Math.max(i, j));
	};
	return {
		moment: (i?: number, j?: number) => Number(outputs.moments?.[place(i, j)]) / UNITS,
		deviation: deviation("moments") / UNITS,
	};
}

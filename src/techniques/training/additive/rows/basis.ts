/**
 * A row's terms as a combination of a few fixed vectors. A curve's terms are straight between two bends, so they are a
 * weighted mean of the terms at those bends. A category is one vector, however many levels it has.
 */
import { KNOTS } from "../../job/additiveChoice.ts";
import type { AdditiveState } from "../additiveState.ts";
import { shapesOf, type Terms, writeCurve } from "../terms.ts";

/** Consecutive uncentered terms. All others are 0. */
export interface BasisVector {
	readonly firstTerm: number;
	readonly values: Float64Array;
}

/** A row's entries add up to what `writeTerms` gives an encoded record. Every row has equally many, so it takes equally long. */
export interface Basis {
	/** The number of a row's features. */
	readonly inputs: number;
	/** Each curve in turn has one for each bend, then the means that stand in for a missing value, and then its flag. */
	readonly vectors: readonly BasisVector[];
	/** Each has two entries. The bends are float32 values, in ascending order. */
	readonly curves: readonly {
		readonly input: number;
		readonly hasFlag: boolean;
		readonly bends: Float64Array;
	}[];
	/** Each has one entry: the vector of its level. */
	readonly categories: readonly {
		readonly input: number;
		readonly size: number;
		readonly firstVector: number;
	}[];
	/** Each other input has one entry: its value times its vector. */
	readonly plain: readonly { readonly input: number; readonly vector: number }[];
}

export function createBasis(
	terms: Terms,
	{ quantiles, means }: Pick<AdditiveState, "quantiles" | "means">,
): Basis {
	const vectors: BasisVector[] = [];
	const curves = shapesOf(terms, quantiles).map((shape, curve) => {
		const { input, firstTerm, hasFlag } = terms.curves[curve]!;
		const bends = Float64Array.of(shape.low, ...shape.knots, shape.high).sort();
		const values = new Float64Array(bends.length * KNOTS);
		for (const [k, bend] of bends.entries()) {
			writeCurve(shape, bend, values, k * KNOTS);
			vectors.push({ firstTerm, values: values.subarray(k * KNOTS, (k + 1) * KNOTS) });
		}
		vectors.push({ firstTerm, values: means.subarray(firstTerm, firstTerm + KNOTS) });
		vectors.push({ firstTerm: firstTerm + (hasFlag ? KNOTS : 0), values: Float64Array.of(Number(hasFlag)) });
		return { input, hasFlag, bends };
	});

	const flags = new Set(curves.flatMap(({ input, hasFlag }) => (hasFlag ? input + 1 : [])));
	const categories: Basis["categories"][number][] = [];
	const plain: Basis["plain"][number][] = [];
	for (const { input, firstTerm, size, factor, isOneHot } of terms.direct) {
		if (flags.has(input)) continue;
		if (isOneHot) categories.push({ input, size, firstVector: vectors.length });
		const values = Float64Array.of(factor);
		for (let i = 0; i < size; i++) {
			if (!isOneHot) plain.push({ input: input + i, vector: vectors.length });
			vectors.push({ firstTerm: firstTerm + i, values });
		}
	}
	return { inputs: terms.inputs, vectors, curves, categories, plain };
}

/**
 * A row's terms as a combination of a few fixed vectors. A curve's terms are straight between two bends, so they are a
 * weighted mean of the terms at those bends. A category is one vector, however many levels it has.
 */
import type { Row } from "../../../../jobs/kernel/statistic.ts";
import { BENDS, KNOTS } from "../../job/additiveChoice.ts";
import type { AdditiveState } from "../additiveState.ts";
import { shapesOf, type Terms, writeCurve } from "../terms.ts";

/** Consecutive uncentered terms. All others are 0. */
export interface BasisVector {
	readonly firstTerm: number;
	readonly values: Float64Array;
}

export interface Basis {
	readonly vectors: readonly BasisVector[];
	/** The number of vectors in a row's combination. It is the same for all rows, so that they take equally long. */
	readonly entries: number;
	/** Writes the number and the multiple of each vector. Their sum is what `writeTerms` gives an encoded record. */
	locate(row: Row, places: Int32Array, parts: Float64Array): void;
}

/** A curve has a vector for each bend, then the means that stand in for a missing value, and then its flag. */
const CURVE = { missing: BENDS, vectors: BENDS + 2 };

export function createBasis(
	terms: Terms,
	{ quantiles, means }: Pick<AdditiveState, "quantiles" | "means">,
): Basis {
	const { curves, direct } = terms;
	const vectors: BasisVector[] = [];
	const bends = new Float64Array(curves.length * BENDS);
	const slopes = new Float64Array(bends.length);
	for (const [curve, shape] of shapesOf(terms, quantiles).entries()) {
		const { firstTerm, hasFlag } = curves[curve]!;
		const own = Float64Array.of(shape.low, ...shape.knots, shape.high).sort();
		for (const [k, bend] of own.entries()) {
			const values = new Float64Array(KNOTS);
			writeCurve(shape, bend, values, 0);
			vectors.push({ firstTerm, values });
			bends[curve * BENDS + k] = bend;
			slopes[curve * BENDS + k] = own[k + 1]! > bend ? 1 / (own[k + 1]! - bend) : 0;
		}
		vectors.push({ firstTerm, values: means.subarray(firstTerm, firstTerm + KNOTS) });
		vectors.push({ firstTerm: firstTerm + (hasFlag ? KNOTS : 0), values: Float64Array.of(Number(hasFlag)) });
	}

	const flags = new Set(curves.flatMap(({ input, hasFlag }) => (hasFlag ? input + 1 : [])));
	const [categories, plain]: [number[], number[]] = [[], []];
	for (const { input, firstTerm, size, factor, isOneHot } of direct) {
		if (flags.has(input)) continue;
		if (isOneHot) categories.push(input, size, vectors.length);
		const values = Float64Array.of(factor);
		for (let i = 0; i < size; i++) {
			if (!isOneHot) plain.push(input + i, vectors.length);
			vectors.push({ firstTerm: firstTerm + i, values });
		}
	}

	const inputs = {
		bends,
		slopes,
		curves: Int32Array.from(curves.flatMap(({ input, hasFlag }) => [input, Number(hasFlag)])),
		categories: Int32Array.from(categories),
		plain: Int32Array.from(plain),
	};
	return {
		vectors,
		entries: 2 * curves.length + categories.length / 3 + plain.length / 2,
		locate: (row, places, parts) => locate(inputs, row.features, places, parts),
	};
}

interface Inputs {
	/** For each curve and bend: its position, and 1 over the distance to the next. */
	readonly bends: Float64Array;
	readonly slopes: Float64Array;
	/** For each curve: its input, and 1 if it has a flag. */
	readonly curves: Int32Array;
	/** For each category: its first input, its number of levels, and its first vector. */
	readonly categories: Int32Array;
	/** For each other input: its index, and its vector. */
	readonly plain: Int32Array;
}

/** Comparisons are added up instead of branched on, because the processor cannot predict them. */
function locate(
	{ bends, slopes, curves, categories, plain }: Inputs,
	features: Float32Array,
	places: Int32Array,
	parts: Float64Array,
): void {
	let entry = 0;
	for (let curve = 0; entry < curves.length; curve++, entry += 2) {
		const input = curves[entry]!;
		const value = features[input]!;
		const first = curve * BENDS;
		let segment = 0;
		for (let k = 1; k < BENDS - 1; k++) segment += +(value >= bends[first + k]!);
		const along = (value - bends[first + segment]!) * slopes[first + segment]!;
		const part = Math.min(1, Math.max(0, along));

		const isMissing = curves[entry + 1] === 1 && features[input + 1] !== 0;
		places[entry] = curve * CURVE.vectors + (isMissing ? CURVE.missing : segment);
		places[entry + 1] = places[entry]! + 1;
		parts[entry] = isMissing ? 1 : 1 - part;
		parts[entry + 1] = isMissing ? features[input + 1]! : part;
	}

	for (let at = 0; at < categories.length; at += 3, entry++) {
		const input = categories[at]!;
		const size = categories[at + 1]!;
		// A blank record has no category, and gets the first.
		let level = 0;
		for (let i = 1; i < size; i++) level += i & -+(features[input + i] !== 0);
		places[entry] = categories[at + 2]! + Math.min(level, size - 1);
		parts[entry] = 1;
	}

	for (let at = 0; at < plain.length; at += 2, entry++) {
		places[entry] = plain[at + 1]!;
		parts[entry] = features[plain[at]!]!;
	}
}

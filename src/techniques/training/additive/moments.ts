/** Measures the terms' means, and then their covariances. */

import type { Row } from "#src/jobs/kernel/statistic.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { mapEigenvalues, symmetricEigen } from "#src/statistics/eigen.ts";
import { dot, packedLength, packUpper, unpackUpper } from "#src/statistics/matrices.ts";
import { diagonalAt } from "../automatic/columns.ts";
import { COUNT_UNIT, intoUnitBall } from "../automatic/measuring.ts";
import { type PhaseRound, type PhaseRules, pooledNoise } from "./additiveState.ts";
import { measuredGaps } from "./gaps.ts";
import { createSquareWriter } from "./rows/products.ts";
import { shapesOf, writeTerms } from "./terms.ts";
import { whitened } from "./whitening.ts";

/** The norms to which a row's centered terms are clipped, over the square root of their total variance. */
const RADIUS = { means: 1.2, covariances: 0.8 };
/** The weights of a row's terms and of their squared norm, beside the count: 0.3² + 0.9² + 0.3² < 1. */
const TERMS_UNIT = 0.9;
const SQUARES_UNIT = 0.3;
/** The measured total variance over the usual one is at least this. */
const MIN_VARIANCE_RATIO = 0.05;

function radiusOf({ variance }: { readonly variance: number }, phase: keyof typeof RADIUS): number {
	return RADIUS[phase] * Math.sqrt(variance);
}

/** Returns the function that gives a row's centered terms, clipped to the radius and divided by it. */
function clippedTerms({ terms, state: { quantiles, means } }: PhaseRound, radius: number) {
	const shapes = shapesOf(terms, quantiles);
	const values = new Float64Array(terms.count);
	return (row: Row): Float64Array => {
		writeTerms(terms, shapes, means, row, values);
		for (let i = 0; i < values.length; i++) values[i]! -= means[i]!;
		intoUnitBall(values, radius);
		return values;
	};
}

export const meansPhase: PhaseRules = {
	counts: true,
	length: ({ count }) => 2 + count,

	writer(round) {
		const termsAt = clippedTerms(round, radiusOf(round.terms, "means"));
		return (row, into) => {
			const values = termsAt(row);
			into[0] = COUNT_UNIT;
			into[1] = SQUARES_UNIT * dot(values, values);
			for (let i = 0; i < values.length; i++) into[2 + i] = TERMS_UNIT * values[i]!;
		};
	},

	end(terms, state) {
		if (state.sums === 0) return {};

		const radius = radiusOf(terms, "means");
		const shift = state.pooled.slice(2).map((value) => (radius * value) / TERMS_UNIT);
		// Embeddings and sparse columns vary much less than usual, and a smaller radius adds less noise.
		const squares = (radius * radius * (state.pooled[1]! + 2 * pooledNoise(state))) / SQUARES_UNIT;
		const variance = clamp(squares - dot(shift, shift), MIN_VARIANCE_RATIO * terms.variance, terms.variance);

		const means = state.means.map((mean, i) => mean + shift[i]!);
		return { means, variance, ...measuredGaps(terms, state, (term) => 2 + term) };
	},
};

/** A row's vector holds the upper triangles of u uᵀ, with sqrt(2) off the diagonal. Its norm is at most |u|². */
export const covariancesPhase: PhaseRules = {
	length: (terms) => terms.packedLength,

	writer(round) {
		const termsAt = clippedTerms(round, radiusOf(round.state, "covariances"));
		const writeSquare = createSquareWriter(round.terms);
		return (row, into) => writeSquare(termsAt(row), into);
	},

	end(terms, state) {
		const radius = radiusOf(state, "covariances");
		const covariances = new Float64Array(terms.packedLength);
		covariances.set(state.pooled);
		for (const { size, packedAt } of terms.blocks) {
			const packed = covariances.subarray(packedAt, packedAt + packedLength(size));
			const noised = unpackUpper(packed).map(
				(value, at) => value * radius * radius * (at % (size + 1) === 0 ? 1 : Math.SQRT1_2),
			);
			packed.set(packUpper(mapEigenvalues(symmetricEigen(noised), (value) => Math.max(0, value))));
		}

		// Unmeasured zeros would make the descent diverge. No direction has more than the total variance.
		if (state.sums === 0)
			for (const block of terms.blocks)
				for (let term = block.first; term < block.first + block.size; term++)
					covariances[diagonalAt(block, term)] = state.variance;

		const measured = { covariances, covarianceNoise: radius * radius * pooledNoise(state) };
		// For a job whose rounds of means were all void.
		const gaps = measuredGaps(terms, state, (term) => {
			const block = terms.blocks.findLast(({ first }) => first <= term)!;
			return diagonalAt(block, term);
		});
		return { ...measured, ...gaps, ...whitened(terms, measured, new Float64Array(terms.count).fill(1)) };
	},
};

/** Measures the terms' means, and then their covariances. */
import type { Batch } from "../../../learning/batch.ts";
import { mapEigenvalues, symmetricEigen } from "../../../statistics/eigen.ts";
import { packedLength, packUpper, unpackUpper } from "../../../statistics/matrices.ts";
import { COUNT_UNIT, intoUnitBall, STATISTICS_NORM } from "../automatic/boundedSums.ts";
import { type PhaseRound, type PhaseRules, pooledNoise } from "./additiveState.ts";
import { shapesOf, type Terms, writeTerms } from "./terms.ts";
import { whitened } from "./whitening.ts";

/** The norms to which a row's centered terms are clipped, over their usual norm. */
const RADIUS = { means: 1.2, covariances: 0.8 };

function radiusOf({ variance }: Terms, phase: keyof typeof RADIUS): number {
	return RADIUS[phase] * Math.sqrt(variance);
}

/** Returns the function that gives a row's centered terms, clipped to the radius and divided by it. */
function clippedTerms(
	{ terms, state: { quantiles, means } }: PhaseRound,
	{ features }: Batch,
	radius: number,
) {
	const shapes = shapesOf(terms, quantiles);
	const values = new Float64Array(terms.count);
	return (row: number): Float64Array => {
		writeTerms(terms, shapes, means, features, row, values);
		for (let i = 0; i < values.length; i++) values[i]! -= means[i]!;
		intoUnitBall(values, radius);
		return values;
	};
}

export const meansPhase: PhaseRules = {
	counts: true,
	length: ({ count }) => 1 + count,

	writer(round, batch) {
		const termsAt = clippedTerms(round, batch, radiusOf(round.terms, "means"));
		return (row, into) => {
			const values = termsAt(row);
			into[0] = COUNT_UNIT;
			for (let i = 0; i < values.length; i++) into[1 + i] = STATISTICS_NORM * values[i]!;
		};
	},

	end(terms, { means, pooled }) {
		const unit = radiusOf(terms, "means") / STATISTICS_NORM;
		return { means: means.map((mean, i) => mean + unit * (pooled[1 + i] ?? 0)) };
	},
};

/** A row's vector holds the upper triangles of u uᵀ, with sqrt(2) off the diagonal. Its norm is at most |u|². */
export const covariancesPhase: PhaseRules = {
	length: (terms) => terms.packedLength,

	writer(round, batch) {
		const termsAt = clippedTerms(round, batch, radiusOf(round.terms, "covariances"));
		return (row, into) => {
			const values = termsAt(row);
			let at = 0;
			for (const { first, size } of round.terms.blocks)
				for (let i = first; i < first + size; i++) {
					into[at++] = values[i]! * values[i]!;
					const factor = Math.SQRT2 * values[i]!;
					for (let j = i + 1; j < first + size; j++) into[at++] = factor * values[j]!;
				}
		};
	},

	end(terms, state) {
		const radius = radiusOf(terms, "covariances");
		const covariances = new Float64Array(terms.packedLength);
		covariances.set(state.pooled);
		for (const { size, packedAt } of terms.blocks) {
			const packed = covariances.subarray(packedAt, packedAt + packedLength(size));
			const noised = unpackUpper(packed).map(
				(value, at) => value * radius * radius * (at % (size + 1) === 0 ? 1 : Math.SQRT1_2),
			);
			packed.set(packUpper(mapEigenvalues(symmetricEigen(noised), (value) => Math.max(0, value))));
		}

		const measured = { covariances, covarianceNoise: radius * radius * pooledNoise(state) };
		return { ...measured, ...whitened(terms, measured, new Float64Array(terms.count).fill(1)) };
	},
};

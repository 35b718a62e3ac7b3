/**
 * One gradient step on an organization's part of a split model, using a sum of clipped gradients. With
 * differential privacy, the organization adds its own noise (DP-SGD).
 */
import { PARTITIONS } from "../../privacy/budget/records.ts";
import { type EncodingPlan, planEncoding } from "../../privacy/fixedPoint.ts";
import { sigmaFor } from "../../privacy/integerNoise.ts";
import { Noise, samplerDistanceAt } from "../../privacy/kernel/noise.ts";
import { largestNoiseMultiplier } from "../../privacy/noiseShares.ts";

/** Adds noise to the gradient sums of one part. */
export class StepNoise {
	readonly #grid: EncodingPlan;
	readonly #sigma: number;

	/**
	 * @param length the number of parameters in the part
	 * @param clippingNorm the bound on one record's gradient
	 * @param batch the maximum number of records in a step
	 */
	constructor(noiseMultiplier: number, length: number, clippingNorm: number, batch: number) {
		const alone = { minimumSurvivors: 1, knownShares: 0, maximumContributors: 1 };
		this.#grid = planEncoding({
			length,
			clippingNorm,
			maximumContributors: 1,
			perSiteBound: batch,
			largestNoiseMultiplier: largestNoiseMultiplier({ ...alone, noiseMultiplier, length }),
			modulusBits: 32,
		});
		this.#sigma = sigmaFor({ noiseMultiplier, sensitivity: this.#grid.sensitivity });
	}

	/** The total variation distance of one sample from the exact distribution. */
	get distance(): number {
		return samplerDistanceAt(this.#sigma);
	}

	/**
	 * Adds noise in place.
	 * @param pool names a set of steps in which each record appears once: one part's steps in an epoch
	 */
	add(sum: Float64Array, pool: string): void {
		const { sensitivity } = this.#grid;
		new Noise().addOnGrid(sum, this.#grid, {
			name: "gradient",
			reads: PARTITIONS,
			pool,
			sensitivity,
			sigma: this.#sigma,
		});
	}
}

/** @param records the public number that the sum is divided by */
export function stepped(
	parameters: Float64Array,
	sum: Float64Array,
	records: number,
	learningRate: number,
): Float64Array {
	return parameters.map((value, i) => value - (learningRate / records) * sum[i]!);
}

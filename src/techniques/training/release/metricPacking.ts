/** The figures beside an update, three of an evaluation and the site's weights, into the vector and out of its sum. */

import { encodeToRing } from "../../../privacy/bulkEncoding.ts";
import { decode, fromRing } from "../../../privacy/fixedPoint.ts";
import { encodeWithGaussian, type GaussianNoise } from "../../../privacy/mechanisms/gaussian.ts";
import type { TrainingPlan } from "../plan/plan.ts";
import { METRICS } from "../plan/trainingPlan.ts";

type FigureLayout = Pick<TrainingPlan, "encoding" | "figures" | "layout" | "whole">;

/**
 * @param metrics three real values, in the unit of the plan's noise level
 * @param noise this site's, for each coordinate of an evaluation
 * @param vector the encoded vector, whose coordinates of the figures are written
 */
export function putFigures(
	{ encoding, figures, layout }: FigureLayout,
	metrics: Float64Array,
	weights: Float64Array,
	noise: GaussianNoise | "none",
	vector: Uint32Array,
): void {
	if (figures.kind === "copies") {
		const { copies } = figures;
		const repeated = new Float64Array(METRICS * copies);
		for (let i = 0; i < METRICS; i++) repeated.fill(metrics[i]!, i * copies, (i + 1) * copies);
		encodeWithGaussian(repeated, encoding, noise, vector.subarray(layout.metrics, layout.weight));
		encodeToRing(weights, encoding, "none", vector.subarray(layout.weight));
		return;
	}
	const whole = new Uint32Array(METRICS + weights.length);
	encodeWithGaussian(metrics, figures.encoding, noise, whole.subarray(0, METRICS));
	encodeToRing(weights, figures.encoding, "none", whole.subarray(METRICS));
	const { limbs, limbBits } = figures;
	for (const [i, value] of whole.entries()) {
		for (let limb = 0; limb < limbs; limb++)
			vector[layout.metrics + i * limbs + limb] = (value >>> (limb * limbBits)) & (2 ** limbBits - 1);
	}
}

/**
 * An evaluation of more records than the figures have room for, as one of as many as they have: cut off one by one, they
 * would say that every answer was right.
 *
 * One record more still moves each figure by a unit u at most. Of n records with values s_i in [0, 1], a figure is
 * min(u, b / n) times their sum S. Where b / n is the less for n and n + 1, it moves by b (s - S / n) / (n + 1), which is
 * within b / (n + 1) <= u; where it is for n + 1 alone, by s b / (n + 1) - S (u - b / (n + 1)), of which neither part
 * is larger than u, since b >= n u.
 * @param metrics of which the last, the number of records, is the largest
 */
export function withinRoom({ encoding, figures }: FigureLayout, metrics: Float64Array): Float64Array {
	const { coordinateBound, scale } = figures.kind === "copies" ? encoding : figures.encoding;
	const room = coordinateBound / scale;
	const records = metrics.at(-1)!;
	return records <= room ? metrics : metrics.map((figure) => (figure * room) / records);
}

/** The variance that one site's noise adds to each figure of {@link takeFigures}. @param sigma in integer units */
export function figureVariance({ encoding, figures }: FigureLayout, sigma: number): number {
	const [{ scale }, copies] = figures.kind === "copies" ? [encoding, figures.copies] : [figures.encoding, 1];
	return (sigma * sigma) / (scale * scale * copies);
}

/** The figures of a sum of vectors: sums of the evaluations in their unit, and of the weights. */
export function takeFigures(
	{ encoding, figures, layout, whole: { weights } }: FigureLayout,
	sum: Uint32Array,
): { readonly metrics: Float64Array; readonly weights: Float64Array } {
	if (figures.kind === "copies") {
		const { copies } = figures;
		const values = decode(fromRing(sum.subarray(layout.metrics), encoding.modulusBits), encoding);
		const metrics = new Float64Array(METRICS);
		for (let i = 0; i < METRICS; i++) {
			for (let copy = 0; copy < copies; copy++) metrics[i]! += values[i * copies + copy]!;
			metrics[i]! /= copies;
		}
		return { metrics, weights: values.slice(METRICS * copies) };
	}
	const { limbs, limbBits } = figures;
	const whole = new Uint32Array(METRICS + weights);
	for (let i = 0; i < whole.length; i++) {
		for (let limb = 0; limb < limbs; limb++)
			whole[i]! += Math.imul(sum[layout.metrics + i * limbs + limb]!, 1 << (limb * limbBits));
	}
	const values = decode(fromRing(whole, figures.encoding.modulusBits), figures.encoding);
	return { metrics: values.slice(0, METRICS), weights: values.slice(METRICS) };
}

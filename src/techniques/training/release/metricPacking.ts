/** Packs the three evaluation metrics and the weights into the vector, and unpacks them from its sum. */

import { encodeToRing } from "#src/privacy/bulkEncoding.ts";
import { decode, fromRing } from "#src/privacy/fixedPoint.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { METRICS } from "../plan/trainingPlan.ts";

type MetricLayout = Pick<TrainingPlan, "encoding" | "figures" | "layout" | "whole">;

/** Returns the grid of the metrics, and how often each is repeated. */
export function metricGrid({ encoding, figures }: MetricLayout) {
	return figures.kind === "copies"
		? { grid: encoding, copies: figures.copies }
		: { grid: figures.encoding, copies: 1 };
}

/**
 * @param metrics encoded on the {@link metricGrid}, with their noise
 * @param vector the encoded vector that the metrics are written into
 */
export function putMetrics(
	{ encoding, figures, layout }: MetricLayout,
	metrics: Uint32Array,
	weights: Float64Array,
	vector: Uint32Array,
): void {
	if (figures.kind === "copies") {
		vector.set(metrics, layout.metrics);
		encodeToRing(weights, encoding, "none", vector.subarray(layout.weight, layout.weight + weights.length));
		return;
	}
	const whole = new Uint32Array(METRICS + weights.length);
	whole.set(metrics);
	encodeToRing(weights, figures.encoding, "none", whole.subarray(METRICS));
	const { limbs, limbBits } = figures;
	for (const [i, value] of whole.entries()) {
		for (let limb = 0; limb < limbs; limb++)
			vector[layout.metrics + i * limbs + limb] = (value >>> (limb * limbBits)) & (2 ** limbBits - 1);
	}
}

/**
 * Returns the variance that one participant's noise adds to each metric of {@link takeMetrics}.
 * @param sigma in integer units
 */
export function metricVariance(plan: MetricLayout, sigma: number): number {
	const { grid, copies } = metricGrid(plan);
	return (sigma * sigma) / (grid.scale * grid.scale * copies);
}

/** Extracts the summed metrics and weights from a sum of vectors. */
export function takeMetrics(
	{ encoding, figures, layout, whole: { weights } }: MetricLayout,
	sum: Uint32Array,
): { readonly metrics: Float64Array; readonly weights: Float64Array } {
	if (figures.kind === "copies") {
		const { copies } = figures;
		const values = decode(
			fromRing(sum.subarray(layout.metrics, layout.weight + weights), encoding.modulusBits),
			encoding,
		);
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

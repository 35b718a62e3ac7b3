/** Packs the three evaluation metrics and the weights into the vector, and unpacks them from its sum. */

import { encodeToRing } from "../../../privacy/bulkEncoding.ts";
import { decode, fromRing } from "../../../privacy/fixedPoint.ts";
import type { GaussianMechanism } from "../../../privacy/kernel/draws.ts";
import type { Noise } from "../../../privacy/kernel/noise.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { METRICS } from "../plan/trainingPlan.ts";

type MetricLayout = Pick<TrainingPlan, "encoding" | "figures" | "layout" | "whole">;

/**
 * @param metrics three real values, in the unit of the plan's noise level
 * @param mechanism this participant's noise for each evaluation coordinate
 * @param vector the encoded vector that the metrics are written into
 */
export function putMetrics(
	{ encoding, figures, layout }: MetricLayout,
	metrics: Float64Array,
	weights: Float64Array,
	noise: Noise,
	mechanism: GaussianMechanism | "none",
	vector: Uint32Array,
): void {
	if (figures.kind === "copies") {
		const { copies } = figures;
		const repeated = new Float64Array(METRICS * copies);
		for (let i = 0; i < METRICS; i++) repeated.fill(metrics[i]!, i * copies, (i + 1) * copies);
		noise.encode(repeated, encoding, mechanism, vector.subarray(layout.metrics, layout.weight));
		encodeToRing(weights, encoding, "none", vector.subarray(layout.weight, layout.weight + weights.length));
		return;
	}
	const whole = new Uint32Array(METRICS + weights.length);
	noise.encode(metrics, figures.encoding, mechanism, whole.subarray(0, METRICS));
	encodeToRing(weights, figures.encoding, "none", whole.subarray(METRICS));
	const { limbs, limbBits } = figures;
	for (const [i, value] of whole.entries()) {
		for (let limb = 0; limb < limbs; limb++)
			vector[layout.metrics + i * limbs + limb] = (value >>> (limb * limbBits)) & (2 ** limbBits - 1);
	}
}

/**
 * Scales down the metrics of a test set that is too large for the encoding. Clamping each metric separately
 * would report that every prediction was correct.
 *
 * One more record still moves each metric by at most one unit u. For n records with values s_i in [0, 1] and
 * sum S, a metric is min(u, b / n) S. If b / n is the minimum for both n and n + 1, the metric moves by b (s
 * - S / n) / (n + 1), which is within b / (n + 1) <= u. If it is the minimum only for n + 1, the metric moves
 * by s b / (n + 1) - S (u - b / (n + 1)), and neither term exceeds u, because b >= n u.
 * @param metrics the last is the record count, which is the largest
 */
export function withinRoom({ encoding, figures }: MetricLayout, metrics: Float64Array): Float64Array {
	const { coordinateBound, scale } = figures.kind === "copies" ? encoding : figures.encoding;
	const room = coordinateBound / scale;
	const records = metrics.at(-1)!;
	return records <= room ? metrics : metrics.map((figure) => (figure * room) / records);
}

/**
 * Returns the L2 sensitivity of the encoded metrics, in integer units. Rounding adds 1 to each coordinate's.
 * @param unit the most that one example adds to a metric
 */
export function metricSensitivity({ encoding, figures }: MetricLayout, unit: number): number {
	const [{ scale }, copies] = figures.kind === "copies" ? [encoding, figures.copies] : [figures.encoding, 1];
	return (unit * scale + 1) * Math.sqrt(METRICS * copies);
}

/**
 * Returns the variance that one participant's noise adds to each metric of {@link takeMetrics}.
 * @param sigma in integer units
 */
export function metricVariance({ encoding, figures }: MetricLayout, sigma: number): number {
	const [{ scale }, copies] = figures.kind === "copies" ? [encoding, figures.copies] : [figures.encoding, 1];
	return (sigma * sigma) / (scale * scale * copies);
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

/** A GLM with a fixed intercept for each organization, which that organization profiles out. */
import { dot } from "../../../statistics/matrices.ts";
import type { Scans } from "../contract/scan.ts";
import type { Frame } from "../formula/types.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { modeFrom, scanSite, sumsAt } from "./clusters.ts";

/** The last step of Newton's method leaves an error of about the square of this. */
const INTERCEPT_TOLERANCE = 1e-4;

/** Replaces a model's intercept with one for each of `count` organizations. */
export function stratifiedModel(pooled: GlmModel, count: number): GlmModel {
	const { data, family } = pooled;
	const frames = new WeakMap<Frame, Frame>();
	const width = data.design.terms.length;
	const start = (family?.link(data.response.mean) ?? 0) - data.offset.mean;
	return {
		...pooled,
		data: {
			...data,
			design: { ...data.design, terms: data.design.terms.slice(1) },
			terms: data.terms.slice(1),
			frameOf(table) {
				const frame = data.frameOf(table);
				if (!frames.has(frame)) frames.set(frame, { ...frame, x: withoutFirstColumn(frame, width) });
				return frames.get(frame)!;
			},
		},
		centers: pooled.centers.slice(1),
		penalty: pooled.penalty.slice(1),
		strata: { count, ownModel: (model, beta) => ownModel(model, beta, start) },
	};
}

/**
 * At the best intercept, and with terms that are centered on their variance-weighted means, the usual score and
 * information are those of the profile likelihood.
 */
function* ownModel(model: GlmModel, beta: Float64Array, start: number): Scans<GlmModel | undefined> {
	const first = yield* scanSite(model, beta, sumsAt(model, start));
	if (first.isExtreme) return undefined;

	const mode = yield* scanSite(
		model,
		beta,
		modeFrom(model, first, 0, () => INTERCEPT_TOLERANCE),
	);
	const means = mode.terms.map((sum) => (mode.variance > 0 ? sum / mode.variance : 0));
	const intercept = mode.intercept + dot(means, beta);
	return {
		...model,
		centers: model.centers.map((center, j) => center + means[j]!),
		loss: (eta, y, into, maxMean) => model.loss(eta + intercept, y, into, maxMean),
	};
}

function withoutFirstColumn({ rows, x }: Frame, width: number): Float64Array {
	const rest = new Float64Array(rows * (width - 1));
	for (let row = 0, at = 0; row < rows; row++)
		for (let j = 1; j < width; j++) rest[at++] = x[row * width + j]!;
	return rest;
}

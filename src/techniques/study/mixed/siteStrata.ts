/** A GLM with a fixed intercept for each organization or cluster, which its organization profiles out. */

import { dot } from "#src/statistics/matrices.ts";
import type { Scans } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { indexClusters } from "../regression/localClusters.ts";
import { modeFrom, type Passes, scanClusters, scanSite, sumsAt } from "./clusters.ts";

/** The last step of Newton's method leaves an error of about the square of this. */
const INTERCEPT_TOLERANCE = 1e-4;

/** Replaces a model's intercept with one for each of `count` organizations, or clusters of its `grouping`. */
export function stratifiedModel(pooled: GlmModel, count: number): GlmModel {
	const { data, family } = pooled;
	const frames = new WeakMap<Frame, Frame>();
	const width = data.design.terms.length;
	const start = (family?.link(data.response.mean) ?? 0) - data.offset.mean;
	const ownModel = data.design.grouping === undefined ? profileSite : profileClusters;
	return {
		...pooled,
		data: {
			...data,
			design: { ...data.design, terms: data.design.terms.slice(1) },
			terms: data.terms.slice(1),
			frameOf(table) {
				const frame = data.frameOf(table);
				return frames.getOrInsertComputed(frame, () => ({ ...frame, x: withoutFirstColumn(frame, width) }));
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
function* profile(
	model: GlmModel,
	beta: Float64Array,
	start: number,
): Passes<{ means: Float64Array; intercept: number } | undefined> {
	const first = yield* sumsAt(model, start);
	if (first.isExtreme) return undefined;

	const mode = yield* modeFrom(model, first, 0, () => INTERCEPT_TOLERANCE);
	const means = mode.terms.map((sum) => (mode.variance > 0 ? sum / mode.variance : 0));
	return { means, intercept: mode.intercept + dot(means, beta) };
}

function* profileSite(model: GlmModel, beta: Float64Array, start: number): Scans<GlmModel | undefined> {
	const own = yield* scanSite(model, beta, profile(model, beta, start));
	if (own === undefined) return undefined;

	const { means, intercept } = own;
	return {
		...model,
		centers: model.centers.map((center, j) => center + means[j]!),
		loss: (eta, y, into, maxMean) => model.loss(eta + intercept, y, into, maxMean),
	};
}

/** Moves each cluster's intercept into its offsets. The rows of a cluster without a finite one get no weight. */
function* profileClusters(model: GlmModel, beta: Float64Array, start: number): Scans<GlmModel> {
	const index = yield* indexClusters(model.data, "grouping");
	const profiles = yield* scanClusters(model, beta, index, () => profile(model, beta, start));

	const frameOf = (table: StudyTable): Frame => {
		const frame = model.data.frameOf(table);
		const [x, offset, weight] = [frame.x.slice(), new Float64Array(frame.rows), new Float64Array(frame.rows)];
		for (let row = 0; row < frame.rows; row++) {
			const own = profiles[index.get(frame.grouping![row]!)!];
			if (own === undefined) {
				x.set(model.centers, row * beta.length);
				continue;
			}
			for (let j = 0; j < beta.length; j++) x[row * beta.length + j]! -= own.means[j]!;
			offset[row] = frame.offset[row]! + own.intercept;
			weight[row] = frame.weight[row]!;
		}
		return { ...frame, x, offset, weight };
	};
	return { ...model, data: { ...model.data, frameOf } };
}

function withoutFirstColumn({ rows, x }: Frame, width: number): Float64Array {
	const rest = new Float64Array(rows * (width - 1));
	for (let row = 0, at = 0; row < rows; row++)
		for (let j = 1; j < width; j++) rest[at++] = x[row * width + j]!;
	return rest;
}

/**
 * Computations on one cluster. Each is written once, as passes over the cluster's rows. A person's rows are in one
 * block, whereas a pass over an organization's rows is a scan. The clusters of a column share their scans.
 */

import { type LocalValues, type Scans, sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import type { Contribution } from "../regression/families.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { type ClusterIndex, indexClusters } from "../regression/localClusters.ts";
import type { Cluster } from "./clusterTerm.ts";

/** The rows of a frame from `start` up to `end`. */
export interface Rows {
	readonly frame: Frame;
	/** For each row of the frame, the linear predictor with the offset, but without the cluster's intercept. */
	readonly eta: Float64Array;
	readonly start: number;
	readonly end: number;
}

export interface Pass {
	readonly length: number;
	add(rows: Rows, sums: Float64Array): void;
}

export type Passes<Result> = Generator<Pass, Result, Float64Array>;

/** Returns the values that `addCluster` adds up over a participant's clusters. An organization may have no rows. */
export function overClusters(
	model: GlmModel,
	beta: Float64Array,
	{ cluster, length }: { readonly cluster: Cluster; readonly length: number },
	addCluster: (totals: Float64Array) => Passes<void>,
): LocalValues {
	function* scans(): Scans<Float64Array> {
		const totals = new Float64Array(length);
		if (cluster === "site") yield* scanSite(model, beta, addCluster(totals));
		else
			yield* scanClusters(model, beta, yield* indexClusters(model.data, "grouping"), () =>
				addCluster(totals),
			);
		return totals;
	}
	const local = (table: StudyTable) => {
		const totals = new Float64Array(length);
		const { frame, eta } = rowsOf(model, beta, model.data.frameOf(table));
		for (let unit = 0; unit + 1 < frame.unitStarts.length; unit++) {
			const rows = { frame, eta, start: frame.unitStarts[unit]!, end: frame.unitStarts[unit + 1]! };
			const passes = addCluster(totals);
			for (let step = passes.next(); !step.done;) step = passes.next(sumsOf(step.value, rows));
		}
		return totals;
	};
	return cluster === "person" ? { local } : valuesFrom(scans);
}

/** Makes the passes over all of an organization's rows. */
export function* scanSite<Result>(
	model: GlmModel,
	beta: Float64Array,
	passes: Passes<Result>,
): Scans<Result> {
	let step = passes.next();
	while (!step.done) {
		const pass = step.value;
		step = passes.next(
			yield* sumOverBlocks(pass.length, (block) =>
				sumsOf(pass, rowsOf(model, beta, model.data.frameOf(block))),
			),
		);
	}
	return step.value;
}

/** Makes the passes over each cluster of the design's `grouping`, side by side. Returns their results by index. */
export function* scanClusters<Result>(
	model: GlmModel,
	beta: Float64Array,
	index: ClusterIndex,
	start: () => Passes<Result>,
): Scans<Result[]> {
	const all = Array.from({ length: index.size }, start);
	let steps = all.map((passes) => passes.next());
	while (steps.some(({ done }) => !done)) {
		const pending = steps.map((step) => (step.done ? undefined : step.value));
		const starts = [0];
		for (const pass of pending) starts.push(starts.at(-1)! + (pass?.length ?? 0));

		const totals = yield* sumOverBlocks(starts.at(-1)!, (block) => {
			const { frame, eta } = rowsOf(model, beta, model.data.frameOf(block));
			const codes = frame.grouping!;
			const sums = new Float64Array(starts.at(-1)!);
			const parts = pending.map((_, at) => sums.subarray(starts[at], starts[at + 1]));
			for (let first = 0, end = 1; end <= frame.rows; end++) {
				if (codes[end] === codes[first]) continue;
				const at = index.get(codes[first]!)!;
				pending[at]?.add({ frame, eta, start: first, end }, parts[at]!);
				first = end;
			}
			return sums;
		});
		steps = steps.map((step, at) =>
			step.done ? step : all[at]!.next(totals.slice(starts[at], starts[at + 1])),
		);
	}
	return steps.map(({ value }) => value as Result);
}

function sumsOf(pass: Pass, rows: Rows): Float64Array {
	const sums = new Float64Array(pass.length);
	pass.add(rows, sums);
	return sums;
}

function rowsOf({ centers }: GlmModel, beta: Float64Array, frame: Frame): Rows {
	const eta = frame.offset.slice();
	for (let row = 0; row < frame.rows; row++)
		for (let j = 0; j < beta.length; j++)
			eta[row]! += (frame.x[row * beta.length + j]! - centers[j]!) * beta[j]!;
	return { frame, eta, start: 0, end: frame.rows };
}

const contribution: Contribution = { loss: 0, residual: 0, variance: 0 };

/** Returns a row's weighted contribution, given its cluster's intercept. The next call overwrites it. */
export function contributionOf(model: GlmModel, { frame, eta }: Rows, row: number, intercept: number) {
	const weight = frame.weight[row]! / model.weightUnit;
	model.loss(eta[row]! + intercept, frame.y[row]!, contribution, model.maxExpected / weight);
	contribution.loss *= weight;
	contribution.residual *= weight;
	contribution.variance *= weight;
	return contribution;
}

/** The sums over a cluster's rows, at one intercept. */
export interface ClusterSums {
	readonly intercept: number;
	readonly residual: number;
	readonly variance: number;
	/** Of each centered term, weighted by the variances. */
	readonly terms: Float64Array;
	/** Whether all outcomes are at one end of the family's range, so that no finite intercept fits them best. */
	readonly isExtreme: boolean;
}

export function* sumsAt(model: GlmModel, intercept: number): Passes<ClusterSums> {
	const { centers, family } = model;
	const add = (rows: Rows, sums: Float64Array) => {
		const { x, y } = rows.frame;
		for (let row = rows.start; row < rows.end; row++) {
			const { residual, variance } = contributionOf(model, rows, row, intercept);
			sums[0]! += residual;
			sums[1]! += variance;
			if (!family || y[row]! > 0) sums[2]!++;
			if (!family || y[row]! < family.largest) sums[3]!++;
			for (let j = 0; j < centers.length; j++)
				sums[4 + j]! += variance * (x[row * centers.length + j]! - centers[j]!);
		}
	};
	const sums = yield { length: 4 + centers.length, add };
	const isExtreme = sums[2] === 0 || sums[3] === 0;
	return { intercept, residual: sums[0]!, variance: sums[1]!, terms: sums.subarray(4), isExtreme };
}

const MAX_MODE_PASSES = 100;

/**
 * Finds the intercept that maximizes the cluster's likelihood times a normal prior around 0. Newton's method is kept
 * within a growing radius, and then within the interval that is known to hold the maximum.
 * @param precision one over the prior's variance, or 0 for none
 * @param tolerance the last step, which is taken without another pass, is at most this long
 * @returns the maximizing intercept, with the sums from before the last step
 */
export function* modeFrom(
	model: GlmModel,
	first: ClusterSums,
	precision: number,
	tolerance: (curvature: number) => number,
): Passes<ClusterSums> {
	let [low, high] = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
	let here = first;
	for (let pass = 0, radius = 2; pass < MAX_MODE_PASSES; pass++, radius *= 1.5) {
		const slope = here.residual - precision * here.intercept;
		const curvature = here.variance + precision;
		const step = slope === 0 ? 0 : slope / curvature;
		if (!model.family || Math.abs(step) <= tolerance(curvature))
			return { ...here, intercept: here.intercept + step };

		if (slope > 0) low = here.intercept;
		else high = here.intercept;
		const next = here.intercept + Math.sign(step) * Math.min(Math.abs(step), radius);
		here = yield* sumsAt(model, next > low && next < high ? next : (low + high) / 2);
	}
	throw new RangeError("A cluster's intercept did not converge.");
}

/**
 * Integrates one cluster's intercept, deviation × u, out of its likelihood, for a standard normal u. The nodes are
 * equally spaced around the mode, and reach as far as the integrand matters. The error of this rule falls exponentially
 * with the spacing even for a skewed integrand, such as that of a cluster without events (Trefethen and Weideman, 2014).
 */
import { exp, log } from "#src/statistics/elementary.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { type ClusterSums, contributionOf, modeFrom, type Passes, type Rows, sumsAt } from "./clusters.ts";

/** The greatest spacing, in standard deviations of the integrand and on the scale of the linear predictor. */
const [RELATIVE_SPACING, ABSOLUTE_SPACING] = [0.85, 0.5];
/** The nodes reach to where the logarithm of the integrand has fallen by this much. */
const DEPTH = 20;
const FIRST_NODES_PER_SIDE = 9;
/** The prior alone makes the integrand fall within a few hundred nodes. */
const MAX_NODES = 4096;

export interface Integral {
	readonly logLikelihood: number;
	readonly mode: ClusterSums;
	/** Values of u, and their posterior probabilities. */
	readonly nodes: readonly number[];
	readonly posterior: readonly number[];
}

export function* integrate(model: GlmModel, deviation: number): Passes<Integral> {
	const ratio = deviation * deviation;
	const tolerance = (curvature: number) => Math.min(0.1, 0.5 / Math.sqrt(curvature));
	const mode = yield* modeFrom(model, yield* sumsAt(model, 0), 1 / ratio, tolerance);
	const spacing =
		1 / Math.sqrt((1 + ratio * mode.variance) / RELATIVE_SPACING ** 2 + ratio / ABSOLUTE_SPACING ** 2);
	const nodesFrom = (first: number, count: number) =>
		Array.from({ length: count }, (_, i) => first + i * spacing);

	let nodes = nodesFrom(
		mode.intercept / deviation - FIRST_NODES_PER_SIDE * spacing,
		2 * FIRST_NODES_PER_SIDE + 1,
	);
	let logs = yield* logIntegrand(model, deviation, nodes);
	for (;;) {
		const floor = Math.max(...logs) - DEPTH;
		const below = nodesToFloor(logs[0]!, logs[1]!, floor, nodes.length);
		const above = nodesToFloor(logs.at(-1)!, logs.at(-2)!, floor, nodes.length);
		if (below + above === 0) break;
		if (!(nodes.length + below + above <= MAX_NODES)) throw new RangeError("An integral did not converge.");

		const added = [
			...nodesFrom(nodes[0]! - below * spacing, below),
			...nodesFrom(nodes.at(-1)! + spacing, above),
		];
		const more = yield* logIntegrand(model, deviation, added);
		nodes = [...added.slice(0, below), ...nodes, ...added.slice(below)];
		logs = [...more.slice(0, below), ...logs, ...more.slice(below)];
	}

	const peak = Math.max(...logs);
	const heights = logs.map((value) => exp(value - peak));
	const area = heights.reduce((sum, height) => sum + height);
	const logLikelihood = peak + log((area * spacing) / Math.sqrt(2 * Math.PI));
	return { logLikelihood, mode, nodes, posterior: heights.map((height) => height / area) };
}

function* logIntegrand(model: GlmModel, deviation: number, nodes: readonly number[]): Passes<number[]> {
	const add = (rows: Rows, losses: Float64Array) => {
		for (let row = rows.start; row < rows.end; row++)
			for (let q = 0; q < nodes.length; q++)
				losses[q]! += contributionOf(model, rows, row, deviation * nodes[q]!).loss;
	};
	const losses = yield { length: nodes.length, add };
	return nodes.map((u, q) => -losses[q]! - (u * u) / 2);
}

/** The logarithm is concave, so it falls at least as fast as between the last two nodes. */
function nodesToFloor(last: number, inner: number, floor: number, most: number): number {
	if (last <= floor) return 0;
	return inner > last ? Math.min(most, Math.ceil((last - floor) / (inner - last))) : most;
}

/** The stage that fits each lane's curves and tables, with one step for each sum. */
import { dot } from "#src/statistics/matrices.ts";
import type { FitSetting } from "../contract.ts";
import { isPilot } from "../lanes.ts";
import { estimateDispersion, Objective } from "../objective.ts";
import type { SiteRows } from "../siteRows.ts";
import { concatenate, createCursor, type Stage, spanDerivatives } from "../stage.ts";
import type { SmoothLane, StateAt } from "../state.ts";
import { CellRows } from "./cellRows.ts";
import { Curvature } from "./curvature.ts";
import { descend, type Evaluation } from "./descent.ts";
import { countProducts, gatherCells, type Layout, layOut, readBaseline, scoreCells } from "./layout.ts";
import { limitCodeVariances } from "./priors.ts";

type State = StateAt<"smooth">;

/** The stage ends with one candidate for each of these factors on the penalties. */
export const PENALTY_FACTORS = [1, 4, 16];
const MIN_SMOOTH_PASSES = 4;
export const MAX_SMOOTH_PASSES = 24;
/** The fit ends when a step gains less than this log likelihood, in all and for each row. */
const TOLERANCE = { total: 0.2, perRow: 2e-5 };

export const smoothStage: Stage<State> = {
	plan({ outputs }, state) {
		const layout = layOut(state);
		const length = 3 + outputs + layout.cells * (outputs + 1) + countProducts(layout);
		return { length: state.lanes.length * length, span: spanDerivatives(state.size) };
	},

	compute(site, state) {
		const layout = layOut(state);
		return concatenate(state.lanes.flatMap((lane) => sumLane(site, state, layout, lane)));
	},

	advance(setting, state, totals) {
		const layout = layOut(state);
		const take = createCursor(totals);
		const descents = state.lanes.map((lane) => {
			const pilots = state.lanes
				.filter((one) => isPilot(one) && one.loss === lane.loss)
				.map((one) => one.variances);
			const variances = isPilot(lane) ? lane.variances : limitCodeVariances(layout, lane.variances, pilots);
			return descend(layout, lane, readLane(setting, layout, lane, take), variances);
		});
		const pass = state.pass + 1;
		const tolerance = TOLERANCE.total + TOLERANCE.perRow * state.size.rows;
		// The final lane sees the test set, so it must not decide where a pilot stops.
		const isSettled = descents.every(({ lane, decrement }) => !isPilot(lane) || decrement / 2 < tolerance);
		if (pass < MIN_SMOOTH_PASSES || (pass < MAX_SMOOTH_PASSES && !isSettled))
			return { ...state, pass, lanes: descents.map(({ lane }) => lane) };

		const { sums, size, design, target } = state;
		const lanes = descents.map(({ lane: { fold, loss, dispersion }, finish }) => {
			const candidates = PENALTY_FACTORS.map(finish);
			return { fold, loss, dispersion, candidates };
		});
		return { stage: "choice", sums, size, design, target, lanes };
	},
};

/** Returns the loss, the dispersion's sums, each output's curvature, the gradient, the cells' curvature and the products. */
function sumLane(site: SiteRows, state: State, layout: Layout, lane: SmoothLane): ArrayLike<number>[] {
	const { outputs } = site.setting;
	const cells = CellRows.open(site, state.design, layout);
	const rows = site.listFitted(lane.fold);
	const cellScores = scoreCells(layout, lane.coefficients);
	const scores = site.keep("scores", () => new Float64Array(site.count * outputs));
	cells.score(cellScores, rows, scores);
	const baseline = readBaseline(state, cellScores);
	const objective = new Objective(site, state.target, lane.loss, baseline);
	objective.derive(scores, rows);

	// The softmax has one degree of freedom fewer than classes, so this is its mean curvature.
	const curvatures = site.keep("curvatures", () => new Float64Array(site.count));
	const outputMasses = new Float64Array(outputs);
	for (const row of rows) {
		curvatures[row] = 0;
		for (let k = 0; k < outputs; k++) {
			curvatures[row]! += objective.hessians[row * outputs + k]! / Math.max(1, outputs - 1);
			outputMasses[k]! += objective.hessians[row * outputs + k]!;
		}
	}
	const gradient = new Float64Array(layout.cells * outputs);
	const masses = new Float64Array(layout.cells);
	cells.addUp(objective.gradients, outputs, rows, gradient);
	cells.addUp(curvatures, 1, rows, masses);

	let loss = objective.sumLoss(scores, rows);
	if (lane.loss === "hazard") {
		const { observed, expected } = objective.sumIntervals(rows);
		loss -= dot(observed, baseline);
		readBaseline(state, gradient).set(expected.map((events, i) => events - observed[i]!));
		readBaseline(state, masses).set(expected);
	}

	const isFrozen = new Uint8Array(layout.cells);
	for (const cell of lane.frozen) {
		isFrozen[cell] = 1;
		masses[cell] = 0;
		gradient.fill(0, cell * outputs, (cell + 1) * outputs);
	}
	const multiply = () =>
		layout.blocks.map((block) => cells.multiply(layout, block, curvatures, rows, isFrozen));
	const products = lane.loss === "squared" ? site.keep(`products ${lane.fold}`, multiply) : multiply();
	return [[loss], objective.sumDispersion(rows), outputMasses, gradient, masses, ...products];
}

function readLane(
	{ outputs }: FitSetting,
	layout: Layout,
	lane: SmoothLane,
	take: (length: number) => Float64Array,
): Evaluation {
	const [loss = 0, squares = 0, hessians = 0] = take(3);
	const outputMasses = take(outputs);
	const gradient = gatherCells(layout, take(layout.cells * outputs));
	const curvature = new Curvature(layout, take(layout.cells), take(countProducts(layout)), outputMasses);
	return { loss, dispersion: estimateDispersion(lane.loss, squares, hessians), gradient, curvature };
}

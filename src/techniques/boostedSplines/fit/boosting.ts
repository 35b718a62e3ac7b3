/**
 * The stage that adds trees to the smooth model until validation stops improving. Several trees grow at once, each one
 * level behind the other, so every sum finishes a tree. All levels and leaves use the latest residuals.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import { startCalibration } from "./calibration.ts";
import type { FitSetting } from "./contract.ts";
import { FOLDS, isPilot } from "./lanes.ts";
import { concatenate, createCursor, type Stage, spanDerivatives } from "./stage.ts";
import type { FitState, Lane, StateAt, Surveyed } from "./state.ts";
import { growLane, plantTree } from "./trees/growth.ts";
import { sumLane } from "./trees/histograms.ts";
import { DEPTH, requestLane } from "./trees/request.ts";

type State = StateAt<"trees">;

export const MAX_TREES = 290;
/** Boosting stops after this many trees without progress. */
const PATIENCE = 30;
/** A smaller fall of the validation loss for each row is not progress. For a number, it is half a change of R². */
const MIN_PROGRESS = 1e-4;
/** The final lane has more rows than a pilot, and so can use this many times its trees. */
const FINAL_TREES = 1.2;
/** Trees are kept only if they gain this much log likelihood on the validation rows. */
const REQUIRED_GAIN = 1;

/** Returns the most trees of a lane. With many classes there are fewer, because every leaf has a value for each. */
export function countMaxTrees({ outputs }: FitSetting): number {
	return Math.min(MAX_TREES, Math.floor(8000 / outputs));
}

export function startTrees(
	setting: FitSetting,
	state: Surveyed & { sums: number },
	lanes: readonly Lane[],
): FitState {
	const { sums, size, design, target } = state;
	if (design.inputs.length === 0) return startCalibration(setting, state, lanes);
	const planted = lanes.map((lane) => ({
		...lane,
		growing: [plantTree(size)],
		gains: new Float64Array(design.inputs.length),
	}));
	return { stage: "trees", sums, size, design, target, pass: 0, lanes: planted, losses: [] };
}

export const treeStage: Stage<State> = {
	plan: (setting, state) => ({
		length: sumOf(requestLanes(setting, state).map(({ length }) => length)),
		span: spanDerivatives(state.size),
	}),

	compute(site, state) {
		const requests = requestLanes(site.setting, state);
		return concatenate(state.lanes.map((lane, i) => sumLane(site, state, lane, requests[i]!)));
	},

	advance(setting, state, totals) {
		const requests = requestLanes(setting, state);
		const take = createCursor(totals);
		const parts = requests.map(({ length }) => take(length));
		const trees = state.lanes[0]!.trees.length;
		const error = sumOf(parts.filter((_, i) => isPilot(state.lanes[i]!)).map((part) => part[0]!));
		const losses = [...state.losses.slice(0, trees), error];
		if (countTreesLeft(setting, { ...state, losses }) > 0) {
			const lanes = state.lanes.map((lane, i) => growLane(setting, state, lane, requests[i]!, parts[i]!));
			return { ...state, pass: state.pass + 1, lanes, losses };
		}

		const best = chooseTrees(setting, { ...state, losses });
		const lanes = state.lanes.map(({ fold, loss, coefficients, trees }) => {
			const kept = isPilot({ fold }) ? best : Math.round(FINAL_TREES * best);
			return { fold, loss, coefficients, trees: trees.slice(0, kept) };
		});
		return startCalibration(setting, state, lanes);
	},
};

const requested = new WeakMap<State, ReturnType<typeof requestLane>[]>();

function requestLanes(setting: FitSetting, state: State) {
	return requested.getOrInsertComputed(state, () =>
		state.lanes.map((lane) => requestLane(setting, state, lane)),
	);
}

/** Each pilot is validated on one fold of the rows outside the test set, which is about a fifth. */
function estimateValidationRows({ size, lanes }: State): number {
	return (0.8 * size.rows * (lanes.length - 1)) / FOLDS;
}

/** Returns the number of trees with the lowest validation loss, or 0 if they gain no more than chance would. */
function chooseTrees({ task }: FitSetting, state: State): number {
	const { losses } = state;
	const lowest = Math.min(...losses);
	const dispersion = task === "regression" ? Math.abs(2 * lowest) / estimateValidationRows(state) : 1;
	if (losses[0]! - lowest < REQUIRED_GAIN * dispersion) return 0;
	return losses.findIndex((loss) => loss <= lowest + 1e-6 * dispersion);
}

/** Returns the trees that are still grown if validation improves no further. */
function countTreesLeft(setting: FitSetting, state: State): number {
	const { losses } = state;
	const minProgress = MIN_PROGRESS * estimateValidationRows(state);
	let improved = 0;
	for (const [trees, loss] of losses.entries()) if (loss < losses[improved]! - minProgress) improved = trees;
	const end = Math.max(improved + PATIENCE, Math.round(FINAL_TREES * improved));
	return Math.min(end, countMaxTrees(setting)) - Math.max(0, losses.length - 1);
}

/** Estimates the sums that are left in this stage. While validation improves, it expects as many trees again. */
export function estimateTreeSums(setting: FitSetting, state: State): number {
	const trees = Math.max(0, state.losses.length - 1);
	const certain = countTreesLeft(setting, state);
	const likely = certain >= PATIENCE - 2 ? Math.max(certain, trees, 4 * PATIENCE) : certain;
	return Math.max(0, DEPTH - state.pass) + Math.min(likely, countMaxTrees(setting) - trees) + 1;
}

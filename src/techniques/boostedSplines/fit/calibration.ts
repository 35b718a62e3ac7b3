/**
 * The last stage. Its first sum measures on the validation rows by how much the scores should be scaled. The others
 * refit each lane's intercepts, or its baseline hazard, so that it predicts the observed totals of its own rows.
 */
import { log } from "#src/statistics/elementary.ts";
import { encodeModel } from "../model/encoding.ts";
import { assembleModel } from "./assembly.ts";
import type { FitSetting } from "./contract.ts";
import { isPilot } from "./lanes.ts";
import { estimateDispersion, Objective } from "./objective.ts";
import type { SiteRows } from "./siteRows.ts";
import { concatenate, createCursor, limitSize, type Stage, spanDerivatives } from "./stage.ts";
import type { FitState, Lane, StateAt, Surveyed } from "./state.ts";
import { SiteLane } from "./trees/siteLane.ts";

type State = StateAt<"calibration">;
type CalibratedLane = State["lanes"][number];

export const CALIBRATION_PASSES = 4;
/** The slope has a Gaussian prior around 1 with this standard deviation, so a small validation set hardly moves it. */
const SLOPE_DEVIATION = 0.05;
const MAX_SLOPE_CHANGE = 0.25;
/** Scores are clamped to this in the sums for the slope, to keep those within their span. */
const MAX_SCORE = 12;

export function startCalibration(
	setting: FitSetting,
	state: Surveyed & { sums: number },
	lanes: readonly Lane[],
): FitState {
	const { sums, size, design, target } = state;
	const shifted = lanes.map((lane) => ({
		...lane,
		shifts: new Float64Array(target.times.length || setting.outputs),
	}));
	return { stage: "calibration", sums, size, design, target, pass: 0, slope: 1, lanes: shifted };
}

export const calibrationStage: Stage<State> = {
	plan: ({ outputs }, { pass, lanes, size }) => ({
		length: pass === 0 ? 4 + 3 * outputs : lanes.length * 2 * lanes[0]!.shifts.length,
		span: 4 * spanDerivatives(size),
	}),

	compute(site, state) {
		if (state.pass === 0) return sumSlope(site, state);
		return concatenate(state.lanes.flatMap((lane) => sumShifts(site, state, lane)));
	},

	advance(setting, state, totals) {
		if (state.pass === 0) return fitSlope(setting, state, totals);
		const take = createCursor(totals);
		const lanes = state.lanes.map((lane) => {
			const [gradients, hessians] = [take(lane.shifts.length), take(lane.shifts.length)];
			return {
				...lane,
				shifts: lane.shifts.map((shift, i) => shift + stepShift(lane, gradients[i]!, hessians[i]!)),
			};
		});
		const next = { ...state, pass: state.pass + 1, lanes };
		if (next.pass < CALIBRATION_PASSES) return next;

		const encode = (chosen: CalibratedLane[]) => encodeModel(assembleModel(setting, next, chosen));
		const final = encode(lanes.filter((lane) => !isPilot(lane)));
		return {
			stage: "done",
			sums: state.sums,
			tested: encode(lanes.filter(isPilot)),
			final,
			size: state.size,
		};
	},
};

/** Derives the loss of a lane's calibrated scores on some rows. */
function derive(site: SiteRows, state: State, lane: CalibratedLane, rows: Int32Array) {
	const view = SiteLane.open(site, state, lane);
	const { outputs } = site.setting;
	const isSurvival = lane.loss === "hazard";
	const scores = view.scores.map(
		(score, at) => state.slope * score + (isSurvival ? 0 : lane.shifts[at % outputs]!),
	);
	const objective = new Objective(
		site,
		state.target,
		lane.loss,
		view.baseline.map((own, i) => own + lane.shifts[i]!),
	);
	objective.derive(scores, rows);
	return { objective, scores };
}

/**
 * Returns the gradient and the curvature along the scores, the sums of the dispersion, and for each output the gradient
 * and curvature of its intercept and their cross term with the scores.
 */
function sumSlope(site: SiteRows, state: State): Float64Array {
	const { outputs } = site.setting;
	const sums = new Float64Array(4 + 3 * outputs);
	for (const lane of state.lanes.filter(isPilot)) {
		const rows = site.listValidation(lane.fold);
		const { objective, scores } = derive(site, state, lane, rows);
		for (const [i, sum] of objective.sumDispersion(rows).entries()) sums[2 + i]! += sum;
		for (const row of rows) {
			const gradients = objective.gradients.subarray(row * outputs, (row + 1) * outputs);
			const own = scores.subarray(row * outputs, (row + 1) * outputs);
			// The softmax's curvature along the scores is their variance under its probabilities.
			const curvatures = gradients.map((gradient, k) =>
				outputs === 1 ? objective.hessians[row]! : gradient + Number(k === site.records.labels[row]),
			);
			const mean = outputs === 1 ? 0 : own.reduce((sum, score, k) => sum + score * curvatures[k]!, 0);
			for (let k = 0; k < outputs; k++) {
				const score = limitSize(own[k]! - mean, MAX_SCORE);
				sums[0]! += gradients[k]! * score;
				sums[1]! += curvatures[k]! * score * score;
				sums[4 + 3 * k]! += gradients[k]!;
				sums[5 + 3 * k]! += curvatures[k]!;
				sums[6 + 3 * k]! += curvatures[k]! * score;
			}
		}
	}
	return sums;
}

/** Takes one Newton step for the slope, with the intercepts free to follow it. */
function fitSlope({ outputs }: FitSetting, state: State, totals: Float64Array): State {
	let [gradient = 0, curvature = 0, squares = 0, hessians = 0] = totals;
	const centers = Array.from({ length: outputs }, (_, k) => {
		const center = limitSize(totals[6 + 3 * k]! / Math.max(totals[5 + 3 * k]!, 1e-9), MAX_SCORE);
		gradient -= center * totals[4 + 3 * k]!;
		curvature -= center * totals[6 + 3 * k]!;
		return center;
	});
	const prior =
		estimateDispersion(state.lanes[0]!.loss, squares, hessians) / (SLOPE_DEVIATION * SLOPE_DEVIATION);
	const change = limitSize(-gradient / (Math.max(0, curvature) + prior), MAX_SLOPE_CHANGE);
	const lanes = state.lanes.map((lane) => ({
		...lane,
		shifts: lane.shifts.map((_, i) => -change * centers[i % outputs]!),
	}));
	return { ...state, pass: 1, slope: 1 + change, lanes };
}

/** Returns the gradient and the curvature of each shift. */
function sumShifts(site: SiteRows, state: State, lane: CalibratedLane): Float64Array[] {
	const rows = site.listFitted(lane.fold);
	const { objective } = derive(site, state, lane, rows);
	if (lane.loss === "hazard") {
		const { observed, expected } = objective.sumIntervals(rows);
		return [expected.map((events, i) => events - observed[i]!), expected];
	}
	const { outputs } = site.setting;
	return [objective.gradients, objective.hessians].map((values) =>
		new Float64Array(outputs).map((_, k) => rows.reduce((sum, row) => sum + values[row * outputs + k]!, 0)),
	);
}

function stepShift({ loss }: CalibratedLane, gradient: number, hessian: number): number {
	const step = -gradient / Math.max(hessian, 1e-9);
	// With a log link, this is the logarithm of observed over expected, which is exact.
	if (loss === "hazard" || loss === "poisson") return limitSize(log(Math.max(0, 1 + step)), 2);
	// The classes' steps add up, so whole ones could oscillate.
	return limitSize(loss === "softmax" ? step / 2 : step, 1);
}

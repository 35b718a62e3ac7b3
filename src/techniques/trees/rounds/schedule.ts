/**
 * Chooses the next step: first binning, then trees or boosting cycles with a search for pairs, and finally
 * calibration.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { surveySize, surveyStep, unsurveyed } from "../bins/survey.ts";
import { growthStep } from "../growth/growth.ts";
import { growthSize, shapeOf } from "../growth/shape.ts";
import type { Table } from "../job/table.ts";
import type { Step, StepSize } from "../state/step.ts";
import type { TreeState } from "../state/treeState.ts";
import { cycleSize, cycleStep } from "../terms/cycle.ts";
import { isSearching, pairSearchSize, pairSearchStep, pairsSought } from "../terms/pairSearch.ts";
import { PAIR_CELLS } from "../terms/terms.ts";
import { CALIBRATION_SIZE, calibrationStep, isCalibrating } from "./calibration.ts";
import { isRecentring, recentringStep } from "./recentring.ts";

/** @param beacon the beacon of the job's start */
export function initialTreeState(table: Table, beacon: Uint8Array): TreeState {
	return {
		...unsurveyed(table),
		seed: hashFields("althing/tree-draws/1", beacon),
		steps: 0,
		signalToNoise: 0,
		terms: [],
		squaredGradient: 0,
		pairSums: new Float64Array(),
		trees: [],
		leafValues: 0,
		growing: [],
	};
}

export function stepOf(table: Table, state: TreeState): Step {
	const { model } = table.spec;
	if (state.survey.length > 0) return surveyStep(table, state);
	if (isCalibrating(table, state)) return calibrationStep(state);
	if (isRecentring(table, state)) return recentringStep(table, state);
	if (model.kind === "boosted_trees") return growthStep(table, shapeOf(table, model), state);
	return isSearching(table, state) ? pairSearchStep(table, state) : cycleStep(table, state);
}

/**
 * Returns a size bound for every step of the job, since all its rounds use the same vector length and noise.
 */
export function largestStep(table: Table): StepSize {
	const { model } = table.spec;
	const boosting =
		model.kind === "boosted_trees"
			? [growthSize(table, shapeOf(table, model))]
			: [cycleSize(table), pairSearchSize(table)];
	const sizes = [surveySize(table), ...boosting, CALIBRATION_SIZE];
	const rows = table.person?.rowsPerPerson ?? 1;
	return {
		length: Math.max(...sizes.map(({ length }) => length)),
		touched: Math.max(
			...sizes.map(({ length, touched }) => Math.max(touched, Math.min(length, rows * touched))),
		),
	};
}

/** Returns the most histogram cells that any step of the job combines into one coordinate. */
export function cellsPerCoordinate({ spec, columns }: Table): number {
	if (spec.model.kind === "boosted_trees") return 1;
	return columns.reduce((most, { bins }) => Math.max(most, bins), (PAIR_CELLS + 1) ** 2);
}

/** Returns upper bounds on the size of the final model. */
export function largestModel(table: Table): { readonly parameters: number; readonly stateBytes: number } {
	const { spec, columns, outputs, namedPairs } = table;
	const bins = columns.map((column) => column.bins);
	// Up to thirty rounds of probes, of two numbers each.
	const surveyBytes = 30 * 16 * sumOf(bins);
	if (spec.model.kind === "boosted_trees") {
		const leaves = spec.training.rounds * shapeOf(table, spec.model).leaves;
		return {
			parameters: leaves * outputs,
			stateBytes: surveyBytes + leaves * (64 + 5 * outputs + Math.max(...bins)),
		};
	}
	const parameters =
		(1 + sumOf(bins) + (namedPairs.length + pairsSought(table)) * (PAIR_CELLS + 1) ** 2) * outputs;
	return { parameters, stateBytes: surveyBytes + 16 * parameters + 8 * largestStep(table).length };
}

/** Whether a training round releases a point of the learning curve. The last one always does, if there is a curve. */
export function evaluates(
	{ rounds, evaluateEveryRounds, finalEvaluationShare }: Table["spec"]["training"],
	round: number,
): boolean {
	if (finalEvaluationShare === 1) return false;
	return (round + 1) % evaluateEveryRounds === 0 || round === rounds - 1;
}

/** A round of an additive model: a participant's sum, and the public step from the total to the next state. */

import type { RowStatistic } from "#src/jobs/kernel/statistic.ts";
import { countsAfter, exampleNorm, examplesIn, type Total } from "../automatic/counts.ts";
import { type AdditiveKeys, PHASES, type Phase, phaseOf, scheduleOf } from "../job/additiveChoice.ts";
import {
	type AdditivePlan,
	type AdditiveState,
	NO_VALUES,
	type PhaseRound,
	type PhaseRules,
	pooledWith,
	requireFinite,
} from "./additiveState.ts";
import { calibrationPhase } from "./calibrationPhase.ts";
import { bucketsPhase } from "./cellFitting/buckets.ts";
import { codesPhase, fitPhase, isCellTurn, tablesPhase } from "./cellFitting/cellPhases.ts";
import { curvesPhase, jointPhase } from "./descent.ts";
import { labelPhase } from "./labelScale.ts";
import { covariancesPhase, meansPhase } from "./moments.ts";
import { quantilesPhase } from "./quantiles.ts";
import { screeningPhase } from "./screening.ts";
import { baselinePhase } from "./survival/baselinePhase.ts";
import { intervalsPhase } from "./survival/intervalsPhase.ts";
import { type Terms, termsOf } from "./terms.ts";

const RULES: Readonly<Record<Phase, PhaseRules>> = {
	quantiles: quantilesPhase,
	label: labelPhase,
	means: meansPhase,
	covariances: covariancesPhase,
	curves: curvesPhase,
	buckets: bucketsPhase,
	codes: codesPhase,
	screening: screeningPhase,
	joint: fitPhase,
	tables: tablesPhase,
	cells: fitPhase,
	calibration: calibrationPhase,
};

const SURVIVAL_RULES: Partial<typeof RULES> = { label: intervalsPhase, calibration: baselinePhase };

function findRules({ task }: Terms, phase: Phase): PhaseRules {
	return (task === "survival" && SURVIVAL_RULES[phase]) || RULES[phase];
}

export type AdditiveJob = AdditivePlan & Pick<PhaseRound, "spec">;

export function planAdditive(spec: AdditiveKeys): AdditivePlan {
	return { terms: termsOf(spec.data.description, spec.model.cells), schedule: scheduleOf(spec) };
}

/** Names the work of a round. Rounds of one name take equally long. */
export function workOf({ terms, schedule }: AdditivePlan, round: number): string {
	const phase = phaseOf(schedule, round);
	if (terms.cells === 0) return phase;
	if (phase === "joint" || phase === "cells")
		return `${phase} ${isCellTurn(phase, schedule[phase] - round - 1)}`;
	return phase === "tables" ? `${phase} ${round}` : phase;
}

/** Returns the number of values in the longest round. */
export function additiveLength(terms: Terms): number {
	return Math.max(...PHASES.map((phase) => findRules(terms, phase).length(terms)));
}

/** Returns the most values that a round's sum has, whatever the state. */
export function boundRoundLength({ terms, schedule }: AdditivePlan, round: number): number {
	const phase = phaseOf(schedule, round);
	const isDescent =
		(phase === "joint" || phase === "cells") && !isCellTurn(phase, schedule[phase] - round - 1);
	return (isDescent ? jointPhase : findRules(terms, phase)).length(terms);
}

/** The arguments of {@link additiveStatistic}. */
export interface AdditiveRecipe {
	readonly job: AdditiveJob;
	readonly state: AdditiveState;
	readonly round: number;
}

/** Describes what a participant sums in a round, counted from 0. */
export function additiveStatistic(job: AdditiveJob, state: AdditiveState, round: number): RowStatistic {
	const now = roundOf(job, state, round);
	const write = findRules(job.terms, now.state.phase).writer(now);
	const recipe: AdditiveRecipe = { job, state, round };
	return { kind: "rows", length: lengthIn(now), write, factor: exampleNorm(job.spec), recipe };
}

/**
 * Returns the state after a round.
 * @throws AlthingError `learning.not_finite`, `training.constant_label`
 */
export function afterAdditiveRound(
	job: AdditiveJob,
	before: AdditiveState,
	round: number,
	total: Total,
): AdditiveState {
	const bound = exampleNorm(job.spec);
	const now = roundOf(job, before, round);
	const { state } = now;
	const rules = findRules(job.terms, state.phase);

	const counts = rules.counts ? countsAfter(state.counts, total, bound) : state.counts;
	const examples = examplesIn(counts, total, bound);
	const values = total.values.slice(0, lengthIn(now)).map((value) => value / (bound * examples));
	const noise = total.sigma / (bound * examples);

	const changes = rules.step?.(now, { values, noise, examples }) ?? { pooled: pooledWith(state, values) };
	const additive = inPhaseOf(job, { ...state, ...changes, counts, noise, sums: state.sums + 1 }, round + 1);
	requireFinite(additive);
	return additive;
}

function lengthIn(round: PhaseRound): number {
	const rules = findRules(round.terms, round.state.phase);
	return rules.lengthIn?.(round) ?? rules.length(round.terms);
}

function roundOf(job: AdditiveJob, before: AdditiveState, round: number): PhaseRound {
	const state = inPhaseOf(job, before, round);
	return { ...job, state, remaining: job.schedule[state.phase] - round - 1 };
}

/** Ends the phases before that of a round. The state lags behind if the last round of a phase was void. */
function inPhaseOf(
	{ terms, schedule, spec }: AdditiveJob,
	before: AdditiveState,
	round: number,
): AdditiveState {
	let state = before;
	for (let at = PHASES.indexOf(state.phase); at < PHASES.indexOf(phaseOf(schedule, round)); at++) {
		const changes = findRules(terms, state.phase).end?.(terms, state, spec);
		state = { ...state, ...changes, phase: PHASES[at + 1]!, sums: 0, pooled: NO_VALUES };
	}
	return state;
}

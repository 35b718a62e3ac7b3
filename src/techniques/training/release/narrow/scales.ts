/** Derives the scales of a round without noise from the last sum, which is public. */
import { largestProjectedNorm } from "../../../../../crypto/masking/signProjection.ts";
import type { NarrowRound } from "../../../../jobs/sumRounds.ts";
import { padToBlocks, SINGLE_ROTATION_ERROR } from "../../../../learning/compression/rotatedRounding.ts";
import type { ResolvedJobSpec } from "../../job/jobSpec.ts";
import { loopOf } from "../../job/loopChoice.ts";
import { LOOP_SCALE } from "../../plan/loopLayout.ts";
import { RANGE_DEVIATIONS } from "../../plan/narrowPlan.ts";
import type { TrainingPlan } from "../../plan/trainingPlan.ts";
import { validatesInputs } from "../../robustness/robustnessChoice.ts";
import type { GlobalState } from "../globalState.ts";
import type { NarrowState } from "../narrowState.ts";
import { siteNormBound } from "../robustUpdate.ts";
import type { ScaledRound } from "./scaledRing.ts";

type Job = { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan };
type State = Pick<GlobalState, "narrow" | "normBound">;

/** After this many, the job keeps the full ring, so neither erratic updates nor an attacker can cost it more rounds. */
const MAX_SETBACKS = 2;
/** The limit on a scale over that of the full ring. A sum that the full ring has rounded to zero then still fits. */
const MAX_REFINEMENT = 1024;
/** Input validation needs each update to fit the ring. One at the bound gets this many standard deviations. */
const INPUT_DEVIATIONS = 8;
/** Only the shortest length class of input validation is below this share of the bound. */
const LOOSE_SHARE = 0.55;
/** While a participant is missing, the expected norms fall by at most this factor in a round, because it may return. */
const ABSENCE_DECAY = 0.9;

/** Returns the encoding of a round that starts from a state; undefined if the round must use the full ring. */
export function planScaledRound(job: Job, state: State, round: number): ScaledRound | undefined {
	const ring = job.plan.narrow;
	const scales = chooseScales(job, state);
	return ring?.kind === "scaled" && scales !== undefined ? { ring, round, scales } : undefined;
}

/** Returns what the protocol needs to know of such a round. */
export function describeNarrowRound({ spec, plan }: Job, state: State): NarrowRound | undefined {
	const scaled = planScaledRound({ spec, plan }, state, 0);
	if (scaled === undefined) return undefined;
	const { length, modulusBits } = scaled.ring;
	if (!validatesInputs(spec)) return { length, modulusBits };

	const coordinates = padToBlocks(plan.layout.update);
	// Stochastic rounding moves a coordinate by less than one unit.
	const reach = siteNormBound(spec, state) * scaled.scales[0]! * (1 + 2 * SINGLE_ROTATION_ERROR);
	const normBound = reach + Math.sqrt(coordinates);
	return { length, modulusBits, screening: { coordinates, normBound, isNarrow: true } };
}

function chooseScales({ spec, plan }: Job, state: State): number[] | undefined {
	const [ring, expected] = [plan.narrow, state.narrow];
	if (ring?.kind !== "scaled" || expected?.norms.length !== ring.segments.length) return undefined;
	if (expected.setbacks >= MAX_SETBACKS) return undefined;

	const finest = MAX_REFINEMENT * (loopOf(spec) === undefined ? plan.encoding.scale : LOOP_SCALE);
	const bound = validatesInputs(spec) ? siteNormBound(spec, state) : 0;
	// A bound that is still falling from its initial value says nothing about the updates.
	const longestInput = expected.isBoundLoose ? 0 : bound;
	return ring.segments.map(({ length }, index) => {
		// The norm of a vector whose values are all at the end of the range.
		const range = 2 ** (ring.modulusBits - 1) * Math.sqrt(padToBlocks(length));
		const limits = [
			range / (RANGE_DEVIATIONS * expected.norms[index]!),
			range / (INPUT_DEVIATIONS * longestInput),
			(0.99 * largestProjectedNorm(32)) / bound,
		];
		return Math.fround(Math.min(finest, ...limits));
	});
}

/** What a round has shown, in real units. */
interface Measured {
	/** The L2 norm of each segment's sum. */
	readonly norms: readonly number[];
	readonly survivors: number;
	readonly isNarrow: boolean;
	/** With input validation, the bounds that the survivors have proven. */
	readonly inputNorms?: readonly number[] | undefined;
}

/** Returns the narrow ring's part of the state after a round. @param state before the round */
export function updateNarrowState({ spec, plan }: Job, state: State, measured: Measured): NarrowState {
	const { norms, survivors, isNarrow, inputNorms } = measured;
	const before = state.narrow;
	const kept = survivors < plan.participants ? ABSENCE_DECAY : 0;
	const isSetback = before !== undefined && !isNarrow;
	return {
		norms: norms.map((norm, index) => Math.max(norm, kept * (before?.norms[index] ?? 0))),
		setbacks: Math.min(MAX_SETBACKS, (before?.setbacks ?? 0) + Number(isSetback)),
		isBoundLoose: inputNorms?.every((norm) => norm < LOOSE_SHARE * siteNormBound(spec, state)) ?? false,
	};
}

/** Derives the scales of a round without noise from the last sum, which is public. */
import { largestProjectedNorm } from "#crypto/masking/signProjection.ts";
import type { NarrowRound } from "#src/jobs/sumRounds.ts";
import { padToBlocks, SINGLE_ROTATION_ERROR } from "#src/learning/compression/rotatedRounding.ts";
import type { ResolvedJobSpec } from "../../job/jobSpec.ts";
import { loopOf } from "../../job/loopChoice.ts";
import { LOOP_SCALE } from "../../plan/loopLayout.ts";
import { BFLOAT16_ERROR, RANGE_DEVIATIONS } from "../../plan/narrowPlan.ts";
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
	const scales = state.narrow?.isCoarse ? undefined : chooseScales(job, state);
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
	// A sum of zeros, as at the start of a warm-up, says nothing about the next one.
	if (expected.setbacks >= MAX_SETBACKS || expected.norms.every((norm) => norm === 0)) return undefined;

	const finest = MAX_REFINEMENT * findFullScale({ spec, plan });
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

function findFullScale({ spec, plan }: Job): number {
	return loopOf(spec) === undefined ? plan.encoding.scale : LOOP_SCALE;
}

/** Whether a state's scales give some segment of a sum a larger error than both bfloat16 and the full ring. */
function isTooCoarse(job: Job, state: State, { norms, survivors }: Measured): boolean {
	const [ring, scales] = [job.plan.narrow, chooseScales(job, state)];
	if (ring?.kind !== "scaled" || scales === undefined) return false;

	return ring.segments.some(({ length }, index) => {
		const [norm, scale] = [norms[index]!, scales[index]!];
		// Stochastic rounding has a variance of 1/6, twice that of rounding to nearest. It keeps zeros exact.
		const error = Math.sqrt((survivors * length) / 6) / scale;
		return norm > 0 && error > BFLOAT16_ERROR * norm && scale < Math.SQRT2 * findFullScale(job);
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
	const isSetback = !isNarrow && planScaledRound({ spec, plan }, state, 0) !== undefined;
	return {
		norms: norms.map((norm, index) => Math.max(norm, kept * (before?.norms[index] ?? 0))),
		setbacks: Math.min(MAX_SETBACKS, (before?.setbacks ?? 0) + Number(isSetback)),
		isBoundLoose: inputNorms?.every((norm) => norm < LOOSE_SHARE * siteNormBound(spec, state)) ?? false,
		isCoarse: isTooCoarse({ spec, plan }, state, measured),
	};
}

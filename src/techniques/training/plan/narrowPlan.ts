/** Chooses the narrowest ring whose rounding error does not matter. release/narrow/README.md derives the widths. */
import { MIN_MODULUS_BITS } from "#crypto/masking/ringPacking.ts";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { CHECKSUMS, padToBlocks } from "#src/learning/compression/rotatedRounding.ts";
import { BLOCK_VALUES } from "#src/learning/compression/spreadBlocks.ts";
import { parameterLayout } from "#src/learning/model.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { loopOf } from "../job/loopChoice.ts";
import { findNarrowObstacle, hasLargeModel, mayNarrow } from "../job/narrowChoice.ts";
import { countMetricSums } from "./loopLayout.ts";
import {
	type NoisedRing,
	type ScaledRing,
	splitShareOf,
	type TrainingPlan,
	widestFastSet,
} from "./trainingPlan.ts";

/** A noise share spans at least this many units of the narrow ring, so rounding adds at most 0.073 of the noise. */
const MIN_SHARE_UNITS = 4;

/** The relative error of rounding to bfloat16, as a root mean square over normal values. */
export const BFLOAT16_ERROR = 1.66e-3;
/** The ratio of the ring's positive range to the root mean square of a sum that is as long as the last one. */
export const RANGE_DEVIATIONS = 24;
/** A sum may be this many times shorter than the last one before its error reaches that of bfloat16. */
const SHRINKING_ROOM = 2.4;
/** The checksums lose a bit for each bit of the ring. */
const MAX_SCALED_BITS = 20;
/** A narrow ring must save a quarter of the bytes. */
const MAX_BYTES_SHARE = 0.75;

/** Adds a narrow ring to the plan of a job that can have one. */
export function withNarrowRing(spec: ResolvedJobSpec, plan: TrainingPlan): TrainingPlan {
	if (plan.participants < 2 || !mayNarrow(spec)) return plan;
	const narrow = spec.privacy.mechanism === "none" ? planScaledRing(spec, plan) : planNoisedRing(plan);
	return narrow === undefined ? plan : { ...plan, narrow };
}

/** Explains the ring of a job with a large model. */
export function describeRing(spec: ResolvedJobSpec, plan: TrainingPlan): JobPlan["ring"] {
	const { narrow, participants } = plan;
	if (participants < 2 || !hasLargeModel(spec)) return undefined;

	const fullBits = countFullBits(spec, plan);
	if (narrow === undefined)
		return { bits: fullBits, reason: findNarrowObstacle(spec) ?? "a narrower ring would save too little" };
	const reason =
		narrow.kind === "noised"
			? "its rounding error is under a tenth of the noise"
			: `its rounding error is under that of bfloat16 while the updates change gradually; the first round, and any round after a sudden change, has ${fullBits} bits`;
	return { bits: narrow.modulusBits, reason };
}

export function countLimbs(fullBits: number, limbBits: number): number {
	return Math.ceil(fullBits / limbBits);
}

function countFullBits(spec: ResolvedJobSpec, { encoding }: TrainingPlan): number {
	return loopOf(spec) === undefined ? encoding.modulusBits : WIDE_BITS;
}

function planNoisedRing(plan: TrainingPlan): NoisedRing | undefined {
	const { encoding, noise, participants, length } = plan;
	const shares = noise.map(
		(level) => splitShareOf(plan, level, widestFastSet(plan))?.sigmaFast ?? level.parameterSigma,
	);
	const smallest = Math.min(...shares);
	let droppedBits = 0;
	while (
		encoding.modulusBits - droppedBits > MIN_MODULUS_BITS &&
		smallest >= MIN_SHARE_UNITS * 2 ** (droppedBits + 1)
	)
		droppedBits++;
	if (droppedBits === 0) return undefined;

	// As in `planEncoding`, but each participant's rounding may add half a unit of the narrow ring.
	const room =
		2 ** (encoding.modulusBits - 1) - participants * (encoding.coordinateBound + 2 ** (droppedBits - 1));
	const sigma = Math.sqrt(participants) * Math.max(...noise.map(({ parameterSigma }) => parameterSigma));
	const tail = Math.min(1, 2 * length * Math.exp(-((Math.max(0, room) / sigma) ** 2) / 2));
	return {
		kind: "noised",
		modulusBits: encoding.modulusBits - droppedBits,
		droppedBits,
		shareUnits: smallest / 2 ** droppedBits,
		wrapProbability: Math.max(encoding.wrapProbability, tail),
	};
}

function planScaledRing(spec: ResolvedJobSpec, plan: TrainingPlan): ScaledRing | undefined {
	// Stochastic rounding has a variance of 1/6 at each participant.
	const needed = (SHRINKING_ROOM * Math.sqrt(plan.participants / 6)) / BFLOAT16_ERROR;
	let modulusBits = MIN_MODULUS_BITS;
	while (2 ** (modulusBits - 1) < RANGE_DEVIATIONS * needed) modulusBits++;
	if (modulusBits > MAX_SCALED_BITS) return undefined;

	const isLoop = loopOf(spec) !== undefined;
	const fullBits = countFullBits(spec, plan);
	const fullLength = isLoop ? countMetricSums(spec) + 1 + plan.parameterCount : plan.length;
	const firstBuffer = plan.parameterCount - bufferCount(spec);
	// A norm bound needs one scale for the whole update. A loop has no bound, and an app does not list its buffers.
	const segments = isLoop
		? parameterLayout(plan.model).flatMap(({ offset, length }) =>
				length < BLOCK_VALUES || offset >= firstBuffer ? [] : [{ offset, length }],
			)
		: [{ offset: 0, length: plan.layout.update }];

	const exactValues = segments.reduce((rest, { length }) => rest - length, fullLength);
	const rotated = segments.reduce((sum, { length }) => sum + padToBlocks(length), 0);
	const limbBits = modulusBits - (32 - Math.clz32(plan.participants - 1));
	const length =
		rotated + exactValues * countLimbs(fullBits, limbBits) + CHECKSUMS * countLimbs(32, limbBits) + 1;
	if (length * modulusBits > MAX_BYTES_SHARE * fullLength * fullBits) return undefined;
	return { kind: "scaled", modulusBits, length, segments, fullBits, exactValues, limbBits };
}

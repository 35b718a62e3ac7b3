/** The sizes of a job's rounds, as a pure function of the job and its participants. */
import { encodeCanonical } from "../../../../crypto/encoding/cbor.ts";
import { packedSize } from "../../../../crypto/masking/ringPacking.ts";
import { WIDE_BITS } from "../../../../crypto/masking/wideRing.ts";
import { hashFields } from "../../../../crypto/primitives/hash.ts";
import { hashedParticipation, type Participation } from "../../../jobs/participation.ts";
import type { PlannedProgress } from "../../../jobs/progress.ts";
import { type SumPlan, sumBytes } from "../../../jobs/sumRounds.ts";
import { boundRowBytes, boundStateBytes, boundSumLength } from "../fit/limits.ts";
import { buildFitSetting } from "../job/setting.ts";
import type { ResolvedSplineJob } from "../job/splineJob.ts";
import { decodeJobState, type JobState } from "./jobState.ts";
import { countElements } from "./ringSums.ts";
import { buildInitialState } from "./splineRounds.ts";
import { countTestValues } from "./testStep.ts";

export interface SplinePlan {
	readonly participants: number;
	/** The number of ring elements in the longest vector. Each round sends only as many as its sum has. */
	readonly length: number;
	/** An upper estimate of the size of a global state. */
	readonly stateBytes: number;
	/** What a worker keeps for each row between rounds. */
	readonly rowBytes: number;
}

const PHASES: Readonly<Record<JobState["phase"], string>> = {
	survey: "measuring the columns",
	smooth: "fitting splines",
	trees: "adding trees",
	calibration: "calibrating",
	test: "testing the model",
};

/** The old state and the new one, each as bytes and decoded, which takes about three times as much. */
const STATES_IN_MEMORY = 8;
/** A participant's values, their spans, the totals, and what the fit derives from those. */
const VECTORS_IN_MEMORY = 6;

export function planSplines(spec: ResolvedSplineJob, { participants }: Participation): SplinePlan {
	const setting = buildFitSetting(spec);
	return {
		participants,
		length: countElements(Math.max(boundSumLength(setting), countTestValues(spec.data.description))),
		stateBytes: boundStateBytes(setting),
		rowBytes: boundRowBytes(setting),
	};
}

export function hashSplineJob(spec: ResolvedSplineJob): Uint8Array {
	return hashFields("althing/spline-job/1", encodeCanonical(spec as never));
}

export function completePlan(spec: ResolvedSplineJob, who: Participation, plan: SplinePlan): SumPlan {
	const { length, stateBytes, rowBytes } = plan;
	const ring = { length, modulusBits: WIDE_BITS } as const;
	const agreed = { ...hashedParticipation(who), length };
	return {
		...ring,
		rounds: spec.training.rounds,
		wrapProbability: 0,
		hash: hashFields("althing/spline-plan/1", hashSplineJob(spec), encodeCanonical(agreed as never)),
		planned: plan,
		initialState: () => buildInitialState(spec),
		lengthFrom: (state) => decodeJobState(state).length,
		progressAt: (state) => describeProgress(decodeJobState(state)),
		charges: () => [],
		total: [],
		footprintBytes: ({ rows, participants }) =>
			rows * (countRecordBytes(spec) + rowBytes) +
			STATES_IN_MEMORY * stateBytes +
			VECTORS_IN_MEMORY * length * Float64Array.BYTES_PER_ELEMENT +
			sumBytes(ring, participants),
		messageBytes: Math.max(packedSize(length, WIDE_BITS), stateBytes),
		passes: { kind: "none", because: "boosted splines read all records in each of hundreds of rounds" },
		mechanism: () => ({}),
	};
}

/** A record's codes and label, its side and its lot. Grouping by person copies them once. */
function countRecordBytes(spec: ResolvedSplineJob): number {
	const copies = spec.data.description.person === undefined ? 1 : 2;
	return copies * (buildFitSetting(spec).columns.length + 2) * Float64Array.BYTES_PER_ELEMENT;
}

function describeProgress(state: JobState): PlannedProgress {
	// The test follows the fit's sums, and one more decision certifies it.
	return { phase: PHASES[state.phase], roundsLeft: 2 + (state.phase === "test" ? 0 : state.sumsLeft) };
}

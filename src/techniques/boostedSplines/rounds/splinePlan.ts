/** The sizes of a job's rounds, as a pure function of the job and its participants. */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { packedSize } from "#crypto/masking/ringPacking.ts";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { hashedParticipation, type Participation } from "#src/jobs/participation.ts";
import type { PlannedProgress } from "#src/jobs/progress.ts";
import { type SumPlan, sumBytes } from "#src/jobs/sumRounds.ts";
import { boundRowBytes, boundStateBytes, boundSumLength } from "../fit/limits.ts";
import { buildFitSetting } from "../job/setting.ts";
import type { ResolvedSplineJob } from "../job/splineJob.ts";
import { decodeJobState, type JobState, type RunningFit, readAnswer } from "./jobState.ts";
import { countElements } from "./ringSums.ts";
import { buildInitialState } from "./splineRounds.ts";
import { boundTestSums } from "./testLimits.ts";

export interface SplinePlan {
	readonly participants: number;
	/** The peer ids of all participants if they are left out in turn, and otherwise none. */
	readonly sites: readonly string[];
	/** The number of ring elements in the longest vector. Each round sends only as many as its sum has. */
	readonly length: number;
	/** An upper estimate of the size of a global state. */
	readonly stateBytes: number;
	/** What a worker keeps for each row of one fit between rounds. */
	readonly rowBytes: number;
}

const PHASES: Readonly<Record<RunningFit["phase"], string>> = {
	survey: "measuring the columns",
	smooth: "fitting splines",
	trees: "adding trees",
	calibration: "calibrating",
};

/** The old state and the new one, each as bytes and decoded, which takes about three times as much. */
const STATES_IN_MEMORY = 8;
/** A participant's values, their spans, the totals, and what the fit derives from those. The fits take turns. */
const VECTORS_IN_MEMORY = 6;

export function planSplines(
	spec: ResolvedSplineJob,
	{ participants, organizations = [] }: Participation,
): SplinePlan {
	const setting = buildFitSetting(spec);
	const sites = spec.leaveSitesOut ? organizations : [];
	const fits = 1 + sites.length;
	const tests = boundTestSums(spec.data.description.label, setting.smallestCell, sites.length);
	return {
		participants,
		sites,
		length: Math.max(fits * countElements(boundSumLength(setting)), tests.elements),
		stateBytes: fits * boundStateBytes(setting) + tests.stateBytes,
		rowBytes: boundRowBytes(setting),
	};
}

export function hashSplineJob(spec: ResolvedSplineJob): Uint8Array {
	return hashFields("althing/spline-job/1", encodeCanonical(spec as never));
}

export function completePlan(spec: ResolvedSplineJob, who: Participation, plan: SplinePlan): SumPlan {
	const { length, stateBytes, rowBytes, sites } = plan;
	const fits = 1 + sites.length;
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
		answer: readAnswer,
		storesLargeStates: true,
		charges: () => [],
		total: [],
		footprintBytes: ({ rows, participants }) =>
			// A site's records are in every fit but its own fold.
			rows * (countRecordBytes(spec) + Math.max(1, fits - 1) * rowBytes) +
			STATES_IN_MEMORY * stateBytes +
			VECTORS_IN_MEMORY * Math.ceil(length / fits) * Float64Array.BYTES_PER_ELEMENT +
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

/** The rounds that usually follow the fits: the tests, and two decisions that certify them. */
const TYPICAL_TEST_ROUNDS = 11;

function describeProgress(state: JobState): PlannedProgress {
	if (state.phase === "sizes") return { phase: PHASES.survey, roundsLeft: TYPICAL_TEST_ROUNDS };
	if (state.phase !== "fitting") {
		const taken = state.phase === "done" ? TYPICAL_TEST_ROUNDS : state.test.totals.length;
		return { phase: "testing the model", roundsLeft: Math.max(2, TYPICAL_TEST_ROUNDS - taken) };
	}

	const running = [state.main, ...state.folds].filter((fit) => fit.status === "running");
	const slowest = running.reduce((one, other) => (other.sumsLeft > one.sumsLeft ? other : one));
	// The fits take different numbers of rounds in each phase. Following the last of them never goes back.
	const phase = Object.keys(PHASES).find((name) => running.some((fit) => fit.phase === name));
	return { phase: PHASES[phase as RunningFit["phase"]], roundsLeft: slowest.sumsLeft + TYPICAL_TEST_ROUNDS };
}

/** The parameters of one hierarchy benchmark, shared by its threads. */
import { type SigningKey, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { type AssignedCohort, type OwnSum, RootSum } from "../../protocols/aggregation/hierarchy/index.ts";
import { type PublicComputations, SecureSum } from "../../protocols/aggregation/index.ts";
import type { PeerId } from "../../protocols/contract.ts";
import type { Electorate } from "../../protocols/decision/index.ts";
import type { LinkSpeed } from "./hierarchyNetwork.ts";

const PHASE_TIMEOUT_MS = 60_000;

export interface HierarchySetting {
	/** Identity seeds, in the order of their peer ids. */
	readonly seeds: readonly Uint8Array[];
	readonly peers: readonly PeerId[];
	readonly cohorts: readonly AssignedCohort[];
	readonly length: number;
	readonly modulusBits: number;
	/** The fraction of each cohort that drops out after the others have masked against it. */
	readonly dropout: number;
	readonly speed: LinkSpeed;
	readonly seed: number;
}

/** A worker thread's report on one cohort. */
export interface CohortReport {
	readonly cohort: number;
	readonly members: number;
	/** The virtual time at which the cohort's last member had the sum. */
	readonly virtualMs: number;
	readonly wallSeconds: number;
	/** Means over the survivors, followed by the coordinator's values. */
	readonly cpuSeconds: number;
	readonly aloneSeconds: number;
	readonly bytes: number;
	readonly coordinatorCpuSeconds: number;
	readonly coordinatorBytes: number;
	readonly coordinatorPeakMiB: number;
	readonly faults: number;
	/** The sum, which is the same at all survivors. */
	readonly sum: OwnSum;
	/** The time at which each survivor had the sum. */
	readonly summedMs: readonly (readonly [PeerId, number])[];
}

const FEDERATION = "be".repeat(32);

/** Returns the member that leads a cohort's sum and speaks for the cohort. */
export function speakerOf({ electorate }: AssignedCohort): PeerId {
	return electorate.members[0] as PeerId;
}

/** Returns the combiner of an iteration. The cohorts' speakers take turns. */
export function combinerOf({ cohorts }: HierarchySetting, iteration = 0): PeerId {
	return speakerOf(cohorts[iteration % cohorts.length] as AssignedCohort);
}

function keyOf(setting: HierarchySetting, index: number): SigningKey {
	return signingKeyFromSeed(setting.seeds[index] as Uint8Array);
}

/** Creates a member's state machine for its cohort's sum. */
export function cohortSumOf(
	setting: HierarchySetting,
	index: number,
	{ electorate, minimumSurvivors, parameters, graphSeed, index: cohort }: AssignedCohort,
	computations: PublicComputations,
): SecureSum {
	return new SecureSum({
		self: keyOf(setting, index),
		slot: { scope: FEDERATION, subject: "cohort", instance: `bench/0/${cohort}` },
		electorate,
		leaderOf: (iteration) => electorate.members[iteration % electorate.members.length] as PeerId,
		linked: electorate.members,
		records: [],
		held: new Map(),
		computations,
		rulesOf: () => ({
			federationId: FEDERATION,
			jobId: `bench/${cohort}`,
			round: 0,
			configHash: new Uint8Array(32),
			minimumSurvivors,
			cohort: parameters,
			graphSeed,
			length: setting.length,
			modulusBits: setting.modulusBits,
			phaseTimeoutMs: PHASE_TIMEOUT_MS,
			random: randomBytes,
		}),
	});
}

/** Creates a member's state machine for the path from its cohort's sum to the root. */
export function rootSumOf(
	setting: HierarchySetting,
	index: number,
	electorate: Electorate,
	computations: PublicComputations,
): RootSum {
	const self = keyOf(setting, index);
	return new RootSum({
		federationId: FEDERATION,
		jobId: "bench",
		round: 0,
		self,
		slot: { scope: FEDERATION, subject: "step", instance: "bench/0" },
		electorate,
		cohorts: setting.cohorts,
		leaderOf: (iteration) => combinerOf(setting, iteration),
		cohortLeaderOf: ({ members }, iteration) => members[iteration % members.length] as PeerId,
		linked: setting.peers,
		records: [],
		length: setting.length,
		modulusBits: setting.modulusBits,
		phaseTimeoutMs: PHASE_TIMEOUT_MS,
		computations,
	});
}

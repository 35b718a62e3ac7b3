/** Configures the training protocol's state machine for a started job. */

import { randomBytes } from "#crypto/primitives/random.ts";
import { inOrderOfJoining } from "#protocols/agreement/index.ts";
import { type Charter, charterHash } from "#protocols/federation/index.ts";
import { type JobParticipants, storedState, TrainingJob } from "#protocols/training/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { DEFAULT_PHASE_TIMEOUT_MS } from "#src/jobs/keys/commonKeys.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { selectionFor } from "../../admission/selection.ts";
import { deriveSumTerms } from "../../admission/sumProtection.ts";
import { isTransient } from "../failures.ts";
import type { Generation, RunSurroundings, StartedJob } from "../run.ts";
import { timeoutsOf } from "./timeouts.ts";

/** A global state of at least this size is kept on disk only, and read for each use. */
const MIN_STORED_BYTES = 4 * 2 ** 20;

/** The number of rounds after which the coordinator rotates. */
const ROUNDS_PER_EPOCH = 10;
/** A buffered round's coordinator can favor some ready participants, so it rotates after every round. */
const BUFFERED_ROUNDS_PER_EPOCH = 1;

/** Returns the protocol's parameters for one generation of participants. */
export function participantsOf(
	spec: ResolvedSpecification,
	charter: Charter,
	{ start, participants: members, participation, plan }: Generation<SumPlan>,
): JobParticipants & ReturnType<typeof selectionFor> {
	return {
		configHash: plan.hash,
		...deriveSumTerms(spec, charter, members, participation.minimumSurvivors),
		joined: inOrderOfJoining(start),
		...selectionFor(spec, start, participation),
		length: plan.length,
		modulusBits: plan.modulusBits,
		...(plan.publicBytes === undefined ? {} : { publicBytes: plan.publicBytes }),
		lengthFrom: plan.lengthFrom,
		lengthIn: plan.lengthIn,
		narrowFrom: plan.narrowFrom,
		evaluationRing: plan.evaluationRing,
		screening: plan.screening,
	};
}

export function isStored(state: Uint8Array, plan: SumPlan): boolean {
	return mayStoreStates(plan) && state.length >= MIN_STORED_BYTES;
}

/** A state that holds a job's answer usually stays in memory, because it can be requested at any time. */
function mayStoreStates({ answer, storesLargeStates }: SumPlan): boolean {
	return answer === undefined || storesLargeStates === true;
}

export function machineOf(
	job: StartedJob<SumPlan>,
	{ self, charter, timing, mayHaveJoined, beacons, network }: RunSurroundings,
	initialState: Uint8Array,
	blobs: ReadonlyMap<string, Uint8Array>,
): TrainingJob {
	const { jobId, spec, plan, later, seed, records } = job;
	const isPatient = spec.aggregation.phaseTimeoutMs === DEFAULT_PHASE_TIMEOUT_MS;
	const buffered = traitsOf(spec).sums === "buffered";
	return new TrainingJob({
		self,
		federationId: job.federationId,
		charterHash: charterHash(charter),
		jobId,
		...participantsOf(spec, charter, job),
		later: later.map((generation) => participantsOf(spec, charter, generation)),
		mayHaveJoined,
		recipient: spec.recipient,
		rounds: plan.rounds,
		fixedSet: traitsOf(spec).fixedSet,
		isTransient,
		roundsPerEpoch: buffered ? BUFFERED_ROUNDS_PER_EPOCH : ROUNDS_PER_EPOCH,
		...timeoutsOf(spec, timing, isPatient ? (later.at(-1) ?? job).participants.length : undefined),
		patience: isPatient
			? {
					awaitsTraining: spec.aggregation.contributionTimeoutMs === undefined,
					linkBytes: () =>
						new Map(network.peers().map(({ peer, bytesIn, bytesOut }) => [peer, bytesIn + bytesOut])),
				}
			: undefined,
		seed,
		initialState: isStored(initialState, plan) ? storedState(initialState, plan) : initialState,
		...(mayStoreStates(plan) ? { leastStoredBytes: MIN_STORED_BYTES } : {}),
		hasNoise: traitsOf(spec).promise !== undefined,
		writeAheads: records,
		blobs,
		random: randomBytes,
		beaconKey: beacons && ((members) => beacons.keyAmong(members)),
		// A node that has turned fast rounds off runs them with nobody. It keeps the option, because it may have paid for a
		// fast session before its restart, and must then send no second input to that iteration.
		fast: {
			isAllowedBy: (peer) => network.versions?.allowsFastRounds(peer) ?? true,
			isPipelined: "pipelined" in spec.aggregation && spec.aggregation.pipelined === true,
		},
		isKeyNew: () => job.beaconKey === undefined && beacons?.isSettled === false,
	});
}

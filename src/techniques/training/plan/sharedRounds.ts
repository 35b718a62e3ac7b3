/** Plans robust aggregation under MPC (`robustness.mode: secret_sharing`): its limits, circuits and cost. */

import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { LocalJob, LocalOutcome } from "#src/jobs/localJob.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { AppliedSum, SumPlan } from "#src/jobs/sumRounds.ts";
import { type Circuit, circuitHash } from "../../mpc/circuit.ts";
import { committeeSize } from "../../mpc/committee.ts";
import { scheduleOf } from "../../mpc/execution/schedule.ts";
import { bytesSent } from "../../mpc/execution/traffic.ts";
import { requireBreakdown } from "../robustness/breakdown.ts";
import type { SharedChoice } from "../robustness/robustnessChoice.ts";
import { MAX_PARTICIPANTS, SHARED_RULES } from "../robustness/shares/allRules.ts";
import { MAX_APART, MAX_ATTACKERS_OF_MANY } from "../robustness/shares/multiKrum.ts";
import type { LocalVectors, SharedShape } from "../robustness/shares/sharedRule.ts";
import type { RoundCircuits, TrainingPlan } from "./trainingPlan.ts";

/** The plan of a job whose rounds run under MPC. */
export interface SharedPlan extends JobPlan, Pick<SumPlan, "initialState"> {
	readonly onShares: SharedRounds;
}

/** The plain data from which a {@link SharedPlan} is completed. */
export interface SharedTrainingPlan extends TrainingPlan {
	readonly onShares: SharedRounds;
}

/** The worker thread's tasks in such a job, in addition to `contribute`. */
export interface SharedTasks {
	shareUpdate(job: LocalJob, task: ShareUpdateTask): Promise<LocalOutcome<LocalVectors>>;
	applyShared(job: LocalJob, task: ApplySharedTask): Promise<LocalOutcome<AppliedSum>>;
}

export interface ShareUpdateTask {
	/** The state that the round starts from. */
	readonly state: Uint8Array;
	/** The result of `contribute`. */
	readonly vector: Uint32Array;
	readonly publicPart: Uint8Array;
	/** The results of the round's computations so far. */
	readonly opened: readonly Uint8Array[];
}

export interface ApplySharedTask {
	readonly round: number;
	readonly state: Uint8Array;
	readonly opened: readonly Uint8Array[];
}

/** The limit on what one participant sends per round. More would take minutes on ordinary links. */
const MAX_BYTES_A_ROUND = 50_000_000;
/** Multi-Krum's extra allowance per participant, for a norm check whose cost does not depend on the model. */
const BYTES_A_LENGTH_CHECK = 1_000_000;

/** The computations of a round. */
export interface SharedRounds extends RoundCircuits {
	readonly rule: SharedChoice["rule"];
	readonly shape: SharedShape;
	/** The number of corrupt participants that the charter or `attackers` assumes, whichever is larger. */
	readonly corruption: number;
	/** The bytes that one participant sends per round. */
	readonly bytesSent: number;
}

/** Copies of a shared element: its known and hidden parts, products, and messages. */
const SHARED_COPIES = 8;
/** A public element is neither shared nor sent. */
const PUBLIC_COPIES = 2;

/**
 * Replans a job without some participants. Each cheater that is removed lowers the number of attackers by
 * one.
 * @param gone how many cheated, and how many left for other reasons
 * @throws AlthingError as {@link planSharedRounds} if too few remain for the rule
 */
export function withoutParticipants(
	plan: SharedPlan,
	gone: { readonly cheated: number; readonly left: number },
): SharedPlan {
	const { cheated, left } = gone;
	if (cheated + left === 0) return plan;
	const { rule, shape, corruption } = plan.onShares;
	const participants = shape.sites - cheated - left;
	const onShares = planSharedRounds(
		{ mode: "secret_sharing", rule, attackers: Math.max(0, shape.attackers - cheated), clientMomentum: 0 },
		shape.length,
		shape.figures,
		{ participants, corruption: Math.max(1, corruption - cheated), minimumSurvivors: participants },
	);
	return {
		...plan,
		onShares,
		planned: { ...(plan.planned as object), participants, onShares },
		hash: hashFields("althing/shared-plan-without/1", plan.hash, cheated, left),
	};
}

/**
 * Orders the participants for a round. The order is that of the job's start, or random if only a committee
 * computes or the round is being repeated.
 * @param draw 32 bytes that no participant could choose
 */
export function participantOrderFor<Peer extends string>(
	{ shape }: SharedRounds,
	participants: readonly Peer[],
	draw: Uint8Array,
	isFirst = true,
): readonly Peer[] {
	if (isFirst && shape.parties === shape.sites) return participants;
	const lots = participants.map(
		(peer) => [toHex(hashFields("althing/round-places/1", draw, peer)), peer] as const,
	);
	return lots.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, peer]) => peer);
}

/**
 * @param length the length of an update
 * @param figures the number of metrics that are summed with it
 * @throws AlthingError `job.invalid`, `robustness.too_many_attackers`
 */
export function planSharedRounds(
	choice: SharedChoice,
	length: number,
	figures: number,
	{ participants: sites, corruption }: Participation,
): SharedRounds {
	const { rule, attackers } = choice;
	const refuse = (why: string): never => {
		const facts = { rule, attackers, participants: sites, length };
		throw new AlthingError("job.invalid", `robustness.mode secret_sharing ${why}`, facts);
	};
	requireBreakdown(rule, sites, attackers);
	const corrupt = Math.max(attackers, corruption);
	if (2 * corrupt >= sites)
		refuse(
			`hides updates from ${Math.ceil(sites / 2) - 1} of ${sites} participants, but the federation's charter assumes that ${corrupt} may be corrupt. Add participants. ${howToAmend("assumedCorruptFraction")}`,
		);
	if (sites > MAX_PARTICIPANTS[rule])
		refuse(
			`supports ${rule} for at most ${MAX_PARTICIPANTS[rule]} participants, not ${sites}. Use ${rule === "multi_krum" ? "" : "robustness.rule multi_krum, which supports 101, or "}robustness.mode reputation or norm_bound, which support 128.`,
		);
	if (rule === "multi_krum" && sites > MAX_APART && attackers > MAX_ATTACKERS_OF_MANY)
		refuse(
			`tolerates ${MAX_ATTACKERS_OF_MANY} attackers among more than ${MAX_APART} participants, not ${attackers}. Lower robustness.attackers, or use robustness.mode norm_bound or reputation.`,
		);
	const parties = sites > MAX_APART ? committeeSize(sites, corrupt) : sites;
	const threshold = sites > MAX_APART ? Math.floor((parties - 1) / 2) : corrupt;
	const shape = { sites, parties, attackers, length, figures };
	const circuits = SHARED_RULES[rule].circuits(shape);
	const sent = circuits.reduce((sum, circuit) => sum + bytesSent(circuit), 0);
	const allowed = MAX_BYTES_A_ROUND + (rule === "multi_krum" ? sites * BYTES_A_LENGTH_CHECK : 0);
	if (sent > allowed)
		refuse(
			`would have each participant send ${Math.ceil(sent / 1e6)} MB per round for ${rule} over ${sites} updates of ${length} values, and the limit is ${allowed / 1e6}. Use ${rule === "multi_krum" ? "" : "robustness.rule multi_krum, which sends least for large models, or "}robustness.mode reputation or norm_bound.`,
		);
	return {
		rule,
		shape,
		threshold,
		corruption: corrupt,
		circuits: circuits.map((circuit) => toHex(circuitHash(circuit))),
		bytesSent: sent,
		vectorBytes: Math.max(...circuits.map(vectorBytesOf)),
	};
}

function vectorBytesOf(circuit: Circuit): number {
	const { timings } = scheduleOf(circuit);
	const elements = circuit.lengths.reduce(
		(sum, length, register) => sum + length * (timings[register]?.isPublic ? PUBLIC_COPIES : SHARED_COPIES),
		0,
	);
	return elements * (circuit.field === "p61" ? 8 : 16);
}

/** A job's live status: who is in the current round, and whom the job is waiting for and why. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import { quorum } from "#protocols/decision/index.ts";
import type { Activity, Step, Wait } from "#protocols/wait.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { minuteText } from "#src/compliance/sentences.ts";
import { awaitedText } from "#src/jobs/awaitedText.ts";
import { capitalized } from "#src/jobs/results/presentation.ts";
import type { Hindrance, JobCause } from "../../api/jobs/jobCause.ts";
import type { JobNow } from "../../api/jobs/jobStatus.ts";
import { mayHavePart } from "../admission/partRules.ts";
import { deriveStartElectorate, listJobMembers } from "../admission/recipient.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import type { OutOfReach } from "../runs/run.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { MemberAnswer } from "../state/memberAnswers.ts";
import { describeMisfits } from "./fileNotices.ts";
import { beyondQuorumNotes } from "./membersNeeded.ts";

interface Known {
	readonly self: PeerId;
	/** Includes this node. */
	readonly connected: ReadonlySet<PeerId>;
	readonly answers: ReadonlyMap<PeerId, MemberAnswer>;
	/** The members that are known to wait for disk space, which may include this node. */
	readonly lackingDisk?: readonly PeerId[];
	/** Whether a person here must decide. Not while the node applies its policy. */
	readonly isLeftToPerson: boolean;
	/** Jobs that wait for a slot here, in order. */
	readonly queue: readonly string[];
	/** Set if the job needs an absent or former member (runtime/departures.ts), or this one cannot contribute. */
	readonly shortfall?: Hindrance | undefined;
	/** The run's current wait, if its protocol reports one. */
	readonly wait: Wait | undefined;
	/** The time on the protocol clock. */
	readonly nowMs: number;
}

interface Finding extends Pick<JobNow, "step" | "message">, Pick<Wait, "awaited"> {
	/** Absent while the job is working. Its members are the awaited ones, unless it names others. */
	readonly cause?: Pick<JobCause, "code"> & Partial<JobCause>;
}

/** Every role reads this, so it does not say why. */
const HELD_HERE =
	"Its privacy officer or admin can find the job under Requests in the dashboard, or with `althing inbox`.";

const START_NOW =
	"To start with only the members that have approved, abort the job and submit it with `--wait-for quorum`, or with `waitFor: quorum` in its job file.";

/** Completes the sentence "Waiting for NAME to ...". */
const OWED: Readonly<Record<Step, string>> = {
	keys: "send keys for the round",
	shares: "distribute and verify the mask shares",
	input: "compute and send a contribution",
	screening: "complete input validation",
	vote: "vote on the round",
	opening: "unmask the decided sum",
	beacon: "draw the round's beacon from the federation's key",
	result: "compute the round's result",
	catch_up: "catch up with the others",
	consent: "get consent to continue after a lost sum (given with `althing job continue`)",
	training: "train on its own records",
	exchange: "send a model",
	computation: "perform the next step of the computation",
};

const DOING: Readonly<Record<Activity, string>> = {
	computing: "computing its contribution",
	transferring: "sending or receiving vectors",
	aggregating: "working on masks, proofs or the global model",
};
/** These steps do not continue without a participant after a deadline. At best, their round is repeated. */
const ENDLESS_STEPS: readonly JobNow["step"][] = ["beacon", "exchange", "computation"];
/** Shorter work is no reason for a wait. */
const MIN_BUSY_MS = 1000;

/** Returns the live status of an unfinished job. Undefined if this organization can no longer participate. */
export function jobNow(job: JobRuntime, known: Known): JobNow | undefined {
	// The agreement learns of a start before the runtime does.
	const { started, isOpen } = job.agreement;
	const isInStart = started?.start.participants.some(({ response }) => response.peer === known.self);
	if (!isOpen && !isInStart && !(job.isRecipient && started !== undefined)) return undefined;
	const { wait, connected, nowMs } = known;
	const { awaited, cause, ...found } = findingOf(job, known);
	const partOf = partsIn(job, known);
	const owing = new Set(awaited);
	return {
		...found,
		cause: { code: "working", members: [...awaited], ...cause },
		// The last round's result is certified by one more decision.
		round: job.run && Math.min(wait?.round ?? job.run.round, traitsOf(job.spec).rounds - 1),
		seconds: wait?.sinceMs === undefined ? undefined : (nowMs - wait.sinceMs) / 1000,
		coordinator: wait?.coordinator,
		members: listJobMembers(job).map(({ peer, organization }) => ({
			peer,
			organization,
			connected: connected.has(peer),
			awaited: owing.has(peer),
			part: partOf(peer),
		})),
	};
}

function findingOf(job: JobRuntime, known: Known): Finding {
	const { shortfall } = known;
	if (shortfall !== undefined) {
		const { code, members } = shortfall.cause;
		return { step: "quorum", awaited: code === "members_gone" ? [] : members, ...shortfall };
	}
	if (job.isInvolved) return afterStart(job, known);
	if (job.isRecipient && job.hasExpired) return afterExpiry(job, known);

	const found = explainFullDisks(beforeStart(job, known), job, known);
	const isHeldHere = known.isLeftToPerson && found.awaited.includes(known.self);
	const awaitsOthers = found.step === "approval" && found.awaited.some((peer) => peer !== known.self);
	const advice = [
		...(awaitsOthers && job.spec.technique === "study" ? [describeApproval(job.jobId)] : []),
		...(isHeldHere ? [HELD_HERE] : []),
		...describeMisfits(job),
		...(found.step === "approval" ? waysOut(job, known) : []),
	];
	return { ...found, message: [found.message, ...advice].join(" ") };
}

/** This node cannot tell a member that still applies its policy from one that waits for a person. */
function describeApproval(jobId: string): string {
	return `At each organization whose policy does not accept the study automatically, a person must approve it with \`althing job approve ${jobId.slice(0, 12)}\`.`;
}

/** Names the awaited members that cannot store a decision. They are the cause if the job waits for no other. */
function explainFullDisks(found: Finding, { charter }: JobRuntime, { lackingDisk = [] }: Known): Finding {
	const full = found.awaited.filter((peer) => lackingDisk.includes(peer));
	if (full.length === 0 || (found.step !== "approval" && found.step !== "preparation")) return found;

	const names = awaitedText(full.map((peer) => organizationOf(charter, peer)));
	const message = `${found.message} The disk is full at ${names}, so no decision can be stored there. At that node, \`althing status\` says how much space is needed.`;
	if (full.length < found.awaited.length) return { ...found, message };
	return { ...found, message, cause: { ...found.cause, code: "disk_full" } };
}

/** Says why so many approvals are needed, and what else ends the wait for them. */
function waysOut(job: JobRuntime, { self, answers }: Known): string[] {
	const { expiryMs, proposal, agreement } = job;
	const accepted = [...answers.values()].filter(({ accept }) => accept).length;
	const runsInParts = mayHavePart(job) && agreement.holds.size > 0;
	const couldStart =
		accepted >= agreement.acceptancesNeeded && agreement.started === undefined && !runsInParts;
	return [
		...(accepted < agreement.acceptancesNeeded ? beyondQuorumNotes(job, agreement.acceptancesNeeded) : []),
		...(expiryMs === undefined
			? []
			: [`The proposal expires at ${minuteText(new Date(expiryMs).toISOString())}.`]),
		...(couldStart && proposal.submitter === self ? [START_NOW] : []),
	];
}

/** Returns the members whose decision a proposed job waits for. */
export function awaitedDecisions(job: JobRuntime, answers: Known["answers"]): readonly PeerId[] {
	const { departed, agreement, self } = job;
	if (agreement.started !== undefined) return answers.has(self) || job.isRecipient ? [] : [self];

	const members = job.askedMembers.filter((peer) => !departed.includes(peer));
	const accepted = members.filter((peer) => answers.get(peer)?.accept);
	// The agreement also awaits nonces, and after a restart the answers that it has forgotten.
	const awaited = accepted.length < agreement.acceptancesNeeded ? members : agreement.awaited;
	return awaited.filter((peer) => !answers.has(peer));
}

function whyAwaited({ spec: { waitFor } }: JobRuntime): string {
	if (waitFor === undefined) return "no organization can join this job later";
	return waitFor === "all" ? "the job waits for every member" : "the job cannot start without them";
}

function beforeStart(job: JobRuntime, known: Known): Finding {
	const { answers, self, connected } = known;
	const { departed } = job;
	const members = job.askedMembers.filter((peer) => !departed.includes(peer));
	if (job.participants !== undefined) {
		if (answers.has(self)) return whileJoining(members, job, known);
		const joining = waiting("approval", [self], "decide whether to join the running job", job, known);
		return { ...joining, cause: { code: "approval" } };
	}
	if (!answers.has(self) && !known.isLeftToPerson && !job.isRecipient)
		return {
			step: "preparation",
			awaited: [self],
			message: "This node is checking the job against its policy.",
		};

	const accepted = members.filter((peer) => answers.get(peer)?.accept);
	const needed = job.agreement.acceptancesNeeded;
	const awaited = awaitedDecisions(job, answers);
	if (accepted.length < needed || awaited.length > 0) {
		const owed =
			accepted.length < needed
				? `decide: ${accepted.length} of ${needed} needed approvals`
				: `answer: ${whyAwaited(job)}`;
		return { ...waiting("approval", awaited, owed, job, known), cause: { code: "approval", needed } };
	}

	const away = accepted.filter((peer) => !connected.has(peer));
	if (accepted.length - away.length < needed) {
		const reason = `the job needs ${needed} approving members to start`;
		return describeUnreachable({ away, reason, needed }, job, known);
	}

	const lacked = job.agreement.awaited.filter((peer) => !connected.has(peer));
	if (lacked.length > 0) return describeUnreachable({ away: lacked, reason: whyAwaited(job) }, job, known);
	const message = "Enough members have approved. They are agreeing on the participants.";
	return { step: "start", awaited: [], message };
}

/** Only the other members know whether the job started in time. */
function afterExpiry(job: JobRuntime, known: Known): Finding {
	const away = job.askedMembers.filter((peer) => !known.connected.has(peer) && !job.departed.includes(peer));
	const reason =
		"the deadline for starting the job has passed, and this node does not know yet whether it started";
	if (away.length > 0) return describeUnreachable({ away, reason }, job, known);
	return { step: "start", awaited: [], message: `${capitalized(reason)}.` };
}

/** A quorum of the charter's members decides who joins. */
function whileJoining(members: readonly PeerId[], job: JobRuntime, known: Known): Finding {
	const needed = quorum(deriveStartElectorate(job.spec, job.charter));
	const away = members.filter((peer) => !known.connected.has(peer));
	if (away.length === 0 || members.length - away.length >= needed)
		return { step: "start", awaited: [], message: "This organization is joining the job." };
	const reason = `${needed} members must agree that this organization joins the job`;
	return describeUnreachable({ away, reason, needed }, job, known);
}

function afterStart(job: JobRuntime, known: Known): Finding {
	const { self, queue, wait } = known;
	const place = queue.indexOf(job.jobId) + 1;
	if (place > 0) {
		const message = `This node must first finish another job. This job is number ${place} in its queue.`;
		return { step: "queue", awaited: [self], message, cause: { code: "queue" } };
	}
	const outOfReach = job.outOfReach();
	if (outOfReach !== undefined) {
		const { excluded, needed, reason, lacksShares } = outOfReach;
		const message = `${reason}.`;
		if (lacksShares)
			return { step: "beacon", awaited: [self], message, cause: { code: "key_shares", needed } };
		if (excluded === undefined) return describeUnreachable(outOfReach, job, known);
		return { step: "quorum", awaited: excluded, message, cause: { code: "members_excluded", needed } };
	}
	if (job.run === undefined) {
		const message = "This node is planning the job before starting or resuming it.";
		return { step: "preparation", awaited: [self], message };
	}

	if (job.isRecipient) return whileReceiving(wait);

	const found = inRound(wait, job, known);
	if (job.awaitsAgreement) return { ...found, cause: { code: "consent", members: [self] } };

	const isEndless = ENDLESS_STEPS.includes(found.step);
	const areAway = found.awaited.length > 0 && found.awaited.every((peer) => !known.connected.has(peer));
	return isEndless && areAway ? { ...found, cause: { code: "members_unreachable" } } : found;
}

function whileReceiving(wait: Wait | undefined): Finding {
	if (wait?.step === "computation") {
		const message =
			"Waiting for the participants to complete their rounds. This organization contributes no records, and will receive the result when they finish.";
		return { step: "computation", awaited: [], message };
	}
	const message = "The participants have finished. This node is fetching the result.";
	return { step: "catch_up", awaited: [], message };
}

function inRound(wait: Wait | undefined, job: JobRuntime, known: Known): Finding {
	if (wait === undefined)
		return { step: "computation", awaited: [], message: "The computation is in progress." };
	const { step, coordinator = known.self, awaited } = wait;
	if (step === "input" && awaited.length > 0) return waitingForInputs(wait, job, known);
	if (awaited.length > 0) return waiting(step, awaited, OWED[step], job, known);
	const busy = job.participants?.filter((peer) => activityOf(peer, known) !== undefined) ?? [];
	if (busy.length > 0) return waiting(step, busy, "finish", job, known);
	if (coordinator === known.self) return waiting(step, [], OWED[step], job, known);
	return waiting(step, [coordinator], "continue as coordinator", job, known);
}

/** Also names those who say that they still train, and the link that all awaited transfers have in common. */
function waitingForInputs({ awaited, busy, coordinator }: Wait, job: JobRuntime, known: Known): Finding {
	const doing = (peer: PeerId) => activityOf(peer, known) && busy?.get(peer)?.activity;
	const { participants = [] } = job;
	const owing = [...new Set([...awaited, ...participants.filter((peer) => doing(peer) === "computing")])];
	const found = waiting("input", owing, OWED.input, job, known);

	const [receiver, ...others] = participants.filter((peer) => !owing.includes(peer));
	const collects = receiver === coordinator || receiver === known.self;
	const areInTransit = owing.length > 1 && owing.every((peer) => doing(peer) === "transferring");
	if (receiver === undefined || others.length > 0 || !collects || !areInTransit) return found;
	const link = `All of these transfers share the link of ${organizationOf(job.charter, receiver)}.`;
	return { ...found, message: `${found.message} ${link}` };
}

function waiting(
	step: JobNow["step"],
	owing: readonly PeerId[],
	owed: string,
	{ charter, departed }: JobRuntime,
	known: Known,
): Finding {
	const awaited = owing.filter((peer) => !departed.includes(peer));
	const others = awaited.filter((peer) => peer !== known.self);
	const names = others.map((peer) => `${organizationOf(charter, peer)}${remarkOn(peer, known)}`);
	const forOthers = `Waiting for ${awaitedText(names) || "the others"} to ${owed}.`;
	if (others.length === awaited.length) return { step, awaited, message: forOthers };

	// A node never says that it waits for itself.
	const here = `${step === "approval" ? "This organization" : "This node"}${remarkOn(known.self, known)}`;
	if (others.length === 0) return { step, awaited, message: `${here} has yet to ${owed}.` };
	const alsoOwed = step === "approval" ? "decide" : "do so too";
	return { step, awaited, message: `${forOthers} ${here} has yet to ${alsoOwed}.` };
}

function describeUnreachable(
	{ away, reason, needed }: Pick<OutOfReach, "away" | "reason"> & { readonly needed?: number },
	job: JobRuntime,
	known: Known,
): Finding {
	const found = waiting("quorum", away, `reconnect: ${reason}`, job, known);
	return { ...found, cause: { code: "members_unreachable", ...(needed !== undefined && { needed }) } };
}

function remarkOn(peer: PeerId, known: Known): string {
	const remark = known.connected.has(peer) ? activityOf(peer, known) : "not connected";
	return remark === undefined ? "" : ` (${remark})`;
}

function activityOf(peer: PeerId, { wait, nowMs }: Known): string | undefined {
	const busy = wait?.busy?.get(peer);
	if (busy === undefined || nowMs - busy.sinceMs < MIN_BUSY_MS) return undefined;
	const seconds = Math.round((nowMs - busy.sinceMs) / 1000);
	return `${DOING[busy.activity]} for ${seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`}`;
}

function partsIn(
	job: JobRuntime,
	{ answers, wait }: Known,
): (peer: PeerId) => JobNow["members"][number]["part"] {
	const participants = new Set(job.run && job.participants);
	const invited = new Set(wait?.invited ?? participants);
	const remaining = new Set(wait?.remaining ?? invited);
	return (peer) => {
		if (invited.has(peer)) return remaining.has(peer) ? "in_round" : "dropped_out";
		if (participants.has(peer) || peer === job.spec.recipient) return "not_asked";
		const answer = answers.get(peer);
		if (answer === undefined) return "undecided";
		return answer.accept ? "accepted" : "rejected";
	};
}

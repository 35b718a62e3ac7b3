/**
 * Names the members that a job needs and lacks, and ends the job if they are gone for good: they left the federation,
 * were expelled or aborted the job. A job keeps the charter version of its proposal, and with it its quorum, its
 * minimum number of survivors and its noise. None of them is lowered to continue.
 */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Shortfall } from "#protocols/aggregation/index.ts";
import { memberOf } from "#protocols/federation/index.ts";
import type { Hindrance } from "../../api/jobs/jobCause.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import type { Runs } from "../runs/runs.ts";
import type { Absence, Absences } from "./absences.ts";
import type { JobRuntime } from "./jobRuntime.ts";
import type { TrainerErrors } from "./trainerErrors.ts";

/**
 * How long such a job may go without completing a round. A node that was down gets this long to fetch what the others
 * decided before the member left.
 */
const GRACE_MS = 20_000;

/** A participant with one of these absences does not vote either. */
const STOPPED: readonly Absence[] = ["aborted", "failed", "removed", "disk_full"];

const ABSENCE_TEXT: Readonly<Record<Absence, (names: string) => string>> = {
	aborted: (names) => `${names} aborted the job.`,
	failed: (names) => `The job has failed at ${names}.`,
	withdrawn: (names) => `${names} declined or failed to contribute to this round.`,
	removed: (names) => `${names} ended the job and removed its data.`,
	disk_full: (names) => `The job is paused at ${names} for lack of disk space.`,
	queued: (names) => `The job is in the queue at ${names}.`,
};

export class Departures {
	readonly #runs: Runs;
	readonly #absences: Pick<Absences, "of">;
	readonly #ownDelay: (job: JobRuntime) => string | undefined;
	readonly #errors: Pick<TrainerErrors, "lastNotice">;
	/** For each job that lacks a member, where it stands and since when. */
	readonly #stalled = new Map<string, { readonly standing: string; readonly sinceMs: number }>();

	/** @param ownDelay returns the status text of a job that lacks this organization, whose trainer has yet to attach */
	constructor(
		runs: Runs,
		absences: Pick<Absences, "of">,
		ownDelay: (job: JobRuntime) => string | undefined,
		errors: Pick<TrainerErrors, "lastNotice">,
	) {
		this.#errors = errors;
		this.#ownDelay = ownDelay;
		this.#absences = absences;
		this.#runs = runs;
	}

	/** Explains a job that lacks a member, until it fails, or that lacks its trainer here. */
	notice(job: JobRuntime): Hindrance | undefined {
		const lacked = this.#lacked(job);
		if (lacked.length > 0)
			return {
				cause: { code: "members_gone", members: [...lacked] },
				message: this.#explain(
					job,
					lacked,
					"Unless the remaining members can finish the job, it will soon fail and must be proposed again.",
				),
			};

		const message = this.#ownDelay(job);
		return message === undefined ? undefined : { cause: { code: "trainer", members: [job.self] }, message };
	}

	/** Explains a job that needs members who have stopped, but can come back. */
	absenceNotice(job: JobRuntime): Hindrance | undefined {
		if (this.#absences.of(job).size === 0) return undefined;
		const shortfall = this.#findShortfall(job, this.#absent(job, STOPPED));
		if (shortfall === undefined) return undefined;

		const { lacked, needed } = shortfall;
		const absences = this.#absences.of(job);
		const code = lacked.every((peer) => absences.get(peer) === "disk_full") ? "disk_full" : "members_stopped";
		const reported = lacked.filter((peer) => this.#hasKnownReason(job, peer));
		return {
			cause: { code, members: [...lacked], ...(needed && { needed }) },
			message: this.#explain(job, lacked, this.#advise(job, reported)),
		};
	}

	/** Returns the remedy for participants that have stopped a job or have no input. */
	#advise(job: JobRuntime, stopped: readonly PeerId[]): string {
		if (stopped.every((peer) => this.#absences.of(job).get(peer) === "disk_full"))
			return "It continues automatically once space is freed there. At that node, `althing status` says how much is needed.";

		const errors = stopped.flatMap((peer) => this.#errors.lastNotice(job, peer) ?? []);
		if (errors.length === stopped.length)
			return `${errors.join(". ")}. A node retries its trainer, and stops the job after three failures in a row. If the code is at fault, abort the job, correct it and submit it again.`;
		return "The other participants cannot continue alone. If the job is waiting for a trainer or for budget at an affected node, it continues automatically once the trainer attaches or the limit is raised. Ask that node's operator for the reason, which `althing job show` displays there. If the job has stopped there, ask the operator to resume it, or abort it.";
	}

	/** Explains a job that needs participants at which it waits for a slot. */
	queueNotice(job: JobRuntime): Hindrance | undefined {
		const queued = [...this.#absences.of(job)].flatMap(([peer, kind]) => (kind === "queued" ? peer : []));
		if (queued.length === 0 || job.awaitsAgreement) return undefined;
		const shortfall = this.#findShortfall(job, this.#absent(job, [...STOPPED, "queued"]));
		if (shortfall === undefined) return undefined;

		const { lacked, needed } = shortfall;
		return {
			cause: {
				code: "queue",
				members: lacked.filter((peer) => queued.includes(peer)),
				...(needed && { needed }),
			},
			message: this.#explain(job, lacked, "It continues when another job ends there, or is aborted."),
		};
	}

	/** Returns whom a job lacks, unless lost connections or exclusions alone stop it. */
	#findShortfall(
		job: JobRuntime,
		stopped: readonly PeerId[],
	): (Partial<Shortfall> & Pick<Shortfall, "lacked">) | undefined {
		const { run, participants = [], participation } = job;
		const idle = this.#absent(job, ["withdrawn"]);
		if (run?.findShortfall !== undefined) {
			const shortfall = run.findShortfall(stopped, idle);
			const reported =
				shortfall?.lacked.filter((peer) => stopped.includes(peer) || idle.includes(peer)) ?? [];
			const outOfReach = job.outOfReach();
			// An excluded participant reports that it has no input, but nothing that it does can help.
			if (outOfReach?.excluded !== undefined) return undefined;
			const isConnectionFirst = outOfReach !== undefined && this.#lacked(job, reported).length === 0;
			return reported.length === 0 || isConnectionFirst ? undefined : shortfall;
		}

		const out = participants.filter((peer) => stopped.includes(peer) || idle.includes(peer));
		const hasEnoughInputs = participants.length - out.length >= (participation?.minimumSurvivors ?? 0);
		const lacked = this.#lacked(job, hasEnoughInputs ? stopped : out);
		return lacked.length === 0 ? undefined : { lacked };
	}

	/** Returns the job's error once it has lacked a member for {@link GRACE_MS} without progress. */
	failure(job: JobRuntime, nowMs: number): AlthingError | undefined {
		const lacked = this.#lacked(job);
		if (lacked.length === 0) {
			this.forget(job.jobId);
			return undefined;
		}
		const standing = [job.agreement.starts.length, job.run?.round, ...lacked].join();
		const known = this.#stalled.get(job.jobId);
		if (known?.standing !== standing) this.#stalled.set(job.jobId, { standing, sinceMs: nowMs });
		if (known?.standing !== standing || nowMs - known.sinceMs < GRACE_MS) return undefined;
		this.forget(job.jobId);
		return this.#memberGone(job, lacked);
	}

	/** @throws AlthingError `job.member_gone` if the job lacks a member */
	requireNone(job: JobRuntime): void {
		const lacked = this.#lacked(job);
		if (lacked.length > 0) throw this.#memberGone(job, lacked);
	}

	/** Whether so many members have refused a proposal, left, or said that it has expired, that it cannot have started. */
	isUnstartable(job: JobRuntime): boolean {
		const { askedMembers, agreement } = job;
		const refusing = agreement.responses.flatMap(({ peer, accept }) => (accept ? [] : peer));
		const out = new Set([...refusing, ...this.#absent(job, ["aborted"])]);
		return askedMembers.filter((peer) => !out.has(peer)).length < agreement.acceptancesNeeded;
	}

	forget(jobId: string): void {
		this.#stalled.delete(jobId);
	}

	/** Returns the former members, and the participants that report one of these absences. */
	#absent(job: JobRuntime, kinds: readonly Absence[]): PeerId[] {
		const reported = [...this.#absences.of(job)].flatMap(([peer, kind]) =>
			kinds.includes(kind) ? peer : [],
		);
		return [...new Set([...job.departed, ...reported])];
	}

	/** A member that has removed the job counts only once no other participant is left to catch up from. */
	#goneForGood(job: JobRuntime): PeerId[] {
		const gone = this.#absent(job, ["aborted", "removed"]);
		const isAlone = job.participants?.every((peer) => peer === job.self || gone.includes(peer));
		return isAlone ? gone : this.#absent(job, ["aborted"]);
	}

	#memberGone(job: JobRuntime, lacked: readonly PeerId[]): AlthingError {
		const isRemoved =
			job.isRecipient && lacked.some((peer) => this.#absences.of(job).get(peer) === "removed");
		const advice = isRemoved
			? "No participant can send the result any more. If the job completed at their nodes, they still have its report. Ask them for the report before you propose the job again."
			: "The job cannot continue with the remaining members. Propose it again.";
		return new AlthingError("job.member_gone", this.#explain(job, lacked, advice), { job: job.jobId });
	}

	/** Whether a participant is a former member, or has reported an absence. */
	#hasKnownReason(job: JobRuntime, peer: PeerId): boolean {
		return job.departed.includes(peer) || this.#absences.of(job).has(peer);
	}

	/** @param advice the remedy for the participants with a known reason */
	#explain(job: JobRuntime, lacked: readonly PeerId[], advice: string): string {
		const namesOf = (peers: readonly PeerId[]) =>
			peers.map((peer) => organizationOf(job.charter, peer)).join(", ");
		const absences = this.#absences.of(job);
		const groups = Map.groupBy(
			lacked.filter((peer) => this.#hasKnownReason(job, peer)),
			(peer) => (job.departed.includes(peer) ? undefined : absences.get(peer)),
		);
		const reasons = [...groups].map(([absence, peers]) =>
			absence === undefined ? formerMembersText(job, peers) : ABSENCE_TEXT[absence](namesOf(peers)),
		);
		const explanation = [...reasons, advice].join(" ");

		const others = lacked.filter((peer) => !this.#hasKnownReason(job, peer));
		if (others.length === 0) return explanation;
		const which = others.length === 1 ? "which is" : "which are";
		return `${explanation} The round also lacks ${namesOf(others)}, ${which} disconnected or excluded.`;
	}

	/** Returns the absent members that a job cannot do without; by default, among those that are gone for good. */
	#lacked(job: JobRuntime, absent: readonly PeerId[] = this.#goneForGood(job)): readonly PeerId[] {
		const { agreement, run, spec, charter } = job;
		// A job that closed without this organization is not its concern.
		if (absent.length === 0 || !(job.isInvolved || agreement.isOpen)) return [];
		// Even a generation that adds members begins with a decision of the one before it.
		const start = run === undefined ? agreement.started : agreement.starts[run.generation ?? 0];
		// The job may have started, and even ended, while its recipient was away. Only the others can tell.
		if (start === undefined) return job.isRecipient && job.isCutOff ? [] : lackedToStart(job);
		const participants = start.start.participants.map(({ response }) => response.peer);
		const gone = participants.filter((peer) => absent.includes(peer));
		if (gone.length === 0) return [];
		// Any participant may have the result, and only a run can ask for it.
		if (job.isRecipient && run === undefined && gone.length < participants.length) return [];
		return run?.lacks?.(gone) ?? this.#runs.of(spec).lacks?.(gone, { spec, charter, participants }) ?? gone;
	}
}

function lackedToStart({ agreement, askedMembers, departed }: JobRuntime): readonly PeerId[] {
	const refused = new Set(agreement.responses.flatMap(({ peer, accept }) => (accept ? [] : [peer])));
	const gone = departed.filter((peer) => askedMembers.includes(peer) && !refused.has(peer));
	return askedMembers.length - refused.size - gone.length < agreement.acceptancesNeeded ? gone : [];
}

/** Includes the peer ids, because a member's new identity usually has the same name. */
function formerMembersText({ charter }: JobRuntime, peers: readonly PeerId[]): string {
	const names = peers.map((peer) => `${memberOf(charter, peer)?.organization} (${peer})`).join(", ");
	return `${names} ${peers.length === 1 ? "is no longer a member" : "are no longer members"} of the federation.`;
}

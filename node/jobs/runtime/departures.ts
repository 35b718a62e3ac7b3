/**
 * Ends the jobs that need a member that has left or was expelled. A job keeps the charter version of its proposal, and
 * with it its quorum, its minimum number of survivors and its noise. None of them is lowered to continue.
 */

import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import { memberOf } from "../../../protocols/federation/index.ts";
import type { Runs } from "../runs/runs.ts";
import type { JobRuntime } from "./jobRuntime.ts";

/**
 * How long such a job may go without completing a round. A node that was down gets this long to fetch what the others
 * decided before the member left.
 */
const GRACE_MS = 20_000;

export class Departures {
	readonly #runs: Runs;
	/** For each job that lacks a member, where it stands and since when. */
	readonly #stalled = new Map<string, { readonly standing: string; readonly sinceMs: number }>();

	constructor(runs: Runs) {
		this.#runs = runs;
	}

	/** Returns the status text of a job that lacks a member, until it fails. */
	notice(job: JobRuntime): string | undefined {
		const lacked = this.#lacked(job);
		if (lacked.length === 0) return undefined;
		return `${sentence(job, lacked)} Unless the remaining members can finish the job, it fails shortly and must be proposed again.`;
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
		return memberGone(job, lacked);
	}

	/** @throws AlthingError `job.member_gone` if the job lacks a member */
	requireNone(job: JobRuntime): void {
		const lacked = this.#lacked(job);
		if (lacked.length > 0) throw memberGone(job, lacked);
	}

	forget(jobId: string): void {
		this.#stalled.delete(jobId);
	}

	/** Returns the former members that a job cannot do without. */
	#lacked(job: JobRuntime): readonly PeerId[] {
		const { agreement, departed, run, spec, charter } = job;
		// A job that closed without this organization is not its concern.
		if (departed.length === 0 || !(job.participates || agreement.isOpen)) return [];
		// Even a generation that adds members begins with a decision of the one before it.
		const start = run === undefined ? agreement.started : agreement.starts[run.generation ?? 0];
		if (start === undefined) return lackedToStart(job);
		const participants = start.start.participants.map(({ response }) => response.peer);
		const gone = participants.filter((peer) => departed.includes(peer));
		if (gone.length === 0) return [];
		return run?.lacks?.(gone) ?? this.#runs.of(spec).lacks?.(gone, { spec, charter, participants }) ?? gone;
	}
}

function lackedToStart({ agreement, charter, departed }: JobRuntime): readonly PeerId[] {
	const refused = new Set(agreement.responses.flatMap(({ peer, accept }) => (accept ? [] : [peer])));
	const gone = departed.filter((peer) => !refused.has(peer));
	return charter.members.length - refused.size - gone.length < agreement.acceptancesNeeded ? gone : [];
}

function memberGone(job: JobRuntime, lacked: readonly PeerId[]): AlthingError {
	return new AlthingError(
		"job.member_gone",
		`${sentence(job, lacked)} The job cannot continue with the remaining members. Propose it again.`,
		{ job: job.jobId },
	);
}

/** Includes the peer ids, because a member's new identity usually has the same name. */
function sentence({ charter }: JobRuntime, peers: readonly PeerId[]): string {
	const names = peers.map((peer) => `${memberOf(charter, peer)?.organization} (${peer})`).join(", ");
	return `${names} ${peers.length === 1 ? "is no longer a member" : "are no longer members"} of the federation.`;
}

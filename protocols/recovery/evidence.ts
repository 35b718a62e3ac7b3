/** Finds, pages and verifies the evidence of a seat's jobs. See README.md for the threat model. */
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { type JobStart, jobIdOf, verifyProposal, verifyResponse } from "../agreement/messages.ts";
import { decodeWriteAhead } from "../agreement/writeAhead.ts";
import { type Evidence, type Gaps, MAX_PAGE_BYTES, MAX_PAGE_JOBS, type Page } from "./messages.ts";

/** The identities that a member had before its present one. */
export interface Seat {
	readonly federationId: string;
	readonly formers: readonly PeerId[];
}

/** Evidence by job id, in ascending order. */
export type Report = ReadonlyMap<string, Evidence>;

/** Reads a member's agreement records, in the journal's order. */
export class EvidenceReader {
	unreadableRecords = 0;
	readonly #seat: Seat;
	readonly #jobs = new Map<string, Evidence>();

	constructor(seat: Seat) {
		this.#seat = seat;
	}

	take(jobId: string, record: Uint8Array): void {
		try {
			const kept = decodeWriteAhead(record);
			if (kept.kind === "proposal" && kept.proposal.federationId === this.#seat.federationId)
				this.#jobs.set(jobId, {
					participants: [],
					largestSize: 1,
					...this.#jobs.get(jobId),
					proposal: kept.proposal,
				});
			// A start that this member only voted for may have been certified at the others.
			else if ("start" in kept && kept.start !== undefined) this.#takeStart(jobId, kept.start);
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			this.unreadableRecords++;
		}
	}

	/** The jobs that the seat has submitted or accepted. */
	get report(): Report {
		const isOfSeat = ({ acceptance, proposal }: Evidence) =>
			acceptance !== undefined || this.#seat.formers.includes(proposal.submitter);
		return new Map([...this.#jobs].filter(([, job]) => isOfSeat(job)).sort(([a], [b]) => (a < b ? -1 : 1)));
	}

	#takeStart(jobId: string, start: JobStart): void {
		const job = this.#jobs.get(jobId);
		const responses = start.participants.map(({ response }) => response);
		const acceptance = responses.find(({ peer }) => this.#seat.formers.includes(peer));
		if (job === undefined || acceptance === undefined) return;

		job.acceptance = acceptance;
		job.participants = responses.map(({ peer }) => peer);
		job.largestSize = Math.max(1, ...responses.map(({ publicSize = 0 }) => publicSize));
	}
}

/** Returns as many of the jobs after an id as fit in one message. */
export function pageOf(report: Report, gaps: Gaps, after = ""): Page {
	const jobs: Evidence[] = [];
	let sizeBytes = 0;
	for (const [jobId, job] of report) {
		if (jobId <= after) continue;
		sizeBytes += encodeCanonical(job as never).length;
		if (jobs.length === MAX_PAGE_JOBS || sizeBytes > MAX_PAGE_BYTES)
			return { kind: "page", jobs, isLast: false, gaps };
		jobs.push(job);
	}
	return { kind: "page", jobs, isLast: true, gaps };
}

/**
 * Returns a page's jobs if the seat has signed every one. Their ids must ascend, so no report is longer than the list of
 * what the seat has signed.
 * @throws AlthingError `recovery.false_report`
 */
export function verifiedJobs({ jobs, isLast }: Page, seat: Seat, after = ""): Report {
	if (jobs.length === 0 && !isLast) throw falseReport("a page without jobs is not its last");

	const verified = new Map<string, Evidence>();
	let previous = after;
	for (const job of jobs) {
		const jobId = jobIdOf(job.proposal);
		if (jobId <= previous) throw falseReport("its jobs are not in order");
		if (!isSignedBy(seat, jobId, job)) throw falseReport(`this organization has not signed job ${jobId}`);
		verified.set(jobId, job);
		previous = jobId;
	}
	return verified;
}

/** An acceptance signs the job's id, which is a hash of the whole proposal. */
function isSignedBy(
	{ federationId, formers }: Seat,
	jobId: string,
	{ proposal, acceptance }: Evidence,
): boolean {
	if (proposal.federationId !== federationId) return false;
	if (acceptance === undefined) return formers.includes(proposal.submitter) && verifyProposal(proposal);
	return (
		acceptance.accept &&
		acceptance.jobId === jobId &&
		formers.includes(acceptance.peer) &&
		verifyResponse(proposal, acceptance)
	);
}

function falseReport(why: string): AlthingError {
	return new AlthingError("recovery.false_report", `Its report was refused, because ${why}.`);
}

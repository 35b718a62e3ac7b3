/** Routes the network's messages, requests and announcements to the jobs that they concern. */

import { z } from "zod";
import { decodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { decodeAgreementMessage } from "../../protocols/agreement/index.ts";
import { memberOf } from "../../protocols/federation/index.ts";
import { removedJobs } from "../models/removedJobs.ts";
import { messageIn } from "../network/longMessages.ts";
import { MAX_ANNOUNCEMENT_BYTES, type Packet } from "../network/port.ts";
import type { JobClosing } from "./jobClosing.ts";
import { type JobProgress, ROUNDS_TOPIC } from "./jobProgress.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { Proposals } from "./proposals.ts";
import type { Absence } from "./runtime/absences.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";
import { concernedBy } from "./state/closedJobs.ts";

/** The most messages of one member that wait for closed jobs to open. */
const MAX_HELD_MESSAGES = 64;

const roundAnnouncementSchema = z.strictObject({ jobId: z.string().max(64), round: z.int().min(0) });

interface Parts extends SharedParts {
	readonly progress: JobProgress;
	readonly proposals: Proposals;
	readonly closing: JobClosing;
}

/** @returns the functions that stop the routing */
export function routeMessages({ network, log, store }: JobsOptions, parts: Parts): (() => void)[] {
	const { known, closed, closing, runs, starting, code, waits, absences, progress, proposals, shutdown } =
		parts;
	const jobOf = (jobId: string) => known.get(jobId);
	const held = new Map<PeerId, number>();

	/**
	 * Hands a member's message to a closed job once it is open.
	 * @throws AlthingError `network.busy`, after which the member's protocol sends it again
	 */
	function hold(jobId: string, from: PeerId, deliver: (job: JobRuntime) => void): void {
		const count = held.get(from) ?? 0;
		const opening = count < MAX_HELD_MESSAGES ? closing.openFor(from, jobId) : undefined;
		if (opening === undefined)
			throw new AlthingError("network.busy", "too many ended jobs are open for this member; retry later");

		held.set(from, count + 1);
		opening
			.then((job) => job && deliver(job))
			.catch((error: unknown) =>
				log.warn({ job: jobId, err: error }, "an ended job could not answer a member"),
			)
			.finally(() => held.set(from, held.get(from)! - 1));
	}

	function wakeFor(jobId: string, peer: PeerId): void {
		hold(jobId, peer, (job) => job.involved?.includes(peer) && void job.wake());
	}

	/** Members repeat each abort whenever they connect, which must not open every aborted job. */
	function isKnownEnd(jobId: string, packet: Packet): boolean {
		const note = known.get(jobId) === undefined ? closed.get(jobId) : undefined;
		try {
			const { kind } = decodeAgreementMessage(messageIn(packet));
			return (kind === "abort" && note?.hasAbort === true) || (kind === "over" && note?.isOpen === false);
		} catch {
			// The job's runtime reports the fault.
			return false;
		}
	}

	/** Handles a coordinator's announcement of a certified round. A lagging node requests the result. */
	function receiveRoundAnnouncement(from: PeerId, body: Uint8Array): void {
		let announced: z.infer<typeof roundAnnouncementSchema>;
		try {
			announced = roundAnnouncementSchema.parse(decodeCanonical(body, MAX_ANNOUNCEMENT_BYTES));
		} catch (error) {
			log.warn({ peer: from, err: error }, "dropped a malformed announcement");
			return;
		}
		known.get(announced.jobId)?.catchUpToRound(from, announced.round);
	}

	return [
		network.onMessage("agreement/", (from, channel, packet) => {
			const jobId = channel.slice("agreement/".length);
			const job = closing.useFor(from, jobId);
			if (job !== undefined) return job.receiveAgreement(from, packet);
			// The submitter resends a dropped proposal.
			if (shutdown.hasBegun) return;

			if (!closing.isClosed(jobId)) proposals.receive(from, messageIn(packet));
			else if (!isKnownEnd(jobId, packet))
				hold(jobId, from, (opened) => opened.receiveAgreement(from, packet));
		}),
		...runs.channels.map((prefix) =>
			network.onMessage(prefix, (from, channel, packet) => {
				const jobId = channel.slice(prefix.length);
				if (!closing.isClosed(jobId)) return closing.useFor(from, jobId)?.receive(from, packet, channel);
				// Only a completed job serves a lagging participant, and its run asks all of them to resend.
				if (parts.states.of(jobId) === "completed" && !shutdown.hasBegun) wakeFor(jobId, from);
			}),
		),
		starting.serve((jobId) => closing.findEndorsed(jobId)),
		code.serve((jobId) => closing.findEndorsed(jobId)),
		waits.serve(jobOf),
		parts.trainerErrors.serve(jobOf),
		absences.serve(async (jobId, asker) => {
			if (store.space.isStalled && isProposedTo(asker, jobId, parts)) return "disk_full";
			const absence = ownAbsence(jobId, asker, parts);
			const removal = absence === "aborted" ? undefined : await removedJobs(store).get(jobId);
			return removal?.participants.includes(asker) ? "removed" : absence;
		}),
		network.onAnnouncement(ROUNDS_TOPIC, receiveRoundAnnouncement),
		network.onPeerChange((peer, connected) => {
			for (const job of known.all()) {
				job.connectivity(peer, connected);
				void job.guard(() => progress.noteReach(job));
			}
		}),
	];
}

function isProposedTo(peer: PeerId, jobId: string, { known, states }: Parts): boolean {
	const job = known.get(jobId);
	if (job === undefined || job.agreement.started !== undefined || states.hasEnded(jobId)) return false;
	return memberOf(job.charter, peer) !== undefined;
}

/** Opens no job, because one question can name hundreds. */
function ownAbsence(
	jobId: string,
	asker: PeerId,
	{ known, closed, states, setAside, withdrawals }: Parts,
): Absence | undefined {
	const [job, state] = [known.get(jobId), states.of(jobId)];
	const concerned = job
		? concernedBy(job, state)
		: (closed.get(jobId)?.concerned ?? setAside.participantsOf(jobId));
	if (!concerned?.includes(asker)) return undefined;

	if (state === "expired") return "aborted";
	if (state === "aborted" || state === "failed" || state === "queued") return state;
	if (withdrawals.lacksDisk(jobId)) return "disk_full";
	return withdrawals.has(jobId) ? "withdrawn" : undefined;
}

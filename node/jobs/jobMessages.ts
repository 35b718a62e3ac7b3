/** Routes the network's messages, requests and announcements to the jobs that they concern. */

import { z } from "zod";
import { decodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { memberOf } from "../../protocols/federation/index.ts";
import { removedJobs } from "../models/removedJobs.ts";
import { messageIn } from "../network/longMessages.ts";
import { MAX_ANNOUNCEMENT_BYTES } from "../network/port.ts";
import { type JobProgress, ROUNDS_TOPIC } from "./jobProgress.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { Proposals } from "./proposals.ts";
import type { Absence } from "./runtime/absences.ts";
import type { SharedParts } from "./sharedParts.ts";

const roundAnnouncementSchema = z.strictObject({ jobId: z.string().max(64), round: z.int().min(0) });

interface Parts extends SharedParts {
	readonly progress: JobProgress;
	readonly proposals: Proposals;
}

/** @returns the functions that stop the routing */
export function routeMessages({ network, log, store }: JobsOptions, parts: Parts): (() => void)[] {
	const { known, runs, starting, code, waits, absences, progress, proposals, shutdown } = parts;
	const jobOf = (jobId: string) => known.get(jobId);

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
			const job = known.get(channel.slice("agreement/".length));
			if (job !== undefined) job.receiveAgreement(from, packet);
			// The submitter resends a dropped proposal.
			else if (!shutdown.hasBegun) proposals.receive(from, messageIn(packet));
		}),
		...runs.channels.map((prefix) =>
			network.onMessage(prefix, (from, channel, packet) => {
				known.get(channel.slice(prefix.length))?.receive(from, packet, channel);
			}),
		),
		starting.serve(jobOf),
		code.serve(jobOf),
		waits.serve(jobOf),
		parts.trainerErrors.serve(jobOf),
		absences.serve(async (jobId, asker) => {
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

function ownAbsence(
	jobId: string,
	asker: PeerId,
	{ known, states, setAside, withdrawals }: Parts,
): Absence | undefined {
	const job = known.get(jobId);
	const state = states.of(jobId);
	// Members with slower clocks may have started the job, unknown to this one.
	if (state === "expired") return job && memberOf(job.charter, asker) && "aborted";

	const participants = job?.participants ?? setAside.participantsOf(jobId);
	if (!participants?.includes(asker)) return undefined;
	if (state === "aborted" || state === "failed") return state;
	return withdrawals.has(jobId) ? "withdrawn" : undefined;
}

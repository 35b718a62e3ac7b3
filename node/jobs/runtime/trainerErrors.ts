/**
 * Tells the participants of a job with `model.errorReports` where this organization's trainer failed, and keeps what they
 * tell. A report is sent unasked, because the job may go on without the failing member, and never stall.
 *
 * A member speaks only for itself, and can only name places of the job's own code.
 */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JsonObject } from "../../api/common.ts";
import { JOB_TRAINER_ERROR_EVENT } from "../../api/eventTypes.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Network } from "../../network/port.ts";
import { allowForRoundTrip } from "../../network/roundTrips.ts";
import { reportsErrors } from "../../trainers/scriptErrors.ts";
import { type ScriptError, scriptErrorSchema, scriptErrorText } from "../../trainers/traceback.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import type { JobRuntime } from "./jobRuntime.ts";

const METHOD = "error-reports";
const TIMEOUT_MS = 4000;
const MAX_BODY_BYTES = 4096;
/** A participant may not know of the job's start yet. Each new connection starts the count again. */
const ATTEMPTS = 12;
/** For one member in one job. It bounds what the code can say through its choice of errors. */
export const MAX_REPORTS = 4;

export const reportSchema = z.strictObject({ jobId: z.string().length(32), error: scriptErrorSchema });

type Job = Pick<JobRuntime, "jobId" | "spec" | "charter" | "participants" | "self">;

interface Options {
	readonly network: Network;
	readonly datasets: Pick<Datasets, "attachedJobs">;
	readonly log: Pick<Logger, "debug">;
	readonly publish: (event: { type: string; job?: string; data: JsonObject }) => void;
}

export class TrainerErrors {
	readonly #options: Options;
	/** By job and member, oldest first. */
	readonly #reports = new WeakMap<Job, Map<PeerId, ScriptError[]>>();
	/** By job: the participants that may lack one of this node's reports, each with the attempts that are left. */
	readonly #untold = new Map<Job, Map<PeerId, number>>();

	constructor(options: Options) {
		this.#options = options;
	}

	/**
	 * Sends this node's reports, and takes those of others.
	 * @returns a function that stops both
	 */
	serve(jobOf: (jobId: string) => Job | undefined): () => void {
		const { network, datasets } = this.#options;
		const stops = [
			datasets.attachedJobs.errors.subscribe((jobId, error) => {
				const job = jobOf(jobId);
				if (job === undefined || !this.#keep(job, job.self, error)) return;
				const others = job.participants?.filter((peer) => peer !== job.self) ?? [];
				this.#untold.set(job, new Map(others.map((peer) => [peer, ATTEMPTS])));
				void this.deliver();
			}),
			network.onRequest(METHOD, async (from, { body }) => {
				const { jobId, error } = reportSchema.parse(decodeCanonical(body, MAX_BODY_BYTES));
				const job = jobOf(jobId);
				const areParticipants = [from, job?.self].every((peer) => peer && job?.participants?.includes(peer));
				if (job === undefined || !areParticipants || !reportsErrors(job.spec))
					throw new AlthingError("job.not_found", "no job on this node accepts this member's error reports");
				this.#keep(job, from, await datasets.attachedJobs.errors.confine(job.spec, error));
				return { body: encodeCanonical(null) };
			}),
			// A member that has restarted has forgotten them.
			network.onPeerChange((peer, connected) => {
				for (const [job, untold] of this.#untold)
					if (connected && job.participants?.includes(peer)) untold.set(peer, ATTEMPTS);
			}),
		];
		return () => {
			for (const stop of stops) stop();
		};
	}

	/** Returns one sentence for each error that has been reported in a job. */
	notices(job: Job): string[] {
		const reports = [...(this.#reports.get(job) ?? [])];
		return reports.flatMap(([peer, errors]) => errors.map((error) => noticeOf(job, peer, error)));
	}

	/** Returns the sentence for a participant's last report, if it has made one. */
	lastNotice(job: Job, peer: PeerId): string | undefined {
		const error = this.#reports.get(job)?.get(peer)?.at(-1);
		return error && noticeOf(job, peer, error);
	}

	/** Sends this node's reports to the connected participants that lack them. Never rejects. */
	async deliver(): Promise<void> {
		if (this.#untold.size === 0) return;
		const connected = this.#options.network.peers().flatMap((one) => (one.connected ? one.peer : []));
		const due = [...this.#untold].flatMap(([job, untold]) =>
			connected.filter((peer) => untold.has(peer)).map((peer) => this.#tell(job, peer, untold)),
		);
		await Promise.all(due);
	}

	async #tell(job: Job, peer: PeerId, untold: Map<PeerId, number>): Promise<void> {
		const { network, log } = this.#options;
		const attemptsLeft = untold.get(peer)! - 1;
		untold.delete(peer);

		try {
			for (const error of this.#reports.get(job)?.get(job.self) ?? []) {
				const body = encodeCanonical({ jobId: job.jobId, error });
				await network.request(
					peer,
					METHOD,
					{ body },
					{ timeoutMs: allowForRoundTrip(network, peer, TIMEOUT_MS) },
				);
			}
		} catch (err) {
			if (attemptsLeft > 0) untold.set(peer, attemptsLeft);
			log.debug({ job: job.jobId, peer, err }, "a participant did not accept the trainer's error report");
		}
	}

	/** @returns whether the error is new and within the member's limit */
	#keep(job: Job, peer: PeerId, error: ScriptError): boolean {
		const reports = this.#reports.get(job) ?? new Map<PeerId, ScriptError[]>();
		const known = reports.get(peer) ?? [];
		if (known.length >= MAX_REPORTS || known.some((other) => isSame(other, error))) return false;

		this.#reports.set(job, reports.set(peer, [...known, error]));
		const data = { message: noticeOf(job, peer, error), peer };
		this.#options.publish({ type: JOB_TRAINER_ERROR_EVENT, job: job.jobId, data });
		return true;
	}
}

/** One error has more callers in the process's output than in the SDK's message. */
function isSame(one: ScriptError, other: ScriptError): boolean {
	const [first, second] = [one, other].map(({ type, frames }) =>
		scriptErrorText({ type, frames: frames.slice(0, 1) }),
	);
	return first === second;
}

function noticeOf({ charter }: Job, peer: PeerId, error: ScriptError): string {
	return `${organizationOf(charter, peer)}'s trainer raised ${scriptErrorText(error)}`;
}

/**
 * Asks the participants of a stalled job whether they still take part. A member that has stopped a job stays
 * connected, so the others could not tell it from a slow one. Likewise, a member that cannot store its answer to a
 * proposal looks like one that has yet to decide.
 *
 * A member speaks only for itself and only to those in the job, so a false answer achieves no more than silence would.
 * An answer has no reason or error code, because those can depend on records. The exception is a full disk, which only
 * the operator can remedy.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Network } from "../../network/port.ts";
import { allowForRoundTrip } from "../../network/roundTrips.ts";
import type { JobRuntime } from "./jobRuntime.ts";

const METHOD = "job-absences";
const TIMEOUT_MS = 4000;
/** Larger federations are asked in turns. */
const PEERS_PER_POLL = 64;
const JOBS_PER_QUESTION = 256;
const MAX_BODY_BYTES = 64 * JOBS_PER_QUESTION;

const absenceSchema = z.enum(["aborted", "failed", "withdrawn", "removed", "disk_full", "queued"]);
/**
 * `aborted` is final, a `failed` job can be resumed, and a `withdrawn` member votes but has no contribution. A member that
 * has `removed` an ended job's data cannot help another to catch up.
 * At a member that reports `disk_full`, the job or its answer waits for space. A `queued` job waits for a slot there.
 */
export type Absence = z.infer<typeof absenceSchema>;

/** These end without anyone resuming the job, so they say nothing about a member that has since disconnected. */
const TEMPORARY: readonly Absence[] = ["withdrawn", "disk_full", "queued"];

export const questionSchema = z.array(z.string().length(32)).max(JOBS_PER_QUESTION);
/** One entry for each job id of the question. */
export const answerSchema = z.array(absenceSchema.nullable()).max(JOBS_PER_QUESTION);

type Job = Pick<JobRuntime, "jobId" | "participants" | "run">;
type OnAnswer = (jobId: string, peer: PeerId, absence: Absence | null) => void;

interface Watched {
	readonly round: number | undefined;
	readonly absences: Map<PeerId, Absence>;
}

export class Absences {
	readonly #network: Network;
	readonly #log: Logger;
	#watched = new Map<string, Watched>();
	#turn = 0;

	constructor({ network, log }: { readonly network: Network; readonly log: Logger }) {
		this.#network = network;
		this.#log = log;
	}

	/**
	 * Answers other members' questions.
	 * @param ownAbsence must return undefined unless the asker participates in the job, or is asked to
	 * @returns a function that stops serving
	 */
	serve(ownAbsence: (jobId: string, asker: PeerId) => Promise<Absence | undefined>): () => void {
		return this.#network.onRequest(METHOD, async (from, { body }) => {
			const jobIds = questionSchema.parse(decodeCanonical(body, MAX_BODY_BYTES));
			const absences = await Promise.all(jobIds.map((jobId) => ownAbsence(jobId, from)));

			return { body: encodeCanonical(absences.map((absence) => absence ?? null)) };
		});
	}

	/** Returns the absences that participants have reported during the job's current round. */
	of({ jobId, run }: Job): ReadonlyMap<PeerId, Absence> {
		const watched = this.#watched.get(jobId);
		return watched !== undefined && watched.round === run?.round ? watched.absences : new Map();
	}

	/**
	 * Asks about the jobs that have completed no round since the last poll. Never rejects.
	 * @param running all jobs that are running or waiting, and the proposals with their undecided members as participants
	 */
	async poll(running: readonly Job[]): Promise<void> {
		const before = this.#watched;
		const questions = new Map(this.#nextPeers().map((peer) => [peer, [] as string[]]));

		this.#watched = new Map();
		for (const { jobId, run, participants = [] } of running) {
			const known = before.get(jobId);
			const isStalled = known !== undefined && known.round === run?.round;
			this.#watched.set(jobId, isStalled ? known : { round: run?.round, absences: new Map() });
			if (isStalled) for (const peer of participants) questions.get(peer)?.push(jobId);
		}
		this.#forgetDisconnected();

		const watched = this.#watched;
		await this.#askAll(questions, (jobId, peer, absence) => {
			if (absence === null) watched.get(jobId)?.absences.delete(peer);
			else watched.get(jobId)?.absences.set(peer, absence);
		});
	}

	/**
	 * Asks who has yet to fetch the results of jobs that are complete here. Never rejects.
	 * @returns by job id, one connected participant at which the job will continue without anyone resuming it
	 */
	async findDelayed(jobs: readonly Omit<Job, "run">[]): Promise<Map<string, PeerId>> {
		const questions = new Map(this.#listAnswering().map((peer) => [peer, [] as string[]]));
		for (const { jobId, participants = [] } of jobs)
			for (const peer of participants) questions.get(peer)?.push(jobId);

		const delayed = new Map<string, PeerId>();
		await this.#askAll(questions, (jobId, peer, absence) => {
			if (absence === "disk_full" || absence === "queued") delayed.set(jobId, peer);
		});
		return delayed;
	}

	#forgetDisconnected(): void {
		const linked = new Set(this.#network.peers().flatMap(({ peer, connected }) => (connected ? peer : [])));
		for (const { absences } of this.#watched.values())
			for (const [peer, absence] of absences)
				if (TEMPORARY.includes(absence) && !linked.has(peer)) absences.delete(peer);
	}

	#listAnswering(): PeerId[] {
		return this.#network.peers().flatMap(({ peer, connected }) => (connected ? peer : []));
	}

	#nextPeers(): PeerId[] {
		const peers = this.#listAnswering();
		const turns = Math.ceil(peers.length / PEERS_PER_POLL);
		const turn = this.#turn++ % turns;
		return peers.filter((_, place) => place % turns === turn);
	}

	async #askAll(questions: ReadonlyMap<PeerId, string[]>, onAnswer: OnAnswer): Promise<void> {
		await Promise.all(
			[...questions].map(async ([peer, jobIds]) => {
				while (jobIds.length > 0) await this.#ask(peer, jobIds.splice(0, JOBS_PER_QUESTION), onAnswer);
			}),
		);
	}

	async #ask(peer: PeerId, jobIds: string[], onAnswer: OnAnswer): Promise<void> {
		try {
			const question = { body: encodeCanonical(jobIds) };
			const timeoutMs = allowForRoundTrip(this.#network, peer, TIMEOUT_MS);
			const { body } = await this.#network.request(peer, METHOD, question, { timeoutMs });
			const answers = answerSchema.length(jobIds.length).parse(decodeCanonical(body, MAX_BODY_BYTES));
			for (const [index, absence] of answers.entries()) onAnswer(jobIds[index]!, peer, absence);
		} catch (error) {
			this.#log.debug({ peer, err: error }, "a participant did not say whether it still takes part");
		}
	}
}

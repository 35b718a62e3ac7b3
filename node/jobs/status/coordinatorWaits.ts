/**
 * Asks the coordinator of a slow round whom it is waiting for, which only the coordinator knows. It answers
 * only the job's participants. The answer is for display and affects no decision.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { MAX_ELECTORATE } from "#protocols/decision/index.ts";
import { STEPS, type Wait } from "#protocols/wait.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Network } from "../../network/port.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

const METHOD = "round-wait";
/** The coordinator is asked only about rounds older than this, and at most this often per job. */
const SLOW_MS = 2000;
const TIMEOUT_MS = 1500;
const MAX_BODY_BYTES = 64 * MAX_ELECTORATE;

const answerSchema = z
	.strictObject({ round: z.int(), step: z.enum(STEPS), awaited: z.array(z.string()).max(MAX_ELECTORATE) })
	.nullable();
type Answer = z.infer<typeof answerSchema>;
type Job = Pick<JobRuntime, "jobId" | "participants" | "run">;

interface Options {
	readonly network: Network;
	readonly log: Logger;
}

export class CoordinatorWaits {
	readonly #options: Options;
	readonly #asked = new WeakMap<Job, { readonly atMs: number; readonly answer: Promise<Answer> }>();

	constructor(options: Options) {
		this.#options = options;
	}

	/**
	 * Answers participants' requests.
	 * @returns a function that stops serving
	 */
	serve(find: (jobId: string) => Job | undefined): () => void {
		const { network } = this.#options;
		return network.onRequest(METHOD, (from, { body }) => {
			const job = find(z.string().parse(decodeCanonical(body, MAX_BODY_BYTES)));
			const wait = job?.participants?.includes(from) ? job.run?.wait?.() : undefined;
			if (wait?.coordinator !== network.self) return { body: encodeCanonical(null) };
			const { round = 0, step, awaited } = wait;
			return { body: encodeCanonical({ round, step, awaited: [...awaited] }) };
		});
	}

	/** Returns the job's current wait. Falls back to this node's view if the coordinator does not answer. */
	async of(job: Job, nowMs: number): Promise<Wait | undefined> {
		const { self } = this.#options.network;
		const wait = job.run?.wait?.();
		if (wait === undefined) return undefined;
		const { coordinator = self, sinceMs = nowMs } = wait;
		if (coordinator === self || wait.awaited.length > 0 || nowMs - sinceMs < SLOW_MS) return wait;
		let asked = this.#asked.get(job);
		if (asked === undefined || nowMs - asked.atMs >= SLOW_MS) {
			asked = { atMs: nowMs, answer: this.#ask(coordinator, job.jobId) };
			this.#asked.set(job, asked);
		}
		const told = await asked.answer;
		if (told === null || told.round !== wait.round) return wait;
		const awaited = job.participants?.filter((peer) => told.awaited.includes(peer)) ?? [];
		return { ...wait, step: told.step, awaited };
	}

	async #ask(coordinator: PeerId, jobId: string): Promise<Answer> {
		const { network, log } = this.#options;
		try {
			const question = { body: encodeCanonical(jobId) };
			const { body } = await network.request(coordinator, METHOD, question, { timeoutMs: TIMEOUT_MS });
			return answerSchema.parse(decodeCanonical(body, MAX_BODY_BYTES));
		} catch (error) {
			log.debug({ peer: coordinator, err: error }, "the coordinator did not report whom it is waiting for");
			return null;
		}
	}
}

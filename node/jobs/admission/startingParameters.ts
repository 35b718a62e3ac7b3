/**
 * Distributes the model that a job starts from. A member fetches the parameters before it accepts the job,
 * and then serves them to other members.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import { traitsOf } from "../../../src/catalog/techniques.ts";
import type { StartingModel } from "../../../src/jobs/traits.ts";
import { float32AsBytes } from "../../../src/learning/littleEndian.ts";
import type { Logger } from "../../logging/logger.ts";
import type { StartingModels } from "../../models/startingModels.ts";
import type { Network, Packet } from "../../network/port.ts";

const METHOD = "starting-model";
const questionSchema = z.strictObject({ jobId: z.string().max(64) });
/** The time until the parameters begin to arrive. They then take as long as the links need. */
const ANSWER_MS = 5 * 60_000;

interface StartedFrom {
	readonly jobId: string;
	readonly spec: ResolvedSpecification;
	readonly proposal: { readonly submitter: PeerId };
}

export class StartingParameters {
	readonly #network: Network;
	readonly #models: StartingModels;
	readonly #log: Logger;
	/** The models being sent, by hash. Most members request one at the same time. */
	readonly #given = new Map<string, Promise<WeakRef<Uint8Array> | undefined>>();

	constructor({ network, models, log }: { network: Network; models: StartingModels; log: Logger }) {
		this.#network = network;
		this.#models = models;
		this.#log = log;
	}

	/**
	 * Serves the starting models of known jobs.
	 * @returns a function that stops serving
	 */
	serve(jobOf: (jobId: string) => StartedFrom | undefined | Promise<StartedFrom | undefined>): () => void {
		return this.#network.onRequest(METHOD, async (_, { body }): Promise<Packet> => {
			const { jobId } = questionSchema.parse(decodeCanonical(body, 1024));
			const spec = (await jobOf(jobId))?.spec;
			const start = spec && traitsOf(spec).start;
			const blob = start && (await this.#bytesOf(start));
			if (blob === undefined) return { body: encodeCanonical({ found: false }) };
			return { body: encodeCanonical({ found: true }), blob };
		});
	}

	/** Returns a model's bytes, reusing a copy that is still in memory. */
	async #bytesOf(start: StartingModel): Promise<Uint8Array | undefined> {
		const given = (await this.#given.get(start.hash))?.deref();
		if (given !== undefined) return given;
		const reading = this.#models.find(start).then((found) => found && float32AsBytes(found));
		this.#given.set(
			start.hash,
			reading.then(
				(bytes) => bytes && new WeakRef(bytes),
				() => undefined,
			),
		);
		return await reading;
	}

	/**
	 * Returns a job's starting parameters, fetching them if needed. Undefined for a job that starts from random
	 * parameters.
	 * @throws AlthingError `job.no_starting_model` if no reachable member has them
	 */
	async fetch(job: StartedFrom): Promise<Float32Array | undefined> {
		const { start, model } = traitsOf(job.spec);
		if (start === undefined) return undefined;
		const known = await this.#models.find(start);
		if (known !== undefined) return known;
		const { submitter } = job.proposal;
		const linked = this.#network.peers().flatMap(({ peer, connected }) => (connected ? [peer] : []));
		const question = { body: encodeCanonical({ jobId: job.jobId }) };
		const answerBytes = Float32Array.BYTES_PER_ELEMENT * (model?.parameters() ?? 0);
		for (const peer of [submitter, ...linked.filter((one) => one !== submitter)]) {
			try {
				const { blob } = await this.#network.request(peer, METHOD, question, {
					timeoutMs: ANSWER_MS,
					answerBytes,
				});
				if (blob !== undefined) return await this.#models.take(start, blob);
			} catch (error) {
				this.#log.warn(
					{ job: job.jobId, peer, err: error },
					"could not fetch the starting model from this member",
				);
			}
		}
		throw new AlthingError(
			"job.no_starting_model",
			`no reachable member has this job's starting model ${start.hash}`,
			{ job: job.jobId, model: start.hash },
		);
	}
}

/**
 * Distributes the model that a job starts from or validates. A member fetches it before it accepts the job,
 * and serves it to other members once it has accepted.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { StartingModel, ValidatedModel } from "#src/jobs/traits.ts";
import { float32AsBytes } from "#src/learning/littleEndian.ts";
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
	 * Serves the starting models of the jobs that `jobOf` returns.
	 * @returns a function that stops serving
	 */
	serve(jobOf: (jobId: string) => StartedFrom | undefined | Promise<StartedFrom | undefined>): () => void {
		return this.#network.onRequest(METHOD, async (_, { body }): Promise<Packet> => {
			const { jobId } = questionSchema.parse(decodeCanonical(body, 1024));
			const spec = (await jobOf(jobId))?.spec;
			const { start, validates } = spec ? traitsOf(spec) : {};
			const blob = validates
				? await this.#models.findPacked(validates)
				: start && (await this.#bytesOf(start));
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
	 * parameters. It also fetches a model that the job validates.
	 * @throws AlthingError `job.no_starting_model`, `evaluation.no_model` if no reachable member has them
	 */
	async fetch(job: StartedFrom): Promise<Float32Array | undefined> {
		const { start, model, validates } = traitsOf(job.spec);
		if (validates !== undefined) await this.fetchPacked(job, validates);
		if (start === undefined) return undefined;

		const answerBytes = Float32Array.BYTES_PER_ELEMENT * (model?.parameters() ?? 0);
		const found =
			(await this.#models.find(start)) ??
			(await this.#request(job, answerBytes, (blob) => this.#models.take(start, blob)));
		if (found !== undefined) return found;
		throw new AlthingError(
			"job.no_starting_model",
			`no reachable member has this job's starting model ${start.hash}`,
			{ job: job.jobId, model: start.hash },
		);
	}

	/** @throws AlthingError `evaluation.no_model` if no reachable member has the model */
	async fetchPacked(job: StartedFrom, model: ValidatedModel): Promise<Uint8Array> {
		const take = async (blob: Uint8Array) => {
			if (blob.length !== model.sizeBytes || toHex(sha256(blob)) !== model.digest)
				throw new AlthingError(
					"evaluation.bad_model",
					"The model does not have the digest that the job states.",
				);
			await this.#models.keepPacked(blob);
			return blob;
		};
		const found = (await this.#models.findPacked(model)) ?? (await this.#request(job, model.sizeBytes, take));
		if (found !== undefined) return found;
		throw new AlthingError(
			"evaluation.no_model",
			"No reachable member has the model that this job validates. Try again when its submitter is online.",
			{ job: job.jobId, model: model.digest },
		);
	}

	/** Asks the submitter and then the other members, until `take` accepts an answer. */
	async #request<Taken>(
		job: StartedFrom,
		answerBytes: number,
		take: (blob: Uint8Array) => Promise<Taken>,
	): Promise<Taken | undefined> {
		const { submitter } = job.proposal;
		const linked = this.#network.peers().flatMap(({ peer, connected }) => (connected ? [peer] : []));
		const question = { body: encodeCanonical({ jobId: job.jobId }) };
		for (const peer of [submitter, ...linked.filter((one) => one !== submitter)]) {
			try {
				const { blob } = await this.#network.request(peer, METHOD, question, {
					timeoutMs: ANSWER_MS,
					answerBytes,
				});
				if (blob !== undefined) return await take(blob);
			} catch (error) {
				this.#log.warn(
					{ job: job.jobId, peer, err: error },
					"could not fetch the starting model from this member",
				);
			}
		}
		return undefined;
	}
}

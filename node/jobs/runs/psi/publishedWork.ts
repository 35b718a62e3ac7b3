/**
 * Unbalanced PSI against a published set. The owner encodes its large list once under a long-lived secret,
 * and the querier caches the result during the first job. Later jobs exchange only the querier's blinded
 * keys.
 */
import { mkdir, readdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { blindFrom } from "#crypto/psi/blindedFunction.ts";
import { TAG_BYTES, tagsOf } from "#crypto/psi/commonTags.ts";
import { POINT_BYTES } from "#crypto/psi/x25519Points.ts";
import { defineCollection } from "#node/store/collection.ts";
import type { Collection } from "#node/store/index.ts";
import { CHUNK_KEYS, type PsiTask, type PsiTaskResult } from "#protocols/psi/index.ts";
import { NORMALIZATION_VERSION } from "#src/data/keys/fields.ts";
import { ChunkFile, chunkOf, putChunk } from "#src/techniques/psi/lists/chunkFile.ts";
import { paddedKeys } from "#src/techniques/psi/lists/keyList.ts";
import { type PsiJob, publishedContext } from "#src/techniques/psi/specification.ts";
import type { PsiWorkerTasks } from "#src/techniques/psi/workerTasks.ts";
import { listIdOf } from "../../admission/keyQuota.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import { type PsiFiles, present } from "./psiFiles.ts";
import type { PsiKeys, PsiSetting } from "./psiKeys.ts";

/** Chunk sizes of the published list. The owner stores points, and the querier stores tags. */
const OWN_CHUNK_BYTES = CHUNK_KEYS * POINT_BYTES;
const ASKED_CHUNK_BYTES = CHUNK_KEYS * TAG_BYTES;

const bytes32 = z.custom<Uint8Array>((value) => value instanceof Uint8Array && value.length === 32);
const editionSchema = z.strictObject({
	/** Identifies the encoded list, and changes whenever it does. */
	id: bytes32,
	/** Known only to the owner. */
	secret: bytes32.optional(),
	keys: z.int(),
	/** When the owner registered the source dataset. */
	registeredAt: z.string().optional(),
	/** The version of the owner's key normalization; absent for the first version. */
	normalization: z.int().optional(),
});
type Edition = z.infer<typeof editionSchema>;
const PUBLISHED_SETS = defineCollection("published-sets", editionSchema, "discard");

export class PublishedWork {
	readonly #site: LocalWork;
	readonly #keys: PsiKeys;
	readonly #atSite: WorkerTasks<PsiWorkerTasks>;
	readonly #editions: Collection<Edition>;
	/** The edition that each job started with. Another job may be using a newer one. */
	readonly #inUse = new WeakMap<PsiFiles, Edition>();
	/** Serializes edition lookups per list, so that two jobs do not each create one. */
	readonly #found = new Map<string, Promise<Edition>>();

	constructor(site: LocalWork, keys: PsiKeys) {
		this.#site = site;
		this.#keys = keys;
		this.#atSite = site.tasks<PsiWorkerTasks>();
		this.#editions = site.collection(PUBLISHED_SETS);
	}

	execute(job: ChargedJob, setting: PsiSetting, task: PsiTask): Promise<PsiTaskResult> {
		const { publishedBy } = (job.spec as PsiJob).data;
		return publishedBy === this.#site.self
			? this.#asOwner(job, setting, task)
			: this.#asking(job, setting, task);
	}

	async #asOwner(job: ChargedJob, setting: PsiSetting, task: PsiTask): Promise<PsiTaskResult> {
		const files = this.#keys.filesOf(job.jobId);
		switch (task.kind) {
			case "hash": {
				const find = async () => (await this.#ownEdition(job)) ?? this.#publish(job, setting);
				const edition = await this.#inTurn(job, find);
				this.#inUse.set(files, edition);
				return { kind: "hashed", keys: edition.keys };
			}
			case "open":
				await files.open(task.secrets);
				return { kind: "opened" };
			case "commit": {
				const { id } = this.#editionOf(files);
				return { kind: "committed", key: id, root: id };
			}
			case "trust":
				return { kind: "trusted", theirs: task.theirs };
			case "blind": {
				const path = this.#pathOf(job, this.#editionOf(files).id);
				const points = await chunkOf(path, task.chunk, OWN_CHUNK_BYTES).catch(() => undefined);
				return { kind: "blinded", points: present(points) };
			}
			case "blindAgain": {
				const { secret } = this.#editionOf(files);
				const { chunk, points, blind, length } = task;
				const { answers } = (await files.exchange).lists;
				await setting.count({ id: listIdOf(blind), ...length });
				const tags = await this.#atSite(job, "multiply", { blind: secret as Uint8Array, points });
				await answers.write(chunk, tags);
				return { kind: "tags", tags };
			}
			case "fetch":
				return {
					kind: "fetched",
					tags: present(await (await files.exchange).lists.answers.read(task.chunk)),
				};
			default:
				throw new Error(`The publisher of a list cannot run a task of kind ${task.kind}.`);
		}
	}

	async #asking(job: ChargedJob, setting: PsiSetting, task: PsiTask): Promise<PsiTaskResult> {
		const files = this.#keys.filesOf(job.jobId);
		switch (task.kind) {
			case "hash":
				return this.#keys.hash(job, setting);
			case "open":
				await files.open(task.secrets);
				return { kind: "opened" };
			// The querier's keys reveal nothing to the owner, so no real commitment is needed.
			case "commit":
				return { kind: "committed", key: randomBytes(32), root: randomBytes(32) };
			case "trust": {
				const { theirs } = task;
				const edition = { id: theirs.key, keys: theirs.chunks * CHUNK_KEYS };
				this.#inUse.set(files, await this.#inTurn(job, () => this.#renewed(job, edition)));
				const here = await chunksIn(this.#pathOf(job, theirs.key), ASKED_CHUNK_BYTES);
				return { kind: "trusted", theirs, others: here.filter((chunk) => chunk < theirs.chunks) };
			}
			case "blind": {
				const { blind } = blindFrom(task.blind);
				return { kind: "blinded", points: await this.#keys.blinded(job, files, task.chunk, blind) };
			}
			case "blindAgain": {
				const tags = tagsOf(task.points, POINT_BYTES);
				const path = this.#pathOf(job, this.#editionOf(files).id);
				await putChunk(path, task.chunk, tags, ASKED_CHUNK_BYTES);
				return { kind: "tags", tags };
			}
			case "keep": {
				const { secrets, lists } = await files.exchange;
				const { unblind } = blindFrom(secrets.blind);
				const points = await this.#atSite(job, "multiply", { blind: unblind, points: task.tags });
				await lists.own.write(task.chunk, tagsOf(points, POINT_BYTES));
				return { kind: "kept" };
			}
			case "list": {
				const lists = { ...files.tagFiles, others: this.#pathOf(job, this.#editionOf(files).id) };
				return this.#keys.learn(job, setting, await this.#atSite(job, "match", lists));
			}
			default:
				throw new Error(`A node that queries a published list cannot run a task of kind ${task.kind}.`);
		}
	}

	#editionOf(files: PsiFiles): Edition {
		return this.#inUse.get(files) as Edition;
	}

	/** Runs a lookup after other jobs' lookups on the same list. */
	#inTurn(job: ChargedJob, find: () => Promise<Edition>): Promise<Edition> {
		const before = this.#found.get(nameOf(job));
		const found = (before ?? Promise.resolve()).then(find, find);
		this.#found.set(nameOf(job), found);
		return found;
	}

	/** Returns the encoded list if it is complete and its dataset is unchanged. */
	async #ownEdition(job: ChargedJob): Promise<Edition | undefined> {
		const edition = await this.#editions.get(nameOf(job));
		if (edition === undefined || edition.registeredAt !== this.#site.registeredAt(job)) return undefined;
		if (edition.normalization !== NORMALIZATION_VERSION) return undefined;
		// Earlier releases padded a list based on its number of distinct keys, which a new querying party must
		// not learn.
		if (edition.keys !== paddedKeys(this.#site.publicRecords(job), (job.spec as PsiJob).keys))
			return undefined;
		const here = await chunksIn(this.#pathOf(job, edition.id), OWN_CHUNK_BYTES);
		return here.length === Math.ceil(edition.keys / CHUNK_KEYS) ? edition : undefined;
	}

	async #publish(job: ChargedJob, setting: PsiSetting): Promise<Edition> {
		const registeredAt = this.#site.registeredAt(job);
		const { keys } = await this.#keys.hash(job, setting);
		const files = this.#keys.filesOf(job.jobId);
		const secret = blindFrom(randomBytes(32)).blind;
		const edition = { id: randomBytes(32), secret, keys, registeredAt, normalization: NORMALIZATION_VERSION };
		const chunks = await this.#keys.chunksOf(job.jobId);
		await this.#removeEditions(job);
		const list = await ChunkFile.open(this.#pathOf(job, edition.id), OWN_CHUNK_BYTES);
		try {
			await this.#keys.blindInto(list, job, files, chunks, secret);
		} finally {
			await list.close();
		}
		await this.#editions.put(nameOf(job), edition);
		return edition;
	}

	/** At the querier: deletes a cached edition that the owner has replaced. */
	async #renewed(job: ChargedJob, edition: Edition): Promise<Edition> {
		const known = await this.#editions.get(nameOf(job));
		if (known !== undefined && equalBytes(known.id, edition.id)) return known;
		await this.#removeEditions(job);
		await this.#editions.put(nameOf(job), edition);
		return edition;
	}

	async #removeEditions(job: ChargedJob): Promise<void> {
		const directory = this.#site.lastingDirectory;
		await mkdir(directory, { recursive: true, mode: 0o700 });
		for (const file of await readdir(directory))
			if (file.startsWith(nameOf(job))) await rm(join(directory, file), { force: true });
	}

	#pathOf(job: ChargedJob, id: Uint8Array): string {
		return join(this.#site.lastingDirectory, `${nameOf(job)}-${toHex(id.subarray(0, 8))}`);
	}
}

function nameOf({ spec }: ChargedJob): string {
	return toHex(publishedContext(spec as PsiJob));
}

/** Returns the numbers of the complete chunks. Creates the file if it is missing. */
async function chunksIn(path: string, chunkBytes: number): Promise<readonly number[]> {
	await mkdir(dirname(path), { recursive: true, mode: 0o700 });
	const list = await ChunkFile.open(path, chunkBytes);
	await list.close();
	return [...list.chunks];
}

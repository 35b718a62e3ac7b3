/**
 * Executes the tasks of Diffie-Hellman PSI. Worker threads blind the keys, and the tags are stored on disk.
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import { leafHash, merkleTree } from "#crypto/primitives/merkle.ts";
import { EQUAL_LOGARITHMS_PROOF_BYTES } from "#crypto/proofs/equalLogarithms.ts";
import { tagsOf } from "#crypto/psi/commonTags.ts";
import { POINT_BYTES } from "#crypto/psi/x25519Points.ts";
import type { Commitment, PsiTask, PsiTaskResult } from "#protocols/psi/index.ts";
import type { ChunkFile } from "#src/techniques/psi/lists/chunkFile.ts";
import type { PsiWorkerTasks } from "#src/techniques/psi/workerTasks.ts";
import { listIdOf } from "../../admission/keyQuota.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import { type PsiFiles, present } from "./psiFiles.ts";
import type { PsiKeys, PsiSetting } from "./psiKeys.ts";

/** A task of the committed variant. */
type Committed<Kind extends PsiTask["kind"]> = Extract<PsiTask, { kind: Kind }> & {
	readonly theirs: Commitment;
};

export class PsiWork {
	readonly #self: PeerId;
	readonly #keys: PsiKeys;
	readonly #atSite: WorkerTasks<PsiWorkerTasks>;

	constructor(site: LocalWork, keys: PsiKeys) {
		this.#self = site.self;
		this.#keys = keys;
		this.#atSite = site.tasks<PsiWorkerTasks>();
	}

	async execute(job: ChargedJob, setting: PsiSetting, task: PsiTask): Promise<PsiTaskResult> {
		const files = this.#keys.filesOf(job.jobId);
		switch (task.kind) {
			case "hash":
				return this.#keys.hash(job, setting);
			case "open":
				await files.open(task.secrets);
				return { kind: "opened" };
			case "commit":
				return this.#commit(job, files, task.blind);
			case "trust":
				await files.trust(task.theirs);
				return { kind: "trusted", theirs: task.theirs };
			case "blind": {
				const { chunk, blind } = task;
				const { tree } = files;
				// The blinding secret must be durable before it is used. Otherwise a crash could lose an exchange
				// that was answered.
				const { shown } = (await files.exchange).lists;
				if (tree === undefined)
					return { kind: "blinded", points: await this.#keys.blinded(job, files, chunk, blind) };
				return { kind: "blinded", points: present(await shown.read(chunk)), proof: tree.proof(chunk) };
			}
			case "blindAgain": {
				const { chunk, blind, points, theirs, length } = task;
				// Keep using this exchange, even if another starts in the meantime.
				const exchange = await files.exchange;
				await setting.count({ id: listIdOf(blind), ...length });
				if (theirs !== undefined) return this.#answer(job, exchange, { ...task, theirs });
				const { others } = exchange.lists;
				const tags = await this.#atSite(job, "blindAgain", { blind, points });
				await writeDurably(others, chunk, tags);
				return { kind: "tags", tags };
			}
			case "sort":
				await this.#atSite(job, "sort", files.tagFiles);
				return { kind: "sorted" };
			case "fetch": {
				const { chunk } = task;
				if (files.tree === undefined)
					return { kind: "fetched", tags: await files.returned(chunk, setting.countsOnly) };
				const answer = present(await (await files.exchange).lists.answers.read(chunk));
				const end = answer.length - EQUAL_LOGARITHMS_PROOF_BYTES;
				return { kind: "fetched", tags: answer.slice(0, end), proof: answer.slice(end) };
			}
			case "keep": {
				const { chunk, theirs } = task;
				const { own } = (await files.exchange).lists;
				const isProven = theirs !== undefined;
				const tags = isProven ? await this.#confirmed(job, setting, { ...task, theirs }) : task.tags;
				await own.write(chunk, tags);
				return { kind: "kept" };
			}
			case "list":
				return this.#keys.learn(job, setting, await this.#atSite(job, "match", files.tagFiles));
		}
	}

	/**
	 * Blinds and commits to the whole list before revealing any of it. Chunks that survived a crash are reused.
	 */
	async #commit(job: ChargedJob, files: PsiFiles, blind: Uint8Array): Promise<PsiTaskResult> {
		const { shown } = (await files.exchange).lists;
		const chunks = await this.#keys.chunksOf(job.jobId);
		await this.#keys.blindInto(shown, job, files, chunks, blind);
		const leaves: Uint8Array[] = [];
		for (const chunk of chunks) leaves.push(leafHash(present(await shown.read(chunk))));
		const tree = merkleTree(leaves, "hashed");
		files.tree = tree;
		return { kind: "committed", key: await this.#atSite(job, "keyOf", { blind }), root: tree.root };
	}

	async #answer(
		job: ChargedJob,
		{ secrets, lists }: Awaited<PsiFiles["exchange"]>,
		{ chunk, points, blind, theirs, proof: path = new Uint8Array() }: Committed<"blindAgain">,
	): Promise<PsiTaskResult> {
		const about = { exchange: secrets.id, prover: this.#self, chunk };
		const { elements, proof } = await this.#atSite(job, "answer", { blind, points, path, theirs, about });
		await writeDurably(lists.answers, chunk, new Uint8Array(Buffer.concat([elements, proof])));
		await writeDurably(lists.others, chunk, tagsOf(elements, POINT_BYTES));
		return { kind: "tags", tags: elements, proof };
	}

	/** Verifies that the peer used its committed secret, and returns the tags of this organization's keys. */
	async #confirmed(
		job: ChargedJob,
		{ other: prover }: PsiSetting,
		{ chunk, tags: elements, theirs, proof = new Uint8Array() }: Committed<"keep">,
	): Promise<Uint8Array> {
		const { secrets, lists } = await this.#keys.filesOf(job.jobId).exchange;
		const points = present(await lists.shown.read(chunk));
		const about = { exchange: secrets.id, prover, chunk };
		return this.#atSite(job, "confirm", { points, elements, proof, key: theirs.key, about });
	}
}

/**
 * Syncs each answer. One lost to a power failure could be requested again with other keys, without being
 * counted.
 */
async function writeDurably(list: ChunkFile, chunk: number, content: Uint8Array): Promise<void> {
	await list.write(chunk, content);
	await list.sync();
}

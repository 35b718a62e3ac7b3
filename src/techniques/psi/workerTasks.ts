/** The worker tasks of Diffie-Hellman PSI: hashing keys to points, multiplying points and matching tags. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { TAG_BYTES, tagsOf } from "#crypto/psi/commonTags.ts";
import { elementsOfHashes, multiplyElements, secretOf } from "#crypto/psi/ristrettoPoints.ts";
import { multiplyPoints, POINT_BYTES, pointsOfHashes } from "#crypto/psi/x25519Points.ts";
import type { LocalJob, LocalOutcome } from "../../jobs/localJob.ts";
import type { PsiPlan } from "./countNoise.ts";
import { ChunkFile, chunksOf } from "./lists/chunkFile.ts";
import { matchedIndices, sortedTags } from "./lists/matching.ts";
import {
	type Answer,
	confirmedTags,
	provenAnswer,
	type Question,
	type ReceivedAnswer,
} from "./provenAnswers.ts";
import { maxKeyCount, type PsiJob } from "./specification.ts";

type Job = LocalJob<PsiJob, PsiPlan>;

/** The files that hold an exchange's tags. */
export interface TagFiles {
	/** The other organization's keys, and this organization's. */
	readonly others: string;
	readonly own: string;
	/** The other party's tags, sorted. */
	readonly sorted: string;
	readonly chunkKeys: number;
	/** The directory for data that does not fit in memory. */
	readonly directory: string;
}

export interface PsiWorkerTasks {
	/** Blinds local keys. */
	blind(
		job: Job,
		task: { readonly blind: Uint8Array; readonly hashes: Uint8Array },
	): Promise<LocalOutcome<Uint8Array>>;
	/** Blinds the other party's points again, and returns their tags. */
	blindAgain(
		job: Job,
		task: { readonly blind: Uint8Array; readonly points: Uint8Array },
	): Promise<LocalOutcome<Uint8Array>>;
	/** Multiplies each point by the scalar. */
	multiply(
		job: Job,
		task: { readonly blind: Uint8Array; readonly points: Uint8Array },
	): Promise<LocalOutcome<Uint8Array>>;
	/** Returns the public key of the secret. */
	keyOf(job: Job, task: { readonly blind: Uint8Array }): Promise<LocalOutcome<Uint8Array>>;
	/** See {@link provenAnswer}. */
	answer(job: Job, task: Question): Promise<LocalOutcome<Answer>>;
	/** See {@link confirmedTags}. */
	confirm(job: Job, task: ReceivedAnswer): Promise<LocalOutcome<Uint8Array>>;
	/** Writes the other party's tags in sorted order, which hides their keys. */
	sort(job: Job, files: TagFiles): Promise<LocalOutcome<null>>;
	/** Returns the indices of the matching local keys, as the bytes of an `IndexSet`. */
	match(job: Job, files: TagFiles): Promise<LocalOutcome<Uint8Array>>;
}

export const psiWorkerTasks: PsiWorkerTasks = {
	async blind({ spec }, { blind, hashes }) {
		return moved(
			spec.protocol === "ristretto255"
				? multiplyElements(secretOf(blind).secret, elementsOfHashes(hashes))
				: multiplyPoints(blind, pointsOfHashes(hashes)),
		);
	},
	async blindAgain(_, { blind, points }) {
		return moved(tagsOf(multiplyPoints(blind, points), POINT_BYTES));
	},
	async multiply(_, { blind, points }) {
		return moved(multiplyPoints(blind, points));
	},
	async keyOf(_, { blind }) {
		return moved(secretOf(blind).key);
	},
	async answer(_, task) {
		const result = provenAnswer(task);
		return { result, transfer: [result.elements.buffer as ArrayBuffer] };
	},
	async confirm(_, task) {
		return moved(confirmedTags(task));
	},
	async sort({ spec }, { others, sorted, chunkKeys, directory }) {
		const to = await ChunkFile.open(sorted, chunkKeys * TAG_BYTES);
		try {
			const tags = sortedTags(chunksOf(others, chunkKeys * TAG_BYTES), keysOf(spec, directory));
			let chunk = 0;
			for await (const content of inChunks(tags, chunkKeys * TAG_BYTES)) await to.write(chunk++, content);
		} catch (cause) {
			throw asTheirs(cause);
		} finally {
			await to.close();
		}
		return { result: null };
	},
	async match({ spec }, { own, others, chunkKeys, directory }) {
		const chunkBytes = chunkKeys * TAG_BYTES;
		const lists = [chunksOf(own, chunkBytes), chunksOf(others, chunkBytes)] as const;
		try {
			return moved((await matchedIndices(...lists, keysOf(spec, directory))).bytes);
		} catch (cause) {
			throw asTheirs(cause);
		}
	},
};

/**
 * Attributes the error to the other party. The keys of a list and their tags are distinct, so local records
 * cannot be the cause.
 */
function asTheirs(cause: unknown): unknown {
	if (!hasCode(cause, "psi.same_keys")) return cause;
	const what =
		"The other organization sent millions of nearly identical keys, which a valid list never contains.";
	return new AlthingError("psi.malformed", what, {}, { cause });
}

function keysOf(spec: PsiJob, directory: string) {
	return { directory, keys: maxKeyCount(spec) };
}

async function* inChunks(blocks: AsyncIterable<Uint8Array>, bytes: number): AsyncIterable<Uint8Array> {
	let left = new Uint8Array();
	for await (const block of blocks) {
		const all = new Uint8Array(left.length + block.length);
		all.set(left);
		all.set(block, left.length);
		let at = 0;
		for (; at + bytes <= all.length; at += bytes) yield all.subarray(at, at + bytes);
		left = all.slice(at);
	}
	if (left.length > 0) yield left;
}

function moved(result: Uint8Array): LocalOutcome<Uint8Array> {
	return { result, transfer: [result.buffer as ArrayBuffer] };
}

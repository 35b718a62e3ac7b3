/**
 * Finds the blobs and models that each job's protocol records name. It looks for hashes in the records' bytes instead of
 * decoding them, so it covers every protocol and every release's records. A hash counts as a blob only if one has it.
 */
import { z } from "zod";
import { AGREEMENT } from "../jobs/runtime/agreementRecords.ts";
import { defineCollection } from "../store/collection.ts";
import type { Store } from "../store/index.ts";

const hashes = z.array(z.string());
const scanSchema = z.strictObject({
	journal: z.string(),
	/** Where the block with the last record that was read begins, and that record's sequence. */
	after: z.strictObject({
		offset: z.int(),
		sequence: z.int(),
		link: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
	}),
	sequence: z.int(),
	jobs: z.record(z.string(), z.strictObject({ blobs: hashes, mentions: hashes })),
});
type Scan = z.infer<typeof scanSchema>;
/** The result of the last scan, so that the next reads only newer records. */
const SCANS = defineCollection("journal-references", scanSchema, "discard", "index");
const KEY = "scan";

const KIND_OF_JOB = /^([^/]+)\/([0-9a-f]{32})$/;
/** The CBOR headers of 32 bytes and of 64 characters. */
const [BYTES, TEXT] = [Buffer.of(0x58, 32), Buffer.of(0x78, 64)];

export interface JournalReferences {
	/** The size in bytes of every blob, by hash. */
	readonly sizes: ReadonlyMap<string, number>;
	/** By job: the blobs that its runs wrote, some since deleted, and the hashes in its job file, such as a model's. */
	readonly jobs: Readonly<Scan["jobs"]>;
}

/** Calls must not overlap. @throws AlthingError `store.corrupt` */
export async function scanJournal(
	store: Pick<Store, "journal" | "blobs" | "collection">,
	signal: AbortSignal,
): Promise<JournalReferences> {
	const { journal } = store;
	// A blob is written before its record, so the list covers all records up to here, and no later one.
	const last = journal.lastSequence;
	const sizes = await store.blobs.sizes();

	const earlier = await store.collection(SCANS).get(KEY);
	const known = earlier?.journal === journal.id ? earlier : undefined;
	const jobs = known?.jobs ?? {};
	let after = known?.after;
	for await (const block of journal.blocks(after)) {
		signal.throwIfAborted();
		if (block.after.sequence > last) break;
		after = block.after;
		for (const { sequence, kind, body } of block.records) {
			const [, protocol, jobId] = KIND_OF_JOB.exec(kind) ?? [];
			if (jobId === undefined || sequence > last || sequence <= (known?.sequence ?? 0)) continue;

			const bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
			jobs[jobId] ??= { blobs: [], mentions: [] };
			const { blobs, mentions } = jobs[jobId];
			if (protocol === AGREEMENT) addNew(mentions, hashesAsText(bytes));
			else
				addNew(
					blobs,
					[...hashesAsBytes(bytes), ...hashesAsText(bytes)].filter((hash) => sizes.has(hash)),
				);
		}
	}

	if (after !== undefined)
		await store.collection(SCANS).put(KEY, { journal: journal.id, after, sequence: last, jobs });
	return { sizes, jobs };
}

function hashesAsBytes(record: Buffer): string[] {
	return placesAfter(BYTES, record).map((at) => record.toString("hex", at, at + 32));
}

function hashesAsText(record: Buffer): string[] {
	const texts = placesAfter(TEXT, record).map((at) => record.toString("latin1", at, at + 64));
	return texts.filter((text) => /^[0-9a-f]{64}$/.test(text));
}

function placesAfter(header: Buffer, record: Buffer): number[] {
	const places: number[] = [];
	for (let at = record.indexOf(header); at >= 0; at = record.indexOf(header, at + 1))
		places.push(at + header.length);
	return places;
}

function addNew(list: string[], found: readonly string[]): void {
	for (const hash of found) if (!list.includes(hash)) list.push(hash);
}

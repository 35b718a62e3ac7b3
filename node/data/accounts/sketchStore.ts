/**
 * Stores sketches in the node's encrypted store. Row, person and image digests are in the journal, so they are backed up and
 * last as long as the budgets. A sketch's detail is a sample of records, which a remnant replaces once they are no
 * longer registered. Both, and the digests of all rows, are stored only in the index, so backups exclude them and they can
 * be deleted.
 */
import { z } from "zod";
import { viewBytes } from "#crypto/encoding/byteParts.ts";
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { deliveryAccountsSchema } from "#src/privacy/budget/records.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import { SMALL_SAMPLE } from "../overlap/personSketch.ts";
import { reduceToDigests } from "../overlap/remnant.ts";
import { DIGEST_RANGE, type PersonSketch, type Remnant, type Sketch } from "../overlap/sketch.ts";

const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array, "must be bytes");

const keySchema = z.strictObject({ key: bytes });
const SKETCH_KEY = defineCollection("record-sketch-key", keySchema, "keep");

const sampleSchema = z.strictObject({ threshold: z.int(), digests: bytes });

const sketchSchema = z.strictObject({
	dataset: z.string(),
	account: z.string(),
	deliveryAccounts: deliveryAccountsSchema.optional(),
	content: z.string(),
	fingerprint: z.string().optional(),
	/** The records were withdrawn: they are not read again to rebuild the detail. */
	erased: z.literal(true).optional(),
	/** The records were only validated under another account, and have moved to this one with their spending. */
	moved: z.literal(true).optional(),
	columns: z.array(z.strictObject({ name: z.int(), place: z.int() })),
	threshold: z.int(),
	digests: bytes,
	counts: bytes,
	persons: sampleSchema.optional(),
	ids: sampleSchema.optional(),
	images: sampleSchema.optional(),
	person: z.string().optional(),
	files: z
		.array(z.tuple([z.int(), z.int()]).readonly())
		.readonly()
		.optional(),
	union: z.string().optional(),
});
type StoredSketch = z.infer<typeof sketchSchema>;
const SKETCHES = defineCollection("record-sketches", sketchSchema, "keep");

const detailSchema = z.strictObject({
	tokens: bytes,
	profiles: z.array(
		z.strictObject({
			threshold: z.int(),
			shares: z.array(z.tuple([z.int(), z.number()]).readonly()).readonly(),
			isCounter: z.boolean(),
		}),
	),
});
export const SKETCH_DETAILS = defineCollection("record-sketch-details", detailSchema, "discard", "index");

const flag = z.boolean();
const remnantSchema = z.strictObject({
	columns: z
		.array(z.strictObject({ isInformative: flag, isCounter: flag, hasIds: flag, isBlank: flag }))
		.readonly(),
	subsets: z.array(z.strictObject({ columns: z.array(z.int()).readonly(), digests: bytes })),
	distributions: z.array(z.int()).readonly(),
});
const REMNANTS = defineCollection("record-sketch-remnants", remnantSchema, "discard", "index");

const rowsSchema = z.strictObject({ digests: bytes });
export const ROW_DIGESTS = defineCollection("record-sketch-rows", rowsSchema, "discard", "index");

/** One version or delivery of a dataset. A name has one version for each content that it has had. */
export interface SketchedRecords {
	readonly dataset: string;
	readonly account: string;
	/** Absent means the first. */
	readonly deliveryAccounts?: readonly number[] | undefined;
	readonly content: string;
	/** The records' fingerprint. Absent if an earlier release registered them. */
	readonly fingerprint?: string | undefined;
	/** The person column. The same content is sketched once for each, so that no id is forgotten. */
	readonly person?: string | undefined;
	/** Names a sketch of all deliveries of a dataset. It replaces the earlier sketch with that name. */
	readonly union?: string | undefined;
}

export class SketchStore {
	readonly #keys: Collection<z.infer<typeof keySchema>>;
	readonly #sketches: Collection<StoredSketch>;
	readonly #details: Collection<z.infer<typeof detailSchema>>;
	readonly #remnants: Collection<z.infer<typeof remnantSchema>>;
	readonly #rows: Collection<z.infer<typeof rowsSchema>>;
	#key: Promise<Uint8Array> | undefined;
	/** Whether the index's files may hold deleted details, as they can after a crash or an earlier release. */
	#needsPurge = true;

	constructor(store: Store) {
		this.#keys = store.collection(SKETCH_KEY);
		this.#sketches = store.collection(SKETCHES);
		this.#details = store.collection(SKETCH_DETAILS);
		this.#remnants = store.collection(REMNANTS);
		this.#rows = store.collection(ROW_DIGESTS);
	}

	/** The node's secret 32-byte sketch key, created on first use. */
	key(): Promise<Uint8Array> {
		this.#key ??= this.#keys.get("node").then(async (stored) => {
			const key = stored?.key ?? randomBytes(32);
			if (stored === undefined) await this.#keys.put("node", { key });
			return key;
		});
		return this.#key;
	}

	async put(records: SketchedRecords, sketch: Sketch): Promise<void> {
		const id = await this.#idOf(records);
		const { columns, threshold, digests, counts, allDigests, detail, persons, ids, images, files } = sketch;
		const sample = { threshold, digests: viewBytes(digests), counts: viewBytes(counts) };
		const samples = {
			...(persons && { persons: storedSample(persons) }),
			...(ids && { ids: storedSample(ids) }),
			...(images && { images: storedSample(images) }),
		};
		// Its old detail describes other rows, and must not survive a crash.
		if (records.union !== undefined) await this.#deleteDetail(id);
		await this.#sketches.put(id, { ...records, columns: [...columns], ...sample, ...samples, files });
		if (allDigests !== undefined) await this.#rows.put(id, { digests: viewBytes(allDigests) });
		if (detail !== undefined)
			await this.#details.put(id, { tokens: viewBytes(detail.tokens), profiles: [...detail.profiles] });
	}

	/**
	 * Whether a registration has a sketch, and whether reading its source again would add to it.
	 * @param needsIds whether it should have all ids. Releases up to 0.5.0 kept a small sample, and only of a person column
	 */
	async state(records: SketchedRecords, needsIds = false): Promise<"missing" | "lacks_detail" | "final"> {
		const id = await this.#idOf(records);
		const stored = await this.#sketches.get(id);
		if (stored === undefined) return "missing";
		if (stored.erased) return "final";
		const { persons, ids } = stored;
		const isSmall = persons?.digests.length === 8 * SMALL_SAMPLE && persons.threshold < DIGEST_RANGE;
		if (needsIds && (isSmall || (persons ?? ids) === undefined)) return "lacks_detail";
		for (const collection of [this.#details, this.#remnants])
			for await (const key of collection.keys(id)) if (key === id) return "final";
		return "lacks_detail";
	}

	/**
	 * Replaces the detail of all other records by a remnant, and removes it from the disk. Safe to repeat.
	 * @param name limits this to the versions of one dataset
	 */
	async keepCellsOf(registered: readonly SketchedRecords[], name?: string): Promise<void> {
		const kept = new Set(await Promise.all(registered.map((records) => this.#idOf(records))));
		const listOthers = async (collection: Pick<Collection<unknown>, "keys">) =>
			(await Array.fromAsync(collection.keys(name && `${name}/`))).filter((id) => !kept.has(id));

		for (const id of await listOthers(this.#details)) {
			const stored = await this.#sketches.get(id);
			const sketch = stored && (await this.#decoded(id, stored));
			if (sketch?.detail !== undefined) {
				const remnant = reduceToDigests(await this.key(), sketch);
				const subsets = remnant.subsets.map((one) => ({ ...one, digests: viewBytes(one.digests) }));
				await this.#remnants.put(id, { ...remnant, subsets });
			}
			if (stored && sketch?.allDigests) {
				const others = (await listOthers(this.#rows)).filter((other) => other !== id);
				await this.#dropRepeatedDigests(stored, sketch.allDigests, others);
			}
			await this.#details.delete(id);
			this.#needsPurge = true;
		}
		if (!this.#needsPurge || (await listOthers(this.#sketches)).length === 0) return;
		await this.#details.purge();
		this.#needsPurge = false;
	}

	/** Leaves the digests of a version's rows out of the versions that it follows. Each would otherwise add a whole copy. */
	async #dropRepeatedDigests(
		last: StoredSketch,
		digests: Float64Array,
		others: readonly string[],
	): Promise<void> {
		const describe = ({ dataset, account, deliveryAccounts, union, columns }: StoredSketch) =>
			JSON.stringify([dataset, account, deliveryAccounts, union, columns]);
		let repeated: Set<number> | undefined;
		for (const id of others) {
			const stored = await this.#sketches.get(id);
			const rows = stored && describe(stored) === describe(last) && (await this.#rows.get(id));
			if (!rows) continue;

			repeated ??= new Set(digests);
			const own = new Float64Array(bufferOf(rows.digests)).filter((digest) => !repeated!.has(digest));
			if (own.byteLength < rows.digests.byteLength) await this.#rows.put(id, { digests: viewBytes(own) });
		}
	}

	async #deleteDetail(id: string): Promise<void> {
		await Promise.all([this.#details.delete(id), this.#remnants.delete(id), this.#rows.delete(id)]);
	}

	/**
	 * Yields the sketches one at a time. Each takes up to 2 MiB and 8 bytes for each id and row, or more with hundreds of columns.
	 * @param name selects those of one dataset
	 */
	async *all(name?: string): AsyncGenerator<SketchedRecords & { readonly sketch: Sketch }> {
		for await (const [id, stored] of this.#sketches.entries()) {
			if (name !== undefined && stored.dataset !== name) continue;
			yield { ...identifyRecords(stored), sketch: await this.#decoded(id, stored) };
		}
	}

	/** Yields the ids of each sketch that has a person column, without reading its detail. */
	async *allPersons(): AsyncGenerator<[SketchedRecords, PersonSketch]> {
		for await (const [, stored] of this.#sketches.entries())
			if (stored.persons) yield [identifyRecords(stored), sampleOf(stored.persons)];
	}

	/** Returns undefined also for a union of other records, which a crash during an extension can leave. */
	async get(records: SketchedRecords): Promise<Sketch | undefined> {
		const id = await this.#idOf(records);
		const stored = await this.#sketches.get(id);
		return stored?.content === records.content ? this.#decoded(id, stored) : undefined;
	}

	async #decoded(id: string, stored: StoredSketch): Promise<Sketch> {
		const { columns, threshold, erased, persons, ids, images } = stored;
		const detail = erased ? undefined : await this.#details.get(id);
		const remnant = erased || detail ? undefined : await this.#remnants.get(id);
		const rows = erased ? undefined : await this.#rows.get(id);
		return {
			columns,
			threshold,
			digests: new Float64Array(bufferOf(stored.digests)),
			counts: new Float64Array(bufferOf(stored.counts)),
			files: stored.files,
			detail: detail && { ...detail, tokens: new Uint32Array(bufferOf(detail.tokens)) },
			...(rows && { allDigests: new Float64Array(bufferOf(rows.digests)) }),
			...(remnant && { remnant: decodeRemnant(remnant) }),
			...(persons && { persons: sampleOf(persons) }),
			...(ids && { ids: sampleOf(ids) }),
			...(images && { images: sampleOf(images) }),
		};
	}

	/** Deletes what the index holds of every dataset registered under a name or an account. Safe to repeat. */
	async erase({ dataset, account }: Omit<SketchedRecords, "content">): Promise<void> {
		for (const [id, stored] of await Array.fromAsync(this.#sketches.entries())) {
			if (stored.account !== account && stored.dataset !== dataset) continue;
			if (!stored.erased) await this.#sketches.put(id, { ...stored, erased: true });
			await this.#deleteDetail(id);
		}
		await Promise.all([this.#details.purge(), this.#remnants.purge(), this.#rows.purge()]);
	}

	/** Returns the versions of datasets that were sketched under an account. */
	async list(account: string): Promise<{ dataset: string; erased: boolean; moved: boolean }[]> {
		const listed = [];
		for await (const [, stored] of this.#sketches.entries())
			if (stored.account === account)
				listed.push({
					dataset: stored.dataset,
					erased: stored.erased === true,
					moved: stored.moved === true,
				});
		return listed;
	}

	/** Deletes an account's sketches, so that its budget no longer follows the records. Safe to repeat. */
	async forget(account: string): Promise<void> {
		for (const [id, stored] of await Array.fromAsync(this.#sketches.entries())) {
			if (stored.account !== account) continue;
			await this.#deleteDetail(id);
			await this.#sketches.delete(id);
		}
	}

	/** Gives an account's sketches to another account, whose budget then follows the records. Safe to repeat. */
	async move(from: string, account: string, deliveryAccounts: readonly number[]): Promise<void> {
		for (const [id, stored] of await Array.fromAsync(this.#sketches.entries()))
			if (stored.account === from)
				await this.#sketches.put(id, { ...stored, account, deliveryAccounts, moved: true });
	}

	/** Keys of a collection are not encrypted, and a content fingerprint reveals the exact number of records. */
	async #idOf({ dataset, content, person, union }: SketchedRecords): Promise<string> {
		const version = [union ?? content, ...(person === undefined ? [] : [person])];
		return `${dataset}/${toHex(hashFields("althing/sketch-id/1", await this.key(), ...version)).slice(0, 32)}`;
	}
}

function identifyRecords(stored: StoredSketch): SketchedRecords {
	const { dataset, account, deliveryAccounts, content, fingerprint, person, union } = stored;
	return { dataset, account, deliveryAccounts, content, fingerprint, person, union };
}

function storedSample({ threshold, digests }: PersonSketch): z.infer<typeof sampleSchema> {
	return { threshold, digests: viewBytes(digests) };
}

function sampleOf({ threshold, digests }: z.infer<typeof sampleSchema>): PersonSketch {
	return { threshold, digests: new Float64Array(bufferOf(digests)) };
}

function decodeRemnant(stored: z.infer<typeof remnantSchema>): Remnant {
	const subsets = stored.subsets.map((one) => ({ ...one, digests: new Float64Array(bufferOf(one.digests)) }));
	return { ...stored, subsets };
}

/** Copies the bytes, because stored bytes may be unaligned. */
function bufferOf(stored: Uint8Array): ArrayBuffer {
	return new Uint8Array(stored).buffer;
}

/**
 * The node's view of a trainer's records: an index and a digest for each. The train/test split, and the
 * participation schedule for correlated noise, follow from keyed hashes of each digest and its occurrence
 * number, as they do for the rows of a file (src/data/split/split.ts).
 *
 * If the trainer's unit is the person, a record is a person and its digest is a hash of the ID. The node then
 * learns nothing about rows, not even their number.
 */
import { createHash } from "node:crypto";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashFields, sha256 } from "../../crypto/primitives/hash.ts";
import { SipHash } from "../../crypto/primitives/sipHash.ts";
import { sharedFloats } from "../../src/data/collect.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import { OccurrenceCounter } from "../../src/data/occurrenceCounter.ts";
import { heldOutThreshold, type SplitDataset } from "../../src/data/split/partition.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";
import { featureOfIndex, indicesOf } from "../../src/techniques/training/local/recordIndices.ts";
import { inTurns } from "../workers/inTurns.ts";

const DIGEST_WORDS = 8;
/** The node keeps every digest in memory. */
const MAX_RECORDS = 100_000_000;
/** The digests and shapes of that many records. */
export const MAX_HELD_BYTES = 4 * (DIGEST_WORDS + 1) * MAX_RECORDS;

/**
 * The digest that the Python client gives every record it fails to read. Such records may differ, so they must not share
 * an occurrence counter.
 */
const UNREADABLE = sha256(Buffer.from("\x19\0\0\0\0\0\0\0althing/unreadable-record"));
/** The shape of any other record whose digest may leave out values. */
const INCOMPLETE = 0;

/** What each of a trainer's digests stands for. */
export type HeldUnit = "record" | "person";

export interface HeldSplit {
	/** The dataset's secret 32-byte key. */
	readonly splitKey: Uint8Array;
	/** False for datasets that earlier releases registered. */
	readonly countsOccurrences: boolean;
}

/** The stored name of the split that hashes digests without their occurrence numbers. */
const LEGACY_HELD_SPLIT = "raw/trainer";

/**
 * Returns the stored name of a new registration's split. A legacy split continues, so that no record changes
 * sides.
 */
export function heldSplitName(unit: HeldUnit, earlier: string | undefined): string {
	if (unit === "person") return "person/trainer";
	return earlier === LEGACY_HELD_SPLIT ? LEGACY_HELD_SPLIT : "occurrences/trainer";
}

export function heldSplitOf(dataset: {
	readonly splitKey: Uint8Array;
	readonly split?: string | undefined;
}): HeldSplit {
	const { splitKey, split = LEGACY_HELD_SPLIT } = dataset;
	return { splitKey, countsOccurrences: split !== LEGACY_HELD_SPLIT };
}

export class HeldRecords {
	/** The SHA-256 of each record, 8 words each. Callers must not modify it. */
	readonly digests: Uint32Array;
	/** A hash of the records and their order. */
	readonly content: string;
	readonly count: number;
	readonly unit: HeldUnit;
	readonly #shapes: Uint32Array | undefined;
	#occurrences: Promise<Uint32Array> | undefined;
	#dealt: { readonly key: string; readonly parts: Promise<SplitDataset> } | undefined;
	#slots:
		| { readonly train: Dataset; readonly count: number; readonly slots: Promise<Uint32Array> }
		| undefined;

	private constructor(
		digests: Uint32Array,
		shapes: Uint32Array | undefined,
		unit: HeldUnit,
		content: string,
	) {
		this.digests = digests;
		this.content = content;
		this.count = digests.length / DIGEST_WORDS;
		this.unit = unit;
		this.#shapes = shapes;
	}

	/**
	 * @param digests 8 words for each record. Like `shapes`, it must not change afterwards
	 * @param shapes for each record, a hash of what its digest leaves out, or {@link INCOMPLETE}
	 * @throws AlthingError `trainer.bad_message` for missing, malformed or too many digests, or a repeated person
	 */
	static async of(
		digests: Float32Array | Uint32Array | undefined,
		shapes?: Float32Array | Uint32Array,
		unit: HeldUnit = "record",
	): Promise<HeldRecords> {
		if (!(digests instanceof Uint32Array) || digests.length === 0 || digests.length % DIGEST_WORDS !== 0)
			throw badAttachment("it has no records");
		const count = digests.length / DIGEST_WORDS;
		if (count > MAX_RECORDS) throw badAttachment(`it has more than ${MAX_RECORDS} records`);
		if (shapes !== undefined && !(shapes instanceof Uint32Array && shapes.length === count))
			throw badAttachment("it must send one shape for each record");
		if (unit === "person" && shapes !== undefined) throw badAttachment("a person's digest has no shape");
		// Copy, so that the rest of the message can be freed, unless the digests are most of it.
		const copies = 2 * digests.byteLength <= digests.buffer.byteLength;
		const ownDigests = copies ? new Uint32Array(digests.length) : digests;
		const ownShapes = copies ? shapes?.slice() : shapes;
		const hash = createHash("sha256");
		await inTurns(count, (from, to) => {
			const part = digests.subarray(from * DIGEST_WORDS, to * DIGEST_WORDS);
			hash.update(part);
			if (copies) ownDigests.set(part, from * DIGEST_WORDS);
		});
		const records = new HeldRecords(ownDigests, ownShapes, unit, hash.digest("hex"));
		if (unit === "record") return records;
		// A person with two digests would be sampled twice, and could be in both the training and the test set.
		records.#occurrences = records.#countOccurrences();
		if ((await records.#occurrences).includes(1))
			throw badAttachment("it must send one digest for each person, but a digest is repeated");
		return records;
	}

	/** Stands for the records of a trainer that reads and splits them itself. The node knows only the trainer's name. */
	static unknown(trainer: string): HeldRecords {
		const content = toHex(hashFields("althing/unknown-records/1", Buffer.from(trainer)));
		return new HeldRecords(new Uint32Array(), undefined, "record", content);
	}

	equals({ content, unit }: HeldRecords): boolean {
		return this.content === content && this.unit === unit;
	}

	/** Returns the record indices of the training and test sets, as single-feature datasets. */
	dealt(split: HeldSplit): Promise<SplitDataset> {
		const key = `${toHex(split.splitKey)}/${split.countsOccurrences}`;
		if (this.#dealt?.key !== key) this.#dealt = { key, parts: this.#deal(split) };
		return this.#dealt.parts;
	}

	/** Returns each training record's slot in a cycle of `count` rounds, for correlated noise. */
	async slots(split: HeldSplit, count: number): Promise<Uint32Array> {
		const { train } = await this.dealt(split);
		if (this.#slots?.train !== train || this.#slots.count !== count)
			this.#slots = { train, count, slots: this.#assignSlots(split, train, count) };
		return await this.#slots.slots;
	}

	async #deal(split: HeldSplit): Promise<SplitDataset> {
		const threshold = heldOutThreshold(HELD_OUT_FRACTION);
		const hashOf = await this.#hashes("althing/held-split/1", split);
		const sides = new Uint8Array(this.count);
		let heldOutRows = 0;
		await inTurns(this.count, (from, to) => {
			for (let record = from; record < to; record++) {
				sides[record] = hashOf(record) < threshold ? 1 : 0;
				heldOutRows += sides[record]!;
			}
		});
		return {
			train: await numbered(sides, 0, this.count - heldOutRows),
			heldOut: await numbered(sides, 1, heldOutRows),
		};
	}

	async #assignSlots(split: HeldSplit, { features }: Dataset, count: number): Promise<Uint32Array> {
		const hashOf = await this.#hashes("althing/held-participation/1", split);
		// Shared, or each round would copy them to the job's thread.
		const slots = new Uint32Array(new SharedArrayBuffer(features.byteLength));
		await inTurns(slots.length, (from, to) => {
			const records = indicesOf({ features: features.subarray(from, to) });
			slots.set(
				records.map((record) => hashOf(record) % count),
				from,
			);
		});
		return slots;
	}

	async #hashes(
		domain: string,
		{ splitKey, countsOccurrences }: HeldSplit,
	): Promise<(record: number) => number> {
		const hash = new SipHash(hashFields(domain, splitKey).subarray(0, 16));
		if (!countsOccurrences) return (record) => hash.uint48(this.#digestOf(record));
		this.#occurrences ??= this.#countOccurrences();
		const occurrences = await this.#occurrences;
		const words = new Uint32Array(DIGEST_WORDS + 1);
		return (record) => {
			for (let word = 0; word < DIGEST_WORDS; word++)
				words[word] = this.digests[record * DIGEST_WORDS + word]!;
			words[DIGEST_WORDS] = occurrences[record]!;
			return hash.uint48(words);
		};
	}

	/** How many records before each one are known to be identical to it. */
	async #countOccurrences(): Promise<Uint32Array> {
		// Growing a large table would take seconds in one turn.
		const counter = new OccurrenceCounter(this.count);
		const bytes = Buffer.from(this.digests.buffer, this.digests.byteOffset, this.digests.byteLength);
		const earlierThan = (record: number) => {
			const at = 4 * DIGEST_WORDS * record;
			const shape = this.#shapes?.[record];
			const isUnreadable =
				bytes[at] === UNREADABLE[0] && UNREADABLE.every((byte, i) => bytes[at + i] === byte);
			if (shape === INCOMPLETE || isUnreadable) return 0;
			return counter.add(bytes.readUIntLE(at, 6), (bytes.readUIntLE(at + 6, 6) + (shape ?? 0)) % 2 ** 48);
		};
		const occurrences = new Uint32Array(this.count);
		await inTurns(this.count, (from, to) => {
			for (let record = from; record < to; record++) occurrences[record] = earlierThan(record);
		});
		return occurrences;
	}

	#digestOf(record: number): Uint32Array {
		return this.digests.subarray(record * DIGEST_WORDS, (record + 1) * DIGEST_WORDS);
	}
}

export function badAttachment(why: string): AlthingError {
	return new AlthingError("trainer.bad_message", `The trainer cannot be attached: ${why}.`);
}

/** The records on one side of the split. */
async function numbered(sides: Uint8Array, side: number, rows: number): Promise<Dataset> {
	const features = sharedFloats(rows);
	let row = 0;
	await inTurns(sides.length, (from, to) => {
		for (let record = from; record < to; record++)
			if (sides[record] === side) features[row++] = featureOfIndex(record);
	});
	return { features, labels: sharedFloats(rows), rows, columns: ["record"], labelNames: [] };
}

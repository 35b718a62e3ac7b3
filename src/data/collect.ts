/** Loads a record source into memory. The records are bit for bit the same as those of a streamed pass. */

import { writtenInto } from "../../crypto/encoding/byteParts.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { Rows } from "./batches/plannedBatches.ts";
import { type Part, passOver } from "./batches/streamedPass.ts";
import { chunksUntil } from "./cancellation.ts";
import type { RecordSource } from "./columns.ts";
import type { CodedRecords } from "./dataset.ts";
import { sideDealer } from "./derivation/cohortSource.ts";
import { FeatureEncoder } from "./features/featureEncoder.ts";
import { isKeyedByPerson, keyColumnsOf } from "./features/keyColumns.ts";
import { matchesNobody } from "./keys/fields.ts";
import { PERSON_WORDS } from "./persons/personIds.ts";
import { groupedByPerson } from "./persons/personOrder.ts";
import { type DatasetSchema, isEffective, labelNamesOf } from "./schema.ts";
import type { SplitDataset } from "./split/partition.ts";
import { changed, isLegacySplit, type Split } from "./split/split.ts";

const BLOCK_ROWS = 2048;

/**
 * Loads the encoded training and test sets into shared memory. Under a split by person, rows are grouped by person.
 * @throws AlthingError `data.changed` if their sizes differ from those at registration, `data.pass_ended`
 */
export async function collectParts(request: {
	readonly source: RecordSource;
	readonly description: DatasetSchema;
	readonly split: Split;
	readonly trainingRows: number;
	readonly heldOutRows: number;
	readonly float32Codes?: boolean | undefined;
	readonly signal?: AbortSignal;
}): Promise<SplitDataset> {
	const { source, description, split, trainingRows, heldOutRows, signal } = request;
	const { inputs } = new FeatureEncoder(description.features);
	const columns = inputs.length === source.columns.length ? source.columns : inputs;
	const labelNames = labelNamesOf(description.label);
	const persons = split.kind === "person" ? new PersonsOfParts(trainingRows, heldOutRows) : undefined;
	const roomFor = (rows: number) => ({
		features: sharedFloats(rows * inputs.length),
		labels: sharedFloats(rows),
		rows,
		columns,
		labelNames,
	});
	const parts = { train: roomFor(trainingRows), heldOut: roomFor(heldOutRows) };
	const every = (["train", "heldOut"] as const).map((part: Part) => {
		const { features, labels, rows } = parts[part];
		let taken = 0;
		const take = (block: Rows) => {
			if (taken + block.rows > rows) throw changed(source.name);
			features.set(block.features, taken * inputs.length);
			labels.set(block.labels, taken);
			taken += block.rows;
		};
		return { part, rows: BLOCK_ROWS, take };
	});
	const lots = new Uint32Array(new SharedArrayBuffer(trainingRows * Uint32Array.BYTES_PER_ELEMENT));
	let drawn = 0;
	await passOver({
		source,
		description,
		splitKey: split.key,
		heldOutFraction: split.heldOutFraction,
		split: split.kind,
		knownRows: trainingRows + heldOutRows,
		float32Codes: request.float32Codes,
		every,
		onLot: (lot) => {
			lots[drawn++] = lot;
		},
		...(persons && { onPerson: (person, part) => persons.add(person, part) }),
		...(signal === undefined ? {} : { signal }),
	});
	const withLots =
		isLegacySplit(split.kind) && !isEffective(description)
			? parts
			: { ...parts, train: { ...parts.train, lots } };
	return persons?.grouped(withLots) ?? withLots;
}

/**
 * Loads all records as {@link collectRecords} does, into shared memory, and with each row's side of the split and its lot.
 * @param source opened with its split
 * @throws AlthingError `data.changed` if their number differs from `rows`, or a value is no longer usable
 */
export async function collectWithSides(
	source: RecordSource,
	{
		description,
		split,
		rows,
	}: { readonly description: DatasetSchema; readonly split: Split; readonly rows: number },
	signal?: AbortSignal,
): Promise<CodedRecords> {
	const width = source.columns.length;
	const share = (bytesPerRow: number) => new SharedArrayBuffer(rows * bytesPerRow);
	const records = {
		features: new Float64Array(share(width * Float64Array.BYTES_PER_ELEMENT)),
		labels: new Float64Array(share(Float64Array.BYTES_PER_ELEMENT)),
		lots: new Uint32Array(share(Uint32Array.BYTES_PER_ELEMENT)),
		heldOut: new Uint8Array(share(1)),
		rows,
		columns: source.columns,
		labelNames: labelNamesOf(description.label),
	};
	const persons = split.kind === "person" ? new Uint32Array(rows * PERSON_WORDS) : undefined;
	// A cohort's chunks bring the sides of their registered dataset.
	const dealSides = isEffective(description) ? undefined : sideDealer(split, source, description);

	let first = 0;
	for await (const chunk of chunksUntil(source, signal)) {
		if (first + chunk.rows > rows) throw changed(source.name);
		for (const [column, codes] of chunk.columns.entries())
			for (let row = 0; row < chunk.rows; row++)
				records.features[(first + row) * width + column] = codes[row]!;
		records.labels.set(chunk.labels.subarray(0, chunk.rows), first);
		const { lots, heldOut } = dealSides?.(chunk) ?? chunk.sides!;
		records.lots.set(lots, first);
		records.heldOut.set(heldOut, first);
		persons?.set(chunk.persons!.subarray(0, chunk.rows * PERSON_WORDS), first * PERSON_WORDS);
		first += chunk.rows;
	}
	if (first !== rows) throw changed(source.name);
	return persons === undefined ? records : groupedByPerson(records, persons, SharedArrayBuffer);
}

/** The person of each row of both parts, in the order of a pass. */
class PersonsOfParts {
	readonly #parts: Record<Part, { readonly words: Uint32Array; filled: number }>;

	constructor(trainingRows: number, heldOutRows: number) {
		const roomFor = (rows: number) => ({ words: new Uint32Array(rows * PERSON_WORDS), filled: 0 });
		this.#parts = { train: roomFor(trainingRows), heldOut: roomFor(heldOutRows) };
	}

	/** Drops persons beyond the expected rows: the pass then fails with `data.changed`. */
	add(person: Uint32Array, part: Part): void {
		const room = this.#parts[part];
		if (room.filled < room.words.length) room.words.set(person, room.filled);
		room.filled += PERSON_WORDS;
	}

	grouped({ train, heldOut }: SplitDataset): SplitDataset {
		return {
			train: groupedByPerson(train, this.#parts.train.words, SharedArrayBuffer),
			heldOut: groupedByPerson(heldOut, this.#parts.heldOut.words, SharedArrayBuffer),
		};
	}
}

/** Allocates floats that threads can read without copying. */
export function sharedFloats(length: number): Float32Array {
	return new Float32Array(new SharedArrayBuffer(length * Float32Array.BYTES_PER_ELEMENT));
}

/**
 * Loads all records as unscaled codes (features/featureEncoder.ts), for `prepare` and queries. They are grouped by
 * person if the source has persons, and otherwise in source order. Keys are collected and checked only if `key` is
 * given.
 * @throws AlthingError `data.duplicate_key`, except for placeholder keys such as NA, a key that is the person, and a
 *   cohort, where the error would reveal whether certain rows meet its condition
 */
export async function collectRecords(
	source: RecordSource,
	{ label, key, person, derivation }: Pick<DatasetSchema, "label" | "key" | "person" | "derivation">,
	signal?: AbortSignal,
): Promise<CodedRecords> {
	const width = source.columns.length;
	const features: Float64Array[] = [];
	const labels: Float64Array[] = [];
	const persons: Uint32Array[] = [];
	const keys: string[] = [];
	const seen = derivation === undefined && !isKeyedByPerson({ key, person }) ? new Set<string>() : undefined;
	let rows = 0;
	for await (const chunk of chunksUntil(source, signal)) {
		const block = new Float64Array(chunk.rows * width);
		for (const [column, codes] of chunk.columns.entries())
			for (let row = 0; row < chunk.rows; row++) block[row * width + column] = codes[row]!;
		features.push(block);
		labels.push(chunk.labels.slice(0, chunk.rows));
		if (chunk.persons !== undefined) persons.push(chunk.persons.slice(0, chunk.rows * PERSON_WORDS));
		rows += chunk.rows;
		if (key === undefined) continue;
		for (const one of chunk.keys ?? []) {
			if (seen?.has(one) && !matchesNobody(one)) throw duplicateKey(source.name, key);
			seen?.add(one);
			keys.push(one);
		}
	}
	const records = {
		features: writtenInto(new Float64Array(rows * width), features),
		labels: writtenInto(new Float64Array(rows), labels),
		rows,
		columns: source.columns,
		labelNames: labelNamesOf(label),
		...(key === undefined ? {} : { keys }),
	};
	// A source without rows yields no chunk, so only the schema shows that it has persons.
	if (persons.length === 0 && (person === undefined || rows > 0)) return records;
	return groupedByPerson(records, writtenInto(new Uint32Array(rows * PERSON_WORDS), persons));
}

function duplicateKey(source: string, key: DatasetSchema["key"]): AlthingError {
	const column = keyColumnsOf({ key }).join(", ");
	return new AlthingError(
		"data.duplicate_key",
		`${source}: several records have the same value in the key column "${column}". Each record must have a unique key.`,
		{ source, column },
	);
}

/**
 * Groups the rows of a source of any size by person. Rows that do not fit in memory are partitioned into scratch
 * files by person, and so is each file that is still too large.
 */
import { tmpdir } from "node:os";
import { writtenInto } from "#crypto/encoding/byteParts.ts";
import { chunksUntil, passEnded } from "../cancellation.ts";
import type { ColumnChunk, RecordSource } from "../columns.ts";
import type { CodedRecords } from "../dataset.ts";
import { noPerson } from "./drawRows.ts";
import { PersonFiles } from "./personFiles.ts";
import { isSamePerson, PERSON_WORDS } from "./personIds.ts";
import { personOrder } from "./personOrder.ts";

/** Unscaled codes of whole persons. */
export type PersonBlock = CodedRecords & { readonly personStarts: Uint32Array };

export interface GroupingOptions {
	/** The limit for the rows in memory. Only a single person whose rows need more can exceed it. */
	readonly memoryMiB: number;
	/** The directory for scratch files. Defaults to the system's temporary directory. */
	readonly folder?: string | undefined;
	readonly signal?: AbortSignal | undefined;
	/** Selects rows, such as those of the training set (`rowsOfPart` in split/split.ts). Called once for each row. */
	readonly keep?: ((chunk: ColumnChunk, row: number) => boolean) | undefined;
	/** The blocks' `labelNames`. Empty by default. */
	readonly labelNames?: readonly string[] | undefined;
}

/** The rows of a block are in memory three times: as read, joined, and in order. */
const COPIES = 3;
/** A row's entry has the person's hash, then the label and the features as float64. */
const LABEL_AT = PERSON_WORDS / 2;

/**
 * Reads one pass, and yields blocks in which every person is whole. No block is empty. The number and order of blocks
 * depend on all rows, so a result must not depend on them. Scratch files are deleted when the iteration ends.
 * @throws AlthingError `data.no_person`, `data.scratch_failed`, `data.pass_ended`, or a read error
 */
export async function* personGroups(
	source: Pick<RecordSource, "name" | "columns" | "chunks" | "interrupt">,
	{ memoryMiB, folder = tmpdir(), signal, keep, labelNames = [] }: GroupingOptions,
): AsyncIterable<PersonBlock> {
	const { columns } = source;
	const entryWords = PERSON_WORDS + 2 * (1 + columns.length);
	const maxBytes = (memoryMiB * 2 ** 20) / COPIES;

	async function* read(): AsyncIterable<Uint32Array> {
		for await (const chunk of chunksUntil(source, signal)) yield entriesOf(chunk, entryWords, keep);
	}

	async function* grouped(pieces: AsyncIterable<Uint32Array>): AsyncIterable<PersonBlock> {
		const held = new HeldEntries(entryWords);
		let files: PersonFiles | undefined;
		try {
			for await (const piece of pieces) {
				if (signal?.aborted) throw passEnded(source.name);
				held.add(piece);
				// Partitioning cannot make one person's rows fewer.
				if (held.bytes > maxBytes && held.hasSeveralPersons)
					files ??= new PersonFiles(folder, entryWords, maxBytes);
				if (files !== undefined) for (const entries of held.take()) files.add(entries);
			}
			if (held.bytes > 0) yield { ...blockOf(held.takeJoined(), entryWords), columns, labelNames };
			for (const file of files?.finish() ?? []) yield* grouped(file);
		} finally {
			files?.remove();
		}
	}

	yield* grouped(read());
}

class HeldEntries {
	bytes = 0;
	hasSeveralPersons = false;
	readonly #entryWords: number;
	readonly #pieces: Uint32Array[] = [];

	constructor(entryWords: number) {
		this.#entryWords = entryWords;
	}

	add(piece: Uint32Array): void {
		if (piece.length === 0) return;
		this.#pieces.push(piece);
		this.bytes += piece.byteLength;
		for (let at = 0; at < piece.length && !this.hasSeveralPersons; at += this.#entryWords)
			this.hasSeveralPersons = !isSamePerson(piece, at, this.#pieces[0]!, 0);
	}

	take(): Uint32Array[] {
		this.bytes = 0;
		return this.#pieces.splice(0);
	}

	takeJoined(): Uint32Array {
		const whole = new Uint32Array(this.bytes / Uint32Array.BYTES_PER_ELEMENT);
		return writtenInto(whole, this.take());
	}
}

function entriesOf(chunk: ColumnChunk, entryWords: number, keep: GroupingOptions["keep"]): Uint32Array {
	const { rows, columns, labels, persons } = chunk;
	if (persons === undefined) throw noPerson();
	const words = new Uint32Array(rows * entryWords);
	const codes = new Float64Array(words.buffer);
	let at = 0;
	for (let row = 0; row < rows; row++) {
		if (keep?.(chunk, row) === false) continue;
		for (let word = 0; word < PERSON_WORDS; word++) words[at + word] = persons[row * PERSON_WORDS + word]!;
		const label = at / 2 + LABEL_AT;
		codes[label] = labels[row]!;
		for (let column = 0; column < columns.length; column++)
			codes[label + 1 + column] = columns[column]![row]!;
		at += entryWords;
	}
	return at === words.length ? words : words.slice(0, at);
}

function blockOf(entries: Uint32Array, entryWords: number): Omit<PersonBlock, "columns" | "labelNames"> {
	const { order, personStarts } = personOrder(entries, entryWords);
	const codes = new Float64Array(entries.buffer);
	const rows = order.length;
	const width = entryWords / 2 - LABEL_AT - 1;
	const features = new Float64Array(rows * width);
	const labels = new Float64Array(rows);
	for (let row = 0; row < rows; row++) {
		const label = (order[row]! * entryWords) / 2 + LABEL_AT;
		labels[row] = codes[label]!;
		for (let column = 0; column < width; column++)
			features[row * width + column] = codes[label + 1 + column]!;
	}
	return { features, labels, rows, personStarts };
}

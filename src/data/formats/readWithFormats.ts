/** Reads columns under their formats in the same pass that decides those. */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import type { SourceTexts } from "../columns.ts";
import type { ColumnFormat, DecidedFormats } from "../features/columnFormat.ts";
import { decideFormats, type FormatDecision, type FormatRequest } from "./decideFormats.ts";
import { replaceByStandIn } from "./standIns.ts";

type Chunk = readonly (readonly string[])[];

/** Takes a column's cells in order. @param first the index of the first one's record */
export type ColumnReader = (cells: readonly string[], first: number) => void;

/**
 * Decides as {@link decideFormats} does, and passes all cells of each column to a reader under its format. The readers
 * begin under the formats of the first records. Only columns whose format turns out otherwise need a second pass.
 * @param startReader returns a reader that replaces any earlier one of the column
 * @throws AlthingError as {@link decideFormats}
 */
export async function readWithFormats(
	request: Omit<FormatRequest, "gather">,
	startReader: (column: string, format: ColumnFormat | undefined) => ColumnReader,
): Promise<FormatDecision> {
	const { texts, columns } = request;
	const indexOf = new Map(columns.map(({ place }, index) => [place, index]));
	const select = (chunk: Chunk, places: readonly number[], withStandIns?: ReadonlySet<number>) =>
		places.map((place) => {
			const cells = chunk[indexOf.get(place)!]!;
			return withStandIns?.has(place) ? cells.map(replaceByStandIn) : cells;
		});
	const guessFrom = async (chunk: Chunk) => {
		const chunks: SourceTexts["chunks"] = async function* (...asked) {
			yield select(chunk, ...asked);
		};
		try {
			return byColumn(
				(await decideFormats({ ...request, texts: { columns: texts.columns, chunks } })).formats,
			);
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			// Later records may settle what the first leave open. Any other fault shows again.
			return byColumn([]);
		}
	};

	let guessed: ReadonlyMap<string, ColumnFormat> | undefined;
	const chunks: SourceTexts["chunks"] = async function* (...asked) {
		let read: ((chunk: Chunk) => void) | undefined;
		for await (const chunk of texts.chunks([...indexOf.keys()])) {
			guessed ??= await guessFrom(chunk);
			read ??= joinReaders(columns.map(({ name }) => startReader(name, guessed!.get(name))));
			read(chunk);
			yield select(chunk, ...asked);
		}
	};
	const decision = await decideFormats({ ...request, texts: { ...texts, chunks, groups: undefined } });

	const decided = byColumn(decision.formats);
	const left = columns.filter(
		({ name }) => !guessed || !isDeepStrictEqual(guessed.get(name), decided.get(name)),
	);
	await readColumns(
		texts,
		new Map(left.map(({ name, place }) => [place, startReader(name, decided.get(name))])),
	);
	return decision;
}

/** Reads some columns in one pass. @param readers by the column's index in the source */
export async function readColumns(
	texts: SourceTexts,
	readers: ReadonlyMap<number, ColumnReader>,
): Promise<void> {
	if (readers.size === 0) return;
	const read = joinReaders([...readers.values()]);
	for await (const chunk of texts.chunks([...readers.keys()])) read(chunk);
}

function joinReaders(readers: readonly ColumnReader[]): (chunk: Chunk) => void {
	let first = 0;
	return (chunk) => {
		for (const [index, read] of readers.entries()) read(chunk[index]!, first);
		first += chunk[0]!.length;
	};
}

function byColumn(formats: DecidedFormats): ReadonlyMap<string, ColumnFormat> {
	return new Map(formats.map(({ column, ...format }) => [column, format]));
}

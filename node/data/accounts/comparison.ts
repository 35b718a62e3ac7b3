/** Compares the rows of a new dataset with the stored sketches. */
import { pairedBy } from "../overlap/columnPairs.ts";
import type { Relation } from "../overlap/evidence.ts";
import type { Sketch } from "../overlap/sketch.ts";
import { inOtherUnits, mayHoldDurations } from "../sources/durationUnits.ts";
import type { StreamedLocation } from "../sources/location.ts";
import { asTextsIn, inColumnsNotation, otherNotations } from "../sources/notation.ts";
import type { DataStreams } from "../streaming/streams.ts";
import type { StreamedSet } from "../streaming/streamTasks.ts";
import type { SketchedRecords } from "./sketchStore.ts";

/** The number of sketches held in memory at a time. */
const BATCH = 32;

export type Sketched = SketchedRecords & { readonly sketch: Sketch };

export interface AddedRows {
	readonly added: Sketch;
	/** Undefined for a trainer's records, which cannot be read again. */
	readonly set: StreamedSet | undefined;
}

export interface ComparisonContext {
	readonly streams: Pick<DataStreams, "durations" | "overlapping" | "survey">;
	/** The node's secret 32-byte key for sketches. */
	readonly key: Uint8Array;
	/** Returns where the records under a dataset name were read. */
	locationOf(dataset: string): StreamedLocation | undefined;
}

export interface Compared {
	readonly earlier: Sketched;
	relation: Relation;
	/** The sketches of the new dataset that it was compared with. */
	readonly readings: Sketch[];
}

/**
 * Yields how the new rows relate to each earlier sketch.
 *
 * A sketch holds raw codes, which depend on a notation. One cell can tip its date order, and in earlier releases its
 * decimal mark: `1.234` was 1234 beside one note `3,4`. So that this opens no second budget, a text is also read as those
 * releases would, and in the notation of each table with like columns. Its durations are also read in each unit in which
 * such a table may store them.
 * @throws AlthingError `data.*` if the new dataset has to be read again and cannot be
 */
export async function* compareRows(
	rows: AddedRows,
	sketches: AsyncIterable<Sketched> | Iterable<Sketched>,
	isWanted: (earlier: Sketched) => boolean,
	context: ComparisonContext,
): AsyncIterable<Compared> {
	const known: Known = { reread: new Map(), notations: new Map() };
	const batch: Sketched[] = [];
	for await (const earlier of sketches)
		if (isWanted(earlier) && batch.push(earlier) === BATCH)
			yield* await compareBatch(rows, batch.splice(0), known, context);
	if (batch.length > 0) yield* await compareBatch(rows, batch, known, context);
}

/** What earlier batches have found. */
interface Known {
	/** The new rows in each notation or unit that has been needed so far. */
	readonly reread: Map<string, AddedRows>;
	/** The notations to try for each dataset with like columns, and under `undefined` for any other. */
	readonly notations: Map<string | undefined, ReturnType<typeof otherNotations>>;
}

async function compareBatch(
	rows: AddedRows,
	batch: readonly Sketched[],
	known: Known,
	context: ComparisonContext,
): Promise<Compared[]> {
	const { streams, key, locationOf } = context;
	const { reread } = known;
	const compare = async (reading: AddedRows, some: readonly Compared[]) => {
		const found = await streams.overlapping({
			...reading,
			key,
			earlier: some.map((one) => one.earlier.sketch),
		});
		for (const [i, one] of some.entries()) {
			one.readings.push(reading.added);
			if (one.relation === "distinct" || found[i] === "overlaps") one.relation = found[i]!;
		}
	};

	const all = batch.map((earlier): Compared => ({ earlier, relation: "distinct", readings: [] }));
	const { added, set } = rows;
	if (set === undefined || set.location.kind === "file") {
		await compare(rows, all);
		return all;
	}
	const { location: voted } = set;
	const location = inColumnsNotation(voted) ?? voted;
	await compare({ added, set: { ...set, location } }, all);

	const notationsOf = (dataset: string | undefined) => {
		const sources = [voted, dataset === undefined ? undefined : locationOf(dataset)];
		return known.notations.getOrInsertComputed(dataset, () =>
			otherNotations(
				location,
				sources.filter((source) => source !== undefined),
			),
		);
	};
	const retries = all
		.filter(({ relation }) => relation !== "overlaps")
		.flatMap((one) => {
			const { dataset, sketch } = one.earlier;
			return notationsOf(hasLikeColumns(sketch, added) ? dataset : undefined).map((notation) => ({
				one,
				notation,
			}));
		});
	for (const [name, some] of Map.groupBy(retries, ({ notation }) => JSON.stringify(notation))) {
		if (!reread.has(name))
			reread.set(name, await readAt({ ...set, location: asTextsIn(location, some[0]!.notation) }, context));
		await compare(
			reread.get(name)!,
			some.map(({ one }) => one),
		);
	}

	const open = () =>
		all.filter(({ relation, earlier }) => relation !== "overlaps" && hasLikeColumns(earlier.sketch, added));
	if (open().length === 0 || !mayHoldDurations(location)) return all;
	const { description, settings } = set;
	const { columns } = await streams.durations({ location, description, settings });
	for (const [name, other] of inOtherUnits(location, columns)) {
		if (open().length === 0) break;
		if (!reread.has(name)) reread.set(name, await readAt({ ...set, location: other }, context));
		await compare(reread.get(name)!, open());
	}
	return all;
}

/** Whether two tables have as many columns, or half of their names in common. */
export function hasLikeColumns(one: Sketch, other: Sketch): boolean {
	const widths = [one.columns.length, other.columns.length];
	return widths[0] === widths[1] || 2 * pairedBy(one, other, "name").length >= Math.min(...widths);
}

async function readAt(set: StreamedSet, { streams, key }: ComparisonContext): Promise<AddedRows> {
	const { sketch } = await streams.survey({ ...set, split: "raw", sketchKey: key, known: {} });
	return { added: sketch!, set };
}

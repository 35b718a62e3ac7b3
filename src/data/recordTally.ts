/** Counts the records that have some problem, and locates the first few for the local operator. */

const NAMED_RECORDS = 3;

export class RecordTally {
	count = 0;
	/** The 1-based numbers of the first records. */
	readonly first: number[] = [];

	/** @param record its number, from 1 */
	add(record: number): void {
		if (this.count++ < NAMED_RECORDS) this.first.push(record);
	}

	/** Adds the tally of later records, whose numbers start anew after `before` records. */
	merge({ count, first }: Tallied, before: number): void {
		this.count += count;
		this.first.push(...first.slice(0, NAMED_RECORDS - this.first.length).map((record) => before + record));
	}
}

export interface FilePlace {
	readonly file?: string;
	readonly unit: "line" | "record";
	/** Within the file, from 1. */
	readonly number: number;
}

/**
 * Finds the starting line of each record, given in ascending order, or its place in a folder. Returns undefined for a
 * source without lines.
 */
export type LineFinder = (records: readonly number[]) => Promise<readonly (number | FilePlace)[] | undefined>;

export type Tallied = Pick<RecordTally, "count" | "first">;

/**
 * Looks up the lines of all tallies in one pass.
 * @returns a function that names a tally's first records: `line 4`, `lines 4, 9, 12 and 5 more`, `records 3, 8`, or
 *   `line 4 of a.csv; lines 2, 7 of b.csv; and 5 more`. `isPartial` marks a count that has ended early.
 */
export async function placeNamer(
	tallies: readonly Tallied[],
	linesOf: LineFinder | undefined,
): Promise<(tally: Tallied, isPartial?: boolean) => string> {
	const records = [...new Set(tallies.flatMap(({ first }) => first))].sort((a, b) => a - b);
	const lines = records.length === 0 ? undefined : await linesOf?.(records);
	const found = new Map(lines?.map((line, i) => [records[i]!, line]));
	const placeOf = (record: number): FilePlace => {
		const line = found.get(record);
		return typeof line === "object"
			? line
			: { unit: line === undefined ? "record" : "line", number: line ?? record };
	};
	return ({ count, first }, isPartial = false) => {
		const byFile = [...Map.groupBy(first.map(placeOf), ({ file }) => file)];
		const texts = byFile.map(([file, places]) => {
			const numbers = places.map(({ number }) => number).join(", ");
			return `${places[0]!.unit}${places.length === 1 ? "" : "s"} ${numbers}${file ? ` of ${file}` : ""}`;
		});
		const more =
			count > first.length
				? `${byFile[0]?.[0] ? ";" : ""} and ${isPartial ? "at least " : ""}${count - first.length} more`
				: "";
		return texts.join("; ") + more;
	};
}

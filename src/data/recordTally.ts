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

/**
 * Finds the starting line of each record, given in ascending order. Returns undefined for a source without
 * lines.
 */
export type LineFinder = (records: readonly number[]) => Promise<readonly number[] | undefined>;

export type Tallied = Pick<RecordTally, "count" | "first">;

/**
 * Looks up the lines of all tallies in one pass.
 * @returns a function that names a tally's first records: `line 4`, `lines 4, 9, 12, ...`, or `records 3, 8`
 */
export async function placeNamer(
	tallies: readonly Tallied[],
	linesOf: LineFinder | undefined,
): Promise<(tally: Tallied) => string> {
	const records = [...new Set(tallies.flatMap(({ first }) => first))].sort((a, b) => a - b);
	const lines = records.length === 0 ? undefined : await linesOf?.(records);
	const lineOf = new Map(lines?.map((line, i) => [records[i]!, line]));
	return ({ count, first }) => {
		const unit = `${lines === undefined ? "record" : "line"}${count === 1 ? "" : "s"}`;
		const places = first.map((record) => lineOf.get(record) ?? record);
		return `${unit} ${places.join(", ")}${count > first.length ? ", ..." : ""}`;
	};
}

import type { ColumnChunk, SourceTexts } from "../columns.ts";
import {
	columnsOf,
	type DatedColumn,
	dayBounds,
	type FeatureColumn,
	isDated,
} from "../features/featureColumns.ts";
import type { PersonSummary } from "../persons/personSurvey.ts";
import { placeNamer, type RecordTally } from "../recordTally.ts";
import type { DatasetSchema } from "../schema.ts";
import { addDigests } from "../split/splitSurvey.ts";
import { CHANGES, type Counts, FINDINGS, Tally, type TallyPart } from "./cellTally.ts";
import type { ColumnSummary } from "./columnSummary.ts";
import { type NonRecordFinding, NonRecords, type NonRecordsPart } from "./nonRecords.ts";

/** A sign that a row is not exactly one person's only record, which epsilon assumes. */
export interface RowWarning {
	readonly kind: NonRecordFinding["kind"] | "repeatedKey" | "repeatedId" | "repeatedRecords";
	readonly message: string;
	/** Present if the message advises naming this column as the person. `problem` is the message without that advice. */
	readonly person?: { readonly column: string; readonly problem: string };
}

export interface DataSummary {
	readonly rows: number;
	readonly columns: readonly ColumnSummary[];
	/** Present if the schema names a person. */
	readonly persons?: PersonSummary;
	/** Classes of the public list that no record has. */
	readonly unseenClasses: readonly string[];
	readonly nonRecords?: readonly NonRecordFinding[];
	readonly repetitions?: readonly RowWarning[];
	/** The numbers that may mean "missing", by column. */
	readonly likelyCodes?: readonly { readonly name: string; readonly codes: string }[];
	/** Names the files of a folder that have many empty, unlisted or out-of-bounds cells. */
	readonly fileWarnings?: readonly string[];
	/** The columns that a mapping marks as absent. */
	readonly absent?: readonly string[];
	/** Readings that the operator should check. */
	readonly warnings?: readonly string[];
}

export function withWarnings(summary: DataSummary, more: readonly string[]): DataSummary {
	return more.length === 0 ? summary : { ...summary, warnings: [...(summary.warnings ?? []), ...more] };
}

/** The counts of one file of a folder. */
export interface FileCells {
	readonly rows: number;
	/** Only those with a finding. `place` is the index in the summary. */
	readonly columns: readonly (Counts & { readonly place: number })[];
}

/** The survey of some consecutive whole files, as plain data. */
export interface RecordsPart {
	readonly rows: number;
	readonly content: number;
	readonly tallies: readonly TallyPart[];
	/** The number of records of each class. */
	readonly seen: readonly number[];
	readonly nonRecords: NonRecordsPart;
	readonly files: readonly FileCells[];
}

/** Returns an order-independent digest: the sum of a hash of each record's cells. */
function contentOf(raw: readonly Float32Array[], rows: number): number {
	const high = new Int32Array(rows).fill(0x811c9dc5);
	const low = new Int32Array(rows).fill(0x9e3779b1);
	for (const column of raw) mixCells(new Int32Array(column.buffer, column.byteOffset, rows), high, low);
	return sumOfHashes(high, low);
}

function mixCells(cells: Int32Array, high: Int32Array, low: Int32Array): void {
	for (let row = 0; row < cells.length; row++) {
		high[row] = Math.imul(high[row]! ^ cells[row]!, 0x01000193);
		low[row] = Math.imul(low[row]! ^ (cells[row]! + (high[row]! >>> 15)), 0x85ebca6b);
	}
}

function sumOfHashes(high: Int32Array, low: Int32Array): number {
	let sum = 0;
	for (let row = 0; row < high.length; row++)
		sum = addDigests(sum, (high[row]! >>> 12) * 2 ** 32 + (low[row]! >>> 0));
	return sum;
}

export class RecordSurvey {
	/** One entry for each file of a folder that has ended. */
	readonly files: FileCells[] = [];
	readonly #description: DatasetSchema;
	readonly #features: readonly { readonly column: FeatureColumn; readonly tally: Tally }[];
	readonly #label: Tally | undefined;
	readonly #seen: readonly { readonly name: string; count: number }[];
	readonly #nonRecords: NonRecords;
	#rows = 0;
	#content = 0;

	/** @param codeRaw returns the code that a text has in a chunk's `raw` */
	constructor(description: DatasetSchema, codeRaw?: (text: string) => number) {
		const { features, label } = description;
		this.#description = description;
		this.#nonRecords = new NonRecords(description, codeRaw);
		this.#features = columnsOf(features).map((column) => ({ column, tally: new Tally(boundsOf(column)) }));
		if (label.kind !== "none") this.#label = new Tally(label.kind === "number" ? label.bounds : undefined);
		this.#seen = label.kind === "class" ? label.classes.map((name) => ({ name, count: 0 })) : [];
	}

	add(chunk: ColumnChunk): void {
		const { rows, columns, labels, raw, written = [] } = chunk;
		this.#nonRecords.add(chunk, this.#rows);
		for (const [i, { tally }] of this.#features.entries()) tally.add(columns[i]!, rows, this.#rows);
		this.#label?.add(labels, rows, this.#rows);
		for (const [i, tally] of this.#tallies.entries())
			if (written[i])
				tally.addChanges(i < this.#features.length ? columns[i]! : labels, written[i], rows, this.#rows);
		if (this.#seen.length > 0)
			for (let row = 0; row < rows; row++) {
				const seen = this.#seen[labels[row]!];
				if (seen !== undefined) seen.count++;
			}
		this.#rows += rows;
		if (raw !== undefined) this.#content = addDigests(this.#content, contentOf(raw, rows));
	}

	/** Ends a file of a folder, which holds the last `rows` records. */
	endFile(rows: number): void {
		const columns = this.#tallies.map((tally, place) => ({ place, ...tally.takeCounts() }));
		this.files.push({ rows, columns: columns.filter(({ missing, outside }) => missing + outside > 0) });
	}

	part(): RecordsPart {
		const tallies = this.#tallies.map((tally) => tally.part());
		const seen = this.#seen.map(({ count }) => count);
		return {
			rows: this.#rows,
			content: this.#content,
			tallies,
			seen,
			nonRecords: this.#nonRecords.part(),
			files: this.files,
		};
	}

	/** Adds the survey of the next records. */
	merge({ rows, content, tallies, seen, nonRecords, files }: RecordsPart): void {
		this.files.push(...files);
		this.#nonRecords.merge(nonRecords, this.#rows);
		for (const [i, tally] of this.#tallies.entries()) tally.merge(tallies[i]!, this.#rows);
		for (const [i, own] of this.#seen.entries()) own.count += seen[i]!;
		this.#rows += rows;
		this.#content = addDigests(this.#content, content);
	}

	get #tallies(): Tally[] {
		return [...this.#features.map(({ tally }) => tally), ...(this.#label ? [this.#label] : [])];
	}

	/** The digest of the records, which does not depend on their order. */
	get content(): number {
		return this.#content;
	}

	/** @param names the source's feature names, for a positional schema */
	async summary(names: readonly string[], texts: SourceTexts | undefined): Promise<DataSummary> {
		const nonRecords = await this.#nonRecords.finish(texts);
		const { label } = this.#description;
		const placesOf = await placeNamer(
			[
				...this.#tallies.flatMap((tally) => FINDINGS.map((finding) => tally[finding])),
				...Object.values(nonRecords),
			],
			texts?.linesOf,
		);
		const columns = this.#features.map(({ column, tally }, place) =>
			summaryOf(names[place] ?? column.name, column.kind, tally, placesOf),
		);
		if (this.#label !== undefined && label.kind !== "none")
			columns.push(summaryOf(label.column, "label", this.#label, placesOf));
		const unseenClasses = this.#seen.filter(({ count }) => count === 0).map(({ name }) => name);
		const found = this.#nonRecords.describe(nonRecords, placesOf);
		const likelyCodes = this.#findCodes(columns);
		const summary = {
			rows: this.#rows,
			columns,
			unseenClasses,
			...(found.length > 0 && { nonRecords: found }),
			...(likelyCodes.length > 0 && { likelyCodes }),
		};
		const guessed = this.#features.filter(({ tally }) => tally.shortYears > 0);
		const warnings = guessed.flatMap(({ column }) => (isDated(column) ? centuryWarning(column) : []));
		return withWarnings(summary, warnings);
	}

	#findCodes(columns: readonly ColumnSummary[]) {
		const { features, label } = this.#description;
		// Pixels and other positional features have no codes.
		if ("count" in features) return [];
		return this.#tallies.flatMap(({ codeSearch: { codes } }, place) => {
			const { name, kind } = columns[place]!;
			const isNumber = (kind === "label" ? label.kind : kind) === "number";
			return isNumber && codes ? { name, codes } : [];
		});
	}
}

function centuryWarning({ name, bounds: [first, last] }: DatedColumn): string {
	return `Column "${name}" has two-digit years, which are read as dates within its bounds, ${first} to ${last}. A date outside these bounds is assigned to the wrong century. If there are such dates, export the years with four digits.`;
}

function boundsOf(column: FeatureColumn): readonly [number, number] | undefined {
	if (column.kind === "number") return column.bounds;
	// With `codes`, a value outside the list is no finding.
	if (column.kind === "category" && column.codes) return [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
	if (!isDated(column)) return undefined;
	const [first, last] = dayBounds(column);
	return [first, column.kind === "timestamp" ? last + 23 / 24 : last];
}

function summaryOf(
	name: string,
	kind: ColumnSummary["kind"],
	tally: Tally,
	placesOf: (records: RecordTally) => string,
): ColumnSummary {
	const { missing, unreadable, outside, below, flattened } = tally;
	const [firstUnreadable] = unreadable.first;
	const found = FINDINGS.filter((finding) => tally[finding].count > 0);
	const where = Object.fromEntries(found.map((finding) => [finding, placesOf(tally[finding])]));
	return {
		name,
		kind,
		missing: missing.count,
		unreadable: unreadable.count,
		...(firstUnreadable === undefined ? {} : { firstUnreadable }),
		outside: outside.count,
		...(below === undefined ? {} : { below }),
		...Object.fromEntries(
			CHANGES.flatMap((change) => (tally[change].count > 0 ? [[change, tally[change].count]] : [])),
		),
		flattened,
		...(found.length === 0 ? {} : { where }),
	};
}

/** Returns signs of a wrong schema or unit, which would go unnoticed in a trained model. */
export function doubtful({ rows, columns }: Pick<DataSummary, "rows" | "columns">): readonly string[] {
	return columns.flatMap(({ name, kind, missing, unreadable, outside, flattened }) => {
		if (kind === "yes-no") return [];
		const present = rows - missing - unreadable;
		if (present > 0 && outside === present)
			return [
				kind === "category"
					? `none of the values of "${name}" is in its public list`
					: `all values of "${name}" are outside its public bounds`,
			];
		return flattened ? [`the public bounds make all values of "${name}" the same`] : [];
	});
}

/**
 * Reads a file that has no schema, for its header, size and exact histograms. The results are for the
 * operator only.
 */

import { AlthingError } from "#crypto/error.ts";
import { positionalName } from "#src/data/columnOrder.ts";
import type { SourceTexts } from "#src/data/columns.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import type { ColumnFormat, DecidedFormats, StatedFormats } from "#src/data/features/columnFormat.ts";
import { DEFAULT_TIME_UNIT } from "#src/data/features/durations.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import type { EarlierFormat } from "#src/data/formats/decideFormats.ts";
import { type ColumnReader, readColumns, readWithFormats } from "#src/data/formats/readWithFormats.ts";
import type { FormatColumn } from "#src/data/formats/statedFormats.ts";
import { isIdentifierName } from "#src/data/identifierNames.ts";
import { roundedCount } from "#src/data/roundedCount.ts";
import type { FileFormat } from "../../api/data/fileFormat.ts";
import { hasClearHeader } from "../describing/clearHeader.ts";
import { dateFormOf } from "../describing/richColumns.ts";
import {
	durationsIn,
	type NamedFile,
	UNDESCRIBED_READING,
	type Undescribed,
	undescribed,
	withTexts,
} from "../describing/undescribed.ts";
import { durationNotice } from "../sources/durationUnits.ts";
import { fileFormatsOf } from "../sources/fileFormats.ts";
import { textFormatsOf } from "../sources/location.ts";
import { pointConventionOf } from "../sources/sourceFormats.ts";
import { ColumnTally } from "./columnTally.ts";
import type { MeasuringPlan } from "./measuringPlan.ts";
import { oneRowOfEach } from "./personRows.ts";

export interface FileTallies {
	/** The number of rows that were tallied: all of them, or one of each person. */
	readonly rows: number;
	/** The histogram of each undeclared column, except those named like identifiers. */
	readonly columns: ReadonlyMap<string, ColumnTally>;
	/** The number of rows in the file. Registration validates them all, and so do the next three. */
	readonly allRows: number;
	/** The histogram of an undeclared label. */
	readonly wholeLabel: ColumnTally | undefined;
	/** The number of rows whose label is missing. */
	readonly missingLabels: number;
	/** For each column with declared bounds or values, the number of cells that hold such a value. */
	readonly readable: ReadonlyMap<string, number>;
	/** Those of these columns that have a cell which is not missing. */
	readonly filled: ReadonlySet<string>;
	/** The columns that are declared as dates, although some of their cells have a time of day. */
	readonly timedDates: ReadonlySet<string>;
	/** The formats that registration needs to read the cells the same way. */
	readonly formats: DecidedFormats;
	/** The columns of durations, which are tallied in days. */
	readonly durations: readonly string[];
	readonly warnings: readonly string[];
}

export interface UndescribedFile {
	readonly header: readonly string[];
	/** Whether the header could be a record. Its owner must then confirm it, because column names are public. */
	readonly isHeaderDoubtful: boolean;
	/** The distinct formats of its text files. */
	readonly fileFormats: readonly FileFormat[];
	/** The columns that some file of a folder lacks. */
	readonly partial: readonly string[];
	/** The JSON keys that so few records or persons fill that their names could reveal them. */
	readonly rare: readonly string[];
	/** The number of records, or of persons, rounded up to two digits. */
	readonly publicRows: number;
	/** Reads all records. Memory is bounded, except for two bytes per record for each integer column. */
	tally(plan: MeasuringPlan): Promise<FileTallies>;
}

/**
 * Opens a file or folder for the duration of `use`.
 * @param file with `person`, the tallies count one row of each person, drawn at random. `found` spares a pass
 * @throws AlthingError `data.*` if the file cannot be read
 */
export async function withUndescribedFile<T>(
	file: NamedFile &
		Partial<Pick<OpenedFile, "person" | "earlier">> & { readonly found?: Undescribed | undefined },
	stated: StatedFormats,
	use: (file: UndescribedFile) => Promise<T>,
): Promise<T> {
	const { earlier, found: inspected, ...named } = file;
	const found = inspected ?? (await undescribed({ ...named, stated }, UNDESCRIBED_READING));
	return withTexts({ ...found, stated }, UNDESCRIBED_READING, async (texts, source) =>
		use(await tallier({ ...found, texts, source, stated, person: file.person, earlier, given: file.given })),
	);
}

interface OpenedFile extends Undescribed, Pick<NamedFile, "given"> {
	readonly texts: SourceTexts;
	/** The name in messages. */
	readonly source: string;
	readonly stated: StatedFormats;
	readonly person: string | undefined;
	/** The formats of an earlier registration of the file. */
	readonly earlier: readonly EarlierFormat[] | undefined;
}

async function tallier(file: OpenedFile): Promise<UndescribedFile> {
	const { texts, source, stated, location, partial, records: allRows } = file;
	const [format] = textFormatsOf(location);

	const drawn =
		file.person === undefined ? undefined : await oneRowOfEach(source, texts, file.person, allRows);
	const selectDrawn = (cells: readonly string[], first: number) =>
		drawn === undefined ? cells : cells.filter((_, row) => drawn.isDrawn[first + row] === 1);
	const rows = drawn?.persons ?? allRows;
	const publicRows = roundedCount(rows);
	const header = texts.columns.map(({ name }) => name);
	// JSON has no header: the records decide which keys there are, and the first ones decide their order.
	const isJson = (location.kind === "folder" ? location.files[0]! : location).kind === "json";
	if (isJson) header.sort();
	const rare = isJson ? await rareColumns(texts, rows, drawn?.personOf) : [];
	// Unnamed columns at the end are listed whether or not a record fills them.
	for (let place = header.length; place < (format?.cells ?? 0); place++)
		header.push(format!.header === "none" ? positionalName(place) : `column ${place + 1}`);

	const isDetected =
		format !== undefined &&
		format.header !== "none" &&
		!format.sheet?.statistics &&
		file.given?.line === undefined;
	const isHeaderDoubtful = isDetected && !(await hasClearHeader(texts, file.given?.columns ?? []));

	const tally = async (plan: MeasuringPlan): Promise<FileTallies> => {
		if (plan.person !== file.person)
			throw new AlthingError(
				"data.no_person",
				"The file and the plan for measuring its columns name different person columns.",
			);
		const columns = new Map<string, ColumnTally>();
		const readable = new Map<string, number>();
		const filled = new Set<string>();
		const timedDates = new Set<string>();
		const spellings = new Set<string>();
		const bounded = new Set(plan.columns.flatMap(({ name, findsBounds }) => (findsBounds ? name : [])));
		let everyLabel: ColumnTally | undefined;
		let missingLabels = 0;

		const startUndeclared = (name: string, format: ColumnFormat): ColumnReader => {
			const isLabel = name === plan.label;
			const options = { format, publicRows, asValues: isLabel || !bounded.has(name) };
			const repeatFloor = plan.maxCodeColumns > 0 && !isLabel ? plan.repeatFloor : undefined;
			const column = new ColumnTally({ ...options, repeatFloor });
			const whole = isLabel && drawn !== undefined ? new ColumnTally(options) : undefined;
			if (isLabel) everyLabel = whole ?? column;
			columns.set(name, column);
			return (cells, first) => {
				if (isLabel) for (const cell of cells) if (spellings.size <= MAX_SPELLINGS) spellings.add(cell);
				column.addAll(selectDrawn(cells, first));
				whole?.addAll(cells);
			};
		};
		const startReader = (name: string, format: ColumnFormat | undefined): ColumnReader => {
			const declared = plan.declared.get(name);
			if (declared === undefined || declared.kind === "ignored") return startUndeclared(name, format ?? {});
			const codeOfCell = codeOf({ ...declared, name }, format);
			readable.set(name, 0);
			filled.delete(name);
			timedDates.delete(name);
			if (name === plan.label) missingLabels = 0;
			const read = (cell: string) => {
				const code = codeOfCell(cell);
				const isReadable = declared.kind === "category" ? code >= 0 : Number.isFinite(code);
				if (isReadable) readable.set(name, readable.get(name)! + 1);
				if (!Number.isNaN(code)) filled.add(name);
				const mayBeTimed =
					declared.kind === "date" && isReadable && cell.includes(":") && !timedDates.has(name);
				if (mayBeTimed && dateFormOf(normalText(cell), format?.dateFormat) === "moment") timedDates.add(name);
				if (name === plan.label && Number.isNaN(code)) missingLabels++;
			};
			return (cells) => cells.forEach(read);
		};

		const planned = new Set(plan.header);
		const asked = texts.columns.flatMap(
			({ name }, place) => (planned.has(name) && formatColumn(plan, name, place)) || [],
		);
		// The results keep the order of the header, and its unnamed columns that no record fills.
		for (const name of plan.header) if (formatColumn(plan, name, 0)) startReader(name, undefined);
		const pointConvention = pointConventionOf(location);
		const { toRestate, warnings } = await readWithFormats(
			{ source, texts, earlier: file.earlier, columns: asked, stated, pointConvention },
			startReader,
		);
		requireOneSpelling(source, plan.label, spellings);

		const measured = new Set(plan.columns.map(({ name }) => name));
		const again = asked.flatMap(({ name, place }): [number, ColumnReader][] => {
			const read = measured.has(name) ? columns.get(name)!.secondPass() : undefined;
			return read === undefined ? [] : [[place, (cells, first) => selectDrawn(cells, first).forEach(read)]];
		});
		await readColumns(texts, new Map(again));

		const isRead = (name: string) => columns.has(name) || readable.has(name);
		const ofColumns = texts.columns.flatMap(({ name, warning }) => (isRead(name) && warning) || []);
		const durations = durationsIn(texts.columns).filter(isRead);
		return {
			rows,
			columns,
			allRows,
			wholeLabel: everyLabel,
			missingLabels: everyLabel?.kinds.missing ?? missingLabels,
			readable,
			filled,
			timedDates,
			formats: toRestate,
			durations,
			warnings: [
				...file.warnings,
				...ofColumns,
				...warnings,
				...durations.map((name) => durationNotice(name, DEFAULT_TIME_UNIT)),
			],
		};
	};
	return { header, isHeaderDoubtful, fileFormats: fileFormatsOf(location), partial, rare, publicRows, tally };
}

/** The records or persons that must fill a JSON key, unless the operator names it. */
export const MIN_KEY_ROWS = 20;

/** @param personOf for each row, its person's number */
async function rareColumns(texts: SourceTexts, units: number, personOf?: Uint32Array): Promise<string[]> {
	const needed = Math.min(MIN_KEY_ROWS, units);
	const fillers = texts.columns.map(() => new Set<number>());
	let first = 0;
	for await (const chunk of texts.chunks([...fillers.keys()])) {
		for (const [place, found] of fillers.entries())
			for (const [row, cell] of chunk[place]!.entries())
				if (cell !== "" && found.size < needed) found.add(personOf?.[first + row] ?? first + row);
		first += chunk[0]!.length;
	}
	return texts.columns.filter((_, place) => fillers[place]!.size < needed).map(({ name }) => name);
}

/** A label with more distinct cells is no yes-no column. */
const MAX_SPELLINGS = 16;

/** `0` and `false` would be two classes, as when pandas has given one month's file another type. */
function requireOneSpelling(source: string, label: string | undefined, cells: ReadonlySet<string>): void {
	const answerOf = codeOf({ name: "", kind: "yes-no" });
	const answers = [...cells].filter((cell) => !Number.isNaN(answerOf(cell)));
	const hasDigits = answers.map((cell) => /\d/.test(cell));
	if (!answers.every((cell) => Number.isFinite(answerOf(cell))) || new Set(hasDigits).size < 2) return;
	throw new AlthingError(
		"data.unknown_label",
		`${source}: label "${label}" is written both as 0 or 1 and in words, such as true or false. Write it in one way, or pass a --schema, and a --mapping for the other spelling.`,
		{ source },
	);
}

/** Returns undefined for an omitted column. */
function formatColumn(
	{ declared, label }: MeasuringPlan,
	name: string,
	place: number,
): FormatColumn | undefined {
	const known = declared.get(name);
	// No schema gets an identifier, and its cells are the slowest to count because none repeats.
	if (known === undefined)
		return name !== label && isIdentifierName(name) ? undefined : { place, name, as: undefined };
	if (known.kind === "ignored") return undefined;
	return {
		place,
		name,
		as: {
			...known,
			name,
			...(known.kind === "category" || isEmbedded(known) ? {} : { unreadable: "missing" }),
		},
	};
}

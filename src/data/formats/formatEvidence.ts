/** Collects evidence from a column's cells about its decimal mark or date order. */
import {
	ANY_DATE,
	ANY_NUMBER,
	isMissingWord,
	missingCodesOf,
	missingCodeTest,
} from "../features/cellCodes.ts";
import type { ColumnFormat } from "../features/columnFormat.ts";
import { DATE_ORDERS, type DateParts, dateParts, dayWithin } from "../features/dateTexts.ts";
import { dayBounds, type FeatureColumn } from "../features/featureColumns.ts";
import { DECIMAL_MARKS, numberIn } from "../features/numberTexts.ts";
import { normalText } from "../features/text.ts";
import { RecordTally, type Tallied } from "../recordTally.ts";
import { ANY_FRACTION, ANY_WHOLE } from "./standIns.ts";

/** The evidence of some consecutive records, as plain data. */
export interface EvidencePart extends Pick<FormatEvidence, "values" | "valuesWithoutFormat" | "texts"> {
	readonly tallies: readonly (Tallied & Partial<Pick<Testimony, "persons">>)[];
	readonly differences: readonly number[];
	readonly isPlain?: NumberEvidence["isPlain"];
}

/** More persons than this are not told apart. Even a thousand with stray cells are then outweighed. */
const MAX_PERSONS = 10_000;

/** Returns an identifier of a record's person. */
export type PersonFinder = (record: number) => string;

/** Records that can decide a format. All rows of a person weigh as one, because epsilon covers them together. */
export class Testimony extends RecordTally {
	readonly persons = new Set<string>();
	readonly #personOf: PersonFinder | undefined;

	constructor(personOf: PersonFinder | undefined) {
		super();
		this.#personOf = personOf;
	}

	/** The number of persons, or of records if the source names no person. */
	get weight(): number {
		return this.persons.size || this.count;
	}

	override add(record: number): void {
		super.add(record);
		if (this.#personOf !== undefined && this.persons.size < MAX_PERSONS)
			this.persons.add(this.#personOf(record));
	}

	override merge(part: EvidencePart["tallies"][number], before: number): void {
		super.merge(part, before);
		for (const person of part.persons ?? []) if (this.persons.size < MAX_PERSONS) this.persons.add(person);
	}
}

/** Each format is an index into {@link DECIMAL_MARKS} or {@link DATE_ORDERS}. The first is the conventional one. */
export abstract class FormatEvidence {
	/** For each format, the records that rule it out: it cannot read them, and another format can. */
	readonly against: readonly Testimony[];
	/** Records that two formats read differently. */
	readonly ambiguous = new RecordTally();
	/**
	 * The ambiguous records that no convention resolves: 1,234 and 03/04/1980, but not 1.234 and 03.04.1980.
	 */
	readonly open: Testimony;
	/** For each format, the records whose value differs from their value without a format. */
	readonly changedBy: readonly RecordTally[];
	/**
	 * The number of records that some format can read, that can also be read without a format, and that hold
	 * other text.
	 */
	values = 0;
	valuesWithoutFormat = 0;
	texts = 0;
	/** Whether the stand-ins of standIns.ts provide as much evidence as the cells that they replace. */
	takesStandIns = false;
	/** For each format, a bit for each format that reads some record differently. */
	readonly #differences: number[];

	constructor(formats: number, personOf: PersonFinder | undefined) {
		this.against = Array.from({ length: formats }, () => new Testimony(personOf));
		this.open = new Testimony(personOf);
		this.changedBy = Array.from({ length: formats }, () => new RecordTally());
		this.#differences = new Array<number>(formats).fill(0);
	}

	/** Whether a convention settles some of the ambiguous records. */
	get hasConventional(): boolean {
		return this.ambiguous.count > this.open.count;
	}

	/** @param record from 1 */
	abstract add(cell: string, record: number): void;

	/** Whether two formats read some record as different values. */
	differ(one: number, other: number): boolean {
		return ((this.#differences[one]! >> other) & 1) === 1;
	}

	part(): EvidencePart {
		const { values, valuesWithoutFormat, texts } = this;
		return { values, valuesWithoutFormat, texts, tallies: this.tallies(), differences: this.#differences };
	}

	/** Adds the evidence of the records that follow the first `before`. */
	merge(part: EvidencePart, before: number): void {
		this.values += part.values;
		this.valuesWithoutFormat += part.valuesWithoutFormat;
		this.texts += part.texts;
		for (const [i, tally] of this.tallies().entries()) tally.merge(part.tallies[i]!, before);
		for (const [format, bits] of part.differences.entries()) this.#differences[format]! |= bits;
	}

	protected tallies(): RecordTally[] {
		return [...this.against, ...this.changedBy, this.ambiguous, this.open];
	}

	/** Counts a value that needs no format. */
	protected countValue(): void {
		this.values++;
		this.valuesWithoutFormat++;
	}

	/** @param values the value of one non-missing cell under each format */
	protected count(
		values: readonly (number | undefined)[],
		withoutFormat: number | undefined,
		record: number,
	): void {
		if (values.every((value) => value === undefined)) {
			this.texts++;
			return;
		}
		if (withoutFormat === undefined) this.values++;
		else this.countValue();
		let isAmbiguous = false;
		for (const [format, value] of values.entries()) {
			if (value === undefined) this.against[format]!.add(record);
			if (value !== withoutFormat) this.changedBy[format]!.add(record);
			for (const [other, otherValue] of values.entries()) {
				if (value === undefined || otherValue === undefined || value === otherValue) continue;
				this.#differences[format]! |= 1 << other;
				isAmbiguous = true;
			}
		}
		if (!isAmbiguous) return;
		this.ambiguous.add(record);
		if (withoutFormat === undefined) this.open.add(record);
	}
}

const WHOLE = /^-?\d{1,18}$/;
/** Matches the most common non-integer cells, in which the point cannot be a digit separator. */
const POINT_FRACTION = /^-?(?:0\.\d+|\d{1,18}\.(?:\d\d?|\d{4,}))$/;
const PLAIN = {
	point: /^-?\d{1,18}(?:\.\d+)?(?:[eE][+-]?[01]?\d)?$/,
	comma: /^-?\d{1,18}(?:,\d+)?(?:[eE][+-]?[01]?\d)?$/,
};

export class NumberEvidence extends FormatEvidence {
	/**
	 * For each decimal mark, whether every cell is empty or a number that any parser reads the same way with
	 * that mark.
	 */
	readonly isPlain = { point: true, comma: true };
	readonly #isCode: ReturnType<typeof missingCodeTest> | undefined;

	constructor(column: FeatureColumn = ANY_NUMBER, format: ColumnFormat = {}, personOf?: PersonFinder) {
		super(DECIMAL_MARKS.length, personOf);
		if (missingCodesOf(column, format).length > 0) this.#isCode = missingCodeTest(column, format);
		else this.takesStandIns = true;
	}

	add(cell: string, record: number): void {
		if (cell === "") return;
		if (cell === ANY_WHOLE || (cell !== ANY_FRACTION && WHOLE.test(cell))) this.countValue();
		else if (this.takesStandIns && (cell === ANY_FRACTION || POINT_FRACTION.test(cell))) {
			this.countValue();
			this.isPlain.comma = false;
			this.against[1]!.add(record);
		} else this.#addOther(cell, record);
	}

	override part(): EvidencePart {
		return { ...super.part(), isPlain: this.isPlain };
	}

	override merge(part: EvidencePart, before: number): void {
		super.merge(part, before);
		for (const mark of DECIMAL_MARKS) this.isPlain[mark] &&= part.isPlain![mark];
	}

	#addOther(cell: string, record: number): void {
		this.isPlain.point &&= PLAIN.point.test(cell);
		this.isPlain.comma &&= PLAIN.comma.test(cell);
		const text = normalText(cell);
		if (isMissingWord(text)) return;
		const values = DECIMAL_MARKS.map((mark) => numberIn(text, mark));
		const [withPoint, withComma] = values;
		const hasComma = text.includes(",");
		if (this.#isCode?.(text, withPoint) && this.#isCode(text, withComma)) {
			// A code that is listed with a comma matches by its text, which a parsed number has lost.
			this.isPlain.comma &&= !hasComma;
		} else this.count(values, hasComma ? undefined : withPoint, record);
	}
}

const ISO_DATE = /^\d{4}-/;
/** A date that needs an order and no bounds. */
const WITH_SEPARATORS = /^\d\d?[./-]\d\d?[./-]\d{4}/;
/** The minimum length of a date that includes its century. */
const SHORTEST_DATE = 8;

export class DateEvidence extends FormatEvidence {
	/**
	 * For each order, the records with a two-digit year that the bounds do not resolve to exactly one century.
	 */
	readonly withoutCentury = DATE_ORDERS.map(() => new RecordTally());
	readonly #bounds: readonly [number, number] | undefined;
	readonly #isCode: ReturnType<typeof missingCodeTest>;

	/**
	 * @param column undefined for a column without a schema, where two-digit years and eight-digit numbers are
	 *   not read as dates
	 */
	constructor(
		column: Extract<FeatureColumn, { kind: "date" }> | undefined,
		format: ColumnFormat,
		personOf?: PersonFinder,
	) {
		super(DATE_ORDERS.length, personOf);
		this.#bounds = column && dayBounds(column);
		this.#isCode = missingCodeTest(column ?? ANY_DATE, format);
	}

	add(cell: string, record: number): void {
		const text = cell.trim();
		if (isMissingWord(text) || this.#isCode(text, undefined)) return;
		if (ISO_DATE.test(text)) this.countValue();
		else if (this.#bounds !== undefined || WITH_SEPARATORS.test(text)) this.#addOrdered(text, record);
		else if (text.length >= SHORTEST_DATE && dateParts(text)?.hasCentury) this.countValue();
		else this.texts++;
	}

	protected override tallies(): RecordTally[] {
		return [...super.tallies(), ...this.withoutCentury];
	}

	#addOrdered(text: string, record: number): void {
		const bounds = this.#bounds;
		const readings = DATE_ORDERS.map((order) => dateParts(text, order));
		for (const [order, parts] of readings.entries())
			if (bounds !== undefined && parts?.hasCentury === false && dayWithin(parts, bounds) === undefined)
				this.withoutCentury[order]!.add(record);
		this.count(readings.map(digitsOf), digitsOf(dateParts(text)), record);
	}
}

function digitsOf(parts: DateParts | undefined): number | undefined {
	return parts && (parts.year * 100 + parts.month) * 100 + parts.day;
}

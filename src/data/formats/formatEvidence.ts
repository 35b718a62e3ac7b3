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
import { type DatedColumn, dayBounds, type FeatureColumn } from "../features/featureColumns.ts";
import { DECIMAL_MARKS, numberIn } from "../features/numberTexts.ts";
import { halfWidth, normalText } from "../features/text.ts";
import { withoutTimeComma } from "../features/timestamps.ts";
import { RecordTally, type Tallied } from "../recordTally.ts";
import { ANY_FRACTION, ANY_GROUPED, ANY_WHOLE } from "./standIns.ts";

/** The evidence of some consecutive records, as plain data. */
export interface EvidencePart extends Pick<FormatEvidence, "values" | "texts"> {
	readonly tallies: readonly Tallied[];
	readonly differences: readonly number[];
	readonly isPlain?: NumberEvidence["isPlain"];
}

/** What a cell counts as, in bits: one for each of its evidence's tallies, and the following. */
type Finding = number;
const [VALUE, TEXT] = [2 ** 20, 2 ** 21];
/** The number of all records with each bit of a finding. */
export type Totals = Map<Finding, number>;
/** Longer cells seldom repeat, and may be slices that keep a whole chunk alive. */
const MAX_REMEMBERED_LENGTH = 12;

/** Each format is an index into {@link DECIMAL_MARKS} or {@link DATE_ORDERS}. The first is the conventional one. */
export abstract class FormatEvidence {
	/** For each format, the records that rule it out: it cannot read them, and another format can. */
	readonly against: readonly RecordTally[];
	/** Records that two formats read differently. */
	readonly ambiguous = new RecordTally();
	/**
	 * The ambiguous records that no convention resolves: 1,234 and 03/04/1980, but not 1.234 and 03.04.1980.
	 */
	readonly open = new RecordTally();
	/** The number of records that some format can read, and of those that hold other text. */
	values = 0;
	texts = 0;
	/** Whether the stand-ins of standIns.ts provide as much evidence as the cells that they replace. */
	takesStandIns = false;
	/** The number of distinct cells whose finding is kept, so that they are parsed once. */
	maxRemembered = 0;
	readonly #remembered = new Map<string, Finding>();
	#tallies: readonly RecordTally[] | undefined;
	/** For each format, a bit for each format that reads some record differently. */
	readonly #differences: number[];

	constructor(formats: number) {
		this.against = Array.from({ length: formats }, () => new RecordTally());
		this.#differences = new Array<number>(formats).fill(0);
	}

	/** Whether a convention settles some of the ambiguous records. */
	get hasConventional(): boolean {
		return this.ambiguous.count > this.open.count;
	}

	/** @param record from 1 */
	add(cell: string, record: number): void {
		const finding = this.findingOf(cell);
		if (finding & VALUE) this.values++;
		if (finding & TEXT) this.texts++;
		for (let bits = finding & (VALUE - 1); bits !== 0; bits &= bits - 1)
			this.#tallies![31 - Math.clz32(bits & -bits)]!.add(record);
	}

	/** Counts `rows` records with this cell in `totals`, apart from the evidence. */
	addGroup(totals: Totals, cell: string, rows: number): void {
		const finding = this.judge(cell);
		for (let bit = 0; finding >> bit !== 0; bit++)
			if ((finding >> bit) & 1) totals.set(1 << bit, (totals.get(1 << bit) ?? 0) + rows);
	}

	/** Whether further records can only raise counts: every tally has its first records. */
	needsOnlyCounts(totals: Totals): boolean {
		return this.tallies().every(
			({ count, first }, i) => count === (totals.get(1 << i) ?? 0) || count > first.length,
		);
	}

	takeCounts(totals: Totals): void {
		for (const [i, tally] of this.tallies().entries()) tally.count = totals.get(1 << i) ?? 0;
		this.values = totals.get(VALUE) ?? 0;
		this.texts = totals.get(TEXT) ?? 0;
	}

	/** Whether two formats read some record as different values. */
	differ(one: number, other: number): boolean {
		return ((this.#differences[one]! >> other) & 1) === 1;
	}

	part(): EvidencePart {
		const { values, texts } = this;
		return { values, texts, tallies: this.tallies(), differences: this.#differences };
	}

	/** Adds the evidence of the records that follow the first `before`. */
	merge(part: EvidencePart, before: number): void {
		this.values += part.values;
		this.texts += part.texts;
		for (const [i, tally] of this.tallies().entries()) tally.merge(part.tallies[i]!, before);
		for (const [format, bits] of part.differences.entries()) this.#differences[format]! |= bits;
	}

	protected tallies(): RecordTally[] {
		return [...this.against, this.ambiguous, this.open];
	}

	/** A repeated cell may only have the same effects again. */
	protected abstract judge(cell: string): Finding;

	protected findingOf(cell: string): Finding {
		if (cell.length > MAX_REMEMBERED_LENGTH) return this.judge(cell);
		const known = this.#remembered.get(cell);
		if (known !== undefined) return known;
		const finding = this.judge(cell);
		if (this.#remembered.size < this.maxRemembered) this.#remembered.set(cell, finding);
		return finding;
	}

	protected bitOf(tally: RecordTally): Finding {
		this.#tallies ??= this.tallies();
		return 1 << this.#tallies.indexOf(tally);
	}

	/** @param values the value of one non-missing cell under each format */
	protected compare(values: readonly (number | undefined)[], withoutFormat: number | undefined): Finding {
		if (values.every((value) => value === undefined)) return TEXT;
		let finding = VALUE;
		for (const [format, value] of values.entries()) {
			if (value === undefined) finding |= this.bitOf(this.against[format]!);
			for (const [other, otherValue] of values.entries()) {
				if (value === undefined || otherValue === undefined || value === otherValue) continue;
				this.#differences[format]! |= 1 << other;
				finding |= this.bitOf(this.ambiguous) | (withoutFormat === undefined ? this.bitOf(this.open) : 0);
			}
		}
		return finding;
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
	#ofFraction: Finding | undefined;
	#ofGrouped: Finding | undefined;
	readonly #isCode: ReturnType<typeof missingCodeTest> | undefined;

	constructor(column: FeatureColumn = ANY_NUMBER, format: ColumnFormat = {}) {
		super(DECIMAL_MARKS.length);
		if (missingCodesOf(column, format).length > 0) this.#isCode = missingCodeTest(column, format);
		else this.takesStandIns = true;
	}

	protected override findingOf(cell: string): Finding {
		if (cell === ANY_WHOLE) return VALUE;
		if (cell === ANY_GROUPED) {
			this.#ofGrouped ??= this.judge(cell);
			return this.#ofGrouped;
		}
		if (cell !== ANY_FRACTION) return super.findingOf(cell);
		this.#ofFraction ??= this.judge(cell);
		return this.#ofFraction;
	}

	protected judge(cell: string): Finding {
		if (cell === "") return 0;
		const text = halfWidth(cell);
		if (text !== cell) Object.assign(this.isPlain, { point: false, comma: false });
		if (WHOLE.test(text)) return VALUE;
		if (!this.takesStandIns || !POINT_FRACTION.test(text)) return this.#judgeOther(cell);
		this.isPlain.comma = false;
		return VALUE | this.bitOf(this.against[1]!);
	}

	override part(): EvidencePart {
		return { ...super.part(), isPlain: this.isPlain };
	}

	override merge(part: EvidencePart, before: number): void {
		super.merge(part, before);
		for (const mark of DECIMAL_MARKS) this.isPlain[mark] &&= part.isPlain![mark];
	}

	#judgeOther(cell: string): Finding {
		this.isPlain.point &&= PLAIN.point.test(cell);
		this.isPlain.comma &&= PLAIN.comma.test(cell);
		const text = normalText(cell);
		if (isMissingWord(text)) return 0;
		const values = DECIMAL_MARKS.map((mark) => numberIn(text, mark));
		const [withPoint, withComma] = values;
		const hasComma = halfWidth(text).includes(",");
		if (!this.#isCode?.(text, withPoint) || !this.#isCode(text, withComma))
			return this.compare(values, hasComma ? undefined : withPoint);
		// A code that is listed with a comma matches by its text, which a parsed number has lost.
		this.isPlain.comma &&= !hasComma;
		return 0;
	}
}

const ISO_DATE = /^\d{4}-/;
/** A date that needs an order and no bounds. */
const WITH_SEPARATORS = /^\d\d?[./-]\d\d?[./-]\d{4}/;
const BEFORE_TIME = /^\d\d?[./-]\d\d?[./-]\d{2,4}(?= )/;
/** The minimum length of a date that includes its century. */
const SHORTEST_DATE = 8;

export class DateEvidence extends FormatEvidence {
	/**
	 * For each order, the records with a two-digit year that the bounds do not resolve to exactly one century.
	 */
	readonly withoutCentury = DATE_ORDERS.map(() => new RecordTally());
	readonly #bounds: readonly [number, number] | undefined;
	readonly #isTimestamp: boolean;
	readonly #isCode: ReturnType<typeof missingCodeTest>;

	/**
	 * @param column undefined for a column without a schema, where two-digit years and eight-digit numbers are
	 *   not read as dates
	 */
	constructor(column: DatedColumn | undefined, format: ColumnFormat) {
		super(DATE_ORDERS.length);
		this.#bounds = column && dayBounds(column);
		this.#isTimestamp = column?.kind === "timestamp";
		this.#isCode = missingCodeTest(column ?? ANY_DATE, format);
		this.takesStandIns = column === undefined && missingCodesOf(ANY_DATE, format).length === 0;
	}

	protected override findingOf(cell: string): Finding {
		const isStandIn = cell === ANY_WHOLE || cell === ANY_FRACTION || cell === ANY_GROUPED;
		return isStandIn && this.takesStandIns ? TEXT : super.findingOf(cell);
	}

	protected judge(cell: string): Finding {
		const written = cell.trim();
		if (isMissingWord(written) || this.#isCode(written, undefined)) return 0;
		const text = halfWidth(this.#isTimestamp ? withoutTimeComma(written) : written);
		if (ISO_DATE.test(text)) return VALUE;
		if (this.#bounds !== undefined || WITH_SEPARATORS.test(text)) return this.#judgeOrdered(text);
		return text.length >= SHORTEST_DATE && dateParts(text)?.hasCentury ? VALUE : TEXT;
	}

	protected override tallies(): RecordTally[] {
		return [...super.tallies(), ...this.withoutCentury];
	}

	#judgeOrdered(text: string): Finding {
		// A time says nothing about the order, and without it the cell repeats.
		const date = BEFORE_TIME.exec(text)?.[0];
		if (date !== undefined && !this.#isCode(date, undefined)) return this.findingOf(date);

		let finding = 0;
		const bounds = this.#bounds;
		const readings = DATE_ORDERS.map((order) => dateParts(text, order));
		for (const [order, parts] of readings.entries())
			if (bounds !== undefined && parts?.hasCentury === false && dayWithin(parts, bounds) === undefined)
				finding |= this.bitOf(this.withoutCentury[order]!);
		return finding | this.compare(readings.map(digitsOf), digitsOf(dateParts(text)));
	}
}

function digitsOf(parts: DateParts | undefined): number | undefined {
	return parts && (parts.year * 100 + parts.month) * 100 + parts.day;
}

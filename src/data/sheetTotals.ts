/**
 * Recognizes the rows that a worksheet marks as totals: those of its tables, and those whose formulas aggregate other
 * rows of their own column. Only a row's own cells and the tables' definitions decide, so no record changes how
 * another is read.
 */

/** The attributes of a `table` element (ECMA-376, part 1, 18.5.1.2). */
export type TableDefinition = Readonly<Partial<Record<"ref" | "displayName" | "totalsRowCount", string>>>;

interface Formula {
	/** Without the equals sign. Empty in all cells but the first of a shared formula. */
	readonly text: string;
	readonly sharedIndex?: string | undefined;
}

/** Rows count from 1 and columns from 0. */
interface Area {
	readonly top: number;
	readonly bottom: number;
	readonly left: number;
	readonly right: number;
}

/** A formula that does nothing but aggregate. */
interface Aggregate {
	/** The cell in which it is written. Relative references move with a shared formula. */
	readonly row: number;
	readonly column: number;
	/** Its references to this sheet, such as `B$2:B9`. */
	readonly references: readonly string[];
	/** The tables whose whole columns it reads, in upper case. */
	readonly tables: readonly string[];
	/** Whether it may read a condition from its own row, as SUMIF does. */
	readonly hasCondition: boolean;
	/** Whether it only counts cells, which a footer does in any column. */
	readonly isCount: boolean;
}

/** Excel's own limit. */
const MAX_FORMULA_LENGTH = 8192;
const FUNCTION =
	/\b(?:SUBTOTAL|AGGREGATE|SUMPRODUCT|(?:SUM|AVERAGE|COUNT|MIN|MAX)(?:A|IFS?)?|MEDIAN|(?:STDEV|VAR)(?:\.?[SP])?)\([^()]*\)/g;
const CELL = /\$?[A-Z]{1,3}\$?\d+/.source;
const REFERENCE = new RegExp(`(?<![\\w!:$])${CELL}(?::${CELL})?(?![\\w!([])`, "g");
/** A range with a fixed first row and a relative last one. Counting it numbers the records. */
const GROWING_RANGE = /\$\d+:\$?[A-Z]+\d/;
/** With F for each call and R for each other reference: a sum of them, which may be scaled, rounded or guarded. */
const ONLY_AGGREGATES =
	/^\+?(?:(?:ROUND|IFERROR)?\()*(?:F|[FR](?:\+[FR])+)(?:(?:,[^FR(),]*)?\)|[*/](?:[\d.]+|F))*$/;

export class SheetTotals {
	readonly #tables: readonly (Area & { readonly name: string; readonly totalRows: number })[];
	readonly #shared = new Map<string, Aggregate>();
	#aggregates = 0;
	#numberColumns: number[] = [];

	constructor(tables: readonly TableDefinition[]) {
		this.#tables = tables.map(({ ref = "", displayName = "", totalsRowCount = "0" }) => ({
			...areaOf(ref, 0, 0),
			name: displayName.toUpperCase(),
			totalRows: Number(totalsRowCount),
		}));
	}

	/** Adds a cell of the current row that holds a number and no formula. */
	addNumber(column: number): void {
		this.#numberColumns.push(column);
	}

	addFormula(row: number, column: number, { text, sharedIndex }: Formula): void {
		const aggregate = text === "" ? this.#shared.get(sharedIndex ?? "") : aggregateIn(text, row, column);
		if (aggregate === undefined) return;
		if (sharedIndex !== undefined) this.#shared.set(sharedIndex, aggregate);
		if (this.#readsOtherRows(aggregate, row, column)) this.#aggregates++;
	}

	/** Returns whether the current row is a total, and starts the next. */
	endRow(row: number): boolean {
		const [aggregates, numberColumns] = [this.#aggregates, this.#numberColumns];
		this.#aggregates = 0;
		this.#numberColumns = [];

		// A record may fill a gap with its column's mean, or stand beside a small table's total.
		return (
			aggregates > numberColumns.length ||
			this.#tables.some(
				({ bottom, totalRows, left, right }) =>
					row <= bottom &&
					row > bottom - totalRows &&
					numberColumns.every((column) => column >= left && column <= right),
			)
		);
	}

	#readsOtherRows(aggregate: Aggregate, row: number, column: number): boolean {
		const areas = aggregate.references.map((one) =>
			areaOf(one, row - aggregate.row, column - aggregate.column),
		);
		const hasRow = ({ top, bottom }: Area) => top <= row && row <= bottom;
		const hasColumn = ({ left, right }: Area) => left <= column && column <= right;
		// A running total or a share reads its own row.
		if (!aggregate.hasCondition && areas.some(hasRow)) return false;

		const tables = this.#tables.filter(({ name }) => aggregate.tables.includes(name));
		return [...areas, ...tables].some((area) => (aggregate.isCount || hasColumn(area)) && !hasRow(area));
	}
}

/** Returns the zero-based column of a reference such as `AB12`. */
export function columnOf(reference: string): number {
	let column = 0;
	for (let i = 0; reference.charCodeAt(i) >= 65; i++) column = 26 * column + reference.charCodeAt(i) - 64;
	return column - 1;
}

function aggregateIn(text: string, row: number, column: number): Aggregate | undefined {
	if (text.length > MAX_FORMULA_LENGTH) return undefined;
	// Texts, and the names of sheets and of table columns, may look like anything.
	const formula = text
		.toUpperCase()
		.replace(/"[^"]*"|'[^']*'(?=!)|\s|_XLFN\./g, "")
		.replace(/\[(?:[^[\]]|\[[^[\]]*\])*\]/g, "[]");
	if (!ONLY_AGGREGATES.test(formula.replace(FUNCTION, "F").replace(REFERENCE, "R"))) return undefined;

	return {
		row,
		column,
		references: formula.match(REFERENCE) ?? [],
		tables: formula.match(/(?<=^|[(,*])[^(),*[]+(?=\[)/g) ?? [],
		hasCondition: /IFS?\(/.test(formula),
		isCount: /^COUNTA?\([^()]*\)$/.test(formula) && !GROWING_RANGE.test(formula),
	};
}

/** Returns the area of a reference, with its relative parts moved down and to the right. */
function areaOf(reference: string, rows: number, columns: number): Area {
	const corners = reference.split(":").map((cell) => {
		const [, fixedColumn, letters = "", fixedRow, digits] = /^(\$?)([A-Z]+)(\$?)(\d+)$/.exec(cell) ?? [];
		return [Number(digits) + (fixedRow ? 0 : rows), columnOf(letters) + (fixedColumn ? 0 : columns)] as const;
	});
	const [[top, left], [bottom, right]] = [corners[0]!, corners.at(-1)!];
	return {
		top: Math.min(top, bottom),
		bottom: Math.max(top, bottom),
		left: Math.min(left, right),
		right: Math.max(left, right),
	};
}

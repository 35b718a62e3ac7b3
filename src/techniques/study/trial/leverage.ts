/** Finds values of which some linear combination is nearly zero in all units but one. Its sum is then that unit's. */
import { listText } from "../../../jobs/results/methods.ts";
import { type Census, distinctBy, noUnits, unfinished, valuesOf, valueText } from "./census.ts";
import { newDifferences } from "./differences.ts";
import type { Part, Readings, Slice, Value } from "./parts.ts";
import { requireRoom, Span } from "./span.ts";

const HIGH_LEVERAGE = 0.98;
/** A unit does not count if the leading values alone give it this leverage. */
const EXPOSED_LEVERAGE = 0.9;
/** A registered number with so narrow a range is a code or a score, whose values are levels. */
const MAX_CODE_RANGE = 10;
const MAX_NAMED = 4;

/** Values over the rows of one part, after an intercept. */
interface Matrix {
	readonly part: Part;
	/** First those that cannot be a finding: registered levels, which the guards count, and other jobs' values. */
	readonly values: readonly Value[];
	readonly leading: number;
	readonly span: Span;
}

export class Leverages {
	readonly #census: Census;
	readonly #matrices: readonly Matrix[];
	readonly #leverages = new Map<Matrix, ReturnType<Span["leverages"]>>();
	readonly #found: Value[][] = [];

	/** @throws AlthingError `study.trial_unfinished` */
	constructor(census: Census, requireTime: () => void) {
		this.#census = census;
		const own = census.parts.filter((part) => part.isNew && census.sizeOf(part).units > census.few);
		// With the study alone too, or else another job that singles out a unit would hide that this one does.
		const scopes = own.flatMap((part) => [own, census.parts].map((parts) => ({ part, parts })));

		const matrices = new Map<string, Matrix>();
		let cells = 0;
		for (const { part, parts } of scopes) {
			requireTime();
			const { values, leading } = this.#matrixOf(part, parts);
			const key = census.sizeOf(part).rowsPrint + keyOf(values);
			if (values.length === leading || matrices.has(key)) continue;

			const width = 1 + values.length;
			cells += width * width;
			requireRoom(cells);
			matrices.set(key, { part, values, leading, span: new Span(width, requireTime) });
		}
		this.#matrices = [...matrices.values()];
	}

	/** Joins a part's values with the expressions of the parts that cover its rows, and with the columns that those read. */
	#matrixOf(part: Part, parts: readonly Part[]): Pick<Matrix, "values" | "leading"> {
		const size = this.#census.sizeOf(part);
		const covering = parts.filter((other) => {
			const { selectionPrint, complete } = this.#census.sizeOf(other);
			return selectionPrint === size.selectionPrint && complete.isSubsetOf(size.complete);
		});
		const all = covering.flatMap(({ values }) => values);
		const read = new Set(all.flatMap(({ registered, part }) => (registered ? [] : [...part.sources])));
		const related = all.filter(({ registered }) => registered === undefined || read.has(registered.name));

		// Beside the whole follow-up, a horizon would isolate a single late event. The near copies judge that.
		const values = distinctBy([...part.values, ...related], ({ key }) => key).filter(({ cut }) => !cut);
		const leading = values.filter((value) => !value.part.isNew || isRegisteredLevel(value));
		return { values: [...new Set([...leading, ...values])], leading: leading.length };
	}

	get isNeeded(): boolean {
		return this.#matrices.length > 0;
	}

	/** The first of two passes. */
	add(slice: Slice, readings: Readings): void {
		for (const matrix of this.#matrices)
			for (const vector of unitVectors(matrix, slice, readings)) matrix.span.add(vector);
	}

	/** The second pass. @throws AlthingError `study.trial_unfinished` if values overflow */
	measure(slice: Slice, readings: Readings): void {
		for (const matrix of this.#matrices) {
			const leverageOf = this.#leverages.get(matrix) ?? matrix.span.leverages(1 + matrix.leading, true);
			this.#leverages.set(matrix, leverageOf);
			for (const vector of unitVectors(matrix, slice, readings)) {
				const { leverage, leading, involved } = leverageOf(vector);
				if (Number.isNaN(leverage)) throw unfinished(`the values of ${matrix.part.label} are too large`);
				if (leverage <= HIGH_LEVERAGE || leading >= EXPOSED_LEVERAGE) continue;
				const values = involved().map((column) => matrix.values[column - 1]!);
				if (this.#isNew(matrix.part, values)) this.#found.push(values);
			}
		}
	}

	/** Whether accepted jobs lack some of these values, on the same rows and with the same columns. */
	#isNew(part: Part, values: readonly Value[]): boolean {
		const census = this.#census;
		const sides = [census.partsLike(part), ...values.map((value) => census.partsWith(value))];
		return newDifferences([{ sides, units: 1, chosen: noUnits() }]).length > 0;
	}

	/** @param named the keys of values that another finding already names */
	findings(named: ReadonlySet<string>): string[] {
		const found = this.#found.filter((values) => !values.some(({ key }) => named.has(key)));
		return distinctBy(found, keyOf).map((values) => {
			const more = values.length > MAX_NAMED ? [`${values.length - MAX_NAMED} more`] : [];
			const names = listText([...values.slice(-MAX_NAMED).map(valueText), ...more]);
			return `The values of ${names} single out ${this.#census.unitsText(1)}, whose leverage is above ${HIGH_LEVERAGE}.`;
		});
	}
}

function keyOf(values: readonly Value[]): string {
	return values
		.map(({ key }) => key)
		.sort()
		.join();
}

function isRegisteredLevel({ registered, groups }: Value): boolean {
	if (registered === undefined) return false;
	return (
		groups.length > 0 ||
		!("bounds" in registered) ||
		registered.bounds[1] - registered.bounds[0] <= MAX_CODE_RANGE
	);
}

/** Yields each unit's sums over its rows in the part, in one array that the next unit overwrites. */
function* unitVectors({ part, values }: Matrix, { unitStarts }: Slice, readings: Readings) {
	const { isIn } = readings.get(part)!;
	const columns = values.map((value) => valuesOf(value, readings));
	const vector = new Float64Array(1 + columns.length);
	for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
		vector.fill(0);
		for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) {
			if (isIn[row] === 0) continue;
			vector[0]!++;
			// A row that another part drops adds nothing to that part's sums.
			for (let j = 0; j < columns.length; j++) vector[1 + j]! += columns[j]![row]! || 0;
		}
		if (vector[0]! > 0) yield vector;
	}
}

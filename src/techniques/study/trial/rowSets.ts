/** Finds sets of rows that are small, or that differ by a few units for another reason than missing values. */
import { listText } from "../../../jobs/results/methods.ts";
import {
	type Census,
	type Check,
	countUnits,
	distinctBy,
	pairsOf,
	unfinished,
	valuesOf,
	valueText,
} from "./census.ts";
import type { Part, Readings, Slice, Value } from "./parts.ts";
import { requireRoom, Span } from "./span.ts";

/** The most combinations of sets that rows may have. */
const MAX_PATTERNS = 100_000;

/** A part's rows, or those in which one of its indicators has a level. */
interface RowSet {
	readonly part: Part;
	readonly group?: { readonly value: Value; readonly level: number };
}

interface Pair {
	readonly one: Part;
	readonly other: RowSet;
	/** The units in only one of the two sets: all, and those for which no missing value accounts. */
	units: number;
	chosen: number;
	/** For a group: the units of its part that the first set excludes, and not for a missing value. */
	excluded: number;
}

export class RowSets implements Check {
	readonly #census: Census;
	readonly #requireTime: () => void;
	readonly #parts: readonly Part[];
	readonly #pairs: readonly Pair[];
	/** By the sets that a row is in: its units, and whether one has all values by which analyses select. */
	readonly #patterns = new Map<string, { units: number; isChosen: boolean }>();
	/** By part, the columns whose missing values it reads, and then keeps some of their rows but not others. */
	readonly #picked: ReadonlyMap<Part, Set<string>>;

	constructor(census: Census, requireTime: () => void) {
		const printOf = (part: Part) => census.sizeOf(part).rowsPrint;
		const unitsOf = (part: Part) => census.sizeOf(part).units;
		const occupied = census.parts.filter((part) => unitsOf(part) > 0);
		const parts = distinctBy(occupied, printOf);
		const values = occupied.flatMap((part) => part.values);
		const groups = distinctBy(values, ({ key, part }) => key + printOf(part)).flatMap((value) =>
			value.groups.map((level): RowSet => ({ part: value.part, group: { value, level } })),
		);
		const othersOf = (one: Part, index: number): RowSet[] => [
			...(one.isNew ? parts.slice(index + 1).map((part) => ({ part })) : []),
			...groups.filter(({ part }) => (one.isNew || part.isNew) && unitsOf(part) > unitsOf(one)),
		];

		this.#census = census;
		this.#requireTime = requireTime;
		this.#parts = parts;
		this.#picked = new Map(parts.map((part) => [part, new Set()]));
		this.#pairs = pairsOf(parts, othersOf).map(([one, other]) => ({
			one,
			other,
			units: 0,
			chosen: 0,
			excluded: 0,
		}));
	}

	add(slice: Slice, readings: Readings): void {
		const { few } = this.#census;
		const known = new Map<Part, Uint8Array>();
		const lacking = (part: Part) => {
			if (!known.has(part)) known.set(part, this.#census.lacking(slice, this.#census.sizeOf(part).complete));
			return known.get(part)!;
		};

		for (const pair of this.#pairs) {
			const { one, other } = pair;
			if ((other.group ? pair.units : pair.chosen) > few) continue;
			this.#requireTime();

			const { isIn } = readings.get(one)!;
			const inOther = other.group ? valuesOf(other.group.value, readings) : readings.get(other.part)!.isIn;
			const [level, lacksOwn, lacksOther] = [other.group?.level ?? 1, lacking(one), lacking(other.part)];
			const differs = (row: number) => (isIn[row] === 1) !== (inOther[row] === level);
			const isChosen = (row: number) => differs(row) && (isIn[row] === 1 ? lacksOther : lacksOwn)[row] === 0;
			pair.units += countUnits(slice, differs, few - pair.units);
			pair.chosen += countUnits(slice, isChosen, few - pair.chosen);

			if (other.group === undefined) continue;
			const isExcluded = (row: number) =>
				isIn[row] === 0 && !Number.isNaN(inOther[row]) && lacksOwn[row] === 0;
			pair.excluded += countUnits(slice, isExcluded, few - pair.excluded);
		}

		for (const part of this.#parts) this.#addPicks(part, slice, readings, lacking(part));
		if (this.#parts.length > 2) this.#addPatterns(slice, readings);
	}

	/** @param isExcused 1 for each row that the part may have dropped for a missing value */
	#addPicks(part: Part, slice: Slice, readings: Readings, isExcused: Uint8Array): void {
		const { isIn, isSelected } = readings.get(part)!;
		for (const name of part.conditions.union(part.sources).difference(this.#census.sizeOf(part).complete)) {
			const isLeftOut = (row: number) =>
				isIn[row] === 0 && isExcused[row] === 0 && (isSelected[row] === 1 || part.conditions.has(name));
			if (this.#census.lacking(slice, [name]).some((lacks, row) => lacks === 1 && isLeftOut(row)))
				this.#picked.get(part)!.add(name);
		}
	}

	/** Missing values do not account for a difference if one set has picked some of the rows that lack them. */
	#chosenIn({ one, other, units, chosen }: Pair): number {
		const adds = (part: Part, to: Part) =>
			!this.#picked.get(part)!.isDisjointFrom(this.#census.sizeOf(to).complete);
		const isPicked =
			!other.group && this.#census.isFew(units) && (adds(one, other.part) || adds(other.part, one));
		return isPicked ? units : chosen;
	}

	/** A selected row that a part drops for a missing value counts as in the part. */
	#addPatterns(slice: Slice, readings: Readings): void {
		const census = this.#census;
		const members = this.#parts.map((part) => {
			const { isIn, isSelected } = readings.get(part)!;
			const lacks = census.lacking(slice, census.sizeOf(part).complete.intersection(part.sources));
			return isIn.map((own, row) => own | (isSelected[row]! & lacks[row]!));
		});
		const undecided = census.lacking(
			slice,
			new Set(this.#parts.flatMap(({ conditions }) => [...conditions])),
		);

		const { unitStarts } = slice;
		for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
			const counted = new Set<string>();
			for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) {
				const key = members.reduce((text, isIn) => text + isIn[row], "");
				const pattern = this.#patterns.get(key) ?? { units: 0, isChosen: false };
				pattern.units += Number(!counted.has(key));
				pattern.isChosen ||= undecided[row] === 0;
				counted.add(key);
				this.#patterns.set(key, pattern);
			}
		}
		if (this.#patterns.size > MAX_PATTERNS) throw unfinished("the analyses' rows overlap in too many ways");
		requireRoom(this.#parts.length * Math.max(this.#parts.length, this.#patterns.size));
	}

	get hasOrdinaryDifferences(): boolean {
		return this.#pairs.some(
			(pair) => !pair.other.group && this.#chosenIn(pair) === 0 && this.#census.isFew(pair.units),
		);
	}

	findings(): string[] {
		const census = this.#census;
		const small = this.#parts.filter((part) => part.isNew && census.isFew(census.sizeOf(part).units));
		// A part differs from a group of its own rows by a rare level, and two small groups are alike by chance.
		const isMatch = ({ one, units, excluded }: Pair) =>
			census.isFew(units) && excluded > census.few && census.sizeOf(one).units > 4 * census.few;
		const near = this.#pairs.filter(
			(pair) => census.isFew(this.#chosenIn(pair)) && (!pair.other.group || isMatch(pair)),
		);
		// Each column of a Table 1 would repeat the finding.
		const found = [
			...distinctBy(small, ({ analysis }) => analysis).map(
				(part) => `The sums of ${part.label} cover only ${census.unitsText(census.sizeOf(part).units)}.`,
			),
			...distinctBy(near, ({ one, other }) => one.analysis + other.part.analysis).map(
				(pair) =>
					`The rows of ${pair.one.label} and of ${setText(pair.other)} differ by ${census.unitsText(this.#chosenIn(pair))}, and not because of missing values.`,
			),
		];
		return found.length > 0 ? found : this.#leftOver();
	}

	/** Finds a few units that sums and differences of three or more sets isolate, such as all but the younger and the older. */
	#leftOver(): string[] {
		const parts = this.#parts;
		const patterns = [...this.#patterns].map(([key, rest]) => ({
			vector: Float64Array.from(key, Number),
			...rest,
		}));
		const span = new Span(parts.length, this.#requireTime);
		for (const { vector } of patterns) span.add(vector);
		const leverageOf = span.leverages(0);

		return patterns.flatMap(({ vector, units, isChosen }) => {
			if (!isChosen || !this.#census.isFew(units)) return [];
			const { leverage, involved } = leverageOf(vector);
			const named = leverage > 1 - 1e-6 ? involved().map((index) => parts[index]!) : [];
			if (!named.some(({ isNew }) => isNew)) return [];
			const labels = listText(named.map(({ label }) => label));
			return `Adding and subtracting the rows of ${labels} leaves ${this.#census.unitsText(units)}.`;
		});
	}
}

function setText({ part, group }: RowSet): string {
	if (group === undefined) return part.label;
	return `the group ${group.level === 1 ? "with" : "without"} ${valueText(group.value)}`;
}

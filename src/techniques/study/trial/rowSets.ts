/** Finds sets of rows that are small, or that differ by a few units for another reason than missing values. */
import { listText } from "../../../jobs/results/methods.ts";
import {
	addUnits,
	type Census,
	type Check,
	distinctBy,
	noUnits,
	pairsOf,
	type Tally,
	valuesOf,
	valueText,
} from "./census.ts";
import { type Difference, newDifferences } from "./differences.ts";
import { Overlaps } from "./overlaps.ts";
import type { Part, Readings, Slice, Value } from "./parts.ts";

/** A part's rows, or those in which one of its indicators has a level. */
interface RowSet {
	readonly part: Part;
	readonly group?: { readonly value: Value; readonly level: number };
}

interface Pair {
	readonly one: Part;
	readonly other: RowSet;
	/** The units in only one of the two sets: all, and those for which no missing value accounts. */
	readonly all: Tally;
	readonly chosen: Tally;
	/** For a group: the units of its part that the first set excludes, and not for a missing value. */
	readonly excluded: Tally;
}

export class RowSets implements Check {
	readonly #census: Census;
	readonly #requireTime: () => void;
	readonly #parts: readonly Part[];
	readonly #pairs: readonly Pair[];
	readonly #overlaps: Overlaps;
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
		const accepted = new Set(parts.filter((part) => census.partsLike(part).some((one) => one.isAccepted)));
		// Pairs of accepted sets show which differences are not new.
		const isCompared = (one: Part, other: Part) => one.isNew || (accepted.has(one) && accepted.has(other));
		const othersOf = (one: Part, index: number): RowSet[] => [
			...parts.slice(index + 1).flatMap((part) => (isCompared(one, part) ? { part } : [])),
			...groups.filter(({ part }) => (one.isNew || part.isNew) && unitsOf(part) > unitsOf(one)),
		];

		this.#census = census;
		this.#requireTime = requireTime;
		this.#parts = parts;
		this.#overlaps = new Overlaps(census, parts, requireTime);
		this.#picked = new Map(parts.map((part) => [part, new Set()]));
		this.#pairs = pairsOf(parts, othersOf).map(([one, other]) => ({
			one,
			other,
			all: noUnits(),
			chosen: noUnits(),
			excluded: noUnits(),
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
			if (pair.all.units > few) continue;
			this.#requireTime();

			const { isIn } = readings.get(one)!;
			const inOther = other.group ? valuesOf(other.group.value, readings) : readings.get(other.part)!.isIn;
			const [level, lacksOwn, lacksOther] = [other.group?.level ?? 1, lacking(one), lacking(other.part)];
			const differs = (row: number) => (isIn[row] === 1) !== (inOther[row] === level);
			const isChosen = (row: number) => differs(row) && (isIn[row] === 1 ? lacksOther : lacksOwn)[row] === 0;
			addUnits(pair.all, slice, differs, few);
			addUnits(pair.chosen, slice, isChosen, few);

			if (other.group === undefined) continue;
			const isExcluded = (row: number) =>
				isIn[row] === 0 && !Number.isNaN(inOther[row]) && lacksOwn[row] === 0;
			addUnits(pair.excluded, slice, isExcluded, few);
		}

		for (const part of this.#parts) this.#addPicks(part, slice, readings, lacking(part));
		this.#overlaps.add(slice, readings);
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
	#chosenIn({ one, other, all, chosen }: Pair): Tally {
		const adds = (part: Part, to: Part) =>
			!this.#picked.get(part)!.isDisjointFrom(this.#census.sizeOf(to).complete);
		return !other.group && (adds(one, other.part) || adds(other.part, one)) ? all : chosen;
	}

	get #near(): Pair[] {
		return this.#pairs.filter(({ all }) => this.#census.isFew(all.units));
	}

	get hasOrdinaryDifferences(): boolean {
		return this.#near.some((pair) => pair.one.isNew && !pair.other.group && this.#chosenIn(pair).units === 0);
	}

	findings(): string[] {
		const census = this.#census;
		const [small, near] = [newDifferences(this.#smallSets()), newDifferences(this.#differences())];
		// Each column of a Table 1 would repeat the finding.
		const found = [
			...distinctBy(small, ({ part }) => part.analysis).map(
				({ part, units }) => `The sums of ${part.label} cover only ${census.unitsText(units)}.`,
			),
			...distinctBy(near, ({ one, other }) => one.analysis + other.part.analysis).map(
				({ one, other, units, chosen }) =>
					`The rows of ${one.label} and of ${setText(other)} differ by ${census.unitsText(units)}, ${chosen.units === units ? "and" : `${chosen.units} of them`} not because of missing values.`,
			),
		];
		if (found.length > 0) return found;

		return newDifferences(this.#overlaps.differences()).map(({ parts, units }) => {
			const labels = listText(parts.map(({ label }) => label));
			return `Adding and subtracting the rows of ${labels} leaves ${census.unitsText(units)}.`;
		});
	}

	#smallSets(): (Difference & { readonly part: Part })[] {
		return this.#parts.flatMap((part) => {
			const { units, rowsPrint: print } = this.#census.sizeOf(part);
			if (!this.#census.isFew(units)) return [];
			return { part, sides: [this.#census.partsLike(part)], units, chosen: { units, print } };
		});
	}

	#differences(): (Difference & Pick<Pair, "one" | "other">)[] {
		const census = this.#census;
		return this.#near.flatMap((pair) => {
			const { one, other, all, excluded } = pair;
			const chosen = this.#chosenIn(pair);
			// A part differs from a group of its own rows by a rare level, and two small groups are alike by chance.
			const isMatch = excluded.units > census.few && census.sizeOf(one).units > 4 * census.few;
			if (chosen.units === 0 || (other.group && !isMatch)) return [];

			const others = other.group ? census.partsWith(other.group.value) : census.partsLike(other.part);
			return { one, other, sides: [census.partsLike(one), others], units: all.units, chosen };
		});
	}
}

function setText({ part, group }: RowSet): string {
	if (group === undefined) return part.label;
	return `the group ${group.level === 1 ? "with" : "without"} ${valueText(group.value)}`;
}

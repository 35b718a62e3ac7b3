/** The trial's first pass, which sizes every part, and what the checks of the later passes share. */

import { AlthingError } from "../../../../crypto/error.ts";
import { randomBytes } from "../../../../crypto/primitives/random.ts";
import type { StudyColumn, StudySetting } from "../contract/table.ts";
import type { Part, Readings, Slice, Value } from "./parts.ts";

/** Values count as equal within this share of their size, which covers the rounding of a few operations. */
const TOLERANCE = 1e-13;
const MAX_PAIRS = 2_000_000;
/** So many units are few however small the dataset is, unless the study's smallest cell allows them. */
const ALWAYS_FEW = 3;
const FEW_SHARE = 1 / 50;

export interface Check {
	add(slice: Slice, readings: Readings): void;
	findings(): string[];
}

/** Some units: their number, and the sum of their tags. */
export interface Tally {
	units: number;
	print: number;
}

interface Size {
	units: number;
	/** Sums of a random number per row, which are equal for equal sets: of the part's rows, and of the selected ones. */
	rowsPrint: number;
	selectionPrint: number;
	/** The registered columns that none of its rows lacks. */
	readonly complete: Set<string>;
}

export class Census {
	readonly #setting: StudySetting;
	readonly #sizes: ReadonlyMap<Part, Size>;
	/** Boyer and Moore's vote, which finds a majority if there is one. */
	readonly #votes = new Map<Value, { value: number; lead: number }>();
	/** For each column whose levels the study lists, the units with another value. */
	readonly #unlisted = new Map<StudyColumn, number>();
	#byRows: ReadonlyMap<number, readonly Part[]> | undefined;
	#units = 0;

	/** @param parts those of the study on trial first */
	constructor(parts: readonly Part[], columns: Iterable<string>, setting: StudySetting) {
		this.#setting = setting;
		const sizeOf = () => ({ units: 0, rowsPrint: 0, selectionPrint: 0, complete: new Set(columns) });
		this.#sizes = new Map(parts.map((part) => [part, sizeOf()]));
		for (const value of parts.flatMap(({ isNew, values }) => (isNew ? values : [])))
			this.#votes.set(value, { value: Number.NaN, lead: 0 });
		for (const { registered } of this.#votes.keys())
			if (registered && "listed" in registered) this.#unlisted.set(registered, 0);
	}

	add(slice: Slice, readings: Readings): void {
		this.#units += slice.unitStarts.length - 1;
		const random = new Uint32Array(randomBytes(4 * slice.rows).slice().buffer);
		const gaps = [...slice.codes].map(([name, codes]) => ({
			name,
			rows: [...codes.keys()].filter((row) => this.isMissing(name, codes[row]!)),
		}));

		for (const [part, size] of this.#sizes) {
			const { isIn, isSelected } = readings.get(part)!;
			size.units += countUnits(slice, (row) => isIn[row] === 1);
			for (let row = 0; row < slice.rows; row++) {
				size.rowsPrint += isIn[row]! * random[row]!;
				size.selectionPrint += isSelected[row]! * random[row]!;
			}
			for (const { name, rows } of gaps) if (rows.some((row) => isIn[row] === 1)) size.complete.delete(name);
		}

		for (const [column, units] of this.#unlisted) {
			const [codes, listed] = [
				slice.codes.get(column.name)!,
				new Set("listed" in column ? column.listed : []),
			];
			const isOther = (row: number) => !Number.isNaN(codes[row]) && !listed.has(codes[row]!);
			this.#unlisted.set(column, units + countUnits(slice, isOther));
		}

		for (const [value, vote] of this.#votes)
			for (const own of valuesOf(value, readings)) {
				if (Number.isNaN(own)) continue;
				if (vote.lead === 0) vote.value = own;
				vote.lead += isSame(own, vote.value) ? 1 : -1;
			}
	}

	/** The parts that will be summed. A model that lacks more than a few units here is taken to be imputed. */
	get parts(): Part[] {
		const all = [...this.#sizes];
		return all.flatMap(([part, { units }], at) =>
			part.isFallback && all[at + 1]![1].units - units > this.few ? [] : part,
		);
	}

	/** The most units that count as few. The smallest cell is meant for all participants together, so a small one has less. */
	get few(): number {
		const share = Math.max(ALWAYS_FEW, Math.floor(this.#units * FEW_SHARE));
		return Math.min(share, this.#setting.smallestCell - 1);
	}

	isFew(units: number): boolean {
		return units > 0 && units <= this.few;
	}

	sizeOf(part: Part): Readonly<Size> {
		return this.#sizes.get(part)!;
	}

	/** Returns the parts with the same rows, including this one. Call it after the first pass. */
	partsLike(part: Part): readonly Part[] {
		this.#byRows ??= Map.groupBy(this.parts, (one) => this.sizeOf(one).rowsPrint);
		return this.#byRows.get(this.sizeOf(part).rowsPrint)!;
	}

	/** Returns the parts that have the same value in the same rows. */
	partsWith({ part, key }: Value): readonly Part[] {
		return this.partsLike(part).filter(({ values }) => values.some((value) => value.key === key));
	}

	/** Whether it is the submitter's expression, or a level that the submitter picked from more values than it lists. */
	isChosen({ registered, groups }: Value): boolean {
		return (
			registered === undefined || (groups.length > 0 && (this.#unlisted.get(registered) ?? 0) > this.few)
		);
	}

	/** Returns the value that most rows of a new part have, if most have the same. */
	usualOf(value: Value): number {
		return this.#votes.get(value)!.value;
	}

	/** A study reads an unlisted category as missing. */
	isMissing(column: string, code: number): boolean {
		if (code !== -1) return Number.isNaN(code);
		return this.#setting.columns.some(({ name, kind }) => name === column && kind === "category");
	}

	/** Returns 1 for each row that lacks one of these registered columns. */
	lacking({ rows, codes }: Slice, columns: Iterable<string>): Uint8Array {
		const lacks = new Uint8Array(rows);
		for (const name of columns) {
			const own = codes.get(name)!;
			for (let row = 0; row < rows; row++)
				if (!(own[row]! >= 0) && this.isMissing(name, own[row]!)) lacks[row] = 1;
		}
		return lacks;
	}

	/** Such as `2 of your records`. */
	unitsText(units: number): string {
		return `${units} of your ${this.#setting.hasPersons ? "persons" : "records"}`;
	}
}

export function valuesOf({ part, index }: Value, readings: Readings): Float64Array {
	return readings.get(part)!.values[index]!;
}

/** NaN equals nothing. */
export function isSame(one: number, other: number): boolean {
	return Math.abs(one - other) <= TOLERANCE * Math.abs(one);
}

/** NaN differs from nothing. */
export function isDifferent(one: number, other: number): boolean {
	return Math.abs(one - other) > TOLERANCE * Math.abs(one);
}

export function countUnits(slice: Slice, holds: (row: number) => boolean): number {
	const tally = noUnits();
	addUnits(tally, slice, holds, Infinity);
	return tally.units;
}

export function noUnits(): Tally {
	return { units: 0, print: 0 };
}

/** Adds the units with a row for which `holds`, and stops once the tally has more than `enough`. */
export function addUnits(
	tally: Tally,
	{ unitStarts, unitTags }: Slice,
	holds: (row: number) => boolean,
	enough: number,
): void {
	for (let unit = 0; unit < unitTags.length && tally.units <= enough; unit++)
		for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++)
			if (holds(row)) {
				tally.units++;
				tally.print += unitTags[unit]!;
				break;
			}
}

/** Keeps the first item of each key. */
export function distinctBy<Item>(items: readonly Item[], keyOf: (item: Item) => unknown): Item[] {
	return [...Map.groupBy(items, keyOf).values()].map(([first]) => first!);
}

/** @throws AlthingError `study.trial_unfinished` if there are too many pairs to compare */
export function pairsOf<One, Other>(
	ones: readonly One[],
	othersOf: (one: One, index: number) => readonly Other[],
): [One, Other][] {
	const pairs: [One, Other][] = [];
	for (const [index, one] of ones.entries()) {
		for (const other of othersOf(one, index)) pairs.push([one, other]);
		if (pairs.length > MAX_PAIRS) throw unfinished(`it would compare more than ${MAX_PAIRS} pairs of sums`);
	}
	return pairs;
}

export function unfinished(why: string): AlthingError {
	return new AlthingError("study.trial_unfinished", why);
}

export function valueText({ name, part }: Value): string {
	return `\`${name}\` in ${part.analysis}`;
}

/** Measures each part once for an edition of the dataset. Nothing here depends on the other jobs. */
import { isBeyondBounds } from "../regression/farValues.ts";
import type { Part, Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import { addPrints, type Slice } from "./slice.ts";
import { isSame } from "./values.ts";

/** Each stratum costs a pass over the rows for each expression. */
const MAX_STRATA = 200;

export interface Size {
	units: number;
	/** Numbers that are equal for equal sets: of the part's rows, and of the selected ones. */
	rowsPrint: number;
	selectionPrint: number;
	/** The same for the rows that it would have if no registered value were missing. */
	eligiblePrint: number;
	/** The units of those rows. */
	eligibleUnits: number;
	eligibleUnitsPrint: number;
	/** The registered columns that some of its rows lack. */
	readonly lacked: Set<string>;
	/** Those that it reads, and that none of its rows lacks. */
	readonly required: Set<string>;
	readonly values: readonly ValueSize[];
}

/** Boyer and Moore's vote, which finds the value of most rows if there is one. */
export interface Vote {
	usual: number;
	lead: number;
}

interface ValueSize extends Vote {
	/** The units in each of its groups. */
	readonly groupUnits: number[];
	/** If the study lists its column's levels, the units with another value. */
	unlisted: number;
	/** Whether some row has a registered number that is outside its bounds by more than their width. */
	isFarOutside: boolean;
	/** Its distinct values, if it has no groups and is either a number with at most two, or a model's strata. */
	levels: Set<number> | undefined;
}

/** Adds the parts that `sizes` lacks, by their keys. */
export function* measure(
	parts: readonly Part[],
	sizes: Map<string, Size>,
	requireTime: () => void,
): Passes<void> {
	const unknown = new Map(parts.filter(({ key }) => !sizes.has(key)).map((part) => [part.key, part]));
	let pending = [...unknown.values()].map((part) => ({ part, size: emptySize(part, part.sources) }));

	while (pending.length > 0) {
		// If a later slice shows that a column is not required, the earlier ones counted too many rows as eligible.
		const outdated = new Set<Part>();
		let isFirst = true;
		yield (slice) => {
			for (const { part, size } of pending) {
				requireTime();
				const required = size.required.size;
				addRows(size, part, slice);
				for (const value of part.values) addValue(size.values[value.index]!, value, slice);
				if (!isFirst && size.required.size < required) outdated.add(part);
			}
			isFirst = false;
		};

		for (const { part, size } of pending) if (!outdated.has(part)) sizes.set(part.key, size);
		pending = pending
			.filter(({ part }) => outdated.has(part))
			.map(({ part, size }) => ({ part, size: emptySize(part, size.required) }));
	}
}

function emptySize({ values }: Part, required: ReadonlySet<string>): Size {
	return {
		units: 0,
		rowsPrint: 0,
		selectionPrint: 0,
		eligiblePrint: 0,
		eligibleUnits: 0,
		eligibleUnitsPrint: 0,
		lacked: new Set(),
		required: new Set(required),
		values: values.map(({ groups }) => ({
			groupUnits: groups.map(() => 0),
			unlisted: 0,
			isFarOutside: false,
			levels: groups.length === 0 ? new Set() : undefined,
			usual: Number.NaN,
			lead: 0,
		})),
	};
}

function addRows(size: Size, part: Part, slice: Slice): void {
	const { isIn, isSelected } = slice.read(part);
	for (const [name, rows] of slice.gaps)
		if (!size.lacked.has(name) && rows.some((row) => isIn[row] === 1)) {
			size.lacked.add(name);
			size.required.delete(name);
		}

	size.units += slice.tally(isIn).units;
	size.rowsPrint = addPrints(size.rowsPrint, slice.printOf(isIn));
	size.selectionPrint = addPrints(size.selectionPrint, slice.printOf(isSelected));

	const isEligible = slice.eligible(part, size.required);
	const { units, print } = slice.tally(isEligible);
	size.eligibleUnits += units;
	size.eligibleUnitsPrint = addPrints(size.eligibleUnitsPrint, print);
	size.eligiblePrint = addPrints(size.eligiblePrint, slice.printOf(isEligible));
}

function addValue(size: ValueSize, { part, index, groups, registered, role }: Value, slice: Slice): void {
	const { isIn, values } = slice.read(part);
	const own = values[index]!;
	for (const [at, level] of groups.entries()) size.groupUnits[at]! += slice.tally(isIn, own, level).units;
	for (let row = 0; row < own.length && size.levels !== undefined; row++)
		if (isIn[row] === 1 && size.levels.add(own[row]!).size > (role === "strata" ? MAX_STRATA : 2))
			size.levels = undefined;

	if (registered !== undefined) {
		if ("isUnclamped" in registered)
			size.isFarOutside ||= own.some(
				(value, row) => isIn[row] === 1 && isBeyondBounds(value, registered.bounds, 1),
			);
		// Only what the submitter chose is compared with a constant.
		if (!("listed" in registered)) return;
		const [codes, listed] = [slice.codes.get(registered.name)!, new Set(registered.listed)];
		size.unlisted += slice.countUnits((row) => !Number.isNaN(codes[row]) && !listed.has(codes[row]!));
	}

	for (let row = 0; row < own.length; row++) if (isIn[row] === 1) addVote(size, own[row]!);
}

export function addVote(vote: Vote, value: number): void {
	if (vote.lead === 0) vote.usual = value;
	vote.lead += isSame(value, vote.usual) ? 1 : -1;
}

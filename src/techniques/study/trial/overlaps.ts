/** Finds a few units that sums and differences of three or more sets isolate, such as all but the younger and the older. */
import { distinctBy } from "../contract/lists.ts";
import type { Census } from "./census.ts";
import { type Difference, isAlreadyRevealed, sharedColumns } from "./differences.ts";
import { digestOf } from "./digest.ts";
import { Elimination, randomWeights, ZERO } from "./elimination.ts";
import type { Finding } from "./findings.ts";
import { requireRoom, unfinished } from "./limits.ts";
import type { Part } from "./parts.ts";
import type { Passes } from "./records.ts";
import type { Slice } from "./slice.ts";

/** The most combinations of sets that rows may have. */
const MAX_PATTERNS = 100_000;

/** How a row relates to a set. `dropped` means that it is selected, but lacks a value. */
const PLACES = { out: 0, in: 1, dropped: 2 } as const;

/** The rows that have the same place in every set. */
interface Pattern {
	readonly places: Uint8Array;
	/** Whether its rows have all values by which analyses select. */
	readonly isDecided: boolean;
	units: number;
	/** The units whose first row it has. No other pattern counts those. */
	ownUnits: number;
	/** Its units, up to one more than a few, and the last one that it has counted. */
	readonly members: Unit[];
	last: Unit | undefined;
}

/** An object, because identical records have one tag. */
interface Unit {
	readonly tag: number;
}

/** @throws AlthingError `study.trial_unfinished` */
export function* findOverlaps(census: Census): Passes<Finding[]> {
	const { sets } = census;
	if (sets.length < 3 || (yield* isRuledOut(census))) return [];

	const patterns = yield* patternsOf(census, (slice) =>
		sets.map((part) => {
			const { isIn } = slice.read(part);
			const places = slice.eligible(part, census.sizeOf(part).required);
			for (let row = 0; row < places.length; row++)
				if (places[row] !== isIn[row]) places[row] = PLACES.dropped;
			return places;
		}),
	);

	const all = differencesAmong(census, patterns);
	return all
		.filter((one) => one.parts.some(({ isNew }) => isNew) && !isAlreadyRevealed(one, all))
		.map(({ parts, ...difference }) => {
			const units = census.countUnits(difference.units);
			const facts = { code: "overlapping_sets", units, parts: parts.map(({ name }) => name) } as const;
			return { ...difference, facts, topic: digestOf(facts.parts), origin: census.originOf(parts) };
		});
}

/**
 * Tries to prove that there is no finding from the selections alone, which are far fewer than the sets that missing
 * values make of them. It looks for one more than a few disjoint groups of complete rows, each of which spans the
 * selections of all rows. A combination that leaves a few units cancels one whole group, and so would cancel every row
 * if none were dropped.
 */
function* isRuledOut(census: Census): Passes<boolean> {
	const selections = distinctBy(census.sets, (part) => census.sizeOf(part).eligiblePrint);
	if (2 * selections.length > census.sets.length) return false;

	const required = new Set(census.sets.flatMap((part) => [...census.sizeOf(part).required]));
	const patterns = yield* patternsOf(census, (slice) => [
		...selections.map((part) => slice.eligible(part, census.sizeOf(part).required)),
		slice.lacking(required),
	]);

	const complete = patterns.filter(({ places }) => places[selections.length] === 0);
	for (let groups = 0; groups <= census.few;) {
		const elimination = new Elimination(selections.length);
		const group: Pattern[] = [];
		for (const pattern of complete) {
			census.requireTime();
			if (pattern.ownUnits > 0 && elimination.add(pattern.places) !== undefined) group.push(pattern);
		}
		if (patterns.some(({ isDecided, places }) => isDecided && !elimination.spans(places))) return false;

		const copies = Math.min(...group.map(({ ownUnits }) => ownUnits));
		for (const pattern of group) pattern.ownUnits -= copies;
		groups += copies;
	}
	return true;
}

/**
 * Returns the largest first.
 * @param placesIn returns the place of every row in each set
 */
function* patternsOf(census: Census, placesIn: (slice: Slice) => Uint8Array[]): Passes<Pattern[]> {
	const conditions = new Set(census.sets.flatMap(({ conditions }) => [...conditions]));
	const weights = randomWeights(census.sets.length + 1);
	const patterns = new Map<number, Pattern>();

	yield (slice) => {
		const [sets, undecided] = [placesIn(slice), slice.lacking(conditions)];
		const keys = Float64Array.from(undecided);
		for (const [at, places] of sets.entries())
			for (let row = 0; row < keys.length; row++) keys[row]! += places[row]! * weights[at]!;
		const addPattern = (row: number): Pattern => {
			const places = new Uint8Array(sets.length);
			for (let at = 0; at < sets.length; at++) places[at] = sets[at]![row]!;
			const pattern = {
				places,
				isDecided: undecided[row] === 0,
				units: 0,
				ownUnits: 0,
				members: [],
				last: undefined,
			};
			patterns.set(keys[row]!, pattern);
			return pattern;
		};

		const { unitStarts, unitTags } = slice;
		for (let at = 0; at < unitTags.length; at++) {
			const unit = { tag: unitTags[at]! };
			for (let row = unitStarts[at]!; row < unitStarts[at + 1]!; row++) {
				const pattern = patterns.get(keys[row]!) ?? addPattern(row);
				if (row === unitStarts[at]) pattern.ownUnits++;
				if (pattern.last !== unit && pattern.units++ <= census.few) pattern.members.push(unit);
				pattern.last = unit;
			}
		}
		if (patterns.size > MAX_PATTERNS) throw unfinished("the analyses' rows overlap in too many ways");
		requireRoom(sets.length * patterns.size);
	};
	return [...patterns.values()].sort((one, other) => other.units - one.units);
}

/**
 * Each comes with the parts whose rows are added and subtracted, and cancels all patterns before a small one. Every
 * pattern that can be isolated alone is, but a few units that are spread over several may be missed.
 * @param patterns the largest first
 */
function differencesAmong(
	census: Census,
	patterns: readonly Pattern[],
): (Difference & { readonly parts: readonly Part[] })[] {
	if (!patterns.some(({ units }) => census.isFew(units))) return [];

	const elimination = new Elimination(census.sets.length);
	const isolated = new Map<Pattern, number>();
	/** The small patterns that took no combination. Only they can be left beside one that did. */
	const spanned: Pattern[] = [];
	for (const pattern of patterns) {
		census.requireTime();
		const combination = elimination.add(pattern.places);
		if (!census.isFew(pattern.units)) continue;
		if (combination === undefined) spanned.push(pattern);
		else isolated.set(pattern, combination);
	}

	return [...isolated].flatMap(([pattern, combination]) => {
		census.requireTime();
		const terms = elimination.termsOf(combination);
		const counts = ({ places }: Pattern, also: number = PLACES.in) => {
			let sum = 0;
			for (const { set, weight } of terms)
				if (places[set] === PLACES.in || places[set] === also) sum += weight;
			return Math.abs(sum) > ZERO;
		};

		const left = [pattern];
		const units = new Set(pattern.members);
		for (let at = spanned.length - 1; at >= 0 && units.size <= census.few; at--) {
			if (!counts(spanned[at]!)) continue;
			left.push(spanned[at]!);
			for (const unit of spanned[at]!.members) units.add(unit);
		}
		if (terms.length < 3 || !census.isFew(units.size)) return [];

		// These would be left even if no set had dropped a row.
		const chosen = new Set(
			left.flatMap((one) => (one.isDecided && counts(one, PLACES.dropped) ? one.members : [])),
		);
		if (chosen.size === 0) return [];

		// Sets that differ by missing values alone cancel the rest only if they sum the same column.
		const parts = terms.sort((one, other) => one.set - other.set).map(({ set }) => census.sets[set]!);
		const sides = parts.map((part) => census.partsLike(part));
		const selections = new Set(parts.map((part) => census.sizeOf(part).selectionPrint));
		if (selections.size < parts.length && sharedColumns(sides, "summarized").size === 0) return [];

		return { parts, sides, units: units.size, chosen: [...chosen].map(({ tag }) => tag) };
	});
}

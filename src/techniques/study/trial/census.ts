/** The measured parts of a study and of the jobs that it is compared with, as all checks see them. */
import type { StudySetting } from "../contract/table.ts";
import type { UnitCount } from "./facts.ts";
import { requireRoomForPairs } from "./limits.ts";
import type { Part, Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import type { Size } from "./sizes.ts";
import type { Slice } from "./slice.ts";

/** So many units are few however small the dataset is, unless the study's smallest cell allows them. */
const ALWAYS_FEW = 3;
const FEW_SHARE = 1 / 50;

interface Circumstances extends Pick<StudySetting, "smallestCell" | "hasPersons"> {
	/** By the parts' keys. */
	readonly sizes: ReadonlyMap<string, Size>;
	/** The dataset's units, and its columns that some row lacks. */
	readonly units: number;
	readonly incomplete: ReadonlySet<string>;
	requireTime(): void;
}

export class Census {
	/** The most units that count as few. The smallest cell is meant for all participants together, so a small one has less. */
	readonly few: number;
	readonly smallestCell: number;
	/** The parts that will be summed. A model that lacks more than a few units here is taken to be imputed. */
	readonly parts: readonly Part[];
	/** The first part with each set of rows, other than the empty one. */
	readonly sets: readonly Part[];
	readonly requireTime: () => void;
	readonly #given: Circumstances;
	readonly #byRows: ReadonlyMap<number, readonly Part[]>;
	/** The incomplete columns that some part reads. */
	readonly #incomplete: readonly string[];

	/** @param all those of the study on trial first */
	constructor(all: readonly Part[], given: Circumstances) {
		this.#given = given;
		this.requireTime = given.requireTime;
		this.smallestCell = given.smallestCell;
		this.few = Math.min(Math.max(ALWAYS_FEW, Math.floor(given.units * FEW_SHARE)), given.smallestCell - 1);

		const unitsOf = (part: Part) => this.sizeOf(part).units;
		this.parts = all.filter(
			(part, at) => !part.isFallback || unitsOf(all[at + 1]!) - unitsOf(part) <= this.few,
		);
		this.#byRows = Map.groupBy(this.parts, (part) => this.sizeOf(part).rowsPrint);
		this.sets = [...this.#byRows.values()].map(([first]) => first!).filter((part) => unitsOf(part) > 0);
		this.#incomplete = [...given.incomplete].filter((name) =>
			all.some(({ sources, conditions }) => sources.has(name) || conditions.has(name)),
		);
	}

	isFew(units: number): boolean {
		return units > 0 && units <= this.few;
	}

	sizeOf({ key }: Part): Readonly<Size> {
		return this.#given.sizes.get(key)!;
	}

	/** Returns the incomplete columns of all jobs that none of the part's rows lacks. */
	completeIn(part: Part): string[] {
		const { lacked } = this.sizeOf(part);
		return this.#incomplete.filter((name) => !lacked.has(name));
	}

	/** Whether `other` selects the same rows, and needs no value that a row of the part lacks. */
	isCoveredBy(part: Part, other: Part): boolean {
		const [own, its] = [this.sizeOf(part), this.sizeOf(other)];
		return (
			own.selectionPrint === its.selectionPrint &&
			this.#incomplete.every((name) => !own.lacked.has(name) || its.lacked.has(name))
		);
	}

	/** Returns the parts with the same rows, including this one. */
	partsLike(part: Part): readonly Part[] {
		return this.#byRows.get(this.sizeOf(part).rowsPrint)!;
	}

	/** Returns the parts that have the same value in the same rows. */
	partsWith({ part, key }: Value): readonly Part[] {
		return this.partsLike(part).filter(({ values }) => values.some((value) => value.key === key));
	}

	/** Returns the first of the wanted values with each key and set of rows. */
	distinctValues(isWanted: (value: Value) => boolean): Value[] {
		const seen = new Map<number, Set<string>>();
		const found: Value[] = [];
		for (const part of this.parts) {
			const wanted = part.values.filter(isWanted);
			if (wanted.length === 0) continue;

			const { rowsPrint } = this.sizeOf(part);
			const keys = seen.getOrInsert(rowsPrint, new Set());
			for (const value of wanted) {
				if (!keys.has(value.key)) found.push(value);
				keys.add(value.key);
			}
		}
		return found;
	}

	/** Whether it is the submitter's expression, or a level that the submitter picked from more values than it lists. */
	isChosen({ registered, groups, part, index }: Value): boolean {
		return (
			registered === undefined || (groups.length > 0 && this.sizeOf(part).values[index]!.unlisted > this.few)
		);
	}

	/**
	 * Returns the pairs that differ in a few units. Most differ in more within the first slice, and are never stored.
	 * @param compare adds to a pair's `differing`, which has the tags of units
	 * @throws AlthingError `study.trial_unfinished`
	 */
	*nearPairs<Pair extends { readonly differing: readonly number[] }>(
		candidates: () => Generator<Pair>,
		compare: (pair: Pair, slice: Slice) => void,
	): Passes<Pair[]> {
		if (candidates().next().done) return [];

		let near: Pair[] | undefined;
		yield (slice) => {
			const pairs = near ?? candidates();
			near = [];
			for (const pair of pairs) {
				this.requireTime();
				compare(pair, slice);
				if (pair.differing.length <= this.few) requireRoomForPairs(near.push(pair));
			}
		};
		return near?.filter(({ differing }) => differing.length > 0) ?? [];
	}

	/** Returns a text that is equal for parts that would have equal rows if no registered value were missing. */
	originOf(parts: readonly Part[]): string {
		return parts
			.map((part) => this.sizeOf(part).eligiblePrint)
			.sort()
			.join();
	}

	countUnits(count: number): UnitCount {
		return { count, hasPersons: this.#given.hasPersons };
	}
}

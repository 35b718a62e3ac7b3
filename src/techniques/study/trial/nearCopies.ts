/** Finds an expression that equals a constant, or another value, in all but a few units. */
import { isBeyond } from "../survival/timeGrid.ts";
import {
	addUnits,
	type Census,
	type Check,
	distinctBy,
	isDifferent,
	isSame,
	noUnits,
	pairsOf,
	type Tally,
	valuesOf,
	valueText,
} from "./census.ts";
import { type Difference, newDifferences } from "./differences.ts";
import type { Readings, Slice, Value } from "./parts.ts";

/** Two rare indicators differ in few rows by chance, so near copies must agree this many times as often on 0 and on 1. */
const AGREEMENT = 4;

interface Pair {
	readonly one: Value;
	/** Undefined stands for the first one's usual value. */
	readonly other: Value | undefined;
	/** The units that have both values, and in which they differ. */
	readonly differing: Tally;
	/** The rows in which they agree on another value than 0, and than 1. */
	notZero: number;
	notOne: number;
	/** Present if only one of them ends at a horizon. */
	readonly horizon: Horizon | undefined;
}

interface Horizon {
	readonly cut: Value;
	readonly other: Value;
	/** Whether the other value is the same event, over the whole follow-up. */
	isWhole: boolean;
	/** The units that have both values, and are followed beyond the horizon. */
	readonly beyond: Tally;
}

export class NearCopies implements Check {
	readonly #census: Census;
	readonly #pairs: readonly Pair[];

	constructor(census: Census) {
		const all = census.parts.flatMap((part) => (census.sizeOf(part).units > census.few ? part.values : []));
		const keys = new Set(all.flatMap(({ part, key }) => (part.isNew ? key : [])));
		// The same values in accepted jobs show which differences are not new.
		const isOwn = ({ part, key }: Value) => part.isNew || (part.isAccepted && keys.has(key));
		const values = distinctBy(
			[...all.filter(isOwn), ...all],
			({ key, part }) => key + census.sizeOf(part).rowsPrint,
		);
		const othersOf = (one: Value, index: number) => [
			...(one.part.isNew && census.isChosen(one) ? [undefined] : []),
			...values
				.slice(index + 1)
				.filter(({ key, registered }) => key !== one.key && !(registered && one.registered)),
		];

		this.#census = census;
		this.#pairs = pairsOf(values.filter(isOwn), othersOf).map(([one, other]) => ({
			one,
			other,
			differing: noUnits(),
			notZero: 0,
			notOne: 0,
			horizon: other && horizonOf(one, other),
		}));
	}

	add(slice: Slice, readings: Readings): void {
		const { few } = this.#census;
		for (const pair of this.#pairs) {
			if (pair.differing.units > few) continue;
			const ones = valuesOf(pair.one, readings);
			const others = pair.other && valuesOf(pair.other, readings);
			const usual = others ? Number.NaN : this.#census.usualOf(pair.one);
			const differs = (row: number) => {
				const [one, other] = [ones[row]!, others?.[row] ?? usual];
				if (!isSame(one, other)) return !Number.isNaN(one + other);
				pair.notZero += Number(one !== 0);
				pair.notOne += Number(one !== 1);
				return false;
			};
			addUnits(pair.differing, slice, differs, few);
			if (pair.horizon) addFollowUp(pair.horizon, slice, readings, few);
		}
	}

	/** The keys of the values in {@link findings}. */
	get named(): Set<string> {
		const values = this.#near().flatMap(({ one, other }) => (other ? [one, other] : [one]));
		return new Set(values.flatMap(({ key, registered }) => (registered ? [] : key)));
	}

	findings(): string[] {
		return this.#near().map(({ one, other, units }) => {
			const few = this.#census.unitsText(units);
			if (other === undefined) return `The value of ${valueText(one)} is the same for all but ${few}.`;
			return `The values of ${valueText(one)} and of ${valueText(other)} differ for only ${few}.`;
		});
	}

	#near(): (Difference & Pick<Pair, "one" | "other">)[] {
		const census = this.#census;
		const near = this.#pairs.flatMap(({ one, other, differing, notZero, notOne, horizon }) => {
			const { units } = differing;
			if (!census.isFew(units) || (other && Math.min(notZero, notOne) <= AGREEMENT * units)) return [];
			// A curve lists the late events anyway. A model has them only relative to all units that are still at risk.
			if (horizon?.isWhole && (horizon.other.part.isCurve || horizon.beyond.units > census.few)) return [];

			const sides = (other ? [one, other] : [one]).map((value) => census.partsWith(value));
			return { one, other, sides, units, chosen: differing, subject: [one.key, other?.key].sort().join() };
		});
		return distinctBy(newDifferences(near), ({ subject }) => subject);
	}
}

function horizonOf(first: Value, second: Value): Horizon | undefined {
	const [cut, other] = first.cut ? [first, second] : [second, first];
	return cut.cut && !other.cut ? { cut, other, isWhole: true, beyond: noUnits() } : undefined;
}

function addFollowUp(horizon: Horizon, slice: Slice, readings: Readings, few: number): void {
	const { cut, other, beyond } = horizon;
	const { values, uncut } = readings.get(cut.part)!;
	const others = valuesOf(other, readings);
	horizon.isWhole &&= !uncut!.some((event, row) => isDifferent(event, others[row]!));

	const isFollowed = (row: number) =>
		!Number.isNaN(others[row]) && isBeyond(values[0]![row]!, cut.cut!.horizon);
	addUnits(beyond, slice, isFollowed, few);
}

/** Finds an expression that equals a constant, or another value, in all but a few units. */
import {
	type Census,
	type Check,
	countUnits,
	distinctBy,
	isSame,
	pairsOf,
	valuesOf,
	valueText,
} from "./census.ts";
import type { Readings, Slice, Value } from "./parts.ts";

/** Two rare indicators differ in few rows by chance, so near copies must agree this many times as often on 0 and on 1. */
const AGREEMENT = 4;

interface Pair {
	readonly one: Value;
	/** Undefined stands for the first one's usual value. */
	readonly other: Value | undefined;
	/** The units that have both values, and in which they differ. */
	units: number;
	/** The rows in which they agree on another value than 0, and than 1. */
	notZero: number;
	notOne: number;
}

export class NearCopies implements Check {
	readonly #census: Census;
	readonly #pairs: readonly Pair[];

	constructor(census: Census) {
		const all = census.parts.flatMap((part) => (census.sizeOf(part).units > census.few ? part.values : []));
		const values = distinctBy(all, ({ key, part }) => key + census.sizeOf(part).rowsPrint);
		const othersOf = (one: Value, index: number) => [
			...(census.isChosen(one) ? [undefined] : []),
			...values
				.slice(index + 1)
				.filter(({ key, registered }) => key !== one.key && !(registered && one.registered)),
		];
		const own = values.filter(({ part }) => part.isNew);

		this.#census = census;
		this.#pairs = pairsOf(own, othersOf).map(([one, other]) => ({
			one,
			other,
			units: 0,
			notZero: 0,
			notOne: 0,
		}));
	}

	add(slice: Slice, readings: Readings): void {
		const { few } = this.#census;
		for (const pair of this.#pairs) {
			if (pair.units > few) continue;
			const ones = valuesOf(pair.one, readings);
			const others = pair.other && valuesOf(pair.other, readings);
			const usual = this.#census.usualOf(pair.one);
			const differs = (row: number) => {
				const [one, other] = [ones[row]!, others?.[row] ?? usual];
				if (!isSame(one, other)) return !Number.isNaN(one + other);
				pair.notZero += Number(one !== 0);
				pair.notOne += Number(one !== 1);
				return false;
			};
			pair.units += countUnits(slice, differs, few - pair.units);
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

	#near(): Pair[] {
		const near = this.#pairs.filter(
			({ other, units, notZero, notOne }) =>
				this.#census.isFew(units) && (other === undefined || Math.min(notZero, notOne) > AGREEMENT * units),
		);
		return distinctBy(near, ({ one, other }) => [one.key, other?.key].sort().join());
	}
}

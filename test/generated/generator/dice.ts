/** Seeded draws for values that depend on earlier ones, such as a column's bounds on the column. */
import * as fc from "fast-check";

const SIDES = 2 ** 30;

export class Dice {
	readonly #throws: Iterator<number>;

	constructor(throws: Iterator<number>) {
		this.#throws = throws;
	}

	/** Returns a number in [0, 1). */
	fraction(): number {
		return this.#throws.next().value / SIDES;
	}

	chance(probability: number): boolean {
		return this.fraction() < probability;
	}

	/** Both ends are included. */
	integer(least: number, most: number): number {
		return least + Math.floor(this.fraction() * (most - least + 1));
	}

	/** Every order of magnitude between two positive numbers is equally likely. */
	magnitude(least: number, most: number): number {
		return least * (most / least) ** this.fraction();
	}

	pick<Value>(values: readonly Value[]): Value {
		return values[this.integer(0, values.length - 1)]!;
	}

	/** Returns at least one of the values, in their order. */
	some<Value>(values: readonly Value[], probability = 0.5): Value[] {
		const certain = this.pick(values);
		return values.filter((value) => value === certain || this.chance(probability));
	}
}

export const anyDice: fc.Arbitrary<Dice> = fc
	.noBias(fc.iterator(fc.nat(SIDES - 1), { minLength: Infinity }))
	.map((throws) => new Dice(throws));

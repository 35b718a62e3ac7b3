/**
 * Takes the place of src/data/batches/geometricSkips.ts for streamed persons. Every step samples the added person.
 * All others keep the product's coins, so the audit also checks that those depend on the person alone.
 */
import { GeometricSkips as RealSkips } from "../../../src/data/batches/geometricSkips.ts";
import type { RandomWords } from "../../../src/privacy/samplers/randomWords.ts";
import { sampling } from "./taps.ts";

export class GeometricSkips extends RealSkips {
	#isAdded = false;

	/** @param coins restarted for each person */
	constructor(probability: number, coins: RandomWords & { restart(person: Uint32Array): void }) {
		super(probability, coins);
		const restart = coins.restart.bind(coins);
		coins.restart = (person) => {
			this.#isAdded = sampling.isAdded(person.join());
			restart(person);
		};
	}

	override next(limit: number): number {
		return this.#isAdded ? 0 : super.next(limit);
	}
}

/**
 * Takes the place of src/data/batches/geometricSkips.ts for streamed persons. Every step samples the added person.
 * All others keep the product's coins, so the audit also checks that those depend on the person alone.
 */

import type { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { GeometricSkips as ObservedSkips } from "./streamedDraws.ts";
import { sampling } from "./taps.ts";

export class GeometricSkips extends ObservedSkips {
	/** @param coins restarted for each person */
	constructor(probability: number, coins: RandomWords & { restart(person: Uint32Array): void }) {
		super(probability, coins);
		const restart = coins.restart.bind(coins);
		coins.restart = (person) => {
			this.isCertain = sampling.isAdded(person.join());
			restart(person);
		};
	}
}

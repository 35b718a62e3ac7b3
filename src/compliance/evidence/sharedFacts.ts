/** Makes the entries that stay in memory small. Jobs mostly repeat their disclosure statements, participants and columns. */

import { BoundedMap } from "#crypto/boundedMap.ts";
import type { Entry } from "../../audit/entry.ts";

/** The most values that are remembered for reuse. */
const MAX_KNOWN = 256;

export class SharedFacts {
	readonly #known = new BoundedMap<string, unknown>(MAX_KNOWN);

	/**
	 * Returns an entry whose facts share their parts with earlier equal ones, and must therefore not be changed. It has no
	 * salt, which only its hash needs.
	 */
	compact<Kept extends Entry>(entry: Kept): Kept {
		const facts = Object.entries(entry.facts).map(([name, value]) => [name, this.#shared(value)]);
		return { ...entry, facts: this.#shared(Object.fromEntries(facts)), salt: "" };
	}

	#shared(value: unknown): unknown {
		if (typeof value !== "object" || value === null) return value;

		const text = JSON.stringify(value);
		const known = this.#known.get(text) ?? value;
		// A map keeps the order of insertion, so its first key is the one that was used longest ago.
		this.#known.delete(text);
		this.#known.set(text, known);
		return known;
	}
}

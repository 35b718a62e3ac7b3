/** Counts how keys and their fields were read, and decides whether a job on them is worth running. */

import type { Reading } from "#src/data/keys/fields.ts";
import { type KeyForms, readKey } from "#src/data/keys/keyForms.ts";
import { matchKeysOf } from "#src/data/keys/passes.ts";
import type { Outcome, OutcomeCounts } from "./schema.ts";

/**
 * Missing values do not count toward this share, because a column of identifiers may be sparse and still
 * correct.
 */
const UNUSABLE_SHARE = 0.9;
/** Reading stops after this many records if the keys look usable. */
const ENOUGH_RECORDS = 10_000;

export function outcomeOf(reading: Reading): Outcome {
	return typeof reading === "string" ? "readable" : reading.problem;
}

const none = (): OutcomeCounts => ({ readable: 0, missing: 0, shortened: 0, unreadable: 0 });

export class Outcomes {
	readonly #forms: KeyForms;
	records = 0;
	/** A record that cannot match is counted under the problem of its first field that has one. */
	readonly keys = none();
	readonly fields: readonly OutcomeCounts[];

	constructor(forms: KeyForms) {
		this.#forms = forms;
		this.fields = forms.fields.map(none);
	}

	add(readings: readonly Reading[]): Outcome {
		const outcomes = readings.map(outcomeOf);
		for (const [i, outcome] of outcomes.entries()) this.fields[i]![outcome]++;
		const problem = outcomes.find((outcome) => outcome !== "readable");
		const hasPass = () => this.#forms.passes !== undefined && matchKeysOf(readings, this.#forms).length > 0;
		const outcome = problem === undefined || hasPass() ? "readable" : problem;
		this.keys[outcome]++;
		this.records++;
		return outcome;
	}

	get isUsable(): boolean {
		const isMisread = ({ readable, shortened, unreadable }: OutcomeCounts) => {
			const lost = shortened + unreadable;
			return lost > 0 && lost / (lost + readable) >= UNUSABLE_SHARE;
		};
		return this.keys.readable > 0 && !this.fields.some(isMisread);
	}
}

/**
 * Whether a job can use these keys.
 * @param keys the source's raw keys, in blocks
 */
export async function areUsable(keys: AsyncIterable<readonly string[]>, forms: KeyForms): Promise<boolean> {
	const outcomes = new Outcomes(forms);
	for await (const block of keys) {
		for (const key of block) outcomes.add(readKey(key, forms));
		if (outcomes.records >= ENOUGH_RECORDS && outcomes.isUsable) break;
	}
	return outcomes.isUsable;
}

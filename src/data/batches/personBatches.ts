/**
 * Collects the batches of several steps in one pass, if an example is a person.
 *
 * A person's rows may be anywhere in the source, so the coins are a pseudorandom function of the person, under a secret
 * that is drawn for this pass. Each step keeps its own uniform sample of each chosen person's rows (reservoir sampling,
 * Vitter 1985). Memory is therefore bounded by the chosen persons and `rowsPerPerson`, however many rows they have.
 */

import { SipHash } from "#crypto/primitives/sipHash.ts";
import { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { drawIndices } from "../persons/drawRows.ts";
import { personAt, personKey } from "../persons/personHash.ts";
import { PERSON_WORDS } from "../persons/personIds.ts";
import { GeometricSkips } from "./geometricSkips.ts";
import type { PersonRows } from "./personRows.ts";
import { PlannedBatches } from "./plannedBatches.ts";
import type { PassRequest } from "./streamedPass.ts";

type PlannedSteps = NonNullable<PassRequest["plan"]>;

/** An upper estimate of the bookkeeping for one person in one batch, apart from their rows. */
export const CHOSEN_PERSON_BYTES = 400;

/** A person whom at least one step chose. */
interface Chosen {
	readonly steps: readonly number[];
	/** The kept records. The k-th record of the i-th step is at k x steps.length + i. */
	readonly records: number[];
	rowsSeen: number;
}

export class PersonBatches {
	readonly #width: number;
	readonly #rowsPerPerson: number;
	readonly #words: RandomWords;
	readonly #stepsOf: (person: Uint32Array, lot: number) => number[];
	readonly #batches: PlannedBatches;
	readonly #chosen = new Map<string, Chosen>();

	/** @param words the source of randomness; defaults to the system CSPRNG */
	constructor(
		plan: PlannedSteps,
		{ width, rowsPerPerson }: { readonly width: number; readonly rowsPerPerson: number },
		words = new RandomWords(),
	) {
		this.#width = width;
		this.#rowsPerPerson = rowsPerPerson;
		this.#words = words;
		this.#stepsOf = stepChoice(plan, words);
		this.#batches = new PlannedBatches(plan.first, plan.steps, width, { byPerson: true });
	}

	/** Adds the next rows of the training set. */
	add(block: PersonRows): void {
		for (let row = 0; row < block.rows; row++) {
			const person = personAt(block, row);
			const key = personKey(person);
			const known = this.#chosen.get(key);
			const chosen = known ?? { steps: this.#stepsOf(person, block.lots[row]!), records: [], rowsSeen: 0 };
			if (chosen.steps.length === 0) continue;
			if (known === undefined) this.#chosen.set(key, chosen);
			this.#offer(chosen, block.features.subarray(row * this.#width), block.labels[row]!);
		}
	}

	/** Returns the batches after the last row. */
	finish(): PlannedBatches {
		for (const { steps, records } of this.#chosen.values()) {
			for (const [i, step] of steps.entries()) {
				for (let at = i; at < records.length; at += steps.length) this.#batches.assign(step, records[at]!);
				this.#batches.endPerson(step);
			}
		}
		this.#chosen.clear();
		return this.#batches;
	}

	#offer(chosen: Chosen, features: Float32Array, label: number): void {
		const { steps, records } = chosen;
		chosen.rowsSeen += 1;
		for (let i = 0; i < steps.length; i++) {
			if (chosen.rowsSeen <= this.#rowsPerPerson) records.push(this.#batches.add(features, label));
			else {
				const place = drawIndices(chosen.rowsSeen, 1, this.#words)[0]!;
				if (place < this.#rowsPerPerson)
					this.#batches.replace(records[place * steps.length + i]!, features, label);
			}
		}
	}
}

/** Returns the function that lists the steps that choose a person. It gives the same list for each of their rows. */
function stepChoice(
	{ sampling, first, steps }: PlannedSteps,
	words: RandomWords,
): (person: Uint32Array, lot: number) => number[] {
	if (sampling.kind === "cycle") {
		const { separation } = sampling;
		return (_, lot) => {
			const chosen: number[] = [];
			const offset = ((lot % separation) - (first % separation) + separation) % separation;
			for (let step = offset; step < steps; step += separation) chosen.push(first + step);
			return chosen;
		};
	}
	const coins = new PersonWords(words);
	const skips = new GeometricSkips(sampling.rate, coins);
	return (person) => {
		coins.restart(person);
		const chosen: number[] = [];
		for (let step = skips.next(steps); step < steps; step += 1 + skips.next(steps - step - 1))
			chosen.push(first + step);
		return chosen;
	};
}

/** One stream of pseudorandom words for each person: SipHash of the person and a counter, under a new secret key. */
class PersonWords extends RandomWords {
	readonly #hash: SipHash;
	readonly #input = new Uint32Array(PERSON_WORDS + 1);

	constructor(secrets: RandomWords) {
		super();
		const key = Uint32Array.from({ length: 4 }, () => secrets.word());
		this.#hash = new SipHash(new Uint8Array(key.buffer));
		key.fill(0);
	}

	restart(person: Uint32Array): void {
		this.#input.set(person);
		this.#input[PERSON_WORDS] = 0;
	}

	override word(): number {
		this.#input[PERSON_WORDS]! += 1;
		return this.#hash.uint48(this.#input) >>> 0;
	}
}

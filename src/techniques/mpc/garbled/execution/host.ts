/**
 * Holds a garbled circuit party's state between turns, as ../../execution/host.ts does for secret sharing.
 */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { type ComputingHost, interrupted, type Turn } from "../../execution/host.ts";
import type { Exchange } from "../../execution/openings.ts";
import { EVALUATOR, type Garbler, type WrittenCircuit } from "../programCircuit.ts";
import { evaluate } from "./evaluator.ts";
import { garble } from "./garbler.ts";
import { type Finished, joined, type OwnNumbers } from "./messages.ts";
import { readOutputs } from "./outputs.ts";
import { evaluateFromOne, garbleForOne } from "./twoParties.ts";

/** The length of the session ID, from which the label hash key is derived. */
const CONTEXT_BYTES = 32;

export class GarbledHost implements ComputingHost {
	readonly #written: WrittenCircuit;
	readonly #party: number;
	#context: Uint8Array | undefined;
	#exchange: Exchange<Finished> | undefined;

	/** @param party this party's index; the last party evaluates, and the others garble */
	constructor(written: WrittenCircuit, party: number) {
		this.#written = written;
		this.#party = party;
	}

	begin(_stage: number, context: Uint8Array): Turn {
		this.#context = context;
		this.#exchange = undefined;
		const own = this.#written.inputs.filter(({ party }) => party === this.#party);
		return { kind: "inputs", wanted: new Map(own.map(({ name, lanes }) => [name, lanes])) };
	}

	share(inputs: OwnNumbers): Turn {
		if (this.#context === undefined) throw interrupted();
		this.#exchange = this.#begun(this.#context, inputs);
		return this.#step(this.#exchange.next());
	}

	hear(received: readonly Uint8Array[]): Turn {
		if (this.#exchange === undefined) throw interrupted();
		return this.#step(this.#exchange.next(received));
	}

	/** Returns the output labels or their hashes, which are the same for all recipients. */
	disclose(_stage: number, state: Uint8Array): readonly Uint8Array[] {
		const outputs = state.subarray(CONTEXT_BYTES);
		return Array.from({ length: this.#written.parties }, () => outputs);
	}

	open(_stage: number, state: Uint8Array, received: readonly Uint8Array[]): Uint8Array {
		const context = state.subarray(0, CONTEXT_BYTES);
		const outputs = Object.entries(readOutputs(this.#written, context, received));
		return encodeCanonical(Object.fromEntries(outputs.map(([name, numbers]) => [name, numbers.map(String)])));
	}

	#begun(context: Uint8Array, inputs: OwnNumbers): Exchange<Finished> {
		const [written, party] = [this.#written, this.#party];
		if (written.parties === 2)
			return party === 0 ? garbleForOne(written, context, inputs) : evaluateFromOne(written, context, inputs);
		return party === EVALUATOR
			? evaluate(written, context, inputs)
			: garble(written, party as Garbler, context, inputs);
	}

	#step(step: IteratorResult<readonly Uint8Array[], Finished>): Turn {
		if (step.done !== true) return { kind: "speak", messages: step.value };
		this.#exchange = undefined;
		const { outputs, common } = step.value;
		return { kind: "computed", state: joined([this.#context as Uint8Array, outputs]), common };
	}
}

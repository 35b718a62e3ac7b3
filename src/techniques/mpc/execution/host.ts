/** Holds a party's state between turns in a worker thread, and serializes the result of each stage. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { FIELDS, type Field } from "#crypto/mpc/fields/field.ts";
import type { ProductRing } from "#crypto/mpc/products/encryptedProducts.ts";
import type { Circuit } from "../circuit.ts";
import { Client } from "./client.ts";
import { joined } from "./elements.ts";
import { type Exchange, openedFrom, sharesFrom } from "./openings.ts";
import { type Computed, Party, type SharedVector } from "./party.ts";
import { clientsTurnOf } from "./randomness.ts";
import { areSquares } from "./squares.ts";

/** A party's next action. */
export type Turn =
	/** Messages by recipient index. */
	| { readonly kind: "speak"; readonly messages: readonly Uint8Array[] }
	/** An input client waits for its masks, which arrive in this turn. */
	| { readonly kind: "listen"; readonly turn: number }
	/** An input client's final message to every party; empty if the stage needs no input from it. */
	| { readonly kind: "shared"; readonly messages: readonly Uint8Array[] }
	/** Preprocessing is done. {@link PartyHost.share} expects vectors with these names and lengths. */
	| { readonly kind: "inputs"; readonly wanted: ReadonlyMap<string, number> }
	| {
			readonly kind: "computed";
			readonly state: Uint8Array;
			readonly common: Uint8Array;
			/** Indices of parties whose wrong shares were corrected. */
			readonly liars?: readonly number[];
	  };

/** One participant's side of a computation, under any of the protocols. */
export interface ComputingHost {
	/**
	 * @param state the previous stage's state
	 * @throws AlthingError `mpc.*`
	 */
	begin(stage: number, context: Uint8Array, state?: Uint8Array): Turn | Promise<Turn>;
	/** @param received messages by party index, including this party's own */
	hear(received: readonly Uint8Array[]): Turn | Promise<Turn>;
	/** Continues with this party's inputs. */
	share(inputs: Readonly<Record<string, Float64Array>>): Turn | Promise<Turn>;
	/** Returns this party's shares of a stage's outputs, by recipient index. */
	disclose(stage: number, state: Uint8Array): readonly Uint8Array[];
	/**
	 * Reconstructs the outputs that this party learns from a stage.
	 * @param state the stage's stored state; undefined for an input client
	 * @param received disclosed shares by party index; empty for missing ones that are not required
	 * @throws AlthingError `mpc.*`
	 */
	open(
		stage: number,
		state: Uint8Array | undefined,
		received: readonly Uint8Array[],
	): Uint8Array | Promise<Uint8Array>;
}

const vectorsSchema = z.record(
	z.string(),
	z.strictObject({ known: z.instanceof(Uint8Array), hidden: z.instanceof(Uint8Array) }),
);
/** Not strict, because the states that earlier versions stored have another key. */
const stateSchema = z.object({ outputs: vectorsSchema });

export class PartyHost implements ComputingHost {
	readonly #circuits: readonly Circuit[];
	readonly #party: number;
	readonly #threshold: number;
	readonly #participants: number;
	readonly #ring: ProductRing | undefined;
	#current: Party | undefined;
	/** For an input client: the mask shares that it received. */
	#told: readonly Uint8Array[] = [];
	#client: Client | undefined;
	#exchange: Exchange<Computed | undefined> | undefined;

	/**
	 * @param circuits by stage
	 * @param party this participant's index; input clients and pure recipients follow the computing parties
	 * @param participants the total number of participants
	 * @param ring for two parties, if `ringFor` returns one
	 */
	constructor(
		circuits: readonly Circuit[],
		party: number,
		threshold: number,
		participants?: number,
		ring?: ProductRing,
	) {
		this.#circuits = circuits;
		this.#party = party;
		this.#threshold = threshold;
		this.#participants = participants ?? (circuits[0]?.parties as number);
		this.#ring = ring;
	}

	/** @throws AlthingError `mpc.*` */
	begin(stage: number, context: Uint8Array): Turn {
		const circuit = this.#circuit(stage);
		// Free the keys of an abandoned attempt.
		this.#exchange?.return(undefined);
		if (this.#party >= circuit.parties) {
			this.#client = new Client(circuit, this.#party, this.#threshold);
			return this.#client.inputs.size === 0
				? { kind: "shared", messages: [] }
				: { kind: "listen", turn: clientsTurnOf(circuit) };
		}
		const [party, threshold, ring] = [this.#party, this.#threshold, this.#ring];
		this.#current = new Party({ circuit, party, threshold, context, ring });
		this.#exchange = this.#current.prepare() as Exchange<undefined>;
		return this.#step(this.#exchange.next());
	}

	/** @param received messages by party index, including this party's own */
	hear(received: readonly Uint8Array[]): Turn {
		if (this.#client !== undefined) {
			this.#told = received;
			return { kind: "inputs", wanted: this.#client.inputs };
		}
		if (this.#exchange === undefined) throw interrupted();
		return this.#step(this.#exchange.next(received));
	}

	/** Continues with this party's inputs. */
	share(inputs: Readonly<Record<string, Float64Array>>): Turn {
		if (this.#client !== undefined) {
			const message = this.#client.share(this.#told, inputs);
			return { kind: "shared", messages: this.#told.map(() => message) };
		}
		if (this.#current === undefined) throw interrupted();
		this.#exchange = this.#current.compute(inputs);
		return this.#step(this.#exchange.next());
	}

	/**
	 * Returns the shares of a stage's outputs, indexed by recipient. They are empty if an earlier version
	 * stored different outputs. That is not an error, because a completed job discloses again whenever it is
	 * shown.
	 */
	disclose(stage: number, state: Uint8Array): readonly Uint8Array[] {
		const circuit = this.#circuit(stage);
		const field = FIELDS[circuit.field];
		const outputs = readOutputs(field, state);
		const isCurrent = areOutputsOf(circuit, outputs);
		return Array.from({ length: this.#participants }, (_, place) => {
			if (!isCurrent) return new Uint8Array();
			const vectors = outputsFor(circuit, place).map((name) => outputs[name] as SharedVector);
			// Only the computing parties have a vector's public part.
			const shares = vectors.map(({ known, hidden }) =>
				place < circuit.parties ? hidden : field.add(known, hidden),
			);
			return field.encode(joined(shares));
		});
	}

	/**
	 * Reconstructs the outputs that this party learns from a stage.
	 * @param state the stage's stored state; undefined for an input client
	 * @param received shares by party index; an empty one counts as wrong
	 * @throws AlthingError `mpc.wrong_share`, `mpc.malformed`
	 */
	open(stage: number, state: Uint8Array | undefined, received: readonly Uint8Array[]): Uint8Array {
		const circuit = this.#circuit(stage);
		const field = FIELDS[circuit.field];
		const outputs = state === undefined ? undefined : readOutputs(field, state);
		const names = outputsFor(circuit, this.#party);
		const lengthOf = (name: string) => circuit.lengths[circuit.outputs[name]?.from as number] as number;
		const length = names.reduce((sum, name) => sum + lengthOf(name), 0);
		if (length === 0) return encodeCanonical({});
		const shares = sharesFrom(field, received, length, this.#threshold);
		const opened = openedFrom(field, shares, this.#threshold);
		const values =
			outputs === undefined
				? opened
				: field.add(opened, joined(names.map((name) => (outputs[name] as SharedVector).known)));
		let at = 0;
		const result = names.map((name) => {
			const words = lengthOf(name) * field.words;
			at += words;
			const part = values.subarray(at - words, at);
			const told = circuit.outputs[name]?.as === "squares" ? areSquares(field, part) : part;
			return [name, field.toIntegers(told).map(String)];
		});
		return encodeCanonical(Object.fromEntries(result));
	}

	#step(step: IteratorResult<readonly Uint8Array[], Computed | undefined>): Turn {
		if (step.done !== true) return { kind: "speak", messages: step.value };
		const { value: computed } = step;
		if (computed === undefined) return { kind: "inputs", wanted: (this.#current as Party).inputs };
		this.#current = undefined;
		this.#exchange = undefined;
		const { common, liars } = computed;
		return { kind: "computed", state: encodedState(computed), common, liars };
	}

	#circuit(stage: number): Circuit {
		return this.#circuits[stage] as Circuit;
	}
}

/** Returns the sorted names of the outputs that a party learns. */
function outputsFor({ outputs }: Circuit, place: number): string[] {
	return Object.keys(outputs)
		.sort()
		.filter((name) => outputs[name]?.to?.includes(place) ?? true);
}

/** Whether stored vectors have the names and lengths of a circuit's outputs. A new meaning always gets a new name. */
function areOutputsOf(
	{ field, outputs, lengths }: Circuit,
	stored: Readonly<Record<string, SharedVector>>,
): boolean {
	const expected = Object.entries(outputs);
	return (
		expected.length === Object.keys(stored).length &&
		expected.every(([name, { from }]) => stored[name]?.hidden.length === lengths[from]! * FIELDS[field].words)
	);
}

/** Serializes the state in the field's encoding. */
function encodedState({ outputs }: Computed): Uint8Array {
	const encoded = Object.entries(outputs).map(([name, { known, hidden }]) => [
		name,
		{ known: new Uint8Array(known.slice().buffer), hidden: new Uint8Array(hidden.slice().buffer) },
	]);
	return encodeCanonical({ outputs: Object.fromEntries(encoded) });
}

/** @throws AlthingError `mpc.lost_state` if the bytes are not a valid state */
function readOutputs(field: Field, state: Uint8Array): Record<string, SharedVector> {
	try {
		const read = (bytes: Uint8Array) => field.decode(bytes, bytes.length / (8 * field.words));
		const vectors = Object.entries(stateSchema.parse(decodeCanonical(state)).outputs);
		return Object.fromEntries(
			vectors.map(([name, { known, hidden }]) => [name, { known: read(known), hidden: read(hidden) }]),
		);
	} catch (cause) {
		throw new AlthingError("mpc.lost_state", "this party's stored shares are damaged", {}, { cause });
	}
}

export function interrupted(): AlthingError {
	return new AlthingError(
		"mpc.interrupted",
		"the worker thread that held this party's secrets was terminated, so the stage restarts",
	);
}

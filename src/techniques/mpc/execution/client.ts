/**
 * An input client: an organization outside the committee that shares its inputs with the computing parties.
 */
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import type { Circuit } from "../circuit.ts";
import { cutLike, joined } from "./elements.ts";
import { elementsToShare, inputsOf } from "./inputs.ts";
import { decodedFrom, openedFrom } from "./openings.ts";

export class Client {
	readonly #circuit: Circuit;
	readonly #place: number;
	readonly #threshold: number;

	/** @param place the client's index, after those of the computing parties */
	constructor(circuit: Circuit, place: number, threshold: number) {
		this.#circuit = circuit;
		this.#place = place;
		this.#threshold = threshold;
	}

	/** The names and lengths of the vectors that {@link share} expects. */
	get inputs(): ReadonlyMap<string, number> {
		return new Map(inputsOf(this.#circuit, this.#place).map(({ name, length }) => [name, length]));
	}

	/**
	 * @param told each party's shares of the input masks
	 * @returns the masked inputs, to be sent to every party
	 * @throws AlthingError `mpc.wrong_share`, `mpc.malformed`, `mpc.bad_input`
	 */
	share(told: readonly Uint8Array[], inputs: Readonly<Record<string, Float64Array>>): Uint8Array {
		const field = FIELDS[this.#circuit.field];
		const values = inputsOf(this.#circuit, this.#place).map((input) => elementsToShare(field, input, inputs));
		const length = values.reduce((sum, vector) => sum + field.lengthOf(vector), 0);
		const shares = told.map((bytes, place) => decodedFrom(field, bytes, length, place));
		const masks = cutLike(openedFrom(field, shares, this.#threshold), values);
		return field.encode(
			joined(values.map((vector, i) => field.subtract(vector, masks[i] as BigUint64Array))),
		);
	}
}

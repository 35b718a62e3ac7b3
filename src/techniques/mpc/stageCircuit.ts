/** Builds the circuit of one stage, with helpers for the organizations' inputs and for distributed noise. */
import { AlthingError } from "../../../crypto/error.ts";
import type { FieldName, Range, Register } from "./circuit.ts";
import { CircuitBuilder, type Vector } from "./circuitBuilder.ts";

/** Of a vector that is noised before it may be opened. */
export interface NoisedVector {
	readonly name: string;
	readonly length: number;
	/** L2, in units of the vector: how far one record more or less moves it at most. */
	readonly sensitivity: number;
}

export interface StageParties {
	readonly parties: number;
	/**
	 * Organizations with records: the first places, and where there are more of them than parties, those behind the
	 * parties': they compute nothing.
	 */
	readonly contributors: number;
	/** Whether the job promises its records privacy. */
	readonly isPrivate: boolean;
	/** With `isPrivate`: the circuit only adds, as for noise, but none is drawn. Exact encrypted sums are written so. */
	readonly isExact?: boolean;
	/** Of the same records, in one order, each organization has columns of its own; absent where it has records of its own. */
	readonly joinedRecords?: number | undefined;
}

/** Before a name: inputs of noise, drawn by every party. */
export const NOISE = "noise/";

export class StageCircuit extends CircuitBuilder {
	readonly contributors: number;
	readonly isPrivate: boolean;
	readonly isExact: boolean;
	readonly joinedRecords: number | undefined;
	readonly #noised: NoisedVector[] = [];
	readonly #noisedRegisters = new Set<Register>();

	constructor(field: FieldName, { parties, contributors, isPrivate, isExact, joinedRecords }: StageParties) {
		super(field, parties);
		this.contributors = contributors;
		this.isPrivate = isPrivate;
		this.isExact = isExact ?? !isPrivate;
		this.joinedRecords = joinedRecords;
	}

	/** Vectors that got noise in this stage. */
	get noisedVectors(): readonly NoisedVector[] {
		return this.#noised;
	}

	/** The same, with their noise. */
	get noisedRegisters(): ReadonlySet<Register> {
		return this.#noisedRegisters;
	}

	/** One vector of each organization with records, in order. @param range as for {@link input} */
	inputs(name: string, length: number, range?: Range): Vector[] {
		return Array.from({ length: this.contributors }, (_, party) => this.input(party, name, length, range));
	}

	/** The sum of one unvalidated vector of each organization with records. It may only be added into outputs. */
	sumOfInputs(name: string, length: number): Vector {
		return this.combine(this.inputs(name, length).map((vector) => [vector, 1n]));
	}

	/**
	 * The vector with noise for the job's promise, drawn in shares by all parties; the vector itself where nothing is
	 * promised. In a job with a promise an output must follow from noised vectors and public ones alone.
	 * @param name once in a program
	 * @param sensitivity L2, in units of the vector: how far one record more or less, at any site, moves it at most. Take
	 *   units of which it has at least 64: noise is added to whole numbers
	 * @throws AlthingError `mpc.malformed_program`
	 */
	noised(name: string, vector: Vector, sensitivity: number): Vector {
		if (
			!(sensitivity > 0 && sensitivity < Number.POSITIVE_INFINITY) ||
			this.#noised.some((one) => one.name === name)
		)
			throw new AlthingError(
				"mpc.malformed_program",
				`A program asks for noise "${name}" twice, or for a sensitivity of ${sensitivity}.`,
			);
		if (!this.isPrivate) return vector;
		this.#noised.push({ name, length: vector.length, sensitivity });
		const shares = Array.from({ length: this.parties }, (_, party) =>
			this.input(party, `${NOISE}${name}`, vector.length),
		);
		const sum = this.combine([vector, ...shares].map((one) => [one, 1n]));
		this.#noisedRegisters.add(sum.register);
		return sum;
	}
}

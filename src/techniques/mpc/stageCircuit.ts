/** Builds the circuit of one stage, with helpers for the organizations' inputs and for distributed noise. */
import { AlthingError } from "#crypto/error.ts";
import type { FieldName, Range, Register } from "./circuit.ts";
import { CircuitBuilder, type Vector } from "./circuitBuilder.ts";

/** A vector that must be noised before it is opened. */
export interface NoisedVector {
	readonly name: string;
	readonly length: number;
	/** The L2 sensitivity to adding or removing one record, in units of the vector. A plan scales it to a person. */
	readonly sensitivity: number;
}

export interface StageParties {
	readonly parties: number;
	/**
	 * The number of organizations with records, which have the first indices. Any beyond `parties` are input
	 * clients.
	 */
	readonly contributors: number;
	/** Whether the job is differentially private. */
	readonly isPrivate: boolean;
	/**
	 * With `isPrivate`, the circuit only adds, as it does with noise, but no noise is drawn. Exact encrypted
	 * sums use this form.
	 */
	readonly isExact?: boolean;
	/** The number of joined records, if the data is vertically partitioned. */
	readonly joinedRecords?: number | undefined;
}

/** The name prefix of noise inputs, which every party draws. */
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

	/** The vectors that were noised in this stage. */
	get noisedVectors(): readonly NoisedVector[] {
		return this.#noised;
	}

	/** The registers that hold those vectors plus their noise. */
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
	 * Returns the vector plus distributed noise from all parties, or the vector itself in an exact job. With
	 * differential privacy, outputs may depend only on noised and public vectors.
	 * @param name unique within the program
	 * @param sensitivity L2 sensitivity to adding or removing one record at any organization, in units of the
	 *   vector. Scale the vector so that this is at least 64, because the noise is discrete.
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

/**
 * Builds a program's Boolean circuit for two or three parties. The last party evaluates, and the others
 * garble. With three parties, the evaluator's inputs are XOR-shared between the garblers and recombined in
 * the circuit. With two, the evaluator obtains its labels by oblivious transfer.
 */
import {
	type Bits,
	type BooleanCircuit,
	BooleanCircuitBuilder,
	type Row,
} from "#crypto/mpc/circuits/circuit.ts";
import { SUMS } from "#crypto/mpc/circuits/garbling.ts";

/** The garblers' indices among three parties. The third party evaluates. */
export const GARBLERS = [0, 1] as const;
export const EVALUATOR = 2;
export type Garbler = (typeof GARBLERS)[number];
export type PartyCount = 2 | 3;

/** One party's integer input, with one value per lane. */
export interface NumbersOfParty {
	readonly name: string;
	readonly party: number;
	readonly lanes: number;
	readonly bits: number;
	/**
	 * The garblers that provide its labels. Among three parties, each garbler holds one share of the
	 * evaluator's inputs.
	 */
	readonly held: readonly {
		readonly by: Garbler;
		/** The index of the first bit's row among all input lanes. The other bits follow. */
		readonly first: number;
	}[];
}

export interface WrittenCircuit {
	readonly parties: PartyCount;
	readonly circuit: BooleanCircuit;
	readonly inputs: readonly NumbersOfParty[];
}

export class ProgramCircuit extends BooleanCircuitBuilder {
	/** The number of leading parties that contribute records. */
	readonly contributors: number;
	readonly #parties: PartyCount;
	readonly #inputs: NumbersOfParty[] = [];
	#inputLanes = 0;

	constructor(contributors: number, parties: PartyCount = 3) {
		super();
		this.#parties = parties;
		this.contributors = contributors;
		if (parties === 3) for (const _ of GARBLERS) this.input(SUMS);
	}

	override input(lanes: number): Row {
		this.#inputLanes += lanes;
		return super.input(lanes);
	}

	/** Declares an input in [0, 2^bits) for each contributor, and returns them by party index. */
	numbersOfEach(name: string, bits: number, lanes: number): Bits[] {
		return Array.from({ length: this.contributors }, (_, party) => this.numbersOf(name, party, bits, lanes));
	}

	/** Declares an output for the job's recipients. */
	tell(name: string, bits: Bits, like: Row): void {
		this.output(
			name,
			bits.map((bit) => this.rowLike(bit, like)),
		);
	}

	/**
	 * Repeats a row.
	 * @param lanes the row's length times a power of two
	 */
	repeated(row: Row, lanes: number): Row {
		let all = row;
		while (this.lanesOf(all) < lanes) all = this.join(all, all);
		return all;
	}

	written(): WrittenCircuit {
		return { parties: this.#parties, circuit: this.build(), inputs: this.#inputs };
	}

	/** Declares an input of one contributor. */
	numbersOf(name: string, party: number, bits: number, lanes: number): Bits {
		const holders = party === EVALUATOR ? GARBLERS : [this.#parties === 3 ? (party as Garbler) : 0];
		const first = this.#inputLanes;
		const held = holders.map((by, i) => ({ by, first: first + i * bits * lanes }));
		const [half, other] = holders.map(() => Array.from({ length: bits }, () => this.input(lanes)));
		this.#inputs.push({ name, party, lanes, bits, held });
		return (half as Row[]).map((bit, i) => (other === undefined ? bit : this.xor(bit, other[i] as Row)));
	}
}

/**
 * Among three parties, returns the first lane of the random inputs that mask a garbler's label sums
 * (garbler.ts).
 */
export function firstMask(garbler: Garbler): number {
	return garbler * SUMS;
}

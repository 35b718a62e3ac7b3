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
} from "../../../../crypto/mpc/circuits/circuit.ts";
import { SUMS } from "../../../../crypto/mpc/circuits/garbling.ts";

/** Places of those who garble among three; the one behind them evaluates. */
export const GARBLERS = [0, 1] as const;
export const EVALUATOR = 2;
export type Garbler = (typeof GARBLERS)[number];
export type PartyCount = 2 | 3;

/** Whole numbers that a party brings, one a lane. */
export interface NumbersOfParty {
	readonly name: string;
	readonly party: number;
	readonly lanes: number;
	readonly bits: number;
	/** Who gives out their labels: among three, of the evaluator's numbers both garblers, for a half each. */
	readonly held: readonly {
		readonly by: Garbler;
		/** Of the first bit's row among the lanes of all inputs; the other bits follow. */
		readonly first: number;
	}[];
}

export interface WrittenCircuit {
	readonly parties: PartyCount;
	readonly circuit: BooleanCircuit;
	readonly inputs: readonly NumbersOfParty[];
}

export class ProgramCircuit extends BooleanCircuitBuilder {
	/** Places before it bring records. */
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

	/** Numbers from 0 to 2^bits - 1 that each contributor brings under a name: its own, by place. */
	numbersOfEach(name: string, bits: number, lanes: number): Bits[] {
		return Array.from({ length: this.contributors }, (_, party) => this.numbersOf(name, party, bits, lanes));
	}

	/** Tells numbers to whom the job names. */
	tell(name: string, bits: Bits, like: Row): void {
		this.output(
			name,
			bits.map((bit) => this.rowLike(bit, like)),
		);
	}

	/** A row over and over. @param lanes as many as it has times a power of two */
	repeated(row: Row, lanes: number): Row {
		let all = row;
		while (this.lanesOf(all) < lanes) all = this.join(all, all);
		return all;
	}

	written(): WrittenCircuit {
		return { parties: this.#parties, circuit: this.build(), inputs: this.#inputs };
	}

	/** Of one contributor alone. */
	numbersOf(name: string, party: number, bits: number, lanes: number): Bits {
		const holders = party === EVALUATOR ? GARBLERS : [this.#parties === 3 ? (party as Garbler) : 0];
		const first = this.#inputLanes;
		const held = holders.map((by, i) => ({ by, first: first + i * bits * lanes }));
		const [half, other] = holders.map(() => Array.from({ length: bits }, () => this.input(lanes)));
		this.#inputs.push({ name, party, lanes, bits, held });
		return (half as Row[]).map((bit, i) => (other === undefined ? bit : this.xor(bit, other[i] as Row)));
	}
}

/** Among three: first lane of the random inputs by which a garbler hides sums of its labels (garbler.ts). */
export function firstMask(garbler: Garbler): number {
	return garbler * SUMS;
}

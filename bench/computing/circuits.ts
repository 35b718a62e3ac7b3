/** Measures garbled circuits: the gates alone, and complete computations among two and three parties. */
import {
	type Bits,
	type BooleanCircuit,
	BooleanCircuitBuilder,
	type Row,
} from "../../crypto/mpc/circuits/circuit.ts";
import { differenceFrom, Evaluation, Garbling } from "../../crypto/mpc/circuits/garbling.ts";
import { isLess } from "../../crypto/mpc/circuits/integers.ts";
import { LABEL_BYTES } from "../../crypto/mpc/circuits/labelHash.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import {
	type PartyCount,
	ProgramCircuit,
	type WrittenCircuit,
} from "../../src/techniques/mpc/garbled/programCircuit.ts";
import { type Bench, type Cell, cpuSeconds, median } from "../bench.ts";
import { type GarbledCost, garbleInOneProcess } from "./garbledInOneProcess.ts";

interface Options {
	readonly [name: string]: readonly number[];
	readonly comparisons: readonly number[];
	readonly repetitions: readonly number[];
}

type Figures = Readonly<Record<string, Cell>>;

/** The bit width of the compared numbers, which is also the number of AND gates per comparison. */
const BITS = 32;

export const circuits: Bench<Options> = {
	name: "circuits",
	summary: "garbled circuits: AND gates per CPU second, and two- and three-party comparisons",
	options: {
		comparisons: {
			description: "number of 32-bit comparisons per batch",
			default: [1000, 50_000],
		},
		repetitions: { description: "repetitions of each measurement; the median is reported", default: [5] },
	},
	libraries: [],
	notes: [
		"All parties run in one process; CPU seconds are each party's own, those of the slowest one where they differ.",
		"Gates alone: without inputs, messages and checks. Whole computations have all of them, and the oblivious transfer between two.",
	],
	async run({ comparisons, repetitions: [repetitions = 5] }) {
		const times = Array.from({ length: repetitions });
		const whole: Figures[] = [];
		for (const count of comparisons)
			for (const parties of [2, 3] as const) whole.push(await comparisonsAmong(parties, count, repetitions));
		return [
			{
				title: "gates alone, millions of AND gates a CPU second",
				rows: comparisons.map((count) => {
					const circuit = comparing(count);
					const measured = times.map(() => gates(circuit));
					const speed = (of: "garble" | "evaluate") =>
						circuit.ands / median(measured.map((one) => one[of])) / 1e6;
					return {
						"AND gates": circuit.ands,
						garbling: speed("garble"),
						evaluating: speed("evaluate"),
						"bytes a gate": 32,
					};
				}),
			},
			{
				title: "whole computations",
				rows: whole,
			},
		];
	},
};

function comparing(count: number): BooleanCircuit {
	const circuit = new BooleanCircuitBuilder();
	const [a, b] = [0, 1].map(() => Array.from({ length: BITS }, () => circuit.input(count))) as [Row[], Row[]];
	circuit.output("less", [isLess(circuit, a, b) as Row]);
	return circuit.build();
}

function comparingAmong(parties: PartyCount, count: number): WrittenCircuit {
	const circuit = new ProgramCircuit(parties, parties);
	const [a, b] = [0, parties - 1].map((party) => circuit.numbersOf("x", party, BITS, count)) as [Bits, Bits];
	circuit.tell("less", [isLess(circuit, a, b)], a[0] as Row);
	return circuit.written();
}

function gates(circuit: BooleanCircuit): { readonly garble: number; readonly evaluate: number } {
	const key = randomBytes(16);
	const garbling = new Garbling(circuit, key, differenceFrom(randomBytes(LABEL_BYTES)));
	const evaluation = new Evaluation(circuit, key);
	garbling.inputs.set(randomBytes(garbling.inputs.length));
	evaluation.inputs.set(garbling.inputs);
	evaluation.start();
	const pieces = garbling.pieces();
	let [garble, evaluate] = [0, 0];
	for (;;) {
		const [{ value: piece, done }, seconds] = cpuSeconds(() => pieces.next());
		garble += seconds;
		if (done || piece === undefined) return { garble, evaluate };
		evaluate += cpuSeconds(() => evaluation.take(piece))[1];
	}
}

async function comparisonsAmong(parties: PartyCount, count: number, repetitions: number): Promise<Figures> {
	const written = comparingAmong(parties, count);
	const x = Float64Array.from({ length: count }, (_, i) => i);
	const inputs = Array.from({ length: parties }, () => ({ x }));
	const measured: GarbledCost[] = [];
	for (let i = 0; i < repetitions; i++) measured.push(await garbleInOneProcess(written, inputs));
	const seconds = median(measured.map(({ cpuSeconds }) => cpuSeconds));
	return {
		comparisons: count,
		parties,
		"CPU s of a party": seconds,
		"M gates a CPU s": written.circuit.ands / seconds / 1e6,
		"MB sent by a party": (measured[0]?.bytes ?? 0) / 1e6,
		turns: measured[0]?.turns ?? 0,
	};
}

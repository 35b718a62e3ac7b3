/**
 * Estimates the cost of a program under secret sharing and as a garbled circuit. Small programs are run on
 * zeros. Larger ones are extrapolated from their operation counts and a small benchmark.
 */
import type { Row } from "#crypto/mpc/circuits/circuit.ts";
import { isLess } from "#crypto/mpc/circuits/integers.ts";
import { type Effort, measured, type Sample } from "../../jobs/effort.ts";
import type { Participation } from "../../jobs/participation.ts";
import { addVectors, boundedInputs } from "./arithmetic/bounds.ts";
import { isAtLeast } from "./arithmetic/comparison.ts";
import type { Circuit } from "./circuit.ts";
import { PartyHost } from "./execution/host.ts";
import { checkedBits } from "./execution/inputs.ts";
import { ringFor } from "./execution/party.ts";
import { scheduleOf } from "./execution/schedule.ts";
import { GarbledHost } from "./garbled/execution/host.ts";
import { writtenCircuit } from "./garbled/plan.ts";
import { type PartyCount, ProgramCircuit, type WrittenCircuit } from "./garbled/programCircuit.ts";
import { bytesByTurn } from "./garbled/traffic.ts";
import { planMpc, writeStage } from "./plan.ts";
import { sizedJob } from "./recordCaps.ts";
import { rehearse } from "./rehearsal.ts";
import type { ResolvedMpcJob } from "./specification.ts";
import { StageCircuit } from "./stageCircuit.ts";

/** Limits on the work times the number of parties. They keep a rehearsal under a second. */
const MAX_REHEARSED = { elements: 200_000, gates: 200_000 } as const;

/** @throws AlthingError as {@link planMpc} does */
export async function mpcEffort(agreed: ResolvedMpcJob, who: Participation): Promise<Effort> {
	const spec = sizedJob(agreed, who);
	if (spec.protocol === "garbled_circuits") return garbledEffort(writtenCircuit(spec, who.participants));
	const { parties, contributors, threshold } = planMpc(spec, who);
	return sharedEffort(writeStage(spec, { parties, contributors }).circuit, threshold);
}

async function sharedEffort(circuit: Circuit, threshold: number): Promise<Effort> {
	const { parties } = circuit;
	const { elements, rounds } = workOf(circuit);
	// Input clients do almost no work.
	const isSmall = elements * parties <= MAX_REHEARSED.elements && parties >= contributorsOf(circuit);
	if (isSmall) return onShares(circuit, threshold);
	const { each, ...once } = await measured(sharedSample(parties, threshold));
	return {
		cpuSeconds: once.cpuSeconds + each.cpuSeconds * elements,
		bytes: once.bytes + each.bytes * elements,
		rounds: once.rounds + rounds,
	};
}

async function onShares(circuit: Circuit, threshold: number): Promise<Effort> {
	const { parties } = circuit;
	const ring = await ringFor([circuit]);
	const hosts = Array.from(
		{ length: parties },
		(_, party) => new PartyHost([circuit], party, threshold, parties, ring),
	);
	return rehearse(hosts);
}

/**
 * Counts the elements that are prepared or opened, and the rounds for both. An input bit uses half the bytes
 * of an element.
 */
function workOf(circuit: Circuit): { readonly elements: number; readonly rounds: number } {
	const { preparations, layers } = scheduleOf(circuit);
	const opening = layers.filter(({ opened }) => opened.length > 0);
	const registers = [
		...preparations.flat(),
		...opening.flatMap(({ opened }) => opened.map((one) => one.register)),
	];
	return {
		elements: registers.reduce(
			(sum, register) => sum + (circuit.lengths[register] as number),
			checkedBits(circuit) / 2,
		),
		rounds: preparations.length + opening.length,
	};
}

function contributorsOf({ instructions }: Circuit): number {
	const places = instructions.map((instruction) => (instruction.op === "input" ? instruction.party : 0));
	return 1 + places.reduce((most, place) => Math.max(most, place), 0);
}

interface Linear extends Effort {
	/** The marginal cost of one element. */
	readonly each: { readonly cpuSeconds: number; readonly bytes: number };
}

/** Benchmarks comparisons, which dominate most programs. */
function sharedSample(parties: number, threshold: number): Sample<Linear> {
	const compared = (count: number) => {
		const circuit = new StageCircuit("p127", { parties, contributors: 1, isPrivate: false });
		const numbers = addVectors(boundedInputs(circuit, "x", count, { least: 0n, largest: 2n ** 50n }));
		circuit.output("bits", isAtLeast(numbers, [2n ** 40n]).vector);
		return circuit.build();
	};
	return {
		name: `shares among ${parties}`,
		take: async () => {
			const circuits = [1, Math.max(16, Math.ceil(1000 / parties))].map(compared) as [Circuit, Circuit];
			const [small, large] = circuits.map(workOf) as [ReturnType<typeof workOf>, ReturnType<typeof workOf>];
			const few = await onShares(circuits[0], threshold);
			const many = await onShares(circuits[1], threshold);
			return linear(few, many, small.elements, large.elements, small.rounds);
		},
	};
}

async function garbledEffort(written: WrittenCircuit): Promise<Effort> {
	const { circuit, inputs, parties } = written;
	const work = circuit.ands + inputs.reduce((sum, { bits, lanes }) => sum + bits * lanes, 0);
	if (work * parties <= MAX_REHEARSED.gates) return asCircuit(written);
	const { each, ...once } = await measured(garbledSample(parties));
	const turns = bytesByTurn(written);
	return {
		cpuSeconds: once.cpuSeconds + each.cpuSeconds * work,
		bytes: turns.reduce((sum, bytes) => sum + Math.max(...bytes), 0),
		rounds: turns.length + 1,
	};
}

function asCircuit(written: WrittenCircuit): Promise<Effort> {
	return rehearse(Array.from({ length: written.parties }, (_, party) => new GarbledHost(written, party)));
}

function garbledSample(parties: PartyCount): Sample<Linear> {
	const compared = (lanes: number, times: number) => {
		const circuit = new ProgramCircuit(2, parties);
		const [a, b] = circuit.numbersOfEach("x", 50, lanes);
		let bit = isLess(circuit, a!, b!);
		for (let i = 1; i < times; i++) bit = circuit.and(bit, isLess(circuit, b!, a!));
		circuit.tell("bit", [bit], a?.[0] as Row);
		return circuit.written();
	};
	return {
		name: `circuits among ${parties}`,
		take: async () => {
			const [few, many] = [compared(1, 1), compared(200, 4)];
			const work = ({ circuit }: WrittenCircuit, lanes: number) => circuit.ands + 100 * lanes;
			return linear(await asCircuit(few), await asCircuit(many), work(few, 1), work(many, 200), 0);
		},
	};
}

/** @param rounds the rounds of the small circuit that are counted separately */
function linear(few: Effort, many: Effort, small: number, large: number, rounds: number): Linear {
	const slope = (less: number, more: number) => Math.max(0, more - less) / (large - small);
	const each = {
		cpuSeconds: slope(few.cpuSeconds, many.cpuSeconds),
		bytes: slope(few.bytes, many.bytes),
	};
	return {
		cpuSeconds: Math.max(0, few.cpuSeconds - each.cpuSeconds * small),
		bytes: Math.max(0, few.bytes - each.bytes * small),
		rounds: few.rounds - rounds,
		each,
	};
}

/**
 * Gate scheduling and label memory allocation. All AND gates of a layer run together, so that AES works on
 * large batches. A row's memory is reused after its last use.
 */
import type { BooleanCircuit, Gate, Row } from "./circuit.ts";

type GateOf<Op extends Gate["op"]> = Extract<Gate, { op: Op }>;

type ScheduledStep =
	/** AND gates that do not depend on each other. */
	| { readonly kind: "ands"; readonly gates: readonly { readonly row: Row; readonly gate: GateOf<"and"> }[] }
	| { readonly kind: "free"; readonly row: Row; readonly gate: Exclude<Gate, GateOf<"and" | "input">> };

export interface Schedule {
	readonly steps: readonly ScheduledStep[];
	/** The index of each row's first label. Inputs come first, in order. */
	readonly places: Float64Array;
	/** The number of label slots to allocate. */
	readonly lanes: number;
}

export function scheduleOf(circuit: BooleanCircuit): Schedule {
	const steps = stepsOf(circuit);
	return { steps, ...placesOf(circuit, steps) };
}

function operandsOf(gate: Gate): readonly Row[] {
	if (gate.op === "input") return [];
	return "b" in gate ? [gate.a, gate.b] : [gate.a];
}

/** Gates are scheduled in windows of this many lanes (16 MiB of labels), whatever the circuit's size. */
const WINDOW_LANES = 2 ** 20;

/** Schedules one window at a time. Operands from earlier windows count as layer 0. */
function stepsOf({ gates }: BooleanCircuit): ScheduledStep[] {
	const layerOf = new Uint32Array(gates.length);
	const steps: ScheduledStep[] = [];
	for (let first = 0; first < gates.length;) {
		let [end, lanes] = [first, 0];
		while (end < gates.length && lanes < WINDOW_LANES) lanes += (gates[end++] as Gate).lanes;
		for (const step of stepsIn(gates, { first, end }, layerOf)) steps.push(step);
		layerOf.fill(0, first, end);
		first = end;
	}
	return steps;
}

/**
 * Groups a window's gates into layers by AND depth.
 * @param layerOf zero before the window; filled in for the window
 */
function stepsIn(
	gates: readonly Gate[],
	{ first, end }: { readonly first: number; readonly end: number },
	layerOf: Uint32Array,
): ScheduledStep[] {
	const layers: { ands: { row: Row; gate: GateOf<"and"> }[]; free: ScheduledStep[] }[] = [];
	for (let row = first; row < end; row++) {
		const gate = gates[row] as Gate;
		const before = operandsOf(gate).reduce((most, from) => Math.max(most, layerOf[from] as number), 0);
		const layer = gate.op === "and" ? before + 1 : before;
		layerOf[row] = layer;
		while (layers.length <= layer) layers.push({ ands: [], free: [] });
		const { ands, free } = layers[layer] as (typeof layers)[number];
		if (gate.op === "and") ands.push({ row, gate });
		else if (gate.op !== "input") free.push({ kind: "free", row, gate });
	}
	return layers.flatMap(({ ands, free }): ScheduledStep[] =>
		ands.length === 0 ? free : [{ kind: "ands", gates: ands }, ...free],
	);
}

function placesOf(
	{ gates, outputs }: BooleanCircuit,
	steps: readonly ScheduledStep[],
): Omit<Schedule, "steps"> {
	const lastUse = new Float64Array(gates.length).fill(-1);
	const made = (step: ScheduledStep) => (step.kind === "free" ? [step] : step.gates);
	for (const [at, step] of steps.entries())
		for (const { row, gate } of made(step)) {
			lastUse[row] = at;
			for (const from of operandsOf(gate)) lastUse[from] = at;
		}
	for (const rows of outputs.values()) for (const row of rows) lastUse[row] = Number.POSITIVE_INFINITY;

	const places = new Float64Array(gates.length);
	/** The free label slots, by number of lanes. */
	const vacant = new Map<number, number[]>();
	let all = 0;
	const place = (row: Row) => {
		const { lanes } = gates[row] as Gate;
		const known = vacant.get(lanes)?.pop();
		places[row] = known ?? all;
		if (known === undefined) all += lanes;
	};
	for (const [row, { op }] of gates.entries()) if (op === "input") place(row);
	for (const [at, step] of steps.entries()) {
		for (const { row } of made(step)) place(row);
		// Free slots only after the step, which reads some labels after writing others.
		const done = new Set(made(step).flatMap(({ row, gate }) => [row, ...operandsOf(gate)]));
		for (const row of done) {
			if (lastUse[row] !== at) continue;
			const { lanes } = gates[row] as Gate;
			vacant.getOrInsert(lanes, []).push(places[row] as number);
		}
	}
	return { places, lanes: all };
}

/** Runs every member of a scenario in the simulator, and records each one's inputs and traffic. */
import type { Effects, PeerId } from "../../protocols/contract.ts";
import { MachineSimulation } from "../../testnet/simulate/machines.ts";
import type { Input, Scenario } from "./scenario.ts";

const LIMIT_MS = 120_000;

export interface Trace {
	readonly index: number;
	readonly inputs: Input[];
	/** Sent and received. */
	messages: number;
	bytes: number;
}

/** A message in transit. A broadcast is encoded and decoded once for all its receivers. */
interface Parcel {
	readonly encoded: Uint8Array;
	readonly decoded: unknown;
}

type Task = { readonly task: unknown; readonly index: number };

/** @throws Error unless every member finishes with the right outcome and reports no fault */
export function runWhole(scenario: Scenario): Trace[] {
	const parcels = new WeakMap<Uint8Array, Parcel>();
	const simulation = new MachineSimulation<Parcel, Task, unknown, never>({
		seed: 1,
		encode: ({ encoded }) => encoded,
		decode: (encoded) => parcels.get(encoded) as Parcel,
		runTask: ({ task, index }) => scenario.runTask?.(task, index),
	});
	let last: { readonly message: object; readonly parcel: Parcel } | undefined;
	const parcelOf = (message: object) => {
		if (last !== undefined && hasSameFields(last.message, message)) return last.parcel;
		const encoded = scenario.encode(message);
		last = { message, parcel: { encoded, decoded: scenario.decode(encoded) } };
		parcels.set(encoded, last.parcel);
		return last.parcel;
	};
	const unfinished = new Set<PeerId>(scenario.keys.map(({ peer }) => peer));
	const traces = scenario.keys.map(({ peer }, index) => {
		const { machine, begin, isDone } = scenario.member(index);
		const trace: Trace = { index, inputs: [], messages: 0, bytes: 0 };
		const counted = (parcel: Parcel, blob: Uint8Array | undefined) => {
			trace.messages++;
			trace.bytes += parcel.encoded.length + (blob?.length ?? 0);
			return parcel;
		};
		const carried = ({ send, setTimer, work, faults }: Effects<unknown, unknown, unknown, unknown>) => {
			if (faults?.[0] !== undefined) throw new Error(`member ${index} reports: ${faults[0].message}`);
			if (unfinished.has(peer) && isDone()) unfinished.delete(peer);
			return {
				send: send?.map(({ to, message, blob }) => ({
					to,
					message: counted(parcelOf(message as object), blob),
					blob,
				})),
				setTimer,
				work: work?.map(({ id, task }) => ({ id, task: { task, index } })),
			};
		};
		simulation.add(peer, {
			start(nowMs) {
				for (const effects of begin(nowMs)) simulation.perform(peer, carried(effects));
				return {};
			},
			receive(from, parcel, nowMs, blob) {
				trace.inputs.push({ nowMs, from, encoded: parcel.encoded, blob: blob?.slice() });
				return carried(machine.receive(from, counted(parcel, blob).decoded, nowMs, blob));
			},
			expired(timer, nowMs) {
				trace.inputs.push({ nowMs, timer });
				return carried(machine.expired(timer, nowMs));
			},
			completed(work, result, nowMs) {
				trace.inputs.push({ nowMs, work });
				return carried(machine.completed(work, result, nowMs));
			},
		});
		return trace;
	});
	simulation.run({
		untilMs: LIMIT_MS,
		until: () => unfinished.size === 0,
		maxEvents: Number.POSITIVE_INFINITY,
	});
	if (unfinished.size > 0) throw new Error(`${unfinished.size} members did not finish`);
	return traces;
}

function hasSameFields(one: object, other: object): boolean {
	if (one === other) return true;
	const fields = Object.entries(one);
	return (
		fields.length === Object.keys(other).length &&
		fields.every(([key, value]) => Reflect.get(other, key) === value)
	);
}

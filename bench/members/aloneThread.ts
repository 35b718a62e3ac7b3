/** Runs one member on recorded inputs. A new thread has empty caches, so the member does all its own work. */
import { parentPort, workerData } from "node:worker_threads";
import { verification } from "../../crypto/primitives/identity.ts";
import type { Effects } from "../../protocols/contract.ts";
import type { Input } from "./scenario.ts";
import { type Step, scenarioOf } from "./steps.ts";

export interface Replay {
	readonly step: Step;
	readonly size: number;
	readonly index: number;
	readonly inputs: readonly Input[];
}

export interface Cost {
	readonly cpuSeconds: number;
	/** Verified signatures. */
	readonly signatures: number;
	/** Sent and received. */
	readonly messages: number;
	readonly bytes: number;
}

function costOf({ step, size, index, inputs }: Replay): Cost {
	const scenario = scenarioOf(step, size, index);
	const tasks = new Map<string, unknown>();
	const traffic = { messages: 0, bytes: 0 };
	const count = (encoded: Uint8Array, blob: Uint8Array | undefined) => {
		traffic.messages++;
		traffic.bytes += encoded.length + (blob?.length ?? 0);
	};
	const perform = ({ send = [], work = [], faults = [] }: Effects<unknown, unknown, unknown, unknown>) => {
		if (faults[0] !== undefined) throw new Error(`member ${index} reports: ${faults[0].message}`);
		for (const { message, blob } of send) count(scenario.encode(message), blob);
		for (const { id, task } of work) tasks.set(id, task);
	};
	const { computed } = verification;
	const before = process.threadCpuUsage();
	const { machine, begin, isDone } = scenario.member(index);
	begin(0).forEach(perform);
	for (const input of inputs) {
		if ("timer" in input) perform(machine.expired(input.timer, input.nowMs));
		else if ("work" in input)
			perform(machine.completed(input.work, scenario.runTask?.(tasks.get(input.work), index), input.nowMs));
		else {
			count(input.encoded, input.blob);
			perform(machine.receive(input.from, scenario.decode(input.encoded), input.nowMs, input.blob));
		}
	}
	const { user, system } = process.threadCpuUsage(before);
	if (!isDone()) throw new Error(`member ${index} did not finish alone`);
	return { cpuSeconds: (user + system) / 1e6, signatures: verification.computed - computed, ...traffic };
}

parentPort?.postMessage(costOf(workerData));

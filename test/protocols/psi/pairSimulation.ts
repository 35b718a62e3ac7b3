/** Two organizations that compare keys, in the simulator. What their tasks do is the test's. */
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Effects } from "#protocols/contract.ts";
import {
	decodePsiMessage,
	encodePsiMessage,
	type PsiMessage,
	type PsiOptions,
	type PsiOutput,
	type PsiTask,
	type PsiTaskResult,
	SetIntersection,
} from "#protocols/psi/index.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";

const [first, second, stranger] = keysForTests(3).map(({ peer }) => peer) as [PeerId, PeerId, PeerId];
export const parties = [first, second] as const;
/** Takes no part. */
export const outsider = stranger;
export const PLAN = sha256(Uint8Array.of(1));

export interface PairSimulationOptions {
	readonly runTask: (place: number, task: PsiTask) => PsiTaskResult;
	readonly maximumKeys: number;
	readonly change?: Partial<PsiOptions>;
	readonly lossProbability?: number;
	readonly taskMs?: (place: number, task: PsiTask) => number;
}

export class PairSimulation {
	readonly machines: SetIntersection[] = [];
	readonly simulation: MachineSimulation<PsiMessage, [number, PsiTask], PsiTaskResult, PsiOutput>;
	readonly #options: PairSimulationOptions;

	constructor(options: PairSimulationOptions) {
		this.#options = options;
		this.simulation = new MachineSimulation({
			seed: 3,
			lossProbability: options.lossProbability ?? 0,
			encode: encodePsiMessage,
			decode: decodePsiMessage,
			runTask: ([place, task]) => options.runTask(place, task),
			taskMs: ([place, task]) => options.taskMs?.(place, task) ?? 1,
		});
		this.add(0, []);
		this.add(1, []);
	}

	/** Starts an organization's side, or starts it again after a crash. */
	add(place: number, writeAheads: readonly Uint8Array[], change: Partial<PsiOptions> = {}): void {
		const self = parties[place] as PeerId;
		const machine = new SetIntersection({
			self,
			jobId: "job",
			parties,
			planHash: PLAN,
			recipients: parties,
			countsOnly: false,
			maximumKeys: this.#options.maximumKeys,
			phaseTimeoutMs: 5000,
			random: randomBytes,
			writeAheads,
			...this.#options.change,
			...change,
		});
		this.machines[place] = machine;
		const owned = ({ work = [], ...effects }: Effects<PsiMessage, PsiTask, PsiOutput>) => ({
			...effects,
			work: work.map(({ id, task }) => ({ id, task: [place, task] as [number, PsiTask] })),
		});
		this.simulation.add(self, {
			start: (nowMs) => owned(machine.start(nowMs)),
			receive: (from, message, nowMs) => owned(machine.receive(from, message, nowMs)),
			expired: (id, nowMs) => owned(machine.expired(id, nowMs)),
			completed: (id, result, nowMs) => owned(machine.completed(id, result, nowMs)),
		});
	}

	/** Crashes a side, and starts it again with what it had written. */
	restart(place: number, afterMs = 0): void {
		const self = parties[place] as PeerId;
		this.simulation.crash(self);
		this.simulation.run({ untilMs: this.simulation.nowMs + afterMs });
		this.add(place, this.simulation.durable(self));
	}

	finish(forMs = 60_000): void {
		const until = () => this.machines.every(({ done }) => done);
		this.simulation.run({ untilMs: this.simulation.nowMs + forMs, until });
	}

	ended(place: number): Extract<PsiOutput, { kind: "ended" }> | undefined {
		const outputs = this.simulation.outputs(parties[place] as PeerId);
		return outputs.find((output) => output.kind === "ended");
	}
}

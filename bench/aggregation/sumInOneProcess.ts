/** Runs secure aggregation with all members in this process, encoding and decoding every message. */
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import {
	type AggregationTask,
	type AggregationTaskResult,
	runAggregationTask,
	SecureSum,
	type SessionRules,
	type SumEffects,
	type SumMessage,
	type SumOutput,
} from "../../protocols/aggregation/index.ts";
import type { SecureSumOptions } from "../../protocols/aggregation/sum/sumOptions.ts";
import type { Effects, Machine, PeerId } from "../../protocols/contract.ts";
import { MachineSimulation } from "../../testnet/simulate/machines.ts";
import { decodeSumMessage, encodeSumMessage } from "./secaggSetting.ts";

const LIMIT_MS = 600_000;

export type ReleasedSum = Extract<SumOutput, { kind: "released" }>;
type Simulation = MachineSimulation<SumMessage, AggregationTask, AggregationTaskResult, SumOutput>;

export interface SumSetting {
	/** The members' keys, in the order of their peer ids. The last member leads. */
	readonly keys: readonly SigningKey[];
	readonly corruption: number;
	readonly rules: Omit<
		SessionRules,
		"federationId" | "jobId" | "configHash" | "graphSeed" | "phaseTimeoutMs" | "random"
	>;
	readonly phaseTimeoutMs?: number;
	/** A fixed one-way latency, instead of the simulator's random one. */
	readonly latencyMs?: number;
	readonly optionsOf?: (member: PeerId) => Pick<SecureSumOptions, "fast" | "timing">;
	/** A member's input. */
	readonly input: (index: number) => Uint32Array;
	/** Called before the members start, to watch what they send. */
	readonly watch?: (simulation: Simulation) => void;
}

/** @returns each member's released sum, in order; undefined for a member that released none */
export function sumInOneProcess(setting: SumSetting): (ReleasedSum | undefined)[] {
	const { keys, corruption, rules, input, watch, optionsOf, latencyMs, phaseTimeoutMs = 60_000 } = setting;
	const peers = keys.map(({ peer }) => peer);
	const federationId = "ab".repeat(32);
	const simulation: Simulation = new MachineSimulation({
		seed: 1,
		...(latencyMs !== undefined && { latencyMs: [latencyMs, latencyMs] }),
		encode: encodeSumMessage,
		decode: decodeSumMessage,
		runTask: runAggregationTask,
	});
	const sums = new Map<PeerId, SecureSum>();
	for (const self of keys) {
		const sum = new SecureSum({
			self,
			slot: { scope: federationId, subject: "step", instance: `bench/${rules.round}` },
			electorate: { members: peers, corruption },
			leaderOf: (iteration) => peers.at(-1 - (iteration % peers.length)) as PeerId,
			linked: peers,
			records: [],
			held: new Map(),
			...optionsOf?.(self.peer),
			rulesOf: () => ({
				...rules,
				federationId,
				jobId: "bench",
				configHash: new Uint8Array(32),
				graphSeed: new Uint8Array(32),
				phaseTimeoutMs,
				random: randomBytes,
			}),
		});
		sums.set(self.peer, sum);
		simulation.add(self.peer, machineOf(sum));
	}
	watch?.(simulation);
	simulation.onOutput((peer, output) => {
		if (output.kind !== "input_wanted") return;
		simulation.at(simulation.nowMs, () => {
			const sum = sums.get(peer) as SecureSum;
			const effects = sum.provideInput(output.iteration, input(peers.indexOf(peer)), simulation.nowMs);
			simulation.perform(peer, withoutRecords(effects));
		});
	});
	const released = (peer: PeerId) =>
		simulation.outputs(peer).find((output) => output.kind === "released") as ReleasedSum | undefined;
	simulation.run({ untilMs: LIMIT_MS, until: () => peers.every((peer) => released(peer) !== undefined) });
	return peers.map(released);
}

function machineOf(sum: SecureSum): Machine<SumMessage, AggregationTask, AggregationTaskResult, SumOutput> {
	return {
		start: (nowMs) => {
			const started = withoutRecords(sum.start(nowMs));
			const {
				send = [],
				setTimer = [],
				output = [],
			} = withoutRecords(sum.startFrom(new Uint8Array(32), nowMs));
			return {
				send: [...(started.send ?? []), ...send],
				setTimer: [...(started.setTimer ?? []), ...setTimer],
				output: [...(started.output ?? []), ...output],
			};
		},
		receive: (from, message, nowMs, blob) => withoutRecords(sum.receive(from, message, nowMs, blob)),
		expired: (id, nowMs) => withoutRecords(sum.expired(id, nowMs)),
		completed: (id, result, nowMs) => withoutRecords(sum.completed(id, result, nowMs)),
	};
}

/** Nobody restarts here. */
function withoutRecords({
	persist: _,
	...effects
}: SumEffects): Effects<SumMessage, AggregationTask, SumOutput> {
	return effects;
}

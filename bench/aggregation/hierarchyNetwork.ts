/**
 * A simulated network for the members of a hierarchy: one event queue in virtual time, seeded log-normal
 * latencies, and uplinks and machines that do one thing at a time. A step lasts as long as its CPU time on
 * this machine.
 */
import { hash } from "node:crypto";
import { verification } from "../../crypto/primitives/identity.ts";
import type { RootSum } from "../../protocols/aggregation/hierarchy/index.ts";
import {
	type AggregationTask,
	type AggregationTaskResult,
	type RoundEffects,
	type RoundMessage,
	runAggregationTask,
	type SecureSum,
	type SumOutput,
} from "../../protocols/aggregation/index.ts";
import type { PeerId } from "../../protocols/contract.ts";
import { EventQueue } from "../../testnet/simulate/eventQueue.ts";
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";
import { decodeSumMessage, encodeSumMessage } from "./secaggSetting.ts";

export interface LinkSpeed {
	/** The median one-way latency. A sixth of all messages take more than twice as long. */
	readonly latencyMs: number;
	/** The bandwidth of each member's uplink. */
	readonly megabitsPerSecond: number;
}

/** A member's state machine: for its cohort's sum, or for the levels above it. */
type Part = SecureSum | RootSum;

/** ln 2: one standard deviation of the logarithm doubles the latency. */
const SPREAD = Math.LN2;

export interface MemberOnNetwork {
	readonly peer: PeerId;
	machine: Part | undefined;
	cpuSeconds: number;
	/**
	 * Time spent decoding and unmasking once for all members, which this member would spend itself in a real
	 * deployment.
	 */
	sharedSeconds: number;
	verifications: number;
	sentBytes: number;
	receivedBytes: number;
	faults: number;
	readyMs: number;
	uplinkFreeMs: number;
	readonly timers: Map<string, number>;
}

export class HierarchyNetwork {
	nowMs = 0;
	delivered = 0;
	readonly members = new Map<PeerId, MemberOnNetwork>();
	readonly #random: () => number;
	readonly #speed: LinkSpeed;
	readonly #react: (member: MemberOnNetwork, output: SumOutput) => void;
	readonly #queue = new EventQueue();
	#serial = 0;
	/** The unmasking of one certified sum is the same computation at every member. */
	readonly #unmaskings = new Map<
		string,
		{ readonly result: AggregationTaskResult; readonly seconds: number }
	>();
	readonly #decoded = new WeakMap<Uint8Array, { readonly message: RoundMessage; readonly seconds: number }>();
	#encoded: { readonly message: RoundMessage; readonly bytes: Uint8Array } | undefined;

	constructor(options: {
		readonly seed: number;
		readonly speed: LinkSpeed;
		readonly react: (member: MemberOnNetwork, output: SumOutput) => void;
	}) {
		this.#random = seededRandomForTests(options.seed);
		this.#speed = options.speed;
		this.#react = options.react;
	}

	/** Adds a member, whose machine starts at a virtual time. */
	add(peer: PeerId, machine: Part, startMs = 0): void {
		const member: MemberOnNetwork = {
			peer,
			machine,
			cpuSeconds: 0,
			sharedSeconds: 0,
			verifications: 0,
			sentBytes: 0,
			receivedBytes: 0,
			faults: 0,
			readyMs: startMs,
			uplinkFreeMs: 0,
			timers: new Map(),
		};
		this.members.set(peer, member);
		this.at(startMs, () => {
			this.step(member, (running) => running.start(this.nowMs));
			this.step(member, (running) => running.startFrom(new Uint8Array(32), this.nowMs));
		});
	}

	/** Removes a member. The peers in `told` see a broken link. */
	lose(member: MemberOnNetwork, told: readonly PeerId[]): void {
		member.machine = undefined;
		for (const peer of told) {
			const other = this.members.get(peer);
			if (other === undefined) continue;
			this.at(this.nowMs + this.#latency(), () =>
				this.step(other, (machine) => machine.connectivity(member.peer, false, this.nowMs)),
			);
		}
	}

	at(atMs: number, run: () => void): void {
		this.#queue.push(atMs, run);
	}

	/** Runs until `until` holds or nothing is left. */
	run(until: () => boolean): void {
		while (!until()) {
			const next = this.#queue.pop();
			if (next === undefined) return;
			this.nowMs = next.atMs;
			next.run();
		}
	}

	/**
	 * Steps a member's machine once the member is ready, and keeps the member busy for the duration of the
	 * step.
	 */
	step(member: MemberOnNetwork, run: (machine: Part) => RoundEffects): void {
		if (member.machine === undefined) return;
		if (member.readyMs > this.nowMs) {
			this.at(member.readyMs, () => this.step(member, run));
			return;
		}
		const asked = verification.asked;
		const before = process.threadCpuUsage();
		const effects = run(member.machine);
		this.#busy(member, secondsSince(before));
		member.verifications += verification.asked - asked;
		this.#perform(member, effects);
	}

	#busy(member: MemberOnNetwork, seconds: number): void {
		member.cpuSeconds += seconds;
		member.readyMs = Math.max(member.readyMs, this.nowMs) + 1000 * seconds;
	}

	#perform(member: MemberOnNetwork, effects: RoundEffects): void {
		member.faults += effects.faults?.length ?? 0;
		for (const { to, message, blob } of effects.send ?? []) this.#send(member, to, message, blob);
		for (const { id, afterMs } of effects.setTimer ?? []) this.#setTimer(member, id, afterMs);
		for (const { id, task } of effects.work ?? []) {
			const result = this.#execute(member, task);
			this.at(member.readyMs, () =>
				this.step(member, (machine) =>
					"completed" in machine ? machine.completed(id, result, this.nowMs) : {},
				),
			);
		}
		for (const output of effects.output ?? []) this.#react(member, output);
	}

	#execute(member: MemberOnNetwork, task: AggregationTask): AggregationTaskResult {
		const key = task.kind === "unmask" ? hash("sha256", task.packed) : undefined;
		const known = key === undefined ? undefined : this.#unmaskings.get(key);
		if (known !== undefined) {
			member.sharedSeconds += known.seconds;
			member.readyMs += 1000 * known.seconds;
			return known.result;
		}
		const before = process.threadCpuUsage();
		const result = runAggregationTask(task);
		const seconds = secondsSince(before);
		this.#busy(member, seconds);
		if (key !== undefined) this.#unmaskings.set(key, { result, seconds });
		return result;
	}

	#send(member: MemberOnNetwork, to: PeerId, message: RoundMessage, blob: Uint8Array | undefined): void {
		const receiver = this.members.get(to);
		if (receiver === undefined) return;
		// A message to many peers is encoded once here, but its author is charged for each copy.
		const before = process.threadCpuUsage();
		if (this.#encoded?.message !== message) this.#encoded = { message, bytes: encodeSumMessage(message) };
		this.#busy(member, secondsSince(before));
		const { bytes } = this.#encoded;
		const size = bytes.length + (blob?.length ?? 0);
		member.sentBytes += size;
		const leavesMs =
			Math.max(member.readyMs, member.uplinkFreeMs) + (8 * size) / (1000 * this.#speed.megabitsPerSecond);
		member.uplinkFreeMs = leavesMs;
		this.at(leavesMs + this.#latency(), () => {
			if (receiver.machine === undefined) return;
			receiver.receivedBytes += size;
			this.delivered++;
			this.step(receiver, (machine) =>
				machine.receive(member.peer, this.#decode(receiver, bytes), this.nowMs, blob),
			);
		});
	}

	/** Decodes a message. A message to many peers is decoded only once. */
	#decode(member: MemberOnNetwork, bytes: Uint8Array): RoundMessage {
		const known = this.#decoded.get(bytes);
		if (known !== undefined) {
			member.sharedSeconds += known.seconds;
			return known.message;
		}
		const before = process.threadCpuUsage();
		const message = decodeSumMessage(bytes);
		this.#decoded.set(bytes, { message, seconds: secondsSince(before) });
		return message;
	}

	#setTimer(member: MemberOnNetwork, id: string, afterMs: number | null): void {
		if (afterMs === null) {
			member.timers.delete(id);
			return;
		}
		const serial = ++this.#serial;
		member.timers.set(id, serial);
		this.at(this.nowMs + afterMs, () => {
			if (member.timers.get(id) !== serial) return;
			member.timers.delete(id);
			this.step(member, (machine) => machine.expired(id, this.nowMs));
		});
	}

	/** Samples a log-normal latency with the Box-Muller transform. */
	#latency(): number {
		const radius = Math.sqrt(-2 * Math.log(1 - this.#random()));
		return this.#speed.latencyMs * Math.exp(SPREAD * radius * Math.cos(2 * Math.PI * this.#random()));
	}
}

function secondsSince(before: NodeJS.CpuUsage): number {
	const { user, system } = process.threadCpuUsage(before);
	return (user + system) / 1e6;
}

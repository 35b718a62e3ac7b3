/** One Simplex decision, in which every leader proposes a value of its own. */
import { decodeCanonical, encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import type { Effects, Fault, Machine, Outgoing } from "#protocols/contract.ts";
import {
	Decision,
	type DecisionMessage,
	type DecisionSink,
	decisionMessageSchema,
	type Electorate,
	type Kept,
	Pace,
	restoredState,
} from "#protocols/decision/index.ts";
import { decodeMessageOf } from "#protocols/wire.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import type { Run, Target } from "../harness/target.ts";
import { decisionSigner } from "./shared/decisionSigner.ts";

const SLOT = { scope: "ab".repeat(32), subject: "step", instance: "job/1" };
const PATIENCE_MS = 2000;
const TICK_MS = 250;

/** Honest members accept half of all values, so that a cheating leader has both kinds to propose. */
const isAcceptable = (value: Uint8Array) => (value[31] as number) % 2 === 0;
const offerOf = (peer: PeerId) => sha256(Buffer.from(peer)).fill(2, 31);

/** The least that an owner of a decision does. It outputs the decided value. */
function member(
	self: SigningKey,
	electorate: Electorate,
	journal: readonly Uint8Array[],
): Machine<DecisionMessage, never, never, Uint8Array> {
	const { members } = electorate;
	const leaderOf = (iteration: number) => members[iteration % members.length] as PeerId;
	const options = { self, slot: SLOT, electorate, leaderOf, isAcceptable, offer: () => offerOf(self.peer) };
	const decision = new Decision(
		options,
		restoredState(
			self,
			SLOT,
			journal.map((record) => decodeCanonical(record, 2 ** 20) as Kept),
		),
	);
	const pace = new Pace({
		pauseMs: TICK_MS,
		isOver: (elapsedMs, factor) => elapsedMs >= factor * PATIENCE_MS,
	});
	const step = (act: (out: DecisionSink) => void): Effects<DecisionMessage, never, Uint8Array> => {
		const effects = {
			persist: [] as Uint8Array[],
			send: [] as Outgoing<DecisionMessage>[],
			faults: [] as Fault[],
		};
		act({
			persist: (kept) => effects.persist.push(encodeCanonical(kept)),
			send: (receivers, message) => effects.send.push(...receivers.map((to) => ({ to, message }))),
			fault: (fault) => effects.faults.push(fault),
		});
		return { ...effects, output: decision.value === undefined ? [] : [decision.value] };
	};
	const tick = (nowMs: number) => ({
		...step((out) => {
			decision.reconsider(out);
			pace.tick(decision, out, nowMs);
		}),
		setTimer: [{ id: "tick", afterMs: decision.value === undefined ? TICK_MS : null }],
	});
	return {
		start: tick,
		expired: (_, nowMs) => tick(nowMs),
		receive: (from, message) => step((out) => decision.receive(from, message, out)),
		completed: () => ({}),
	};
}

/** @param cutUntilMs until then no certificate arrives, so that the first iterations are skipped or carried */
function start(
	count: number,
	corruption: number,
	cheaters: readonly number[],
	cutUntilMs = 0,
): Run<DecisionMessage> {
	const keys = keysForTests(count);
	const members = keys.map(({ peer }) => peer);
	const simulation = new MachineSimulation<DecisionMessage, never, never, Uint8Array>({
		seed: 1,
		encode: (message) => encodeCanonical(message as never),
		decode: (bytes) => decodeMessageOf("decision", decisionMessageSchema, bytes, 2 ** 20),
		runTask: (task) => task,
	});
	const add = (index: number, journal: readonly Uint8Array[]) =>
		simulation.add(
			members[index] as PeerId,
			member(keys[index] as SigningKey, { members, corruption }, journal),
		);
	for (const index of members.keys()) add(index, []);
	simulation.intercept(({ message }, nowMs) =>
		nowMs < cutUntilMs && message.certificates.length > 0 ? [] : undefined,
	);
	const decided = (index: number) => simulation.outputs(members[index] as PeerId).at(-1);
	return {
		simulation,
		members,
		keys,
		signers: [decisionSigner(() => SLOT)],
		restart(index, isBlank) {
			simulation.crash(members[index] as PeerId);
			add(index, isBlank ? [] : simulation.durable(members[index] as PeerId));
		},
		run: () =>
			simulation.run({
				untilMs: 300_000,
				until: () => members.every((_, index) => cheaters.includes(index) || decided(index) !== undefined),
			}),
		outcome(index) {
			const value = decided(index);
			return value === undefined
				? { state: "running", results: {} }
				: { state: "done", results: { value: toHex(value) } };
		},
		isTrue: (_, value: string) => isAcceptable(Buffer.from(value, "hex")),
	};
}

export const target: Target<DecisionMessage> = {
	machines: ["decision/decision.ts"],
	schemas: [decisionMessageSchema],
	deadlineMs: PATIENCE_MS,
	sampledRuns: 100,
	scenarios: [
		{
			name: "four",
			coalitions: [[0], [1]],
			guarantees: "result",
			start: (cheaters) => start(4, 1, cheaters),
		},
		{
			name: "lost-certificates",
			coalitions: [[0], [1], [3]],
			guarantees: "result",
			start: (cheaters) => start(4, 1, cheaters, 1.5 * PATIENCE_MS),
		},
		{
			name: "seven",
			coalitions: [
				[0, 1],
				[1, 2],
			],
			guarantees: "result",
			start: (cheaters) => start(7, 2, cheaters, 1.5 * PATIENCE_MS),
		},
	],
};

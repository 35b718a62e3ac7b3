/** Uses of the threshold key by five holders with t = 3. Member 0 asks, and up to t - 1 members cheat. */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { type PeerId, peerIdFromPublicKey, verifySignature } from "#crypto/primitives/identity.ts";
import { sealKey } from "#crypto/threshold/encryption.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import { uniqueValue, valueShare } from "#crypto/threshold/uniqueValue.ts";
import { signAnswer } from "#protocols/threshold/requests/answers.ts";
import type { KeyRequestMessage, KeyRequests, KeyUse, Verdict } from "#protocols/threshold/requests/index.ts";
import { keyRequestMessageSchema, type MessageOf } from "#protocols/threshold/requests/messages.ts";
import { useIdOf } from "#protocols/threshold/requests/uses.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { RequestSimulation } from "../../protocols/threshold/requests/requestSimulation.ts";
import type { Run, Scenario, Target } from "../harness/target.ts";

const SUBJECT = new TextEncoder().encode("version 3 of the charter");
const NAME = hashFields("test", "round 1");
const LIMIT_MS = 120_000;

/** A use of the key, and the check of its result against the dealt key. */
function useOf(
	kind: KeyUse["kind"],
	{ dealt }: RequestSimulation,
): [KeyUse, (result: Uint8Array) => boolean] {
	const { keyset, shares } = dealt;
	if (kind === "signature") {
		const signer = peerIdFromPublicKey(publicKey(keyset, "signing"));
		return [{ kind, statement: SUBJECT }, (result) => verifySignature(signer, SUBJECT, result)];
	}
	if (kind === "opening") {
		const { key, capsule } = sealKey(publicKey(keyset, "sealing"), SUBJECT);
		return [{ kind, description: SUBJECT, capsule }, (result) => equalBytes(result, key)];
	}
	const parts = shares.slice(-keyset.threshold).map((share) => valueShare(keyset, NAME, share));
	const value = uniqueValue(NAME, parts);
	return [{ kind, name: NAME, occasion: new Uint8Array() }, (result) => equalBytes(result, value)];
}

/** @param verdictOf what each organization says to the request; honest ones refuse every other */
function start(
	kind: KeyUse["kind"],
	cheaters: readonly number[],
	verdictOf: (member: number) => Verdict,
): Run<KeyRequestMessage> {
	const isAllowed = (member: number, id: Uint8Array) =>
		verdictOf(member).kind === "allow" && equalBytes(id, useIdOf(use));
	const net: RequestSimulation = new RequestSimulation({
		verdict: (member, asked) => (equalBytes(useIdOf(asked), useIdOf(use)) ? verdictOf(member) : REFUSAL),
	});
	const { simulation, peers } = net;
	const [use, isRight] = useOf(kind, net);
	const outputs = (index: number) => simulation.outputs(net.peer(index));
	/** The signing sets that were sent, for signing a changed answer again. */
	const sets = new Map<number, MessageOf<"sign">["commitments"]>();
	simulation.intercept(({ message }) => {
		if (message.kind === "sign" && !cheaters.includes(0)) sets.set(message.attempt, message.commitments);
		return undefined;
	});
	return {
		simulation,
		members: peers,
		keys: net.keys,
		signers: [
			({ attempt, answer }: MessageOf<"answer">, key) =>
				signAnswer({ keyset: net.dealt.keyset, use, commitments: sets.get(attempt) ?? [] }, answer, key),
		],
		restart(index) {
			simulation.crash(net.peer(index));
			net.start(index);
			if (index === 0) simulation.at(simulation.nowMs + 1, () => net.request(0, use));
		},
		run() {
			net.request(0, use);
			const isDone = () => outputs(0).some(({ kind }) => kind === "done");
			simulation.run({ untilMs: LIMIT_MS, until: isDone });
			for (const output of outputs(0))
				if (output.kind === "signed") {
					const machine = net.machines.get(net.peer(0)) as KeyRequests;
					simulation.perform(net.peer(0), machine.tell(peers, output.statement, output.signature));
				}
			simulation.run({ untilMs: simulation.nowMs + 5000 });
		},
		outcome(index) {
			const results = outputs(index).flatMap((output) => {
				if (output.kind === "done") return [[`result at ${index}`, output.result]];
				return output.kind === "signed" ? [[`signature at ${index}`, output.signature]] : [];
			});
			const state = index > 0 || results.length > 0 ? "done" : "running";
			return { state, results: Object.fromEntries(results) };
		},
		isTrue: (_, result: Uint8Array) => isRight(result),
		opened: (traffic) =>
			traffic.flatMap(({ from, to, message }) => {
				const holder = peers.indexOf(from);
				if (message.kind !== "answer" || cheaters.includes(holder)) return [];
				const { answer, id } = message;
				const value = toHex(answer.kind === "signature" ? answer.share : answer.value);
				if (!isAllowed(holder, id)) return { what: "part that was not allowed", value };
				if (answer.kind === "signature" || !cheaters.includes(peers.indexOf(to))) return [];
				const isDue = kind === "value" || hasAsked(traffic, to, from);
				return { what: isDue ? "allowed part" : "part of another member's opening", of: from, value };
			}),
		violations: (traffic) =>
			peers.flatMap((peer, index) => {
				if (cheaters.includes(index)) return [];
				const distinct = (pick: (message: KeyRequestMessage) => Uint8Array | undefined) =>
					new Set(traffic.flatMap(({ from, message }) => (from === peer && pick(message)) || []).map(toHex))
						.size;
				const nonces = distinct((message) =>
					message.kind === "commitment" ? message.commitment.hiding : undefined,
				);
				const shares = distinct((message) =>
					message.kind === "answer" && message.answer.kind === "signature" ? message.answer.share : undefined,
				);
				return shares > nonces ? `member ${index} signed twice with one nonce` : [];
			}),
	};
}

function hasAsked(traffic: readonly Envelope<KeyRequestMessage>[], asker: PeerId, holder: PeerId): boolean {
	return traffic.some(({ from, to, message }) => from === asker && to === holder && message.kind === "ask");
}

const REFUSAL: Verdict = { kind: "refuse", code: "refused", reason: "not here" };
const ALLOW: Verdict = { kind: "allow" };

const allowed = (kind: KeyUse["kind"]): Scenario<KeyRequestMessage> => ({
	name: kind,
	coalitions: [[0], [1, 2], [3, 4]],
	guarantees: "result",
	start: (cheaters) => start(kind, cheaters, () => ALLOW),
});

export const target: Target<KeyRequestMessage> = {
	machines: ["threshold/requests/keyRequests.ts"],
	schemas: [keyRequestMessageSchema],
	unsigned: { "signed.signature": "it is the federation's signature, which no member can make alone" },
	disclosure: { "allowed part": 1 },
	deadlineMs: 5000,
	sampledRuns: 15,
	scenarios: [
		allowed("signature"),
		allowed("opening"),
		allowed("value"),
		{
			name: "undecided-and-refusing",
			coalitions: [[0], [1, 2]],
			guarantees: "result",
			start: (cheaters) =>
				start("opening", cheaters, (member) => [ALLOW, { kind: "ask" } as const, REFUSAL][member] ?? ALLOW),
		},
		{
			name: "refused-by-all-honest",
			coalitions: [[0, 1]],
			guarantees: "result",
			start: (cheaters) =>
				start("opening", cheaters, (member) => (cheaters.includes(member) ? ALLOW : REFUSAL)),
		},
	],
};

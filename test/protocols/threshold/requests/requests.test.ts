import { describe, expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { peerIdFromPublicKey, verifySignature } from "#crypto/primitives/identity.ts";
import { sealKey } from "#crypto/threshold/encryption.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import { KEPT_PARTS } from "#protocols/threshold/requests/earlyShares.ts";
import type { KeyRequestMessage, KeyUse } from "#protocols/threshold/requests/index.ts";
import { dealKey } from "#test/crypto/threshold/dealtKey.ts";
import { RequestSimulation } from "./requestSimulation.ts";
import { provesWrongAnswer } from "./wrongAnswers.ts";

const STATEMENT = new TextEncoder().encode("version 3 of the charter");
const SIGNATURE: KeyUse = { kind: "signature", statement: STATEMENT };
const VALUE: KeyUse = { kind: "value", name: hashFields("test", "round 1"), occasion: new Uint8Array() };
const DESCRIPTION = new TextEncoder().encode("model.onnx");

function isSigned({ dealt }: RequestSimulation, signature: Uint8Array | undefined): boolean {
	const signer = peerIdFromPublicKey(publicKey(dealt.keyset, "signing"));
	return signature !== undefined && verifySignature(signer, STATEMENT, signature);
}

function sealed({ dealt }: RequestSimulation): { use: KeyUse; key: Uint8Array } {
	const { key, capsule } = sealKey(publicKey(dealt.keyset, "sealing"), DESCRIPTION);
	return { use: { kind: "opening", description: DESCRIPTION, capsule }, key };
}

/** Every kind of use, with what tells that its result is right. */
const USES: [
	string,
	(net: RequestSimulation) => { use: KeyUse; check: (result: Uint8Array | undefined) => void },
][] = [
	["a signature", (net) => ({ use: SIGNATURE, check: (result) => expect(isSigned(net, result)).toBe(true) })],
	["a value", () => ({ use: VALUE, check: (result) => expect(result).toHaveLength(32) })],
	[
		"an opening",
		(net) => {
			const { use, key } = sealed(net);
			return { use, check: (result) => expect(result).toEqual(key) };
		},
	],
];

describe.each(USES)("asking for %s", (_name, prepare) => {
	test("takes t holders, whoever of the others is down", () => {
		const net = new RequestSimulation();
		const { use, check } = prepare(net);
		net.simulation.crash(net.peer(1));
		net.simulation.crash(net.peer(4));
		check(net.result(0, net.request(0, use)));
		expect(net.peers.flatMap((peer) => net.simulation.faults(peer))).toEqual([]);
	});

	test("waits while fewer are there, and goes on when one comes back", () => {
		const net = new RequestSimulation();
		const { use, check } = prepare(net);
		for (const i of [1, 2, 4]) net.simulation.crash(net.peer(i));
		const id = net.request(0, use);
		expect(net.result(0, id)).toBeUndefined();
		net.start(2);
		check(net.result(0, id));
	});

	test("survives lost messages", () => {
		const net = new RequestSimulation({ lossProbability: 0.3 });
		const { use, check } = prepare(net);
		check(net.result(2, net.request(2, use)));
	});

	test("goes on under a new epoch that begins in the middle, at each holder at another time", () => {
		const net = new RequestSimulation();
		const { use, check } = prepare(net);
		const id = net.request(0, use);
		const next = dealKey({ holders: net.peers.slice(1), threshold: 4, epoch: 2, secretsOf: net.dealt });
		net.reshare(next, (member) => 20 + 700 * member);
		check(net.result(0, id));
	});

	test("names who answers wrongly, with proof, and does without", () => {
		const net = new RequestSimulation({ members: 5, threshold: 3 });
		const { use, check } = prepare(net);
		for (const i of [3, 4]) net.simulation.crash(net.peer(i));
		// Its share is of another key.
		const cheat = net.peer(1);
		const { keyset, shares } = net.dealt;
		const other = dealKey({ holders: net.peers, threshold: 3 });
		const machine = net.machines.get(cheat);
		net.simulation.run({ untilMs: 0 });
		net.simulation.perform(cheat, machine?.setKey({ keyset, share: other.shares[1] }) ?? {});
		const id = net.request(0, use);
		net.simulation.at(5_000, () => net.start(3));
		check(net.result(0, id));
		const faults = net.simulation.faults(net.peer(0));
		expect(faults).toMatchObject([{ peer: cheat, code: "threshold.wrong_share", proof: true }]);
		const [evidence] = faults[0]?.evidence ?? [];
		expect(provesWrongAnswer(keyset, cheat, evidence as Uint8Array)).toBe(true);
		expect(provesWrongAnswer(keyset, net.peer(2), evidence as Uint8Array)).toBe(false);
		expect(provesWrongAnswer({ ...keyset, epoch: 7 }, cheat, evidence as Uint8Array)).toBe(false);
		expect(shares).toHaveLength(5);
	});

	test("ends when too many refuse", () => {
		const refusal = { kind: "refuse", code: "policy.no", reason: "we do not want to" } as const;
		const net = new RequestSimulation({ verdict: (member) => (member < 2 ? { kind: "allow" } : refusal) });
		const id = net.request(0, prepare(net).use);
		expect(net.result(0, id)).toBeUndefined();
		const refused = net.simulation.outputs(net.peer(0)).find(({ kind }) => kind === "refused");
		expect(refused).toMatchObject({ progress: { id, needed: 3, refused: [{ code: "policy.no" }, {}, {}] } });
	});
});

describe("a signature", () => {
	test("does without a holder that agrees and then falls silent", () => {
		const net = new RequestSimulation({ members: 4, threshold: 3 });
		const silent = net.peer(1);
		net.simulation.intercept(({ from, message }) =>
			from === silent && message.kind === "answer" ? [] : undefined,
		);
		expect(isSigned(net, net.result(0, net.request(0, SIGNATURE)))).toBe(true);
	});

	test("is not given twice with the same nonces, whatever the asker sends", () => {
		const net = new RequestSimulation({ members: 3, threshold: 2 });
		const answers: Extract<KeyRequestMessage, { kind: "answer" }>[] = [];
		net.simulation.intercept(({ from, to, message }) => {
			if (message.kind === "answer" && from === net.peer(1)) answers.push(message);
			if (message.kind !== "sign" || to !== net.peer(1)) return undefined;
			const [first, second] = message.commitments;
			const swapped = [{ ...first!, hiding: second!.hiding }, second!];
			return [message, message, { ...message, commitments: swapped }].map((one) => ({
				from,
				to,
				message: one as KeyRequestMessage,
			}));
		});
		net.simulation.crash(net.peer(2));
		expect(isSigned(net, net.result(0, net.request(0, SIGNATURE)))).toBe(true);
		const given = answers.map(({ answer }) => (answer.kind === "signature" ? toHex(answer.share) : ""));
		expect(given.length).toBeGreaterThan(1);
		expect(new Set(given).size).toBe(1);
	});

	test("is told to the others, who keep only what verifies", () => {
		const net = new RequestSimulation();
		const signature = net.result(0, net.request(0, SIGNATURE)) as Uint8Array;
		const machine = net.machines.get(net.peer(0));
		net.simulation.perform(net.peer(0), machine?.tell(net.peers, STATEMENT, signature) ?? {});
		net.simulation.perform(net.peer(0), machine?.tell(net.peers, STATEMENT.slice(1), signature) ?? {});
		net.simulation.run({ untilMs: net.simulation.nowMs + 1000 });
		for (const peer of net.peers.slice(1)) {
			const signed = net.simulation.outputs(peer).filter(({ kind }) => kind === "signed");
			expect(signed).toEqual([{ kind: "signed", statement: STATEMENT, signature }]);
			expect(net.simulation.faults(peer)).toMatchObject([
				{ peer: net.peer(0), code: "threshold.bad_signature" },
			]);
		}
	});
});

test("a value is the same, whoever asks and whoever answers", () => {
	const net = new RequestSimulation();
	const first = net.result(0, net.request(0, VALUE));
	net.simulation.crash(net.peer(0));
	net.simulation.crash(net.peer(1));
	expect(net.result(3, net.request(3, VALUE))).toEqual(first);
});

describe("parts that are told unasked", () => {
	const machineOf = (net: RequestSimulation, i: number) => net.machines.get(net.peer(i))!;

	/** What a holder sends when it wants something, and its organization has judged that. */
	function sentBy(net: RequestSimulation, i: number, use: KeyUse, kind: "allow" | "later" = "allow") {
		net.simulation.run({ untilMs: 0 });
		const { id, effects } = machineOf(net, i).request(use);
		return [...effects.send!, ...machineOf(net, i).judge(net.peer(i), id, { kind }).send!];
	}

	test("give the value that asking gives, with one message to each", () => {
		const net = new RequestSimulation();
		for (const i of [0, 1, 2]) {
			const sent = sentBy(net, i, VALUE);
			expect(sent.map(({ message }) => message.kind)).toEqual(Array(4).fill("answer"));
			machineOf(net, 3).receive(net.peer(i), sent[0]!.message);
		}
		const { id, effects } = machineOf(net, 3).request(VALUE);
		expect(effects.send).toEqual([]);
		expect(effects.output).toContainEqual({ kind: "done", id, result: net.result(4, net.request(4, VALUE)) });
	});

	test("are never of an opening, nor of a value before its time", () => {
		const net = new RequestSimulation();
		expect(sentBy(net, 0, VALUE, "later")).toEqual([]);
		expect(sentBy(net, 0, sealed(net).use).map(({ message }) => message.kind)).toEqual(Array(4).fill("ask"));
	});

	test("are checked, and a flood displaces only its sender's", () => {
		const net = new RequestSimulation();
		const { message } = sentBy(net, 0, VALUE)[0]!;
		if (message.kind !== "answer") throw new Error("no part was told");
		const late = machineOf(net, 4);
		for (const i of [0, 1, 2]) late.receive(net.peer(i), message);
		for (let i = 0; i < KEPT_PARTS; i++) late.receive(net.peer(2), { ...message, id: hashFields("test", i) });
		expect(late.request(VALUE).effects.faults).toMatchObject([{ peer: net.peer(1) }]);
		expect(late.progress()).toMatchObject([{ answered: [net.peer(0)] }]);
	});
});

test("who asks too early is answered as soon as the others know", () => {
	let isTime = false;
	const net = new RequestSimulation({ verdict: () => ({ kind: isTime ? "allow" : "later" }) });
	const id = net.request(0, VALUE);
	net.simulation.run({ untilMs: 200 });
	isTime = true;
	for (const peer of net.peers) net.simulation.perform(peer, net.machines.get(peer)?.reconsider(VALUE) ?? {});
	expect(net.result(0, id)).toHaveLength(32);
	expect(net.simulation.nowMs).toBeLessThan(400);
});

test("an opening waits for people, and asks them no longer than it must", () => {
	const net = new RequestSimulation({ verdict: (member) => ({ kind: member === 0 ? "allow" : "ask" }) });
	const { use, key } = sealed(net);
	const id = net.request(0, use);
	expect(net.result(0, id)).toBeUndefined();
	const asker = net.machines.get(net.peer(0));
	expect(asker?.progress()).toMatchObject([{ id, needed: 3, answered: [net.peer(0)], refused: [] }]);
	expect(asker?.progress()[0]?.waiting).toHaveLength(4);
	for (const i of [2, 3]) {
		expect(net.machines.get(net.peer(i))?.waiting()).toMatchObject([{ asker: net.peer(0), id }]);
		net.judge(net.peer(i), net.peer(0), id, { kind: "allow" });
	}
	expect(net.result(0, id)).toEqual(key);
	net.simulation.run({ untilMs: net.simulation.nowMs + 1000 });
	expect(net.machines.get(net.peer(4))?.waiting()).toEqual([]);
});

test("bytes that are no message are refused, and so is an answer from nowhere", () => {
	const net = new RequestSimulation();
	const { simulation } = net;
	for (const bytes of [new Uint8Array(), new Uint8Array(200_000), Uint8Array.of(0xa1, 0x61, 0x61, 0x01)])
		expect(hasCode(simulation.injectBytes(net.peer(1), net.peer(0), bytes), "threshold.malformed")).toBe(
			true,
		);
	simulation.inject({
		from: net.peer(1),
		to: net.peer(0),
		message: { kind: "waiting", id: new Uint8Array(32) },
	});
	simulation.run({ untilMs: 1000 });
	expect(simulation.outputs(net.peer(0))).toEqual([]);
});

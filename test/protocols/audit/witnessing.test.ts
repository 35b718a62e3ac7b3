import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import {
	type AuditKeys,
	areBound,
	bindKeys,
	isAuthentic,
	signHead,
} from "#protocols/audit/witnessing/keys.ts";
import {
	decodeWitnessMessage,
	decodeWitnessRecord,
	recordName,
	type WitnessMessage,
} from "#protocols/audit/witnessing/messages.ts";
import type { ProofTask, WitnessOutput } from "#protocols/audit/witnessing/state.ts";
import { requiredCosignatures, Witnessing } from "#protocols/audit/witnessing/witnessing.ts";
import { consistencyProof } from "#src/audit/tree/proofs.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysOf, madeLog, seedOf, withProofs } from "../../src/audit/madeLogs.ts";

const everybody = [0, 1, 2, 3];
const keys = everybody.map(keysOf);
const members = keys.map(({ published }) => published.member);
const peer = (member: number) => members[member] as string;
const owner = keys[0] as AuditKeys;

const trunk = await withProofs(madeLog(14));
const branch = await withProofs(madeLog(14, 4));

function witnessing(member: number, records: readonly Uint8Array[] = []): Witnessing {
	// As the store keeps them.
	const last = new Map(records.map((record) => [recordName(decodeWitnessRecord(record)), record]));
	const machine = new Witnessing({
		keys: keys[member] as AuditKeys,
		records: [...last.values()],
		unixMs: () => 1.8e12,
	});
	machine.membersChanged({ members, corruption: 1 });
	return machine;
}

function federation(seed = 1, lossProbability = 0) {
	const network = new MachineSimulation<WitnessMessage, ProofTask, ProofTask, WitnessOutput>({
		seed,
		lossProbability,
		encode: encodeCanonical,
		decode: decodeWitnessMessage,
		runTask: (task) => task,
	});
	const nodes: { machine: Witnessing; log: typeof trunk }[] = [];
	const node = (member: number) => nodes[member] as (typeof nodes)[number];
	const run = (ms = 1000) => {
		network.at(network.nowMs + ms, () => {});
		network.run({ untilMs: network.nowMs + ms });
	};
	const start = (member: number, records: readonly Uint8Array[], log = trunk) => {
		if (network.isRunning(peer(member))) network.crash(peer(member));
		const machine = witnessing(member, records);
		nodes[member] = { machine, log };
		network.add(peer(member), {
			start: () => machine.start(),
			receive: (from, message, nowMs) => machine.receive(from, message, nowMs),
			expired: () => machine.expired(),
			completed: (id, task) => machine.completed(id, log.prove(task as ProofTask)),
		});
		for (const other of members) network.perform(peer(member), machine.linked(other, true));
	};
	for (const member of everybody) start(member, []);
	return {
		network,
		run,
		start,
		disk: (member: number) => [...network.durable(peer(member))],
		state: (member: number) => node(member).machine.state,
		alarms: () =>
			nodes.map(({ machine }) => [...machine.state.alarms.values()].map(({ reason }) => reason).join()),
		sign: (member: number, size: number, ms?: number) => {
			network.perform(peer(member), node(member).machine.checkpoint(node(member).log.head(size)));
			run(ms);
		},
	};
}

test.each([1, 2, 3])(
	"under loss and restarts all logs are witnessed, none is accused, and then all rest (%i)",
	{ tags: "slow" },
	(seed) => {
		const { network, run, start, disk, state, alarms, sign } = federation(seed, 0.2);
		for (let size = 1; size <= 14; size++) {
			for (const member of everybody) sign(member, size, size % 3 === 0 ? 4000 : 7);
			start(size % 4, disk(size % 4));
		}
		run(200_000);
		for (const member of everybody) {
			expect(state(member).witnessed).toMatchObject({ head: { size: 14 }, cosignatures: { length: 2 } });
			expect([...state(member).cosigned.values()].map(({ size }) => size)).toEqual([14, 14, 14]);
			expect(network.faults(peer(member))).toEqual([]);
		}
		expect(alarms()).toEqual(["", "", "", ""]);
		const written = () =>
			everybody.map((member) => disk(member).length + network.outputs(peer(member)).length);
		const before = written();
		run(200_000);
		expect(written()).toEqual(before);
	},
);

test("a node started from an old copy is noticed by all, and signs no more", () => {
	const { run, start, disk, state, alarms, sign } = federation();
	sign(0, 4);
	const copy = disk(0);
	sign(0, 9);
	start(0, copy, branch);
	run();
	for (const member of [1, 2, 3]) start(member, disk(member));
	sign(0, 12);
	expect(alarms()).toEqual(["rollback", "rollback", "rollback", "rollback"]);
	expect(state(1).alarms.get(peer(0))).toMatchObject({ known: { size: 9 }, shown: { size: 4 } });
	expect(state(0).signed?.size).toBe(4);
});

test.each([
	[9, "split_view"],
	[12, "fork"],
])(
	"witnesses that were shown different branches, of 9 and %i entries, find out by comparing",
	(size, reason) => {
		const { network, run, start, state, alarms, sign } = federation();
		network.partition([[0, 1, 2].map(peer)]);
		sign(0, 9);
		network.partition([[0, 3].map(peer)]);
		start(0, [], branch);
		sign(0, size);
		expect(state(3).cosigned.get(peer(0))?.size).toBe(size);
		expect(state(0).witnessed).toBeUndefined();
		expect(alarms()).toEqual(["", "", "", ""]);
		network.partition([[0, 3].map(peer), [1, 2, 3].map(peer)]);
		run(40_000);
		const alarm = state(3).alarms.get(peer(0));
		expect(alarm?.reason).toBe(reason);
		expect(alarm && isAuthentic(alarm.known) && isAuthentic(alarm.shown)).toBe(true);
	},
);

function submit(log: typeof trunk, from: number[], to: number, signer = owner): WitnessMessage {
	return { kind: "submit", head: signHead(signer, log.head(to)), proofs: log.prove({ from, to }) };
}
const said = ({ send = [] }: ReturnType<Witnessing["receive"]>) => send.map(({ message }) => message.kind);

test("what a witness persists with a cosignature keeps it from a second branch", () => {
	const first = witnessing(1).receive(peer(0), submit(trunk, [], 6), 0);
	expect(said(first)).toEqual(["cosign"]);
	const restarted = witnessing(1, first.persist);
	expect(said(restarted.receive(peer(0), submit(branch, [], 8), 0))).toEqual(["challenge"]);
	expect(restarted.receive(peer(0), submit(branch, [6], 8), 0)).toMatchObject({
		send: [],
		output: [{ alarm: { reason: "fork" } }],
	});
	expect(said(restarted.receive(peer(0), submit(trunk, [6, 8], 9), 0))).toEqual([]);
});

test("a late message is no rollback, and a relayed head must be accounted for", () => {
	const witness = witnessing(1);
	witness.receive(peer(0), submit(trunk, [], 6), 0);
	witness.receive(peer(0), submit(trunk, [2], 3), 0);
	witness.receive(peer(2), { kind: "relay", heads: [signHead(owner, trunk.head(9))] }, 0);
	expect(said(witness.receive(peer(0), submit(trunk, [6], 8), 0))).toEqual(["challenge"]);
	expect(said(witness.receive(peer(0), submit(trunk, [6, 9], 10), 0))).toEqual(["cosign"]);
});

test("nobody can frame a log, talk it into stopping, or cosign for another", () => {
	const { network, run, alarms, sign, state } = federation();
	sign(0, 6);
	const forged = { ...signHead(keysOf(3), branch.head(6)), keys: owner.published };
	const renamed = { ...keysOf(3), published: { ...keysOf(3).published, member: peer(0) } };
	const others =
		state(0)
			.witnessed?.cosignatures.filter((one) => one.keys.member !== peer(3))
			.slice(0, 1) ?? [];
	const tell = (to: number, message: WitnessMessage) =>
		network.inject({ from: peer(3), to: peer(to), message });
	for (const head of [forged, signHead(renamed, branch.head(6))]) {
		tell(1, { kind: "relay", heads: [head] });
		tell(0, { kind: "challenge", heads: [head] });
	}
	tell(1, submit(trunk, [6], 3));
	for (const cosignature of others) tell(0, { kind: "cosign", size: 6, cosignature });
	run();
	expect(alarms()).toEqual(["", "", "", ""]);
	for (const member of [0, 1])
		expect(network.faults(peer(member)).map((fault) => fault.peer)).toEqual([3, 3, 3].map(peer));
	const stranger = keysOf(9);
	expect(witnessing(1).receive(stranger.published.member, submit(trunk, [], 3, stranger), 0)).toEqual({});
	expect(() =>
		decodeWitnessMessage(encodeCanonical({ kind: "relay", heads: [{ ...forged, size: 0 }] })),
	).toThrow(/heads.0.size/);
});

test("a member has one pair of keys, its own", () => {
	const identity = signingKeyFromSeed(seedOf(0));
	expect(areBound(owner.published)).toBe(true);
	expect(areBound(bindKeys(identity, owner.log, owner.log).published)).toBe(false);
	expect(
		areBound(bindKeys(identity, owner.log, { ...owner.witness, peer: keysOf(2).witness.peer }).published),
	).toBe(false);
	const witness = witnessing(1);
	witness.receive(peer(0), submit(trunk, [], 6), 0);
	const rekeyed = submit(trunk, [6], 8, bindKeys(identity, keysOf(9).log, owner.witness));
	expect(witness.receive(peer(0), rekeyed, 0)).toMatchObject({
		send: [],
		output: [{ alarm: { reason: "split_view" } }],
	});
});

test("a log cannot make its witness write without end", async () => {
	const [log, witness] = [madeLog(62), witnessing(1)];
	const show = async (size: number, nowMs: number) => {
		const proofs = [{ from: size - 1, hashes: await consistencyProof(log, size - 1, size) }];
		return said(
			witness.receive(peer(0), { kind: "submit", head: signHead(owner, log.head(size)), proofs }, nowMs),
		);
	};
	for (let size = 2; size < 62; size++) expect(await show(size, 0)).toEqual(["cosign"]);
	expect(await show(62, 0)).toEqual([]);
	expect(await show(62, 1000)).toEqual(["cosign"]);
});

test("two quorums of witnesses share an honest one, and a node alone needs none", () => {
	const required = (n: number, corruption: number) =>
		requiredCosignatures({ members: Array(n).fill(""), corruption });
	expect(required(1, 0)).toBe(0);
	for (let n = 2; n < 30; n++)
		for (let f = 0; 2 * f < n; f++) expect(2 * required(n, f) - (n - 1)).toBeGreaterThan(Math.max(0, f - 1));
});

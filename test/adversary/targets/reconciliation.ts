/** Members that compare the messages of a job with their senders' logs, while one of them logs only some. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { merkleTree } from "#crypto/primitives/merkle.ts";
import {
	type Answer,
	answerSchema,
	digestOf,
	messageHash,
	messagesIn,
	type Question,
	questionSchema,
} from "#protocols/audit/reconciliation/messages.ts";
import { type Finding, PATIENCE_QUESTIONS, Receiver } from "#protocols/audit/reconciliation/receiver.ts";
import { Sender } from "#protocols/audit/reconciliation/sender.ts";
import type { Effects, Machine, RandomBytes } from "#protocols/contract.ts";
import { decodeMessageOf } from "#protocols/wire.ts";
import { encodeEntry } from "#src/audit/entry.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { seededRandomForTests } from "../../protocols/federation/simulation.ts";
import type { Run, Target } from "../harness/target.ts";

/** The network matches an answer with its request; here `request` does. */
const schema = z.discriminatedUnion("kind", [
	z.strictObject({ kind: z.literal("job"), serial: z.int().min(0) }),
	z.strictObject({ kind: z.literal("question"), request: z.int(), question: questionSchema }),
	z.strictObject({ kind: z.literal("answer"), request: z.int(), answer: answerSchema }),
]);
type Message = z.infer<typeof schema>;
type Step = Effects<Message, never, Finding>;

const MEMBERS = keysForTests(3).map(({ peer }) => peer);
const INTERVAL_MS = 15_000;
/** The job sends one message with each of the first answers, which therefore arrives while a question is open. */
const JOB_MESSAGES = 3;
const hashOf = (serial: number) => messageHash("job", encodeCanonical(serial), new Uint8Array());

/** What outlasts a restart, and what the run is judged by. */
interface Disk {
	readonly leaves: Uint8Array[];
	/** Hashes of job messages by peer: those in this member's log, and those that arrived. */
	readonly logged: Map<PeerId, string[]>;
	readonly arrived: Map<PeerId, string[]>;
	readonly sent: Map<PeerId, number>;
}

const append = (lists: Map<PeerId, string[]>, peer: PeerId, hash: string) =>
	lists.set(peer, [...(lists.get(peer) ?? []), hash]);

/** Drives both sides as node/audit/messages does. @param omits whether it leaves the job's messages out of its log */
function member(
	self: PeerId,
	disks: ReadonlyMap<PeerId, Disk>,
	omits: (serial: number) => boolean,
	random: RandomBytes,
): Machine<Message, never, never, Finding> {
	const disk = disks.get(self) as Disk;
	const links = new Map(
		MEMBERS.filter((peer) => peer !== self).map((peer) => [
			peer,
			{
				sender: new Sender(random),
				receiver: new Receiver(self, peer),
				open: undefined as number | undefined,
			},
		]),
	);
	let requests = 0;
	const enter = (peer: PeerId, sender: Sender) => {
		for (const batch of sender.close()) {
			const facts = { peer, messages: messagesIn(batch), bytesAtMost: 10, digest: digestOf(batch) };
			const leaf = encodeEntry({
				index: disk.leaves.length,
				time: "2030-01-01T00:00:00Z",
				type: "messages.sent",
				job: "job",
				facts,
				salt: "",
			});
			disk.leaves.push(leaf);
			sender.entered(batch, leaf);
		}
	};
	const answer = (to: PeerId, sender: Sender, request: number, { cursor, prove }: Question): Step => {
		if (prove.size > disk.leaves.length || prove.indices.some((index) => index >= prove.size)) return {};
		const serial = disk.sent.get(to) ?? 0;
		disk.sent.set(to, serial + 1);
		const job = serial < JOB_MESSAGES ? [{ to, message: { kind: "job", serial } as const }] : [];
		if (job.length > 0 && !omits(serial)) {
			sender.sent("job", hashOf(serial), 10, serial % 2 === 0 ? "uncertain" : "delivered");
			append(disk.logged, to, hashOf(serial));
		}
		sender.acknowledged(cursor);
		enter(to, sender);
		const tree = merkleTree(disk.leaves.slice(0, prove.size));
		const proofs = prove.indices.map((index) => tree.proof(index));
		const reply: Answer = { ...sender.statements(), underWay: job.map(() => hashOf(serial)), proofs };
		return { send: [...job, { to, message: { kind: "answer", request, answer: reply } }] };
	};
	const ask = (): Step => {
		const output = [...links.values()].flatMap(({ receiver, open }) =>
			open === undefined ? [] : receiver.unanswered(),
		);
		const send = [...links].flatMap(([to, link]) => {
			link.open = link.receiver.isSettled ? undefined : requests++;
			if (link.open === undefined) return [];
			const { leaves } = disks.get(to) as Disk;
			const question = link.receiver.ask({ size: leaves.length, root: merkleTree(leaves).root });
			return [{ to, message: { kind: "question", request: link.open, question } as const }];
		});
		return { send, output, setTimer: [{ id: "interval", afterMs: INTERVAL_MS }] };
	};
	return {
		start: ask,
		expired: ask,
		completed: () => ({}),
		receive(from, message) {
			const link = links.get(from);
			if (link === undefined) return {};
			if (message.kind === "question") return answer(from, link.sender, message.request, message.question);
			if (message.kind === "job") {
				link.receiver.received(hashOf(message.serial));
				append(disk.arrived, from, hashOf(message.serial));
			}
			if (message.kind !== "answer" || message.request !== link.open) return {};
			link.open = undefined;
			return { output: link.receiver.answered(message.answer) };
		},
	};
}

/** @param omitted the job message that a cheater leaves out of its log */
function start(cheaters: readonly number[], omitted?: number): Run<Message> {
	const simulation = new MachineSimulation<Message, never, never, Finding>({
		seed: 1,
		encode: (message) => encodeCanonical(message as never),
		decode: (bytes) => decodeMessageOf("reconciliation", schema, bytes, 2 ** 20),
		runTask: (task) => task,
	});
	const disks = new Map(
		MEMBERS.map((peer): [PeerId, Disk] => [
			peer,
			{ leaves: [], logged: new Map(), arrived: new Map(), sent: new Map() },
		]),
	);
	const random = seededRandomForTests("reconciliation");
	const add = (index: number) => {
		const self = MEMBERS[index] as PeerId;
		simulation.add(
			self,
			member(self, disks, (serial) => cheaters.includes(index) && serial === omitted, random),
		);
	};
	for (const index of MEMBERS.keys()) add(index);
	/** Job messages that arrived from a peer and that its log lacks. */
	const unlogged = (self: PeerId, peer: PeerId) => {
		const logged = disks.get(peer)?.logged.get(self) ?? [];
		return (disks.get(self)?.arrived.get(peer) ?? []).filter((hash) => !logged.includes(hash)).length;
	};
	/** Messages of a peer that a member's log calls omitted or unconfirmed. */
	const flagged = (self: PeerId, peer: PeerId) =>
		simulation
			.outputs(self)
			.filter(({ type, facts }) => facts.peer === peer && type !== "messages.received")
			.reduce((sum, { facts }) => sum + ("omitted" in facts ? facts.omitted : facts.messages), 0);
	return {
		simulation,
		members: MEMBERS,
		restart(index) {
			simulation.crash(MEMBERS[index] as PeerId);
			add(index);
		},
		run: () => simulation.run({ untilMs: (2 * PATIENCE_QUESTIONS + 2 * JOB_MESSAGES) * INTERVAL_MS }),
		outcome(index) {
			const self = MEMBERS[index] as PeerId;
			return {
				state: "done",
				results: Object.fromEntries(
					MEMBERS.map((peer, other) => [
						`count of flagged messages from ${other} to ${index}`,
						{ peer, count: flagged(self, peer) },
					]),
				),
				blamed: simulation
					.outputs(self)
					.flatMap(({ type, facts }) => (type === "messages.disputed" ? [facts.peer] : [])),
			};
		},
		isTrue: (_, { peer, count }: { peer: PeerId; count: number }, index) =>
			cheaters.includes(MEMBERS.indexOf(peer))
				? count >= unlogged(MEMBERS[index] as PeerId, peer)
				: count === 0,
	};
}

export const target: Target<Message> = {
	machines: ["audit/reconciliation/sender.ts", "audit/reconciliation/receiver.ts"],
	schemas: [schema],
	deadlineMs: INTERVAL_MS,
	sampledRuns: 60,
	scenarios: [
		{ name: "complete-log", coalitions: [[0]], guarantees: "result", start: (cheaters) => start(cheaters) },
		{
			name: "first-omitted",
			coalitions: [[0]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, 0),
		},
		{
			name: "second-omitted",
			coalitions: [[0]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, 1),
		},
	],
};

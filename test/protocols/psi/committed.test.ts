/** Set intersection under ristretto255, with its real points and proofs: who cheats is found out and named. */
import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { leafHash, merkleTree } from "#crypto/primitives/merkle.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { ELEMENT_BYTES, IDENTITY } from "#crypto/primitives/ristretto255.ts";
import { commonTags, tagsOf } from "#crypto/psi/commonTags.ts";
import { hashKey } from "#crypto/psi/keyHash.ts";
import type { Fault } from "#protocols/contract.ts";
import {
	decodePsiMessage,
	encodePsiMessage,
	type PsiMessage,
	type PsiTask,
	type PsiTaskResult,
	SetIntersection,
} from "#protocols/psi/index.ts";
import { psiWorkerTasks } from "#src/techniques/psi/workerTasks.ts";
import { PointsParty } from "../../adversary/targets/psi/pointsParty.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { PairSimulation, parties } from "./pairSimulation.ts";

const peers = keysForTests(2).map(({ peer }) => peer) as [PeerId, PeerId];
const KEYS = [
	["anna", "ben", "cleo", "dora", "emil"],
	["emil", "anna", "fred", "gina"],
];
const context = new Uint8Array(32);
const job = { spec: { protocol: "ristretto255" } } as never;
type Part = Extract<PsiMessage, { kind: "part" }>;

/** One side's work, and its lists, each of one chunk. */
class Site {
	learned: string[] | undefined;
	readonly #place: number;
	#exchange: Uint8Array = new Uint8Array();
	#shown: Uint8Array = new Uint8Array();
	#others: Uint8Array = new Uint8Array();
	#own: Uint8Array = new Uint8Array();
	#answer: { readonly tags: Uint8Array; readonly proof: Uint8Array } | undefined;

	constructor(place: number) {
		this.#place = place;
	}

	async run(task: PsiTask): Promise<PsiTaskResult> {
		const self = peers[this.#place]!;
		const keys = KEYS[this.#place]!;
		switch (task.kind) {
			case "hash":
				return { kind: "hashed", keys: keys.length };
			case "open":
				this.#exchange = task.secrets.id;
				return { kind: "opened" };
			case "commit": {
				const hashes = Uint8Array.from(keys.flatMap((key) => [...hashKey(context, key)]));
				this.#shown = this.shown((await psiWorkerTasks.blind(job, { blind: task.blind, hashes })).result);
				const { result: key } = await psiWorkerTasks.keyOf(job, task);
				return { kind: "committed", key, root: merkleTree([leafHash(this.#shown)], "hashed").root };
			}
			case "trust":
				return { kind: "trusted", theirs: task.theirs };
			case "blind":
				return { kind: "blinded", points: this.#shown, proof: new Uint8Array() };
			case "blindAgain": {
				const about = { exchange: this.#exchange, prover: self, chunk: 0 };
				const { points, theirs, proof: path } = task;
				const blind = this.answersWith(task.blind);
				const given = { blind, points, path: path!, theirs: theirs!, about };
				const { elements, proof } = (await psiWorkerTasks.answer(job, given)).result;
				this.#others = tagsOf(elements, ELEMENT_BYTES);
				this.#answer = { tags: elements, proof };
				return { kind: "tags", ...this.#answer };
			}
			case "fetch":
				return { kind: "fetched", ...this.#answer! };
			case "keep": {
				const about = { exchange: this.#exchange, prover: peers[1 - this.#place]!, chunk: 0 };
				const { tags: elements, proof = new Uint8Array(), theirs } = task;
				const given = { points: this.#shown, elements, proof, key: theirs!.key, about };
				this.#own = (await psiWorkerTasks.confirm(job, given)).result;
				return { kind: "kept" };
			}
			case "list": {
				this.learned = Array.from(commonTags(this.#own, this.#others), (place) => keys[place]!).sort();
				const matches = this.learned.length;
				return { kind: "listed", learned: { matches, records: matches, unreadable: 0 } };
			}
			case "sort":
				throw new Error("nothing is counted here");
		}
	}

	/** What a cheater makes of its list, and of its secret. */
	shown = (points: Uint8Array) => points;
	answersWith = (blind: Uint8Array) => blind;
}

interface Cheat {
	/** Of what the second organization sends. */
	readonly sends?: (part: Part) => Part | undefined;
	readonly site?: Partial<Pick<Site, "shown" | "answersWith">>;
}

/** Runs both until neither has anything to say. */
async function compared({ sends = (part) => part, site = {} }: Cheat = {}) {
	const sites = [new Site(0), Object.assign(new Site(1), site)];
	const faults: Fault[] = [];
	const shown: string[] = [];
	const machines = peers.map(
		(self) =>
			new SetIntersection({
				self,
				jobId: "job",
				parties: peers,
				planHash: sha256(Uint8Array.of(1)),
				recipients: peers,
				countsOnly: false,
				commits: true,
				maximumKeys: 10,
				phaseTimeoutMs: 5000,
				random: randomBytes,
				writeAheads: [],
			}),
	);
	type Step = ReturnType<SetIntersection["start"]>;
	const next: (() => Promise<void>)[] = [];
	const perform = (place: number, { send = [], work = [], faults: found = [] }: Step) => {
		const machine = machines[place]!;
		for (const { message } of send) {
			const isPart = message.kind === "part";
			if (isPart && place === 0) shown.push(message.list);
			const sent = isPart && place === 1 ? sends(message) : message;
			if (sent === undefined) continue;
			const received = decodePsiMessage(encodePsiMessage(sent));
			next.push(async () => perform(1 - place, machines[1 - place]!.receive(peers[place]!, received, 0)));
		}
		for (const { id, task } of work)
			next.push(async () => {
				const result = await sites[place]!.run(task).catch((error: Error) => error);
				perform(place, machine.completed(id, result, 0));
			});
		if (place === 0) faults.push(...found);
	};
	for (const [place, machine] of machines.entries()) perform(place, machine.start(0));
	for (let step = next.shift(); step !== undefined; step = next.shift()) await step();
	const [fault] = faults;
	return { learned: sites.map(({ learned }) => learned), blamed: fault && [fault.peer, fault.code], shown };
}

const ofList = (list: Part["list"], change: (part: Part) => Part | undefined) => (part: Part) =>
	part.list === list ? change(part) : part;
const exchanged = (content: Uint8Array) =>
	new Uint8Array([...content.subarray(32, 64), ...content.subarray(0, 32), ...content.subarray(64)]);

it("tells both what they have in common", async () => {
	const { learned, blamed } = await compared();
	expect(learned).toEqual([
		["anna", "emil"],
		["anna", "emil"],
	]);
	expect(blamed).toBeUndefined();
});

it.each<[string, string, Cheat]>([
	[
		"a list in another order than it had committed to",
		"psi.other_list",
		{ sends: ofList("blinded", (part) => ({ ...part, content: exchanged(part.content) })) },
	],
	[
		"a truncated list",
		"psi.other_list",
		{ sends: ofList("blinded", (part) => ({ ...part, content: part.content.subarray(32) })) },
	],
	[
		"the neutral element, which it committed to",
		"psi.bad_point",
		{ site: { shown: (points) => Uint8Array.from([...IDENTITY, ...points.subarray(32)]) } },
	],
	[
		"an encoding that is none",
		"psi.bad_point",
		{
			site: { shown: (points) => Uint8Array.from([...points.subarray(32), ...new Uint8Array(32).fill(255)]) },
		},
	],
	[
		"answers in another order",
		"psi.other_secret",
		{ sends: ofList("returned", (part) => ({ ...part, content: exchanged(part.content) })) },
	],
	[
		"one answer that is the neutral element",
		"psi.other_secret",
		{
			sends: ofList("returned", (part) => ({
				...part,
				content: Uint8Array.from([...IDENTITY, ...part.content.subarray(32)]),
			})),
		},
	],
	["answers under a second secret", "psi.other_secret", { site: { answersWith: () => randomBytes(32) } }],
	["no proof", "psi.other_secret", { sends: ofList("returned", ({ proof: _, ...part }) => part) }],
])("names who sends %s", async (_, code, cheat) => {
	const { learned, blamed } = await compared(cheat);
	expect(blamed).toEqual([peers[1], code]);
	expect(learned[0]).toBeUndefined();
});

it("shows nothing to an organization that has not committed to its keys", async () => {
	const { learned, shown } = await compared({ sends: ofList("commitment", () => undefined) });
	expect(new Set(shown)).toEqual(new Set(["commitment"]));
	expect(learned).toEqual([undefined, undefined]);
});

/** The first party has crashed after its answer, and both answers are lost. It takes 3 s to rebuild its Merkle tree. */
function resumed(onTask: (task: PsiTask) => void) {
	const sides = parties.map((self) => new PointsParty([1, 2], { self, parties, commits: true }));
	let isBack = false;
	const pair = new PairSimulation({
		maximumKeys: 10,
		change: { commits: true, answersOnce: true },
		taskMs: (_, { kind }) => (isBack && kind === "commit" ? 3000 : 1),
		runTask(place, task) {
			if (isBack && place === 0) onTask(task);
			return sides[place]!.run(task);
		},
	});
	const { simulation } = pair;
	simulation.intercept(({ message }) =>
		!isBack && message.kind === "part" && message.list === "returned" ? [] : undefined,
	);
	simulation.run({ untilMs: 900 });
	simulation.crash(parties[0]);
	isBack = true;
	pair.add(0, simulation.durable(parties[0]), { interrupted: sides[0]!.interrupted });
	const committedMs = simulation.nowMs + 3000;
	return { pair, sides, committedMs };
}

it("repeats no answer after a crash before its commitment is rebuilt, without which the proof would be missing", () => {
	const kinds: string[] = [];
	const { pair, sides, committedMs } = resumed(({ kind }) => kinds.push(kind));
	pair.simulation.run({ untilMs: committedMs - 1 });
	expect(kinds).not.toContain("fetch");
	pair.finish();
	expect(sides.map(({ list }) => list)).toEqual([
		[1, 2],
		[1, 2],
	]);
});

it("blames nobody for a chunk that its own disk has lost", () => {
	const { pair } = resumed(({ kind }) => {
		if (kind === "keep") throw new AlthingError("psi.lost_chunk", "damaged");
	});
	pair.finish(10_000);
	expect(pair.ended(0)?.code).toBe("psi.lost_chunk");
	expect(pair.simulation.faults(parties[0])).toEqual([]);
});

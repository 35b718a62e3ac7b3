/** Two organizations in the simulator. Their numbers stand in for the functions of the bins, which test/crypto has. */
import { expect, it } from "vitest";
import {
	decodePsiMessage,
	type PsiMessage,
	type PsiOptions,
	standingIn,
	TransferIntersection,
	type TransferResult,
	type TransferTask,
} from "#protocols/psi/index.ts";
import { encodeWriteAhead } from "#protocols/psi/writeAhead.ts";
import { outsider, PairSimulation, PLAN, parties } from "./pairSimulation.ts";
import { TransferParty } from "./transferParty.ts";

/** The first has two chunks of bins. Every second key of the second is the first's, too. */
const SIZES = [13_000, 20] as const;
const keyOf = (place: number, i: number) => (place === 0 ? 7 * i : i % 2 === 0 ? 70 * i : -i);
const COMMON = Array.from({ length: 10 }, (_, i) => 140 * i);

const [first, second] = parties;

const KEYS = SIZES.map((length, place) => Array.from({ length }, (_, i) => keyOf(place, i)));

class Comparison extends PairSimulation<TransferTask, TransferResult> {
	/** By place: what it has on its disk. */
	readonly lists: (number[] | undefined)[];
	/** Chunks of bins, as they are asked for. */
	readonly asked: number[];

	constructor(change: Partial<PsiOptions> = {}, lossProbability = 0) {
		const sides = KEYS.map((keys) => new TransferParty(keys));
		const lists: (number[] | undefined)[] = [];
		const asked: number[] = [];
		const runTask = (place: number, task: TransferTask): TransferResult => {
			const result = sides[place]!.run(task);
			if (task.kind === "give" && task.list === "bins") asked.push(task.chunk);
			if (task.kind === "list") lists[place] = sides[place]!.list;
			return result;
		};
		const machine = (options: PsiOptions) => new TransferIntersection(options);
		super({ machine, runTask, maximumKeys: SIZES[0], change, lossProbability });
		this.lists = lists;
		this.asked = asked;
	}

	/** Changes what the second sends, or the first. */
	intercept(change: (message: PsiMessage) => PsiMessage | undefined, from = second): void {
		this.simulation.intercept(({ message, ...rest }) => {
			const changed = rest.from === from ? change(message) : message;
			return changed === undefined ? [] : [{ ...rest, message: changed }];
		});
	}
}

it("tells both organizations what they have in common", () => {
	const comparison = new Comparison();
	comparison.finish();
	expect(comparison.lists).toEqual([COMMON, COMMON]);
	expect(comparison.asked).toEqual([0, 1]);
	const standing = { answered: 1, isComplete: true };
	for (const peer of parties) expect(standingIn(comparison.simulation.durable(peer))).toMatchObject(standing);
});

it.each([first, second])("tells one alone, whichever it is", (recipient) => {
	const comparison = new Comparison({ recipients: [recipient] });
	const heard = new Set<string>();
	comparison.simulation.intercept(({ to, message }) => {
		if (message.kind === "part" && ["tags", "claims"].includes(message.list)) heard.add(to);
		// Says that it needs the result all the same.
		return undefined;
	});
	comparison.intercept(
		(message) => (message.kind === "ready" ? { ...message, needs: true } : message),
		recipient === first ? second : first,
	);
	comparison.finish();
	expect(comparison.lists[parties.indexOf(recipient)]).toEqual(COMMON);
	expect(comparison.lists.filter((list) => list !== undefined)).toHaveLength(1);
	expect([...heard]).toEqual([recipient]);
});

it("ends although messages are lost", () => {
	const comparison = new Comparison({}, 0.2);
	comparison.finish(600_000);
	expect(comparison.lists).toEqual([COMMON, COMMON]);
});

it.each([0, 1])("goes on after a crash at any moment, of organization %i", (place) => {
	for (let crashMs = 10; crashMs < 300; crashMs += 36) {
		const comparison = new Comparison();
		comparison.simulation.run({ untilMs: crashMs });
		comparison.restart(place, 100);
		comparison.finish();
		expect(comparison.machines.map(({ done }) => done)).toEqual([true, true]);
		expect(comparison.lists).toEqual([COMMON, COMMON]);
	}
});

it("answers a limited number of times", () => {
	const comparison = new Comparison({ recipients: [second] });
	comparison.intercept((message) => (message.kind === "ready" && !message.needs ? undefined : message));
	for (let question = 0; question < 12 && comparison.ended(0) === undefined; question++) {
		comparison.simulation.run({ untilMs: comparison.simulation.nowMs + 3000 });
		comparison.simulation.crash(second);
		comparison.add(1, []);
	}
	expect(comparison.simulation.durable(first)).toHaveLength(8);
	expect(comparison.simulation.faults(first)).toMatchObject([
		{ peer: second, code: "psi.too_many_questions" },
	]);
});

it("ends without throwing where the answer that it refuses was asked for early", () => {
	const comparison = new Comparison();
	const learned = { matches: 0, unreadable: 0 };
	for (const peer of parties) comparison.simulation.crash(peer);
	comparison.add(0, [encodeWriteAhead({ kind: "learned", learned })]);
	comparison.add(1, new Array(8).fill(encodeWriteAhead({ kind: "answered" })));
	comparison.finish(10_000);
	expect(comparison.ended(1)?.code).toBe("psi.too_many_questions");
});

it("tells people that the other organization is silent", () => {
	const comparison = new Comparison();
	comparison.simulation.crash(second);
	comparison.simulation.run({ untilMs: 20_000 });
	expect(comparison.simulation.outputs(first)).toEqual([{ kind: "waits" }]);
	comparison.add(1, []);
	comparison.finish();
	expect(comparison.lists).toEqual([COMMON, COMMON]);
});

const part =
	(list: string, change: (content: Uint8Array) => Uint8Array, chunks = 0) =>
	(message: PsiMessage) =>
		message.kind === "part" && message.list === list
			? { ...message, chunks: message.chunks + chunks, content: change(message.content) }
			: message;

it.each([
	["tags that are cut", "tags", (content: Uint8Array) => content.subarray(1), 0, "psi.malformed"],
	["an answer that is cut", "answer", (content: Uint8Array) => content.subarray(32), 0, "psi.malformed"],
	["less than a whole chunk", "tags", (content: Uint8Array) => content, 1, "psi.too_many"],
	["more keys than agreed", "tags", () => new Uint8Array(36 * 13_001), 0, "psi.too_many"],
	["no keys at all", "tags", () => new Uint8Array(), 0, "psi.malformed"],
])("names a sender of %s", (_, list, change, chunks, code) => {
	const comparison = new Comparison();
	comparison.intercept(part(list, change, chunks));
	comparison.finish(10_000);
	expect(comparison.simulation.faults(first)).toMatchObject([{ peer: second, code }]);
	expect(comparison.ended(1)).toMatchObject({ by: first, code });
	expect(comparison.lists).toEqual([]);
});

it.each([
	["fewer bins than its keys take", "bins", (content: Uint8Array) => content.subarray(60), "psi.malformed"],
	[
		"claims of keys that it does not have",
		"claims",
		(content: Uint8Array) => content.map((byte, i) => (i === 9 ? byte ^ 1 : byte)),
		"psi.wrong_claim",
	],
	["more claims than there are keys", "claims", () => new Uint8Array(16 * 21), "psi.too_many"],
])("names a receiver of %s", (_, list, change, code) => {
	const comparison = new Comparison();
	comparison.intercept(part(list, change), first);
	comparison.finish(10_000);
	expect(comparison.simulation.faults(second)).toMatchObject([{ peer: first, code }]);
	expect(comparison.lists[1]).toBeUndefined();
});

it("compares nothing with other keys than agreed, another plan, and strangers", () => {
	const many = new Comparison();
	many.simulation.crash(second);
	many.add(1, [], { maximumKeys: 12_999 });
	many.finish(10_000);
	expect(many.ended(1)?.code).toBe("psi.too_many");

	const other = new Comparison();
	other.simulation.crash(second);
	other.add(1, [], { planHash: new Uint8Array(32) });
	const ready = { kind: "ready", plan: PLAN, nonce: new Uint8Array(16), needs: true, asks: true } as const;
	other.simulation.inject({ from: outsider, to: first, message: ready });
	other.finish(10_000);
	expect(other.ended(0)?.code).toBe("psi.other_plan");
	expect(other.simulation.faults(first).map(({ code }) => code)).toContain("psi.stranger");
	expect(() => decodePsiMessage(Uint8Array.of(1, 2))).toThrow(
		expect.objectContaining({ code: "psi.malformed" }),
	);
});

it("takes lists in any order, twice, and those of another suite, for what they are", () => {
	const comparison = new Comparison();
	comparison.simulation.intercept((envelope) => {
		const { message } = envelope;
		if (message.kind !== "part") return undefined;
		const strange = { ...message, list: "blinded" } as const;
		return [{ ...envelope, message: strange }, envelope, envelope];
	});
	comparison.finish();
	expect(comparison.lists).toEqual([COMMON, COMMON]);
});

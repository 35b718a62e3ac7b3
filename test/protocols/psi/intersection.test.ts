/** Two organizations in the simulator. Adding stands in for the curve's multiplication, which test/crypto has: both commute. */
import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { commonTags, TAG_BYTES, tagsOf } from "#crypto/psi/commonTags.ts";
import { POINT_BYTES } from "#crypto/psi/x25519Points.ts";
import {
	CHUNK_KEYS,
	decodePsiMessage,
	type ExchangeSecrets,
	type InterruptedExchange,
	type PsiOptions,
	type PsiTask,
	type PsiTaskResult,
	standingIn,
} from "#protocols/psi/index.ts";
import { encodeWriteAhead } from "#protocols/psi/writeAhead.ts";
import { outsider, PairSimulation, PLAN, parties } from "./pairSimulation.ts";

const [first, second] = parties;
/** The second has every third key of the first, and others. */
const SIZES = [2 * CHUNK_KEYS + 5, CHUNK_KEYS];
const keyOf = (place: number, i: number) => (place === 0 ? i : i % 2 === 0 ? 3 * i : 1e6 + i);

function added(points: Uint8Array, blind: Uint8Array): Uint8Array {
	const sums = Uint32Array.from(new Uint32Array(points.slice().buffer));
	const [summand = 0] = new Uint32Array(blind.slice().buffer);
	for (let i = 0; i < sums.length; i += POINT_BYTES / 4) sums[i] = (sums[i] as number) + summand;
	return new Uint8Array(sums.buffer);
}

/** What the machine has others keep, by chunk. */
interface Disk {
	secrets?: ExchangeSecrets;
	attempt?: number;
	others: Map<number, Uint8Array>;
	own: Map<number, Uint8Array>;
	readonly sorted: Map<number, Uint8Array>;
}
const emptyDisk = (): Disk => ({ others: new Map(), own: new Map(), sorted: new Map() });

function joined(chunks: ReadonlyMap<number, Uint8Array>): Uint8Array {
	const inOrder = [...chunks].sort(([a], [b]) => a - b);
	return new Uint8Array(Buffer.concat(inOrder.map(([, tags]) => tags)));
}

class Comparison extends PairSimulation {
	readonly disks = [emptyDisk(), emptyDisk()];
	/** Chunks. */
	blindedAgain = 0;
	readonly blinds = new Set<string>();
	/** Of noise. */
	draws = 0;
	/** By place: values that are common. */
	readonly lists: (number[] | undefined)[] = [];
	readonly #countsOnly: boolean;

	constructor(change: Partial<PsiOptions> = {}, lossProbability = 0, hashMs = [1, 1]) {
		super({
			runTask: (place, task) => this.run(place, task),
			maximumKeys: 3 * CHUNK_KEYS,
			change,
			lossProbability,
			taskMs: (place, { kind }) => (kind === "hash" ? hashMs[place]! : 1),
		});
		this.#countsOnly = change.countsOnly === true;
	}

	run(place: number, task: PsiTask): PsiTaskResult {
		const keys = SIZES[place] as number;
		const disk = this.disks[place] as Disk;
		switch (task.kind) {
			case "hash":
				disk.attempt = this.draws++;
				return { kind: "hashed", keys, attempt: disk.attempt };
			case "open":
				Object.assign(disk, { secrets: task.secrets, others: new Map(), own: new Map() });
				return { kind: "opened" };
			case "blind": {
				this.blinds.add(`${place} ${Buffer.from(task.blind).toString("hex")}`);
				const from = task.chunk * CHUNK_KEYS;
				const words = new Uint32Array((Math.min(keys - from, CHUNK_KEYS) * POINT_BYTES) / 4);
				for (let i = 0; i < words.length; i += 8) words[i] = keyOf(place, from + i / 8);
				return { kind: "blinded", points: added(new Uint8Array(words.buffer), task.blind) };
			}
			case "blindAgain": {
				this.blindedAgain++;
				const tags = tagsOf(added(task.points, task.blind), POINT_BYTES);
				disk.others.set(task.chunk, tags);
				return { kind: "tags", tags };
			}
			case "sort": {
				const tags = joined(disk.others);
				const inOrder = Uint8Array.from([...tags.subarray(TAG_BYTES), ...tags.subarray(0, TAG_BYTES)]);
				const bytes = CHUNK_KEYS * TAG_BYTES;
				for (const chunk of disk.others.keys())
					disk.sorted.set(chunk, inOrder.subarray(chunk * bytes, (chunk + 1) * bytes));
				return { kind: "sorted" };
			}
			case "fetch": {
				const from = this.#countsOnly ? disk.sorted : disk.others;
				return { kind: "fetched", tags: from.get(task.chunk)! };
			}
			case "commit":
			case "trust":
				throw new Error("nobody commits to anything here");
			case "keep":
				disk.own.set(task.chunk, task.tags);
				return { kind: "kept" };
			case "list": {
				const common = Array.from(commonTags(joined(disk.own), joined(disk.others)), (i) => keyOf(place, i));
				this.lists[place] = common;
				return { kind: "listed", learned: { matches: common.length, records: common.length, unreadable: 0 } };
			}
		}
	}

	/** What the second or first one's disk has of an exchange. */
	interrupted(place: number): InterruptedExchange | undefined {
		const { secrets, attempt, others, own } = this.disks[place] as Disk;
		if (secrets === undefined) return undefined;
		return { ...secrets, keys: SIZES[place]!, attempt, others: [...others.keys()], own: [...own.keys()] };
	}
}

const COMMON = Array.from({ length: CHUNK_KEYS / 2 }, (_, i) => 6 * i).filter((one) => one < (SIZES[0] ?? 0));

it("tells both organizations what they have in common, in one order", () => {
	const comparison = new Comparison();
	comparison.finish();
	expect(comparison.machines.map(({ done }) => done)).toEqual([true, true]);
	expect([...(comparison.lists[0] ?? [])].sort((a, b) => a - b)).toEqual(COMMON);
	expect(comparison.lists[1]).toEqual(comparison.lists[0]);
});

it("returns no keys to an organization that is to learn nothing, whatever it asks for", () => {
	const comparison = new Comparison({ recipients: [first] });
	const returned = new Set<string>();
	comparison.simulation.intercept(({ from, to, message, ...rest }) => {
		if (message.kind === "part" && message.list === "returned") returned.add(to);
		return message.kind === "ready" && from === second
			? [{ from, to, message: { ...message, needs: true }, ...rest }]
			: undefined;
	});
	comparison.finish();
	expect(comparison.lists).toHaveLength(1);
	expect([...returned]).toEqual([first]);
});

it("returns keys in another order where a number is revealed", () => {
	for (const lossProbability of [0, 0.2]) {
		const comparison = new Comparison({ countsOnly: true }, lossProbability);
		comparison.finish(600_000);
		expect(comparison.lists.map((list) => list?.length)).toEqual([COMMON.length, COMMON.length]);
		expect([...(comparison.lists[0] ?? [])].sort((a, b) => a - b)).not.toEqual(COMMON);
		expect(comparison.draws).toBe(2);
	}
});

/** The first has answered the second, and the answer is lost. */
function answered(change: Partial<PsiOptions>): Comparison {
	const comparison = new Comparison({ ...change, recipients: [second] });
	const { simulation } = comparison;
	simulation.run({ untilMs: 60_000, until: () => simulation.durable(first).length > 0 });
	return comparison;
}

it.each([{ countsOnly: true }, { answersOnce: true }])(
	"gives a party that restarts under a new nonce no second answer and no new noise, and names it: %o",
	(change) => {
		for (const hasRestartedToo of [false, true]) {
			const comparison = answered(change);
			const { simulation } = comparison;
			const { attempt } = comparison.disks[0]!;
			simulation.crash(second);
			comparison.add(1, []);
			if (hasRestartedToo) {
				simulation.crash(first);
				comparison.add(0, simulation.durable(first), { interrupted: comparison.interrupted(0) });
			}
			comparison.finish();
			expect(simulation.faults(first)).toMatchObject([{ peer: second, code: "psi.too_many_questions" }]);
			expect(comparison.ended(1)?.reason).toContain(`${second} restarted`);
			expect(standingIn(simulation.durable(first))).toMatchObject({ answered: 1, isComplete: false });
			expect(comparison.lists).toEqual([]);
			expect(comparison.disks[0]?.attempt).toBe(attempt);
		}
	},
);

it("blames nobody else where it has lost the answered exchange itself", () => {
	const comparison = answered({ countsOnly: true });
	comparison.simulation.intercept(({ message }) => (message.kind === "part" ? [] : undefined));
	comparison.restart(0);
	comparison.finish();
	expect(comparison.simulation.faults(first)).toEqual([]);
	expect(comparison.ended(1)?.reason).toContain(`${first} restarted`);
	expect(comparison.draws).toBe(2);
});

it("answers nothing before its own keys are on the disk, so that a crash while hashing costs no answer", () => {
	const comparison = new Comparison({ answersOnce: true }, 0, [2000, 1]);
	comparison.simulation.run({ untilMs: 1500 });
	comparison.restart(0);
	comparison.finish();
	expect(comparison.lists.map((list) => list?.length)).toEqual([COMMON.length, COMMON.length]);
});

it.each([
	[7, undefined],
	[8, "psi.too_many_questions"],
])("after %i restarts before any answer, ends with %s", (restarts, code) => {
	const comparison = new Comparison({}, 0, [1, 60_000]);
	for (let restart = 0; restart < restarts; restart++) {
		comparison.simulation.run({ untilMs: comparison.simulation.nowMs + 200 });
		comparison.restart(1);
	}
	comparison.finish(1000);
	expect(comparison.simulation.faults(first)).toMatchObject(code ? [{ peer: second, code }] : []);
});

it("names the charge of its answer, also where the other organization's list was ready long before its own", () => {
	const comparison = new Comparison({ countsOnly: true }, 0, [2000, 1]);
	comparison.finish();
	expect(standingIn(comparison.simulation.durable(first))).toMatchObject({
		isComplete: true,
		attempt: comparison.disks[0]?.attempt ?? "none",
	});
});

it("tells no second number with the same noise, of a list that has grown during a crash", () => {
	const comparison = new Comparison({ countsOnly: true, recipients: [second] });
	let isBack = false;
	comparison.simulation.intercept(({ from, message, ...rest }) => {
		if (message.kind !== "part") return undefined;
		if (message.list === "returned") return isBack ? undefined : [];
		return isBack && from === second ? [{ from, message: { ...message, chunks: 2 }, ...rest }] : undefined;
	});
	const { simulation } = comparison;
	simulation.run({ untilMs: 60_000, until: () => simulation.durable(first).length > 0 });
	simulation.crash(first);
	isBack = true;
	comparison.add(0, simulation.durable(first), { interrupted: comparison.interrupted(0) });
	comparison.finish();
	expect(comparison.lists[1]).toHaveLength(COMMON.length);
	expect(comparison.disks[0]!.others.size).toBe(1);
	expect(standingIn(simulation.durable(first))).toMatchObject({ answered: 1, chunks: 1, isComplete: true });
	expect(comparison.draws).toBe(2);
});

it("ends although messages are lost", () => {
	const comparison = new Comparison({}, 0.2);
	comparison.finish(600_000);
	expect(comparison.lists[1]).toHaveLength(COMMON.length);
	expect(comparison.lists[0]).toEqual(comparison.lists[1]);
});

it("goes on after a crash at any moment, and blinds keys anew", () => {
	for (let crashMs = 10; crashMs < 250; crashMs += 24) {
		const comparison = new Comparison();
		comparison.simulation.run({ untilMs: crashMs });
		comparison.simulation.crash(second);
		comparison.simulation.run({ untilMs: crashMs + 100 });
		comparison.add(1, comparison.simulation.durable(second));
		comparison.finish();
		expect(comparison.machines.map(({ done }) => done)).toEqual([true, true]);
		expect(comparison.lists[0]).toHaveLength(COMMON.length);
		expect(comparison.lists[1]).toEqual(comparison.lists[0]);
	}
	const comparison = new Comparison();
	comparison.simulation.run({ untilMs: 60 });
	const before = comparison.blinds.size;
	comparison.simulation.crash(second);
	comparison.add(1, comparison.simulation.durable(second));
	comparison.finish();
	expect(before).toBe(2);
	expect(comparison.blinds.size).toBe(4);
});

it("goes on where a crash has interrupted it, with the same blind for the same list", () => {
	for (let crashMs = 40; crashMs < 250; crashMs += 30) {
		const comparison = new Comparison({ countsOnly: crashMs % 20 === 0, answersOnce: true });
		comparison.simulation.run({ untilMs: crashMs });
		comparison.simulation.crash(second);
		const interrupted = comparison.interrupted(1);
		comparison.add(1, comparison.simulation.durable(second), { interrupted });
		comparison.finish();
		expect(comparison.lists.map((list) => list?.length)).toEqual([COMMON.length, COMMON.length]);
		expect(comparison.blinds.size).toBe(2);
		// Three chunks of the first and one of the second, none of them twice unless it was under way.
		expect(comparison.blindedAgain).toBeLessThanOrEqual(4 + (3 - interrupted!.others.length));
		expect(comparison.draws).toBe(2);
		expect(standingIn(comparison.simulation.durable(second)).answered).toBe(1);
	}
});

it("takes up no interrupted exchange, and no blind, that the other organization has left since", () => {
	const comparison = new Comparison({}, 0);
	comparison.simulation.run({ untilMs: 60 });
	comparison.simulation.crash(first);
	comparison.simulation.crash(second);
	const old = comparison.interrupted(0)!;
	const interrupted = comparison.interrupted(1)!;
	comparison.add(0, []);
	comparison.add(1, [], { interrupted });
	comparison.simulation.run({ untilMs: 200 });
	// An earlier nonce, said again, names the exchange before: its blind is gone for good.
	const ready = { kind: "ready", plan: PLAN, needs: true, asks: true } as const;
	comparison.simulation.inject({ from: first, to: second, message: { ...ready, nonce: old.nonce } });
	comparison.finish();
	const blinds = [...comparison.blinds].filter((blind) => blind.startsWith("1 "));
	expect(blinds.length).toBeGreaterThan(1);
	expect(comparison.disks[1]?.secrets?.blind).not.toEqual(interrupted.blind);
	expect(comparison.lists[0]).toHaveLength(COMMON.length);
});

it("answers a limited number of times, also after a restart", () => {
	const comparison = new Comparison({ recipients: [second] });
	// Who has its answer does not say so, forgets it and asks again.
	comparison.simulation.intercept(({ from, message }) =>
		from === second && message.kind === "ready" && !message.needs ? [] : undefined,
	);
	for (let question = 0; question < 12 && comparison.ended(0) === undefined; question++) {
		comparison.simulation.run({ untilMs: comparison.simulation.nowMs + 3000 });
		comparison.simulation.crash(second);
		comparison.add(1, []);
		if (question === 4) {
			comparison.simulation.crash(first);
			comparison.add(0, comparison.simulation.durable(first));
		}
	}
	expect(comparison.simulation.durable(first)).toHaveLength(8);
	expect(comparison.ended(0)?.code).toBe("psi.too_many_questions");
});

it("reports that the other organization is silent, and continues when it is back", () => {
	const comparison = new Comparison();
	comparison.simulation.crash(second);
	comparison.simulation.run({ untilMs: 20_000 });
	expect(comparison.simulation.outputs(first)).toEqual([{ kind: "waits" }]);
	comparison.add(1, []);
	comparison.finish();
	expect(comparison.lists.map((list) => list?.length)).toEqual([COMMON.length, COMMON.length]);
});

it("ends without throwing if it has no answer left for the other organization", () => {
	const comparison = new Comparison();
	comparison.simulation.crash(second);
	comparison.add(1, new Array(8).fill(encodeWriteAhead({ kind: "answered" })));
	comparison.finish(10_000);
	expect(comparison.ended(1)?.code).toBe("psi.too_many_questions");
	expect(comparison.lists[0]).toBeUndefined();
});

it.each([
	["another plan", { planHash: sha256(Uint8Array.of(2)) }, "psi.other_plan"],
	["more records than agreed", { maximumKeys: CHUNK_KEYS }, "psi.too_many"],
])("compares nothing with %s", (_, change, code) => {
	const comparison = new Comparison();
	comparison.simulation.crash(second);
	comparison.add(1, [], change);
	comparison.finish(10_000);
	expect(comparison.ended(0)?.code).toBe(code);
	expect(comparison.ended(1)?.code).toBe(code);
	expect(comparison.lists).toEqual([]);
});

it.each([
	["a truncated list", (content: Uint8Array) => content.subarray(0, 64), "psi.malformed"],
	["half a key", (content: Uint8Array) => content.subarray(1), "psi.malformed"],
])("names who sends %s", (_, change, code) => {
	const comparison = new Comparison();
	comparison.simulation.intercept(({ from, message, ...rest }) =>
		message.kind === "part" && from === second
			? [
					{
						from,
						message: { ...message, chunks: message.chunks + 1, content: change(message.content) },
						...rest,
					},
				]
			: undefined,
	);
	comparison.finish(10_000);
	expect(comparison.simulation.faults(first)).toMatchObject([{ peer: second, code }]);
	expect(comparison.lists[0]).toBeUndefined();
});

it("names who sends what is no point, and says nothing to strangers", () => {
	const comparison = new Comparison();
	const run = comparison.run.bind(comparison);
	comparison.run = (place, task) => {
		if (place === 0 && task.kind === "blindAgain") throw new AlthingError("psi.bad_point", "no blinded key");
		return run(place, task);
	};
	const ready = { kind: "ready", plan: PLAN, nonce: randomBytes(16) } as const;
	comparison.simulation.intercept(({ to }) => {
		expect(to).not.toBe(outsider);
		return undefined;
	});
	comparison.simulation.inject({ from: outsider, to: first, message: { ...ready, needs: true, asks: true } });
	comparison.finish(10_000);
	expect(comparison.simulation.faults(first).map(({ peer, code }) => [peer, code])).toEqual([
		[outsider, "psi.stranger"],
		[second, "psi.bad_point"],
	]);
	expect(() => decodePsiMessage(Uint8Array.of(1, 2))).toThrow(
		expect.objectContaining({ code: "psi.malformed" }),
	);
});

it("finds the whole intersection although a stale nonce arrives in the middle of an exchange", () => {
	for (const staleMs of [60, 100, 140]) {
		const comparison = new Comparison();
		comparison.simulation.run({ untilMs: staleMs });
		const stale = { kind: "ready", plan: PLAN, nonce: randomBytes(16), needs: true, asks: true } as const;
		comparison.simulation.inject({ from: second, to: first, message: stale });
		comparison.finish();
		expect(comparison.lists.map((list) => list?.length)).toEqual([COMMON.length, COMMON.length]);
	}
});

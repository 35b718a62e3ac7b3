/** Rounds on shares, each of which starts from what the one before opened: parties crash and come back, cheat, or leave. */
import { describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	decodeRoundMessage,
	encodeRoundMessage,
	type Gone,
	MpcRounds,
	type RoundMessage,
	type RoundOutput,
	type RoundSetting,
	type RoundTask,
	type RoundTaskResult,
	roundBytesNeeded,
} from "#protocols/mpc/index.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { PartyHost } from "#src/techniques/mpc/execution/host.ts";
import { readResult } from "#src/techniques/mpc/result.ts";
import { sampleSize } from "../../sampleSize.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";

const ROUNDS = 3;

/** Everybody shares a number, whose sum is the next state, and a vote that is checked. */
function circuitOf(sites: number, parties: number) {
	const builder = new CircuitBuilder("p61", parties);
	const places = Array.from({ length: sites }, (_, place) => place);
	const inputs = places.map((place) => builder.input(place, "x", 1));
	const votes = places.map((place) => builder.inputBits(place, "vote", 1));
	builder.output("sum", builder.combine([...inputs, ...votes].map((input) => [input, 1n])));
	return builder.build();
}
const numberOf = (state: Uint8Array) => Number(Buffer.from(state).toString());
const stateOf = (value: number) => Buffer.from(String(value));

interface Settings {
	readonly participants: number;
	/** So many compute; all of those who are left where absent. */
	readonly computing?: number;
	/** So many of them may work together; one where absent. */
	readonly threshold?: number;
	/** What a party says in place of a message; undefined for nothing. */
	readonly says?: (from: number, to: number, message: RoundMessage) => RoundMessage | undefined;
	/** Does a task of a party in place of what the protocol has it do; undefined leaves it to that. */
	readonly breaks?: (
		index: number,
		task: RoundTask,
		hasComputed?: boolean,
	) => Record<string, number> | Error | undefined;
	/** Records that the second party writes before it crashes. */
	readonly crashAfter?: number;
	/** It does not come back. */
	readonly isLost?: boolean;
	/** The others learn that it has left the federation. */
	readonly isExpelled?: boolean;
	readonly untilMs?: number;
}

class Party {
	readonly records: Uint8Array[] = [];
	readonly blobs = new Map<string, Uint8Array>();
	readonly outputs: RoundOutput[] = [];
	readonly index: number;
	readonly #settings: Settings;
	readonly #keys: readonly SigningKey[];
	machine!: MpcRounds;
	/** By round, which shares of outputs it gave to the others. */
	readonly disclosed = new Map<number, Set<string>>();
	readonly #hosts = new Map<string, PartyHost>();

	constructor(index: number, keys: readonly SigningKey[], settings: Settings) {
		this.index = index;
		this.#keys = keys;
		this.#settings = settings;
		this.open();
	}

	get isOver(): boolean {
		return this.outputs.some(({ kind }) => kind === "done" || kind === "ended");
	}

	of<Kind extends RoundOutput["kind"]>(kind: Kind): Extract<RoundOutput, { kind: Kind }>[] {
		return this.outputs.filter((one): one is Extract<RoundOutput, { kind: Kind }> => one.kind === kind);
	}

	open(): void {
		this.#hosts.clear();
		const stored = new Map(roundBytesNeeded(this.records).map((hash) => [hash, this.blobs.get(hash)!]));
		this.machine = this.with([...this.records], stored);
	}

	with(writeAheads: readonly Uint8Array[], stored: ReadonlyMap<string, Uint8Array>): MpcRounds {
		return new MpcRounds({
			self: this.#keys[this.index]!,
			federationId: "federation",
			jobId: "job",
			participants: this.#keys.map(({ peer }) => peer),
			corruption: 1,
			settingWithout: (gone) => this.#settingWithout(gone),
			rounds: ROUNDS,
			initialState: stateOf(1),
			phaseTimeoutMs: 1000,
			random: randomBytes,
			writeAheads,
			stored,
		});
	}

	#settingWithout(gone: readonly Gone[]): RoundSetting | undefined {
		const left = this.#keys.map(({ peer }) => peer).filter((peer) => !gone.some((one) => one.peer === peer));
		const computing = this.#settings.computing ?? left.length;
		if (left.length < Math.max(2 * this.#threshold + 1, computing)) return undefined;
		return {
			placesIn: (round, _, trial) => left.map((__, place) => left[(place + round + trial) % left.length]!),
			computing,
			threshold: this.#threshold,
			stages: 1,
			planHash: hashFields("test/plan", ...left),
		};
	}

	get #threshold(): number {
		return this.#settings.threshold ?? 1;
	}

	attempt(task: RoundTask): RoundTaskResult | Error {
		try {
			return this.#execute(task);
		} catch (error) {
			return error as Error;
		}
	}

	#execute(task: RoundTask): RoundTaskResult {
		if (task.kind === "apply")
			return { kind: "applied", state: stateOf(Number(readResult(task.opened[0]!).sum![0])), metrics: {} };
		const { task: of, place, gone } = task;
		const sites = this.#keys.length - gone.length;
		const computing = this.#settings.computing ?? sites;
		const name = `${place}/${sites}`;
		const host =
			this.#hosts.get(name) ?? new PartyHost([circuitOf(sites, computing)], place, this.#threshold, sites);
		this.#hosts.set(name, host);
		const state = () => this.blobs.get(toHex((of as { readonly state: Uint8Array }).state))!;
		switch (of.kind) {
			case "disclose": {
				const broken = this.#settings.breaks?.(this.index, task);
				if (broken instanceof Error) throw broken;
				const known = this.disclosed.get(task.round) ?? new Set();
				this.disclosed.set(task.round, known.add(toHex(of.state)));
				return { kind: "disclosed", messages: host.disclose(of.stage, state()) };
			}
			case "open":
				return {
					kind: "opened",
					result: host.open(of.stage, place < computing ? state() : undefined, of.received),
				};
			default: {
				const turn = of.kind === "begin" ? host.begin(0, of.session) : host.hear(of.received);
				const late = turn.kind === "computed" && this.#settings.breaks?.(this.index, task, true);
				if (late instanceof Error) throw late;
				if (turn.kind !== "inputs")
					return turn.kind === "computed" || turn.kind === "shared" ? { ...turn, attempt: 0 } : turn;
				const broken = this.#settings.breaks?.(this.index, task);
				if (broken instanceof Error) throw broken;
				const numbers = { x: numberOf(task.state) + this.index, vote: 0, ...broken };
				const inputs = Object.entries(numbers).map(([key, value]) => [key, Float64Array.of(value)]);
				const next = host.share(Object.fromEntries(inputs));
				if (next.kind === "inputs") throw new Error("inputs are asked for twice");
				return next.kind === "computed" || next.kind === "shared" ? { ...next, attempt: 0 } : next;
			}
		}
	}
}

/** Carries out what parties ask for, one thing after another, until the job is over for all. */
function run(settings: Settings): Party[] {
	const keys = keysForTests(settings.participants);
	const parties = keys.map((_, index) => new Party(index, keys, settings));
	const queue: (() => void)[] = [];
	const timers = new Map<string, { readonly atMs: number; readonly expire: () => void }>();
	let [life, nowMs] = [0, 0];
	type Effects = ReturnType<MpcRounds["start"]>;
	const take = (party: Party, effects: Effects): void => {
		const born = life;
		const isAlive = () => party.index !== 1 || born === life;
		for (const { record, blob } of effects.persist ?? []) {
			if (blob !== undefined) party.blobs.set(toHex(sha256(blob)), blob);
			party.records.push(record);
		}
		const { crashAfter = Number.POSITIVE_INFINITY } = settings;
		if (party.index === 1 && life === 0 && party.records.length >= crashAfter) {
			// Nothing that it asked for is done any more.
			life++;
			if (settings.isLost) return;
			party.open();
			queue.push(() => take(party, party.machine.start(nowMs)));
			return;
		}
		for (const { to, message, blob } of effects.send ?? []) {
			const receiver = parties[keys.findIndex(({ peer }) => peer === to)]!;
			const said =
				settings.says === undefined ? message : settings.says(party.index, receiver.index, message);
			if (said === undefined) continue;
			const sent = encodeRoundMessage(said);
			const from = keys[party.index]!.peer;
			const isThere = () => receiver.index !== 1 || life === 0 || !settings.isLost;
			queue.push(() => {
				if (isThere()) take(receiver, receiver.machine.receive(from, decodeRoundMessage(sent), nowMs, blob));
			});
		}
		for (const { id, task } of effects.work ?? [])
			queue.push(() => {
				if (isAlive()) take(party, party.machine.completed(id, party.attempt(task), nowMs));
			});
		for (const { id, afterMs } of effects.setTimer ?? []) {
			const key = `${party.index}/${id}`;
			timers.delete(key);
			if (afterMs !== null)
				timers.set(key, {
					atMs: nowMs + afterMs,
					expire: () => isAlive() && take(party, party.machine.expired(id, nowMs)),
				});
		}
		for (const output of effects.output ?? []) {
			party.outputs.push(output);
			if (output.kind === "waits" && settings.isExpelled)
				queue.push(() => take(party, party.machine.leaveOut([keys[1]!.peer], nowMs)));
			if (output.kind === "obsolete") for (const hash of output.blobs) party.blobs.delete(hash);
		}
	};
	for (const party of parties) queue.push(() => take(party, party.machine.start(nowMs)));
	const isOver = () => parties.every((party) => party.isOver || (settings.isLost && party.index === 1));
	const { untilMs = Number.POSITIVE_INFINITY } = settings;
	for (let step = 0; step < 30_000 && nowMs < untilMs && !isOver(); step++) {
		const next = queue.shift();
		if (next !== undefined) next();
		else {
			nowMs = Math.min(...[...timers.values()].map(({ atMs }) => atMs));
			for (const [key, { atMs, expire }] of [...timers])
				if (atMs <= nowMs) {
					timers.delete(key);
					expire();
				}
		}
	}
	return parties;
}

/** The state after some rounds of which each adds up those of these parties. */
function stateAfter(parties: readonly number[], rounds = ROUNDS, from = 1): number {
	let state = from;
	for (let round = 0; round < rounds; round++) state = parties.reduce((sum, index) => sum + state + index, 0);
	return state;
}

describe("rounds on shares", () => {
	const AMONG_FOUR: Settings = { participants: 4, computing: 3 };

	it("start from what the round before opened, and keep nothing of older ones", () => {
		for (const party of run(AMONG_FOUR)) {
			expect(numberOf(party.machine.state)).toBe(stateAfter([0, 1, 2, 3]));
			expect(party.of("round").map(({ applied }) => applied.round)).toEqual([0, 1, 2]);
			// Three states, and the shares and result of the last round.
			expect(party.blobs.size).toBe(5);
		}
	});

	it("come to the same after a crash behind every record that a party writes", { tags: "slow" }, () => {
		const written = run(AMONG_FOUR)[1]!.records.length;
		for (let crashAfter = 1; crashAfter <= written; crashAfter++)
			for (const { machine, isOver } of run({ ...AMONG_FOUR, crashAfter }))
				expect({ crashAfter, isOver, state: numberOf(machine.state) }).toEqual({
					crashAfter,
					isOver: true,
					state: stateAfter([0, 1, 2, 3]),
				});
	});

	it("refuses records of something else, and a state that is gone", () => {
		const party = run(AMONG_FOUR)[0]!;
		expect(() => party.with(party.records.slice(-1), party.blobs)).toThrow(/cannot be read/);
		expect(() => party.with(party.records, new Map())).toThrow(/damaged or missing/);
	});
});

describe("a round on shares whose computation fails", () => {
	const inSecond = (task: RoundTask) => task.round === 1;
	const peerOf = (participants: number, index: number): PeerId => keysForTests(participants)[index]!.peer;

	it("begins again without who shares what is no vote, whoever crashes meanwhile", { tags: "slow" }, () => {
		const settings: Settings = {
			participants: 5,
			breaks: (index, task) => (index === 3 && inSecond(task) ? { vote: 2 } : undefined),
		};
		const gone: Gone = { peer: peerOf(5, 3), why: "cheated" };
		const left = [0, 1, 2, 4];
		const expected = stateAfter(left, 2, stateAfter([0, 1, 2, 3, 4], 1));
		const whole = run(settings);
		expect(whole[3]!.of("ended")).toHaveLength(1);
		for (const index of left) {
			expect(whole[index]!.of("failed")).toEqual([{ kind: "failed", round: 1, gone }]);
			expect(whole[index]!.of("round").at(-1)?.gone).toEqual([gone]);
			expect(numberOf(whole[index]!.machine.state)).toBe(expected);
		}
		const written = whole[1]!.records.length;
		for (let crashAfter = 4; crashAfter <= written; crashAfter += 3) {
			const parties = run({ ...settings, crashAfter });
			for (const index of left) expect(numberOf(parties[index]!.machine.state)).toBe(expected);
		}
	});

	it("begins again without who cannot go on", () => {
		const spent = new AlthingError("budget.exceeded", "the budget is used up");
		const parties = run({
			participants: 4,
			breaks: (index, task) => (index === 2 && inSecond(task) ? spent : undefined),
		});
		expect(parties[2]!.of("ended")).toMatchObject([{ code: "budget.exceeded" }]);
		for (const index of [0, 1, 3]) {
			expect(parties[index]!.of("failed")).toMatchObject([{ gone: { peer: peerOf(4, 2), why: "left" } }]);
			expect(parties[index]!.of("done")).toHaveLength(1);
		}
	});

	it("begins again without who has said nothing for an hour, and waits where too few would be left", () => {
		const parties = run({ participants: 4, crashAfter: 4, isLost: true });
		for (const index of [0, 2, 3]) {
			expect(parties[index]!.of("waits")[0]?.missing).toEqual([peerOf(4, 1)]);
			expect(parties[index]!.of("failed")).toMatchObject([{ gone: { peer: peerOf(4, 1), why: "left" } }]);
			expect(parties[index]!.of("done")).toHaveLength(1);
		}
		const [left] = run({ participants: 3, crashAfter: 4, isLost: true, untilMs: 4_000_000 });
		expect(left!.of("waits")).not.toHaveLength(0);
		expect([...left!.of("failed"), ...left!.of("ended")]).toEqual([]);
	});

	it("begins again at once without a former member, unless too few would be left", () => {
		const expelled = { crashAfter: 4, isLost: true, isExpelled: true, untilMs: 60_000 };
		for (const party of run({ participants: 4, ...expelled }).toSpliced(1, 1)) {
			expect(party.of("failed")).toMatchObject([{ gone: { peer: peerOf(4, 1), why: "left" } }]);
			expect(party.of("done")).toHaveLength(1);
		}
		const [left] = run({ participants: 3, ...expelled });
		expect([...left!.of("failed"), ...left!.of("done")]).toEqual([]);
	});

	it("lacks a former member only if the round cannot be repeated without it", () => {
		const lacked = (participants: number) => {
			const keys = keysForTests(participants);
			return new Party(0, keys, { participants }).machine.lacks([keys[1]!.peer]);
		};
		expect([lacked(4), lacked(3)]).toEqual([[], [peerOf(3, 1)]]);
	});

	it("begins again in another order where nobody can be named, and ends when that goes on", () => {
		const nobody = () => new AlthingError("mpc.wrong_product", "somebody lied", { places: [] });
		let failures = 0;
		const once = run({
			participants: 4,
			breaks: (index, task) => (index === 0 && inSecond(task) && failures++ === 0 ? nobody() : undefined),
		});
		for (const party of once) {
			expect(party.of("failed")).toEqual([{ kind: "failed", round: 1, gone: undefined }]);
			expect(numberOf(party.machine.state)).toBe(stateAfter([0, 1, 2, 3]));
		}
		const always = run({ participants: 4, breaks: (index) => (index === 0 ? nobody() : undefined) });
		for (const party of always) {
			expect(party.of("failed")).toHaveLength(3);
			expect(party.of("ended")).toMatchObject([{ code: expect.stringMatching(/^mpc\./) }]);
		}
	});

	it("never begins again once somebody may know its result, whoever keeps back shares of it", () => {
		const keptBack = [
			new AlthingError("mpc.wrong_product", "somebody lied", { places: [] }),
			new AlthingError("mpc.malformed", "a share is none", { places: [3] }),
			new AlthingError("store.full", "no room is left"),
		];
		for (const error of keptBack) {
			const parties = run({
				participants: 5,
				threshold: 2,
				breaks: (index, task) =>
					index === 0 && inSecond(task) && task.kind === "compute" && task.task.kind === "disclose"
						? error
						: undefined,
			});
			for (const party of parties.slice(1)) {
				expect(party.of("failed")).toEqual([]);
				expect(party.of("ended")).toHaveLength(1);
				expect([...party.disclosed.values()].map(({ size }) => size)).toEqual([1, 1]);
			}
		}
	});

	it("is over without who cannot tell its shares of the result, where the others' are enough", () => {
		const full = new AlthingError("store.full", "no room is left");
		const parties = run({
			participants: 5,
			breaks: (index, task) =>
				index === 0 && inSecond(task) && task.kind === "compute" && task.task.kind === "disclose"
					? full
					: undefined,
		});
		const gone: Gone = { peer: peerOf(5, 0), why: "left" };
		for (const party of parties.slice(1)) {
			expect(party.of("failed")).toEqual([{ kind: "failed", round: 2, gone }]);
			expect(numberOf(party.machine.state)).toBe(stateAfter([1, 2, 3, 4], 1, stateAfter([0, 1, 2, 3, 4], 2)));
		}
	});

	describe("whose shares of the result one party gives to some only, and tells the others to stop", () => {
		const end = { kind: "end", code: "mpc.wrong_share", reason: "somebody lied", cheaters: [] } as const;
		const cheatIn = (round: number): NonNullable<Settings["says"]> => {
			return (from, to, sent) =>
				from === 4 && to > 1 && "message" in sent && sent.round === round && sent.message.kind === "outputs"
					? { ...sent, message: { ...end, cheaters: [] } }
					: sent;
		};

		it("is over for all where the others' shares are enough, and the next one does not begin again", () => {
			let lost = 0;
			const says: Settings["says"] = (from, to, sent) => {
				// So that it takes longer than others wait for one who stops.
				const isLate = from === 4 && to === 0 && "message" in sent && sent.round === 2;
				return isLate && sent.message.kind === "turn" && lost++ < 5 ? undefined : cheatIn(1)(from, to, sent);
			};
			for (const party of run({ participants: 5, says })) {
				expect([...party.of("failed"), ...party.of("ended")]).toEqual([]);
				expect(numberOf(party.machine.state)).toBe(stateAfter([0, 1, 2, 3, 4]));
			}
			expect(lost).toBeGreaterThan(5);
		});

		it("is over for those, too, whom it does not tell that it has stored its own", () => {
			for (const settings of [{ participants: 5 }, { participants: 7, computing: 5 }]) {
				const says: Settings["says"] = (from, to, sent) => {
					const isKept = "message" in sent && ["stored", "outputs"].includes(sent.message.kind);
					return isKept && sent.round === 1 && from === 4 && to > 2 ? undefined : sent;
				};
				for (const party of run({ ...settings, says })) {
					expect([...party.of("failed"), ...party.of("ended")]).toEqual([]);
					expect(numberOf(party.machine.state)).toBe(stateAfter([...Array(settings.participants).keys()]));
				}
			}
		});

		it("ends the job where they are not, though some have gone on", () => {
			const parties = run({ participants: 5, threshold: 2, says: cheatIn(1) });
			expect(parties.map((party) => party.of("round").length)).toEqual([2, 2, 1, 1, 2]);
			for (const party of parties) {
				expect(party.of("ended")).toHaveLength(1);
				expect(party.of("failed")).toEqual([]);
			}
			const last = run({ participants: 5, threshold: 2, says: cheatIn(2) });
			expect(last.map((party) => party.of("done").length)).toEqual([1, 1, 0, 0, 1]);
			expect(last.map((party) => party.of("ended").length)).toEqual([0, 0, 1, 1, 0]);
		});

		it("is left behind by others that begin the next one again, which go on without who lacks it", () => {
			const says: Settings["says"] = (from, to, sent) => {
				if (from < 4 || !("message" in sent) || sent.trial > 0) return sent;
				if (sent.round === 1 && to === 2 && sent.message.kind === "outputs") return undefined;
				return sent.round === 2 && sent.message.kind === "ready"
					? { ...sent, message: { ...end, cheaters: [] } }
					: sent;
			};
			const parties = run({ participants: 6, threshold: 2, says });
			expect(parties[2]!.of("ended")).toHaveLength(1);
			for (const index of [0, 1, 3, 4, 5]) {
				expect(parties[index]!.of("failed")).toMatchObject([
					{ round: 2, gone: undefined },
					{ round: 2, gone: { peer: peerOf(6, 2), why: "left" } },
				]);
				expect(parties[index]!.of("done")).toHaveLength(1);
			}
		});
	});

	it("is opened once and holds nobody up, whatever one party keeps back or says to some", {
		tags: "slow",
	}, () => {
		const shapes = [
			{ participants: 4 },
			{ participants: 4, computing: 3 },
			{ participants: 5, threshold: 2 },
			{ participants: 6, threshold: 2 },
		];
		for (let seed = 1; seed <= sampleSize(24); seed++) {
			const random = seededRandomForTests(seed);
			const shape = shapes[seed % shapes.length]!;
			const cheat = shape.participants - 1;
			const told = shape.participants - 1 - Math.floor(random() * cheat);
			const kinds = ["outputs", "stored", "ready", "turn"].filter(() => random() < 0.5);
			const code = random() < 0.5 ? "mpc.wrong_share" : "mpc.may_be_opened";
			/** By round: the trials whose shares of results were told. */
			const opened = Array.from({ length: ROUNDS }, () => new Set<number>());
			let changes = 0;
			const says: Settings["says"] = (from, to, sent) => {
				if (!("message" in sent)) return sent;
				if (from !== cheat && sent.message.kind === "outputs") opened[sent.round]!.add(sent.trial);
				const isMeant = from === cheat && to < told && sent.round > 0 && kinds.includes(sent.message.kind);
				if (!isMeant || random() < 0.5 || changes++ > 40) return sent;
				return random() < 0.5
					? undefined
					: { ...sent, message: { kind: "end", code, reason: "somebody lied", cheaters: [] } };
			};
			const crashAfter = 2 + Math.floor(random() * 14);
			const parties = run({ ...shape, says, crashAfter, untilMs: 20_000_000 });
			expect({ seed, opened: opened.map(({ size }) => Math.max(1, size)) }).toEqual({
				seed,
				opened: [1, 1, 1],
			});
			for (const party of parties.slice(0, cheat))
				expect({ seed, isOver: party.isOver }).toEqual({ seed, isOver: true });
		}
	});

	it("comes to one end where some have stored their shares and others found a fault", () => {
		for (const finding of [[0], [0, 1], [0, 1, 2, 3]]) {
			const fault = () => new AlthingError("mpc.wrong_share", "somebody lied", { places: [] });
			let faults = 0;
			const parties = run({
				participants: 5,
				breaks: (index, task, hasComputed) =>
					hasComputed && inSecond(task) && finding.includes(index) && faults++ < finding.length
						? fault()
						: undefined,
			});
			const [ends, failures] = finding.length < 4 ? [1, 0] : [0, 1];
			for (const party of parties) {
				expect(party.of("ended")).toHaveLength(ends);
				expect(party.of("failed")).toHaveLength(failures);
				expect([...party.disclosed.values()].every(({ size }) => size === 1)).toBe(true);
			}
		}
	});

	it("ends where too few would be left, and says whose doing it is", () => {
		const parties = run({
			participants: 3,
			breaks: (index) => (index === 1 ? { vote: 7 } : undefined),
		});
		for (const party of parties) {
			expect(party.of("failed")).toEqual([]);
			expect(party.of("ended")).toMatchObject([{ code: "mpc.bad_input" }]);
			expect(party.of("ended")[0]!.reason).toContain(peerOf(3, 1));
		}
	});
});

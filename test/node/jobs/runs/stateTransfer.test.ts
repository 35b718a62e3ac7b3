/** A participant that is behind fetches a large state, from holders that may lie or stop. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { decodeWithin, MAX_WHOLE_BYTES, StateSource } from "#node/jobs/runs/training/stateSource.ts";
import { EffectCollector } from "#protocols/effects.ts";
import { type Checkpoint, checkpointAfter } from "#protocols/training/checkpoint.ts";
import type { Collector } from "#protocols/training/contract.ts";
import {
	decodeTrainingMessage,
	encodeTrainingMessage,
	type RoundResult,
	resultHash,
	type TrainingMessage,
} from "#protocols/training/index.ts";
import { ASK_MS, CatchUp } from "#protocols/training/recovery/catchUp.ts";
import { REPEAT_MS } from "#protocols/training/recovery/partTransfer.ts";
import { Recovery } from "#protocols/training/recovery/recovery.ts";
import { CHECK_AFTER_MS } from "#protocols/training/recovery/stateFetch.ts";
import {
	STATE_PART_BYTES as PART,
	PARTS_AT_ONCE,
	partCount,
	partOf,
} from "#protocols/training/stateParts.ts";

interface Sent {
	readonly message: TrainingMessage;
	readonly blob?: Uint8Array | undefined;
}

const HASH = new Uint8Array(32);
const HOLDERS = ["a", "b", "c"];
const stateOf = (sizeBytes: number) => Buffer.alloc(sizeBytes, "model");

function resultOf(state: Uint8Array, round = 3): RoundResult {
	const named = { jobId: "job", round, outcome: "released", attempt: 0 } as const;
	return { ...named, survivors: [], stateHash: sha256(state), beacon: HASH, metrics: {}, previous: HASH };
}

/** The node `behind` and three holders, of which `corruption` may be corrupt, on a network whose payload limit is the smallest there is. */
class Fetching {
	readonly faults: string[] = [];
	/** The indices of the parts that arrived, by holder. */
	readonly parts: Record<string, number[]> = { a: [], b: [], c: [] };
	/** Changes or drops what a holder sends. */
	tamper: (holder: string, sent: Sent) => Sent | undefined = (_, sent) => sent;
	/** Whether a message stays on the link until `flush`, with its sender waiting for the acknowledgment. */
	isLinkBusy: (holder: string, sent: Sent) => boolean = () => false;
	wholeStates = 0;
	payloadBytes = PART;
	readonly reads: string[] = [];
	adopted: Uint8Array | undefined;
	nowMs = 0;
	readonly #catchUp: CatchUp;
	readonly #behind: Recovery;
	readonly #holders = new Map<string, (message: TrainingMessage) => Promise<unknown>>();
	readonly #underWay: (() => unknown)[] = [];
	readonly #heldBack: (() => void)[] = [];
	#held!: Checkpoint;

	constructor(state: Uint8Array, corruption = 1) {
		const start = checkpointAfter(resultOf(HASH, 0), state);
		const advance = (_: unknown, __: unknown, next: Checkpoint) => (this.adopted = next.state as Uint8Array);
		[this.#behind, this.#catchUp] = recoveryOf("behind", () => start, corruption, advance);
		this.certify(state, 3);
		for (const name of HOLDERS) {
			const [holder] = recoveryOf(name, () => this.#held, corruption);
			const source = new StateSource({
				read: async (held) => {
					this.reads.push(name);
					return held as Uint8Array;
				},
				send: async (_, message, blob) => {
					const sent = { message, blob };
					if (this.isLinkBusy(name, sent)) await new Promise<void>((go) => this.#heldBack.push(go));
					this.#answer(name, sent);
				},
			});
			onTestFinished(() => source.stop());
			this.#holders.set(name, (message) => {
				const { send = [], output = [] } = effectsOf((out) =>
					holder.receive(out, "behind", message as never, 0),
				);
				for (const sent of send) this.#answer(name, sent);
				const given = Promise.all(
					output.map((one) => one.kind === "state_wanted" && source.give(one).catch(() => undefined)),
				);
				// A part needs no turn of the event loop unless it is held back.
				return message.kind === "state_part_request" ? nextTurn() : given;
			});
		}
	}

	/** The holders move on to a result, whose proof reaches the node. */
	certify(state: Uint8Array, round: number): void {
		this.#held = checkpointAfter(resultOf(state, round), state);
		this.#catchUp.prove({ round: round + 1, hash: this.#held.previous, proof: {} as never });
	}

	/** Polls once a second, and delivers everything in between. */
	async run(forMs = 60_000): Promise<void> {
		for (const endMs = this.nowMs + forMs; this.nowMs < endMs && !this.adopted; this.nowMs += ASK_MS) {
			this.#step((out) => this.#behind.poll(out, this.nowMs));
			while (this.#underWay.length > 0 && !this.adopted) await this.#underWay.shift()?.();
		}
	}

	/** Lets the messages on the link arrive. */
	async flush(): Promise<void> {
		for (const go of this.#heldBack.splice(0)) go();
		await nextTurn();
	}

	get partCount(): number {
		return Object.values(this.parts).flat().length;
	}

	has(state: Uint8Array): boolean {
		return this.adopted !== undefined && Buffer.compare(this.adopted, state) === 0;
	}

	#answer(holder: string, honest: Sent): void {
		const sent = this.tamper(holder, honest);
		if (sent === undefined) return;
		if ((sent.blob?.length ?? 0) > this.payloadBytes)
			throw new AlthingError("network.too_large", "too large");
		const message = decodeTrainingMessage(encodeTrainingMessage(sent.message));
		if (message.kind === "state") this.wholeStates += 1;
		if (message.kind === "state_part") this.parts[holder]?.push(message.index);
		this.#underWay.push(() =>
			this.#step((out) => this.#behind.receive(out, holder, message as never, this.nowMs, sent.blob)),
		);
	}

	#step(step: (out: Collector) => void): void {
		const { send = [], faults = [] } = effectsOf(step);
		for (const { peer, code } of faults) this.faults.push(`${peer}: ${code}`);
		for (const { to, message } of send) this.#underWay.push(() => this.#holders.get(to)?.(message));
	}
}

function effectsOf(step: (out: Collector) => void) {
	const out: Collector = new EffectCollector();
	step(out);
	return out.effects();
}

function recoveryOf(
	self: string,
	head: () => Checkpoint,
	corruption: number,
	advance?: unknown,
): [Recovery, CatchUp] {
	const electorateOf = () => ({ members: ["behind", ...HOLDERS], corruption });
	const standing = () => ({ head: head(), certified: head(), proof: undefined });
	const catchUp = new CatchUp({ self, electorateOf } as never, standing);
	const membership = { count: 1, partnerAt() {}, takeInformed() {}, others: [] };
	return [new Recovery({ catchUp, membership, chain: standing(), rounds: { advance } } as never), catchUp];
}

const indices = (from: number, end: number) => Array.from({ length: end - from }, (_, at) => from + at);
const isPart = ({ message }: Sent, from = 0) => message.kind === "state_part" && message.index >= from;

const LARGE = 2 * PARTS_AT_ONCE;
const wrongState = (...holders: string[]) => holders.map((holder) => `${holder}: training.wrong_state`);

/** Returns what a holder of `forged` sends instead, under the true result. */
function forging(forged: Uint8Array): (sent: Sent) => Sent {
	const parts = indices(0, partCount(forged.length)).map((index) => sha256(partOf(forged, index)));
	return (sent) => {
		const { message } = sent;
		if (message.kind === "state_part") return { message, blob: partOf(forged, message.index) };
		return message.kind === "state_offer"
			? { message: { ...message, sizeBytes: forged.length, parts } }
			: sent;
	};
}

/** Replaces an offer by one of 512 MiB, whose parts are zeros. */
function inflating(sent: Sent): Sent {
	const { message } = sent;
	const zeros = new Uint8Array(PART);
	if (message.kind === "state_part") return { message, blob: zeros };
	const parts = Array(512).fill(sha256(zeros));
	return message.kind === "state_offer" ? { message: { ...message, sizeBytes: 512 * PART, parts } } : sent;
}

// Spec: REC-4
it.each([
	[PART, 0],
	[PART + 1, 2],
	[2 * PART, 2],
	[(PARTS_AT_ONCE + 1) * PART + 1, PARTS_AT_ONCE + 2],
])("a state of %i bytes comes in %i parts, and no holder reads it twice", async (sizeBytes, parts) => {
	const state = stateOf(sizeBytes);
	const job = new Fetching(state);
	await job.run(ASK_MS);
	expect([job.has(state), job.faults, job.reads]).toEqual([true, [], parts === 0 ? [] : HOLDERS]);
	expect(new Set(Object.values(job.parts).flat())).toEqual(new Set(indices(0, parts)));
});

// Spec: REC-4
it.each([
	[MAX_WHOLE_BYTES, "state"],
	[MAX_WHOLE_BYTES + 1, "state_offer"],
])("a request for %i bytes is answered with `%s`", async (sizeBytes, kind) => {
	const job = new Fetching(stateOf(sizeBytes));
	const sent: string[] = [];
	job.tamper = (_, { message }) => void sent.push(message.kind);
	await job.run(ASK_MS);
	expect(sent).toEqual([kind]);
});

// Spec: REC-4
it("a short state above the payload limit is offered in parts", async () => {
	const state = stateOf(PART + 1);
	const job = new Fetching(state);
	await job.run(ASK_MS);
	expect(job.has(state)).toBe(true);
});

it("a slow link carries a state that fits in one payload once, apart from its last parts", {
	tags: "slow",
}, async () => {
	const parts = 2 * LARGE;
	const state = stateOf(parts * PART);
	const job = new Fetching(state);
	job.payloadBytes = state.length;
	job.isLinkBusy = (_, sent) => isPart(sent);
	for (let flushes = 0; flushes < parts && !job.adopted; flushes++) {
		await job.run(30_000);
		await job.flush();
		await job.run(ASK_MS);
	}
	expect([job.has(state), job.faults, job.wholeStates]).toEqual([true, [], 0]);
	expect(job.partCount).toBeLessThanOrEqual(parts + 2 * PARTS_AT_ONCE);
});

it("a lost part is asked for again", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.tamper = (_, sent) => (isPart(sent, 2) && job.nowMs === 0 ? undefined : sent);
	await job.run(REPEAT_MS);
	expect(job.has(state)).toBe(false);
	await job.run(ASK_MS);
	expect(job.has(state)).toBe(true);
});

it("a holder that never answers costs one poll", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => (holder === "a" ? undefined : sent);
	await job.run(2 * ASK_MS);
	expect([job.has(state), job.faults]).toEqual([true, []]);
});

it.each([
	["sends no part", 0],
	["dies midway", 4],
])("a holder that makes the true offer and %s costs no time", async (_, delivered) => {
	const state = stateOf(LARGE * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) =>
		holder === "a" && isPart(sent) && job.parts.a!.length >= delivered ? undefined : sent;
	await job.run(ASK_MS);
	expect([job.has(state), job.faults, job.parts.a!.length]).toEqual([true, [], delivered]);
});

it("one holder finishes what the others began", async () => {
	const state = stateOf(LARGE * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => (holder !== "c" && isPart(sent, 5) ? undefined : sent);
	await job.run(ASK_MS);
	expect([job.has(state), job.faults, job.partCount]).toEqual([true, [], LARGE]);
});

// Spec: REC-5
it.each([
	["other bytes", new Uint8Array(PART)],
	["no bytes", undefined],
])("a holder that sends %s for a part of its offer is blamed once", async (_, blob) => {
	const state = stateOf(LARGE * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => (holder === "a" && isPart(sent) ? { ...sent, blob } : sent);
	await job.run(ASK_MS);
	expect([job.has(state), job.faults]).toEqual([true, wrongState("a")]);
});

// Spec: REC-5
it("f + 1 equal offers outvote an earlier false one, which is never asked for a part", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => (holder === "a" ? inflating(sent) : sent);
	await job.run(ASK_MS);
	expect([job.has(state), job.faults, job.parts.a]).toEqual([true, wrongState("a"), []]);
});

// Spec: REC-5
it("a false offer that stands alone gets no memory, and does not delay a holder that comes later", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => (holder === "a" && !isPart(sent, 1) ? inflating(sent) : undefined);
	const before = process.memoryUsage().arrayBuffers;
	await job.run(CHECK_AFTER_MS + ASK_MS);
	expect(job.parts.a).toEqual([0]);
	expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(256 * PART);
	job.tamper = (holder, sent) => (holder === "b" ? sent : undefined);
	await job.run(CHECK_AFTER_MS + 2 * ASK_MS);
	expect([job.has(state), job.faults]).toEqual([true, wrongState("a")]);
});

it("a check asks for no more parts than it may hold while the first is missing", async () => {
	const job = new Fetching(stateOf(LARGE * PART));
	job.tamper = (holder, sent) => (holder === "a" && (!isPart(sent) || isPart(sent, 1)) ? sent : undefined);
	await job.run();
	expect(job.parts.a).toEqual(indices(1, PARTS_AT_ONCE));
});

// Spec: REC-5
it("a lone honest holder suffices: its offer is checked, and then fetched", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => (holder === "a" ? sent : undefined);
	await job.run(CHECK_AFTER_MS);
	expect(job.partCount).toBe(0);
	await job.run(ASK_MS);
	expect([job.has(state), job.faults, job.parts.a]).toEqual([true, [], [0, 1, 2, 0, 1, 2]]);
});

// Spec: REC-5
it("a lone false offer fails its check, and its holder is not heard again", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	const forge = forging(Buffer.from(state).fill(0, PART, PART + 1));
	job.tamper = (holder, sent) => (holder === "a" ? forge(sent) : undefined);
	await job.run();
	expect([job.adopted, job.faults, job.parts.a]).toEqual([undefined, wrongState("a"), [0, 1, 2]]);
});

it.each([
	[1, [0, 1, 2]],
	[2, [0, 1, 2, 0, 1, 2]],
])("with f = %i, two equal offers bring the parts %j", async (corruption, parts) => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state, corruption);
	job.tamper = (holder, sent) => (holder === "c" || (holder === "b" && isPart(sent)) ? undefined : sent);
	await job.run();
	expect([job.has(state), job.parts.a!.toSorted()]).toEqual([true, parts.toSorted()]);
});

it.each([
	["deliver it", () => true],
	["stall", (sent: Sent) => !isPart(sent)],
])("one honest holder suffices if more than f agree on a false state and %s", async (_, sends) => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	const forge = forging(new Uint8Array(2 * PART));
	job.tamper = (holder, sent) => (holder === "c" ? sent : sends(sent) ? forge(sent) : undefined);
	await job.run(CHECK_AFTER_MS + ASK_MS);
	expect([job.has(state), job.faults]).toEqual([true, wrongState("a", "b")]);
});

it("a false offer does not hold up a state that comes whole", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.payloadBytes = state.length;
	const parts = [HASH, HASH];
	const offer = { kind: "state_offer", content: resultOf(state), sizeBytes: 2 * PART, parts } as const;
	job.tamper = (holder, sent) => (holder === "a" ? { message: offer } : sent);
	await job.run(ASK_MS);
	expect(job.has(state)).toBe(true);
});

it("a transfer is given up for a later result", async () => {
	const job = new Fetching(stateOf(2 * PART));
	job.tamper = (_, sent) => (isPart(sent, 1) && job.nowMs === 0 ? undefined : sent);
	await job.run(ASK_MS);
	const later = Buffer.alloc(2 * PART, "later");
	job.certify(later, 4);
	await job.run(ASK_MS);
	expect([job.has(later), job.faults]).toEqual([true, []]);
});

// Spec: REC-4
it("an offer is malformed above the job's bound, or if its list does not fit its size", () => {
	const offer = (sizeBytes: number, parts: number) =>
		encodeTrainingMessage({
			kind: "state_offer",
			content: resultOf(HASH),
			sizeBytes,
			parts: Array(parts).fill(HASH),
		});
	expect(decodeWithin(2 * PART, offer(2 * PART, 2)).kind).toBe("state_offer");
	for (const body of [offer(2 * PART + 1, 3), offer(2 * PART, 1), offer(PART, 2)])
		expect(() => decodeWithin(2 * PART, body)).toThrow(
			expect.objectContaining({ code: "training.malformed" }),
		);
});

it("a holder queues a bounded number of parts for a peer that takes none", async () => {
	const state = new Uint8Array(3 * PARTS_AT_ONCE * PART);
	const content = { ...resultOf(HASH), stateHash: HASH };
	const queued: TrainingMessage[] = [];
	const send = (_: string, message: TrainingMessage) => new Promise<void>(() => queued.push(message));
	const source = new StateSource({ read: async () => state, send });
	onTestFinished(() => source.stop());
	for (const part of [0, ...indices(0, 3 * PARTS_AT_ONCE)])
		void source.give({ kind: "state_wanted", to: "greedy", content, state, part });
	await new Promise(setImmediate);
	const hash = resultHash(content);
	expect(queued).toEqual(indices(0, 2 * PARTS_AT_ONCE).map((index) => ({ kind: "state_part", hash, index })));
});

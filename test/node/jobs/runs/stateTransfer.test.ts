/** A participant that is behind fetches a state that exceeds the payload limit, from holders that may lie or stop. */
import { expect, it, onTestFinished } from "vitest";
import { AlthingError } from "../../../../crypto/error.ts";
import { sha256 } from "../../../../crypto/primitives/hash.ts";
import { decodeWithin, StateSource } from "../../../../node/jobs/runs/training/stateSource.ts";
import { EffectCollector } from "../../../../protocols/effects.ts";
import { type Checkpoint, checkpointAfter } from "../../../../protocols/training/checkpoint.ts";
import type { Collector } from "../../../../protocols/training/contract.ts";
import {
	decodeTrainingMessage,
	encodeTrainingMessage,
	type RoundResult,
	resultHash,
	type TrainingMessage,
} from "../../../../protocols/training/index.ts";
import { ASK_MS, CatchUp } from "../../../../protocols/training/recovery/catchUp.ts";
import { Recovery } from "../../../../protocols/training/recovery/recovery.ts";
import { STALL_MS } from "../../../../protocols/training/recovery/stateFetch.ts";
import {
	STATE_PART_BYTES as PART,
	PARTS_AT_ONCE,
	partOf,
} from "../../../../protocols/training/stateParts.ts";

interface Sent {
	readonly message: TrainingMessage;
	readonly blob?: Uint8Array | undefined;
}

const HASH = new Uint8Array(32);
const stateOf = (sizeBytes: number) => Buffer.alloc(sizeBytes, "model");

function resultOf(state: Uint8Array, round = 3): RoundResult {
	const named = { jobId: "job", round, outcome: "released", attempt: 0 } as const;
	return { ...named, survivors: [], stateHash: sha256(state), beacon: HASH, metrics: {}, previous: HASH };
}

/** The node `behind` and two holders, on a network whose payload limit is the smallest there is. */
class Fetching {
	readonly faults: string[] = [];
	/** The indices of the parts that arrived, by holder. */
	readonly parts: Record<string, number[]> = { first: [], second: [] };
	/** Changes or drops what a holder sends. */
	tamper: (holder: string, sent: Sent) => Sent | undefined = (_, sent) => sent;
	takesParts = true;
	payloadBytes = PART;
	reads = 0;
	adopted: Uint8Array | undefined;
	nowMs = 0;
	readonly #catchUp: CatchUp;
	readonly #behind: Recovery;
	readonly #holders = new Map<string, (message: TrainingMessage) => Promise<unknown>>();
	readonly #underWay: (() => unknown)[] = [];
	#held!: Checkpoint;

	constructor(state: Uint8Array) {
		const start = checkpointAfter(resultOf(HASH, 0), state);
		const advance = (_: unknown, __: unknown, next: Checkpoint) => (this.adopted = next.state as Uint8Array);
		[this.#behind, this.#catchUp] = recoveryOf("behind", () => start, advance);
		this.certify(state, 3);
		for (const name of ["first", "second"]) {
			const [holder] = recoveryOf(name, () => this.#held);
			const source = new StateSource({
				read: async (held) => {
					this.reads += 1;
					return held as Uint8Array;
				},
				send: async (_, message, blob) => this.#answer(name, { message, blob }),
				takesParts: () => this.takesParts,
			});
			onTestFinished(() => source.stop());
			this.#holders.set(name, (message) => {
				const { send = [], output = [] } = effectsOf((out) =>
					holder.receive(out, "behind", message as never, 0),
				);
				for (const sent of send) this.#answer(name, sent);
				return Promise.all(
					output.map((one) => one.kind === "state_wanted" && source.give(one).catch(() => undefined)),
				);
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

	has(state: Uint8Array): boolean {
		return this.adopted !== undefined && Buffer.compare(this.adopted, state) === 0;
	}

	#answer(holder: string, honest: Sent): void {
		const sent = this.tamper(holder, honest);
		if (sent === undefined) return;
		if ((sent.blob?.length ?? 0) > this.payloadBytes)
			throw new AlthingError("network.too_large", "too large");
		const message = decodeTrainingMessage(encodeTrainingMessage(sent.message));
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

function recoveryOf(self: string, head: () => Checkpoint, advance?: unknown): [Recovery, CatchUp] {
	const participants = () => ({ electorate: { members: ["behind", "first", "second"], corruption: 0 } });
	const standing = () => ({ head: head(), certified: head(), proof: undefined });
	const catchUp = new CatchUp({ self, participants } as never, standing);
	const membership = { others: [], count: 1, takeInformed() {} };
	return [new Recovery({ catchUp, membership, chain: standing(), rounds: { advance } } as never), catchUp];
}

const indices = (from: number, end: number) => Array.from({ length: end - from }, (_, at) => from + at);
const isPart = ({ message }: Sent, from = 0) => message.kind === "state_part" && message.index >= from;

it.each([
	[PART, 0],
	[PART + 1, 2],
	[2 * PART, 2],
	[(PARTS_AT_ONCE + 1) * PART + 1, PARTS_AT_ONCE + 2],
])("a state of %i bytes comes in %i parts, from one holder and one read", async (sizeBytes, parts) => {
	const state = stateOf(sizeBytes);
	const job = new Fetching(state);
	await job.run(ASK_MS);
	expect([job.has(state), job.faults, job.reads]).toEqual([true, [], Math.min(parts, 1)]);
	expect(job.parts).toEqual({ first: indices(0, parts), second: [] });
});

it("a build without the capability is sent the whole state, as its only answer", async () => {
	const job = new Fetching(stateOf(PART + 1));
	job.takesParts = false;
	const sent: unknown[] = [];
	job.tamper = (_, { message, blob }) => void sent.push([message.kind, blob?.length]);
	await job.run(ASK_MS);
	expect(sent).toEqual([["state", PART + 1]]);
});

it("a lost part is asked for again", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.tamper = (_, sent) => (isPart(sent, 2) && job.nowMs === 0 ? undefined : sent);
	await job.run();
	expect([job.has(state), job.parts]).toEqual([true, { first: [0, 1, 2], second: [] }]);
});

it("the next holder goes on where one has stopped, although that one keeps offering", async () => {
	const state = stateOf(4 * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => (holder === "first" && isPart(sent, 2) ? undefined : sent);
	await job.run(STALL_MS);
	expect(job.parts).toEqual({ first: [0, 1], second: [] });
	await job.run(2 * ASK_MS);
	expect([job.has(state), job.faults, job.parts.second]).toEqual([true, [], [2, 3]]);
});

it("a holder that sends a part which its own list contradicts is blamed", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => (holder === "first" && isPart(sent, 1) ? { ...sent, blob: HASH } : sent);
	await job.run();
	expect([job.has(state), job.faults]).toEqual([true, ["first: training.wrong_state"]]);
	expect(job.parts.second).toEqual([1, 2]);
});

it("a holder with a false list is blamed at the end, and only its false part is fetched again", async () => {
	const state = stateOf(3 * PART);
	const forged = Buffer.from(state).fill(0, PART, PART + 1);
	const job = new Fetching(state);
	job.tamper = (holder, sent) => {
		const { message } = sent;
		if (holder === "second" || message.kind === "state") return sent;
		if (message.kind === "state_part") return { message, blob: partOf(forged, message.index) };
		const parts = indices(0, 3).map((index) => sha256(partOf(forged, index)));
		return { message: { ...message, parts } as TrainingMessage };
	};
	await job.run();
	expect([job.has(state), job.faults]).toEqual([true, ["first: training.wrong_state"]]);
	expect(job.parts).toEqual({ first: [0, 1, 2], second: [1] });
});

it("a false offer does not hold up a state that fits in one payload", async () => {
	const state = stateOf(3 * PART);
	const job = new Fetching(state);
	job.payloadBytes = state.length;
	const parts = [HASH, HASH];
	const offer = { kind: "state_offer", content: resultOf(state), sizeBytes: 2 * PART, parts } as const;
	job.tamper = (holder, sent) => (holder === "first" ? { message: offer } : sent);
	await job.run(2 * ASK_MS);
	expect(job.has(state)).toBe(true);
});

it("a transfer is given up for a later result", async () => {
	const job = new Fetching(stateOf(2 * PART));
	job.tamper = (holder, sent) => (holder === "first" && isPart(sent, 1) ? undefined : sent);
	await job.run(ASK_MS);
	const later = Buffer.alloc(2 * PART, "later");
	job.certify(later, 4);
	await job.run(2 * ASK_MS);
	expect([job.has(later), job.faults]).toEqual([true, []]);
});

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
	const source = new StateSource({ read: async () => state, send, takesParts: () => true });
	onTestFinished(() => source.stop());
	for (const part of [0, ...indices(0, 3 * PARTS_AT_ONCE)])
		void source.give({ kind: "state_wanted", to: "greedy", content, state, part });
	await new Promise(setImmediate);
	const hash = resultHash(content);
	expect(queued).toEqual(indices(0, 2 * PARTS_AT_ONCE).map((index) => ({ kind: "state_part", hash, index })));
});

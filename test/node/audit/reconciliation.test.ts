/** Two members over a network whose every delivery, loss and acknowledgement the test decides. */
import { setImmediate as settled } from "node:timers/promises";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashOf } from "#crypto/primitives/hash.ts";
import { leafHash, merkleRoot } from "#crypto/primitives/merkle.ts";
import type { AuditLog } from "#node/api/compliance/auditLog.ts";
import { Reconciliation } from "#node/audit/messages/reconciliation.ts";
import { Handlers } from "#node/network/channels.ts";
import type { Network, Packet } from "#node/network/port.ts";
import { MAX_CLAIMS } from "#protocols/audit/reconciliation/claims.ts";
import { MAX_HASHES, MAX_PROOFS, MAX_STATEMENTS } from "#protocols/audit/reconciliation/messages.ts";
import { PATIENCE_QUESTIONS } from "#protocols/audit/reconciliation/receiver.ts";
import { type Entry, type EntryType, encodeEntry, type NewEntry } from "#src/audit/entry.ts";

const JOB = "ab".repeat(16);
const CHANNEL = `training/${JOB}`;

class Member {
	readonly entries: Entry[] = [];
	readonly alarms: object[] = [];
	handlers = new Handlers();
	reconciliation!: Reconciliation;
	/** What a dishonest log makes of an entry. */
	forge = (entry: Entry) => entry;
	isStalled = false;

	found(type: EntryType): object[] {
		return this.entries.filter((entry) => entry.type === type).map(({ facts }) => facts);
	}

	root(from = 0, to = this.entries.length): Uint8Array {
		return merkleRoot(this.entries.slice(from, to).map(encodeEntry));
	}

	readonly audit = {
		append: async (entry: NewEntry) => {
			const written = this.forge({
				...entry,
				index: this.entries.length,
				time: "2026-01-01T00:00:00Z",
				salt: "",
			});
			this.entries.push(written);
			return written;
		},
		subtreeHash: async (level: number, index: number) => this.root(index << level, (index + 1) << level),
	} as AuditLog;
}

class Pair {
	readonly a = new Member();
	readonly b = new Member();
	readonly wire: { readonly from: Member; readonly pass: (arrives: boolean) => void }[] = [];

	static async acquainted(): Promise<Pair> {
		const pair = new Pair();
		pair.start("a");
		pair.start("b");
		pair.send(0);
		await pair.compare();
		return pair;
	}

	/** As after kill -9: nothing but the log is left. */
	start(self: "a" | "b"): void {
		const peer = self === "a" ? "b" : "a";
		const [own, other] = [this[self], this[peer]];
		const handlers = new Handlers();
		own.handlers = handlers;
		this.wire.splice(0, Infinity, ...this.wire.filter(({ from, pass }) => from !== own || pass(false)));
		const hop = (from: Member) =>
			new Promise<void>((resolve, reject) => {
				const pass = (arrives: boolean) =>
					arrives && own.handlers === handlers ? resolve() : reject(new Error("lost"));
				this.wire.push({ from, pass });
			});
		const network: Partial<Network> = {
			self,
			peers: () => [{ peer, connected: true } as never],
			onMessage: (prefix, handler) => handlers.onMessage(prefix, handler),
			onRequest: (method, handler) => handlers.onRequest(method, handler, "members"),
			send: async (_, channel, packet) => {
				if (packet.blob) hashOf(packet.blob);
				await hop(own);
				other.handlers.channel(channel)?.(self, channel, packet);
				await hop(other);
			},
			request: async (_, method, packet) => {
				await hop(own);
				const answer = await other.handlers.method(method)?.handler(self, packet);
				await hop(other);
				return answer as Packet;
			},
		};
		own.reconciliation = new Reconciliation({
			network: network as Network,
			audit: own.audit,
			cosigned: () =>
				other.entries.length === 0 ? undefined : { size: other.entries.length, root: other.root() },
			isJob: (job) => JOB.startsWith(job),
			isStalled: (job) => own.isStalled && job === JOB,
			log: { debug() {}, error() {} },
			publish: ({ data }) => own.alarms.push(data),
			onError: (error) => own.alarms.push({ error }),
		});
		own.reconciliation.network.onMessage("training/", () => {});
	}

	send(value: number, blob?: Uint8Array, channel = CHANNEL): void {
		this.a.reconciliation.network.send("b", channel, { body: Uint8Array.of(value), blob }).catch(() => {});
	}

	/** Past the sender's log. */
	smuggle(value: number): void {
		this.b.handlers.channel(CHANNEL)?.("a", CHANNEL, { body: Uint8Array.of(value) });
	}

	async drain(arrives = true): Promise<void> {
		for (await settled(); this.wire.length > 0; await settled())
			for (const { pass } of this.wire.splice(0)) pass(arrives);
	}

	async compare(arrives = true): Promise<void> {
		await this.drain();
		await Promise.all([
			this.a.reconciliation.compare(),
			this.b.reconciliation.compare(),
			this.drain(arrives),
		]);
	}
}

describe("comparing what was sent with what was received", () => {
	it("gives both logs the same digest, and the receiver the place of the sender's entry", async () => {
		const pair = await Pair.acquainted();
		for (const madeUp of ["0".repeat(32), "abab", ""]) pair.send(9, undefined, `training/${madeUp}`);
		for (const size of [0, 100, 100, 2 ** 20]) pair.send(1, new Uint8Array(size));
		await pair.compare();
		await pair.compare();
		const sent = pair.a.entries.at(-1) as Entry<"messages.sent">;
		expect(sent.facts).toMatchObject({ peer: "b", messages: 4, bytesAtMost: 1_100_000 });
		expect(pair.b.entries.at(-1)?.facts).toEqual({
			...sent.facts,
			peer: "a",
			senderIndex: sent.index,
			senderLeafHash: toHex(leafHash(encodeEntry(sent))),
		});
		expect(pair.b.entries.filter(({ job }) => job !== JOB)).toEqual([]);
	});

	it("shows a message that is in no entry, even the repetition of one that is", async () => {
		const pair = await Pair.acquainted();
		pair.send(1);
		pair.smuggle(1);
		pair.smuggle(2);
		await pair.compare(false);
		await pair.compare();
		expect(pair.b.found("messages.disputed")).toEqual([{ peer: "a", omitted: 2, invented: 0 }]);
		expect(pair.b.alarms).toHaveLength(1);
	});

	it("shows another payload than the one that was entered", async () => {
		const pair = await Pair.acquainted();
		const blob = new Uint8Array(8);
		pair.send(1, blob);
		blob[0] = 1;
		await pair.compare();
		expect(pair.b.alarms).toMatchObject([{ omitted: 1, invented: 1 }]);
	});

	it.each([{ peer: "c" }, { messages: 0 }, { digest: "0".repeat(64) }])(
		"takes no entry that says %o",
		async (lie) => {
			const pair = await Pair.acquainted();
			pair.a.forge = (entry) => ({ ...entry, facts: { ...entry.facts, ...lie } }) as Entry;
			pair.send(1);
			await pair.compare();
			expect(pair.b.alarms).toMatchObject([{ omitted: 1 }]);
		},
	);

	it.each([{ time: "in another format" }, { type: "node.stopped" }])(
		"shows an entry that was replaced by one with %o",
		async (change) => {
			const pair = await Pair.acquainted();
			pair.a.forge = (entry) => ({ ...entry, ...change }) as Entry;
			pair.send(1);
			await pair.compare();
			expect(pair.b.alarms).toHaveLength(1);
		},
	);

	it("shows an entry that the receiver saw and the witnessed log lacks", async () => {
		const pair = await Pair.acquainted();
		pair.send(1);
		await pair.compare();
		pair.a.entries.pop();
		await pair.a.audit.append({ type: "node.stopped", facts: {} });
		expect(pair.b.alarms).toEqual([]);
		await pair.compare();
		expect(pair.b.alarms).toMatchObject([{ omitted: 1 }]);
	});

	it("shows every entry that the witnessed log lacks, also of more than one answer proves", async () => {
		const pair = await Pair.acquainted();
		await pair.compare();
		const entries = MAX_PROOFS + 1;
		for (let job = 1; job <= entries; job++) pair.send(1, undefined, `training/${job}`);
		await pair.compare();
		pair.a.entries.length -= entries;
		for (let i = 0; i < entries; i++) await pair.a.audit.append({ type: "node.stopped", facts: {} });
		await pair.compare();
		await pair.compare();
		expect(pair.b.alarms).toMatchObject([{ omitted: MAX_PROOFS }, { omitted: 1 }]);
	});

	it.each(["was killed", "stays silent", "signs no checkpoint"])(
		"says what is unconfirmed when the sender %s",
		async (how) => {
			const pair = await Pair.acquainted();
			await pair.compare();
			pair.send(1);
			await pair.drain();
			if (how === "was killed") pair.start("a");
			if (how === "signs no checkpoint") pair.a.forge = (entry) => ({ ...entry, index: 1e9 });
			for (let i = 0; i <= PATIENCE_QUESTIONS; i++) await pair.compare(how !== "stays silent");
			expect(pair.b.found("messages.unconfirmed")).toEqual([{ peer: "a", messages: 1 }]);
			expect(pair.b.alarms).toEqual([]);
		},
	);

	it("says that a message is unconfirmed which a restarted sender slips in before its answer", async () => {
		const pair = await Pair.acquainted();
		pair.start("a");
		pair.send(0);
		await pair.drain();
		const asking = pair.b.reconciliation.compare();
		pair.smuggle(1);
		await Promise.all([asking, pair.drain()]);
		await pair.compare();
		expect(pair.b.found("messages.unconfirmed")).toEqual([{ peer: "a", messages: 1 }]);
		expect(pair.b.alarms).toEqual([]);
	});

	it.each([
		[MAX_CLAIMS, []],
		[MAX_CLAIMS + 1, [{ peer: "a", messages: 1 }]],
	])("says what is unconfirmed when %i entries wait for a checkpoint", async (entries, unconfirmed) => {
		const pair = await Pair.acquainted();
		await pair.compare();
		pair.a.forge = (entry) => ({ ...entry, index: 1e9 });
		for (let job = 1; job <= entries; job++) {
			pair.send(1, undefined, `training/${job}`);
			if (job % MAX_STATEMENTS === 0 || job === entries) await pair.compare();
		}
		expect(pair.b.found("messages.unconfirmed")).toEqual(unconfirmed);
	});

	it("raises no alarm for more messages than an answer holds", async () => {
		const pair = await Pair.acquainted();
		for (let i = 0; i <= MAX_HASHES; i++) pair.send(i);
		await pair.compare();
		expect(pair.b.found("messages.unconfirmed")).toHaveLength(1);
		expect(pair.b.alarms).toEqual([]);
	});

	it("raises none between honest members, whatever is lost, late or killed, and stays alert", {
		tags: "slow",
	}, async () => {
		const steps = fc.array(fc.tuple(fc.nat(19), fc.nat(5)), { minLength: 120, maxLength: 120 });
		const property = fc.property(fc.noBias(steps), async (drawn) => {
			const pair = await Pair.acquainted();
			for (const [kind, n] of drawn) {
				const who = n % 2 === 0 ? "a" : "b";
				if (kind < 3) pair.send(n % 3);
				else if (kind < 16) pair.wire.splice(n % pair.wire.length, 1)[0]?.pass(kind > 3);
				else if (kind < 19) void pair[who].reconciliation.compare();
				else if (n < 2) pair.start(who);
				await settled();
			}
			pair.send(0);
			await pair.compare();
			expect([...pair.a.alarms, ...pair.b.alarms]).toEqual([]);
			pair.smuggle(99);
			await pair.compare();
			expect(pair.b.alarms).toMatchObject([{ omitted: 1, invented: 0 }]);
		});
		await fc.assert(property, { numRuns: 100 });
	});
});

describe("while the jobs are stalled", () => {
	async function entriesOver(pair: Pair, intervals: number, messagesEach = 1): Promise<number> {
		const before = pair.a.entries.length;
		for (let interval = 0; interval < intervals; interval++) {
			for (let message = 0; message < messagesEach; message++) pair.send(1);
			await pair.drain();
			await Promise.all([pair.a.reconciliation.endInterval(), pair.drain()]);
		}
		return pair.a.entries.length - before;
	}

	it("messages are logged once an hour, and at once when a job runs again", async () => {
		const pair = await Pair.acquainted();
		pair.a.isStalled = true;
		expect(await entriesOver(pair, 4)).toBeGreaterThanOrEqual(3);
		expect(await entriesOver(pair, 235)).toBe(0);
		expect(await entriesOver(pair, 2)).toBe(1);
		pair.a.isStalled = false;
		expect(await entriesOver(pair, 1)).toBe(1);
	});

	it("the messages of another job are logged at once, however short it is", async () => {
		const pair = await Pair.acquainted();
		pair.a.isStalled = true;
		await entriesOver(pair, 10);
		const other = "cd".repeat(16);
		pair.send(1, undefined, `training/${other}`);
		await entriesOver(pair, 1);
		expect(pair.a.entries.map(({ job }) => job)).toContain(other);
	});

	it("messages are logged before their backlog overflows", async () => {
		const pair = await Pair.acquainted();
		pair.a.isStalled = true;
		await entriesOver(pair, 4);
		expect(await entriesOver(pair, 1, MAX_HASHES / 2 - 1)).toBe(0);
		expect(await entriesOver(pair, 1)).toBeGreaterThan(0);
	});
});

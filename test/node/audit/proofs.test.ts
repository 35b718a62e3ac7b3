/** Checkpoints and exports of real stores, witnessed over the simulated network. */
import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { AuditProofs } from "#node/audit/proofs/auditProofs.ts";
import { verifyStoredLog } from "#node/audit/proofs/storedLog.ts";
import { partAfter } from "#node/audit/proofs/verificationPlan.ts";
import type { Federation } from "#node/federation/federation.ts";
import { createLogger } from "#node/logging/logger.ts";
import { ENTRY_KIND } from "#node/store/auditLog/tiles.ts";
import { openStore, rewriteStore } from "#node/store/index.ts";
import { logKeyOf } from "#protocols/audit/witnessing/keys.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import { shortPeer } from "#src/audit/memberNames.ts";
import { realClock, SimulatedWorld } from "#testnet/simulate/network.ts";
import { verdicts } from "../../src/audit/bothVerifiers.ts";
import { keysOf, seedOf } from "../../src/audit/madeLogs.ts";

const key = new Uint8Array(32).fill(7);
const caller = { tokenName: "auditor", tokenId: "1", role: "auditor" } as const;
const peers = [0, 1].map((member) => keysOf(member).published.member);
const federation = {
	chain: { head: { members: peers.map((peer) => ({ peer })), rules: { assumedCorruptFraction: 0 } } },
	organizations: () => new Map(peers.map((peer, i) => [peer, `Clinic ${i}`])),
} as unknown as Federation;
const running = new Set<() => Promise<void>>();
let base: string;
let world: SimulatedWorld;

beforeEach(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-proofs-"));
	world = new SimulatedWorld({ clock: realClock, seed: 1, latencyMs: [0, 0] });
});
afterEach(async () => {
	for (const stop of running) await stop();
	vi.useRealTimers();
	await rm(base, { recursive: true });
});

async function started(member: number, folder = `${member}`) {
	const store = await openStore({ directory: join(base, folder), key });
	const alarm = Promise.withResolvers<unknown>();
	const proofs = await AuditProofs.open({
		identitySeed: seedOf(member),
		organization: `Clinic ${member}`,
		store,
		log: createLogger({ level: "fatal" }),
		publish: alarm.resolve,
		onFatal: alarm.reject,
	});
	const { self } = proofs.checkpoints.state;
	const stop = async () => {
		running.delete(stop);
		world.leave(self);
		await proofs.stop();
		await store.close();
	};
	running.add(stop);
	const write = (count: number) =>
		Promise.all(
			Array.from({ length: count }, () =>
				store.audit.append({ type: "data.removed", dataset: "ward", facts: {} }),
			),
		);
	await write(1);
	return {
		log: store.audit,
		proofs,
		alarm: alarm.promise,
		stop,
		write,
		join: () =>
			proofs.checkpoints.attach(
				Object.assign(world.join(self, { classify: () => "member" }), { reportFault: alarm.reject }),
				federation,
			),
		bundle: async (from = 0, to?: number) => {
			const exported = await proofs.export({ from, to, knownSizes: [] }, { caller });
			return exported.header + (await proofs.leaves({ from, to: exported.to })).lines;
		},
	};
}

const holds = (range: string) => expect.stringMatching(new RegExp(`^${range} of`));

it("a node by itself signs what is new, and then rests", async () => {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
	const { log, proofs } = await started(0);
	vi.advanceTimersByTime(10_000);
	expect(proofs.checkpoints.state.signed?.size).toBe(2);
	await proofs.checkpoint({});
	vi.advanceTimersByTime(600_000);
	expect(await proofs.checkpoint({})).toMatchObject({ size: 2, required: 0 });
	expect(await log.latest(1)).toMatchObject([
		{ index: 2, type: "log.checkpoint", facts: { size: 2, witnesses: [] } },
	]);
	await expect(proofs.prove({ index: 3 })).rejects.toMatchObject({ code: "audit.not_found" });
	await expect(proofs.policy({ member: "nobody" })).rejects.toMatchObject({ code: "audit.log_not_found" });
});

it("finds between which checkpoints somebody with the store's key has edited an entry", async () => {
	const node = await started(0);
	await node.proofs.checkpoint({});
	await node.write(600);
	await node.proofs.checkpoint({});
	expect(await node.proofs.verify()).toEqual({ holds: true, size: 604, checkpoints: 2 });
	await node.stop();
	const edited = (body: Uint8Array) =>
		Buffer.from(
			Buffer.from(body)
				.toString()
				.replace(/^(\{"index":70,.*)ward/m, "$1word"),
		);
	await rewriteStore(
		{ directory: join(base, "0"), key },
		{ record: (record) => (record.kind === ENTRY_KIND ? { ...record, body: edited(record.body) } : record) },
	);
	const { proofs, log } = await started(0);
	expect((await proofs.verify()).flaw).toEqual({
		code: "audit.altered",
		message: expect.stringContaining("2 to 602"),
	});
	expect(await log.latest(1)).toMatchObject([{ type: "log.verified", facts: { holds: false } }]);
	expect((await proofs.doctorChecks()).at(-1)?.state).toBe("failed");
});

it("exports by the witness's policy; while that is away, as far as it has cosigned", async () => {
	const [node, witness] = [await started(0), await started(1)];
	node.join();
	await expect(node.proofs.policy({})).rejects.toMatchObject({ code: "audit.not_ready" });
	witness.join();
	await node.write(700);
	const files = [await node.bundle(), (await node.proofs.prove({ index: 5 })).proof];
	const { policy } = await witness.proofs.policy({ member: "Clinic 0" });
	expect(await node.proofs.policy({})).toEqual({ policy });
	await witness.stop();
	await node.write(1);
	files.push(await node.bundle(100, 300), await node.bundle());
	expect(await verdicts(files.map((file) => ({ file, policy, partial: true })))).toEqual([
		holds("0-70\\d"),
		holds("5-6"),
		holds("100-300"),
		"audit.not_witnessed",
	]);
});

it.each([
	["rollback", 0, "audit.rolled_back"],
	["fork", 50, "audit.forked"],
])(
	"an old copy of a store is a %s to its witness, to itself and to both verifiers",
	async (reason, more, code) => {
		await (await started(0)).stop();
		await cp(join(base, "0"), join(base, "copy"), { recursive: true });
		const [node, witness] = [await started(0), await started(1)];
		witness.join();
		node.join();
		await node.write(20);
		await node.proofs.checkpoint({});
		await Promise.all([node.stop(), witness.stop()]);
		const [copy, restarted] = [await started(0, "copy"), await started(1)];
		await copy.write(more);
		restarted.join();
		copy.join();
		for (const one of [copy, restarted]) {
			expect(await one.alarm).toMatchObject({ type: "audit.alarm", data: { peer: peers[0], reason } });
			expect(one.proofs.checkpoints.isRolledBack).toBe(one.proofs.checkpoints.state.self === peers[0]);
			expect(await one.log.latest(2, { types: ["log.alarm"] })).toMatchObject([
				{ facts: { own: one === copy } },
			]);
			expect((await one.proofs.doctorChecks()).at(-1)?.state).toBe(one === copy ? "failed" : "warning");
		}
		const { policy } = await restarted.proofs.policy({ member: "Clinic 0" });
		const { note } = await restarted.proofs.checkpoint({ member: "Clinic 0" });
		const file = await copy.bundle();
		expect(
			await verdicts([
				{ file, policy, known: [note] },
				{ file, policy },
			]),
		).toEqual([code, "audit.not_witnessed"]);
		expect((await copy.proofs.verify()).flaw?.code).toBe(code);
		await expect(copy.proofs.prove({ index: copy.log.size - 1 })).rejects.toMatchObject({
			code: "audit.unsigned",
		});
	},
);

it("a restored log goes on under the new identity, with the former's checkpoints in it", async () => {
	const former = await started(0);
	await former.proofs.checkpoint({});
	await former.stop();
	await rewriteStore({ directory: join(base, "0"), key }, { value: () => undefined });
	const { proofs } = await started(1, "0");
	expect((await proofs.checkpoint({})).note).toMatch(`althing/log/${peers[1]}\n4\n`);
	expect(await proofs.verify()).toMatchObject({ holds: true, checkpoints: 2 });
});

it("hands out leaves in pages that add up to the log", { tags: "slow" }, async () => {
	const { log, proofs } = await started(0);
	const facts = { use: "job" as const, columns: Array(40).fill("c".repeat(250)), recordsAtMost: 100 };
	await Promise.all(Array.from({ length: 520 }, () => log.append({ type: "data.used", facts })));
	const { header, to } = await proofs.export({ from: 0, knownSizes: [] }, { caller });
	const first = await proofs.leaves({ from: 0, to });
	expect(first.next).toBeLessThan(to);
	const file = header + first.lines + (await proofs.leaves({ from: first.next, to })).lines;
	expect(await verdicts([{ file, ...(await proofs.policy({})) }])).toEqual([holds("0-522")]);
});

it("does not guess which of an organization's two nodes is meant", async () => {
	const node = await started(0);
	node.join();
	vi.spyOn(node.proofs.checkpoints, "organizationOf").mockReturnValue("Clinic");
	await expect(node.proofs.checkpoint({ member: "Clinic" })).rejects.toMatchObject({
		code: "audit.ambiguous",
		message: expect.stringMatching(peers.map((peer) => `${peer} \\(Clinic`).join(".*")),
	});
});

it("lets no member use a former one's short id as its name", async () => {
	const node = await started(0);
	node.join();
	const former = keysOf(2).published;
	const short = shortPeer(former.member);
	const { checkpoints } = node.proofs;
	(checkpoints.state.keys as Map<string, unknown>).set(former.member, former);
	vi.spyOn(checkpoints, "organizationOf").mockImplementation((peer) =>
		peer === peers[0] ? short : "Clinic",
	);
	await expect(node.proofs.checkpoint({ member: short })).rejects.toMatchObject({ code: "audit.ambiguous" });
});

it("verifies the new entries and the older ones in turn, and all of them after a failure", () => {
	const parts = [];
	let last: FactsOf<"log.verified"> = { holds: true, checkpoints: 0, size: 1100 };
	for (let day = 0; day < 4; day++) {
		last = { ...last, partial: partAfter(last, 512), size: last.size + 100 };
		parts.push(Object.values(last.partial ?? {}));
	}
	expect(parts).toEqual([
		[0, 512, 1024],
		[512, 1024, 1024],
		[0, 512, 1280],
		[512, 1024, 1280],
	]);
	expect(partAfter({ ...last, holds: false }, 512)).toBeUndefined();
	expect(partAfter({ holds: true, checkpoints: 0, size: 2 ** 16 + 255 })).toBeUndefined();
	expect(partAfter({ holds: true, checkpoints: 0, size: 30 * 2 ** 17 })).toMatchObject({ olderTo: 2 ** 17 });
});

it.each([
	[100, true],
	[300, false],
	[600, true],
	[800, false],
])(
	"a partial verification reads only its part: with entry %i edited, it holds: %s",
	async (edited, holds) => {
		const { log, proofs, write } = await started(0);
		// The last checkpoint but one covers less than the new entries, and is logged among them.
		for (const count of [250, 500]) {
			await write(count);
			await Promise.all([proofs.checkpoint({}), write(20)]);
		}
		await write(100);
		const leaves = log.leaves.bind(log);
		vi.spyOn(log, "leaves").mockImplementation(async function* (from, to) {
			const edit = (leaf: Uint8Array) =>
				Buffer.from(leaf)
					.toString()
					.replace(new RegExp(`^(."index":${edited},.*)ward`), "$1word");
			for await (const batch of leaves(from, to)) yield batch.map((leaf) => Buffer.from(edit(leaf)));
		});

		const { self, signed, keys } = proofs.checkpoints.state;
		const partial = { olderFrom: 256, olderTo: 512, newFrom: 768 };
		const { signal } = new AbortController();
		const found = await verifyStoredLog({
			log,
			key: logKeyOf(keys.get(self)!),
			signed,
			partial,
			signal,
			onProgress() {},
		});
		expect([found.holds, found.flaw?.code]).toEqual([holds, holds ? undefined : "audit.altered"]);
	},
);

it("verifies ten minutes after a start, also if the last verification lies in the future", async () => {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
	const { log } = await started(0);
	const nowMs = Date.now();
	vi.setSystemTime(nowMs + 400 * 86_400_000);
	await log.append({ type: "log.verified", facts: { holds: true, size: 1, checkpoints: 0 } });
	vi.setSystemTime(nowMs);

	vi.advanceTimersByTime(600_000);
	const { signal } = new AbortController();
	while ((await log.latest(2, { types: ["log.verified"] })).length < 2)
		await log.grownBeyond(log.size, signal);
	expect(await log.latest(1, { types: ["log.verified"] })).toMatchObject([
		{ facts: { holds: true, size: expect.toSatisfy((size) => size > 1) } },
	]);
});

it("names a member of an earlier federation", async () => {
	const { proofs, join } = await started(0);
	proofs.checkpoints.remember(
		new Map([
			["former", "Old clinic"],
			[peers[1]!, "Old name"],
		]),
	);
	join();
	const names = ["former", peers[1]!, "stranger"].map((peer) => proofs.checkpoints.organizationOf(peer));
	expect(names).toEqual(["Old clinic", "Clinic 1", "stranger"]);
});

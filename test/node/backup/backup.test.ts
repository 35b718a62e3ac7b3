import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { backUp } from "#node/backup/backup.ts";
import { restore } from "#node/backup/restore.ts";
import { checkWithPassphrase } from "#node/backup/verification.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { WITHDRAWN_RECORDS } from "#node/compliance/registers/erasures.ts";
import { KeyQuota } from "#node/jobs/admission/keyQuota.ts";
import { createKeystore, openKeystore } from "#node/keystore/keystore.ts";
import { prepareDataDirectory } from "#node/lifecycle/dataDirectory.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";

const passphrase = "correct horse";
const defaults = { epsilon: 2, delta: 1e-5 };
const event = gaussian(4);

let base: string;
let data: string;
beforeEach(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-backup-"));
	data = join(base, "node");
	onTestFinished(() => rm(base, { recursive: true, force: true }));
});

async function budgetsOf(store: Store): Promise<Budgets> {
	const { records, condensed } = await store.journal.state();
	return new Budgets({
		journal: store.journal,
		audit: store.audit,
		condensed: condensed.get(BUDGET_KIND),
		records: records.get(BUDGET_KIND) ?? [],
		defaults,
	});
}

const cost = { partition: "train", event, extraDelta: 0 } as const;

/** A node that has voted, joined, and spent some of its budget. */
async function runningNode(): Promise<{
	store: Store;
	budgets: Budgets;
	peer: string;
	storeKey: Uint8Array;
}> {
	const cost600 = WEAK_PASSPHRASE_COST_FOR_TESTS;
	const { peer, storeKey } = await createKeystore({ directory: data, passphrase, cost: cost600 });
	await writeFile(join(data, "node.yaml"), "organization: {name: A}\n");
	await writeFile(join(data, "admin.token"), "althing_secret");
	const store = await openStore({ directory: join(data, "store"), key: storeKey });
	onTestFinished(() => store.close());
	const budgets = await budgetsOf(store);
	await budgets.openAccount("patients");
	await budgets.chargeForGood("patients", "answer-1", "alice", [cost]);
	for (const kind of ["federation", "ticket", "threshold-key", "training/j"])
		await store.journal.append(kind as RecordKind, new Uint8Array([1]));
	return { store, budgets, peer, storeKey };
}

describe("a backup", () => {
	it("of a running node becomes a new node that has promised nothing and spends nothing by itself", {
		tags: "slow",
	}, async () => {
		const { budgets, peer, store } = await runningNode();
		const hash = await store.blobs.put(new Uint8Array([7, 8, 9]));
		const spent = budgets.ledger.totals.spent("patients").epsilon;
		const { takenAt, sizeBytes } = await backUp(data, join(base, "copy"));
		expect(sizeBytes).toBeGreaterThan(1000);
		// What the old node goes on to spend is what the new one cannot know.
		await budgets.chargeForGood("patients", "answer-2", "alice", [cost]);

		const again = join(base, "again");
		const made = await restore({ backup: join(base, "copy"), dataDirectory: again, passphrase });
		expect(made).toMatchObject({ takenAt, formerPeer: peer, frozen: ["organization"] });
		expect(made.peer).not.toBe(peer);
		expect((await readdir(again)).sort()).toEqual(["keystore", "node.yaml", "store"]);

		const keys = await openKeystore({ directory: again, passphrase });
		expect(keys.peer).toBe(made.peer);
		const restored = await openStore({ directory: join(again, "store"), key: keys.storeKey });
		onTestFinished(() => restored.close());
		expect(await restored.blobs.get(hash)).toEqual(new Uint8Array([7, 8, 9]));
		const kinds = new Set<string>();
		for await (const { kind } of restored.journal.replay()) kinds.add(kind);
		expect([...kinds].sort()).toEqual(["audit", "audit-mark", "budget", "collection", "store-version"]);
		expect(await restored.audit.latest(3)).toMatchObject([
			{ type: "budget.charged", job: "answer-1" },
			{ type: "backup.restored", facts: { takenAt, formerPeer: peer } },
			{ type: "budget.changed", facts: { change: "freeze" } },
		]);
		const known = await budgetsOf(restored);
		expect(known.ledger.totals.spent("patients").epsilon).toBe(spent);
		await expect(known.chargeForGood("patients", "answer-3", "alice", [cost])).rejects.toMatchObject({
			code: "budget.frozen",
		});
	});

	it("remembers which records were withdrawn, so that no retraining takes them", async () => {
		const { store, storeKey: key } = await runningNode();
		const withdrawnIn = (one: Store) => one.collection(WITHDRAWN_RECORDS);
		await withdrawnIn(store).put("patients", { content: "ab" });
		await backUp(data, join(base, "copy"));
		await restore({ backup: join(base, "copy"), dataDirectory: join(base, "again"), passphrase });
		const restored = await openStore({ directory: join(base, "again", "store"), key });
		onTestFinished(() => restored.close());
		expect(await withdrawnIn(restored).list()).toEqual([{ content: "ab" }]);
	});

	it("remembers the keys that were queried, so that a restore grants no new quota", async () => {
		const { store, storeKey: key } = await runningNode();
		const quotaIn = (one: Store) =>
			new KeyQuota({
				store: one,
				budgets: { ledger: { account: () => undefined, isUnattributed: () => false } },
				policy: { exactResultsPerYear: 100 },
			});
		const meter = await quotaIn(store).meter({ jobId: "a", spec: { data: { set: "patients" } } }, () => {});
		await meter.count({ id: "list", keys: 60, maximumKeys: 60 });
		await backUp(data, join(base, "copy"));
		await restore({ backup: join(base, "copy"), dataDirectory: join(base, "again"), passphrase });
		const restored = await openStore({ directory: join(base, "again", "store"), key });
		onTestFinished(() => restored.close());
		expect(await quotaIn(restored).keysThisYear("patients")).toBe(60);
	});

	it("is whole while the node writes all the time", { tags: "slow" }, async () => {
		const { store } = await runningNode();
		let isDone = false;
		const writing = (async () => {
			for (let i = 0; !isDone; i += 1)
				await store.journal.append("federation" as RecordKind, new Uint8Array(20_000).fill(i));
		})();
		for (const name of ["one", "two", "three"]) {
			const verify = async () => (name === "one" ? undefined : checkWithPassphrase(data, passphrase));
			await backUp(data, join(base, name), { verify });
			const made = await restore({
				backup: join(base, name),
				dataDirectory: join(base, `${name} again`),
				passphrase,
			});
			expect(made.frozen).toEqual(["organization"]);
		}
		isDone = true;
		await writing;
	});

	it("replaces nothing, and opens with the passphrase alone", async () => {
		await expect(backUp(data, join(base, "copy"))).rejects.toMatchObject({ code: "backup.nothing_there" });
		await runningNode();
		await backUp(data, join(base, "copy"));
		await expect(backUp(data, join(base, "copy"))).rejects.toMatchObject({ code: "backup.exists" });
		const files = await readdir(join(base, "copy"), { recursive: true, withFileTypes: true });
		for (const file of files.filter((one) => one.isFile()))
			expect(await readFile(join(file.parentPath, file.name), "utf8")).not.toContain("althing_secret");
		const from = { backup: join(base, "copy"), passphrase };
		await expect(restore({ ...from, dataDirectory: data })).rejects.toMatchObject({
			code: "backup.not_empty",
		});
		const wrong = restore({ ...from, passphrase: "wrong", dataDirectory: join(base, "b") });
		await expect(wrong).rejects.toMatchObject({
			code: "keystore.wrong_passphrase",
			message: expect.stringContaining("when the backup was taken"),
		});
		await expect(restore({ ...from, backup: data, dataDirectory: join(base, "b") })).rejects.toMatchObject({
			code: "backup.none",
		});
		expect((await readdir(base)).sort()).toEqual(["copy", "node"]);
	});

	it("is no data directory: a node on it would have forgotten its promises", async () => {
		await runningNode();
		await backUp(data, join(base, "copy"));
		await expect(prepareDataDirectory(join(base, "copy"))).rejects.toThrow(/is a backup/);
	});
});

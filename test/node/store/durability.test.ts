import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS as cost } from "#crypto/primitives/passphraseEncryption.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { WITHDRAWN_RECORDS } from "#node/compliance/registers/erasures.ts";
import { SKETCH_DETAILS } from "#node/data/accounts/sketchStore.ts";
import { changePassphrase, createKeystore, openKeystore } from "#node/keystore/keystore.ts";
import { openTokenStore } from "#node/rpc/tokens.ts";
import { replaceFile } from "#node/store/durableFiles.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { ShareFile } from "#node/threshold/shareFile.ts";
import { TrainerLog } from "#node/trainers/trainerLog.ts";
import { watchSyncs } from "./powerCut.ts";

const key = new Uint8Array(32);
const clock = { nowMs: Date.now };
let base: string;
let directory: string;

beforeEach(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-power-"));
	directory = join(base, "node");
	await mkdir(directory, { mode: 0o700 });
	onTestFinished(() => rm(base, { recursive: true }));
});

/** Returns a function that cuts the power, and returns a copy of what remains of the directory. */
async function unplugging(): Promise<() => string> {
	const moments = await watchSyncs(directory);
	return () => moments.at(-1)!(join(base, "after"));
}

async function storeIn(folder: string): Promise<Store> {
	const store = await openStore({ directory: join(folder, "store"), key });
	onTestFinished(() => store.close());
	return store;
}

describe("a power cut", () => {
	it("loses a write that nobody synced", async () => {
		const cut = await unplugging();
		await writeFile(join(directory, "unsynced"), "text");
		expect(await readdir(cut())).toEqual([]);
	});

	it.each(["revoke", "rotate"] as const)("keeps a token refused after %s", async (end) => {
		const tokens = await openTokenStore({ directory, clock });
		const { token, view } = await tokens.create({ name: "analyst", role: "auditor", expiresInDays: 1 });
		const cut = await unplugging();
		await tokens[end](view.id);
		expect((await openTokenStore({ directory: cut(), clock })).authenticate(token)).toBe("revoked");
	});

	it("keeps a freeze, an erasure and a blob of a new store", { tags: "slow" }, async () => {
		const budgetsOf = async ({ journal, audit }: Store) => {
			const records = (await journal.state(BUDGET_KIND)).records.get(BUDGET_KIND) ?? [];
			return new Budgets({ journal, audit, records, defaults: { epsilon: 1, delta: 1e-6 } });
		};
		const cut = await unplugging();
		const store = await storeIn(directory);
		const budgets = await budgetsOf(store);
		await budgets.openAccount("patients");
		await budgets.freezeAll("complaint", "officer");
		await store.collection(WITHDRAWN_RECORDS).put("patients", { content: "ab" });
		const hash = await store.blobs.put(new Uint8Array([7]));

		const after = await storeIn(cut());
		expect((await budgetsOf(after)).ledger.account("organization")?.frozen).toBe("complaint");
		expect(await after.collection(WITHDRAWN_RECORDS).list()).toEqual([{ content: "ab" }]);
		expect(await after.blobs.get(hash)).toEqual(new Uint8Array([7]));
	});

	it("does not bring back an erased sample, which only the index held", async () => {
		const store = await storeIn(directory);
		const batch = vi.spyOn(Level.prototype, "batch");
		onTestFinished(() => batch.mockRestore());
		await store.collection(SKETCH_DETAILS).delete("patients/1");
		expect(batch).toHaveBeenLastCalledWith(expect.anything(), expect.objectContaining({ sync: true }));
	});

	it("does not bring back a trainer's erased log", async () => {
		const log = new TrainerLog(join(directory, "trainer.log"));
		await log.write("a record");
		const cut = await unplugging();
		await log.erase();
		expect(await readdir(cut())).toEqual([]);
	});

	it("keeps the first share of the federation's key", async () => {
		const cut = await unplugging();
		await (await ShareFile.open(join(directory, "keys"), key)).file.write(new Uint8Array([7]));
		expect([...(await ShareFile.open(join(cut(), "keys"), key)).content!]).toEqual([7]);
	});

	it("leaves the old passphrase or the new one, and the new one once it is acknowledged", async () => {
		const { peer } = await createKeystore({ directory, passphrase: "old", cost });
		const moments = await watchSyncs(directory);
		await changePassphrase({ directory, passphrase: "old", newPassphrase: "new", cost });

		const working: string[] = [];
		for (const [index, remains] of [...moments].entries()) {
			const copy = remains(join(base, `cut ${index}`));
			for (const passphrase of ["old", "new"])
				if ((await openKeystore({ directory: copy, passphrase }).catch(() => {}))?.peer === peer)
					working.push(passphrase);
		}
		expect(working).toEqual(["old", "old", "new"]);
	});
});

it("leaves nothing behind if a file cannot be replaced", async () => {
	await mkdir(join(directory, "folder"));
	await expect(replaceFile(join(directory, "folder"), "text")).rejects.toMatchObject({ code: "EISDIR" });
	expect(await readdir(directory)).toEqual(["folder"]);
});

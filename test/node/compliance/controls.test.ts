/** The controls on a real store, keystore and token file. */
import { EventEmitter, once } from "node:events";
import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import type { ControlService } from "#node/api/compliance/controls.ts";
import { CheckWatch } from "#node/audit/checkWatch.ts";
import { type Controls, startControls } from "#node/compliance/controls/controls.ts";
import { LogReader } from "#node/compliance/controls/logReader.ts";
import type { ControlParts } from "#node/compliance/controls/parts.ts";
import { observeStorage } from "#node/compliance/controls/storage.ts";
import { createKeystore, KEYSTORE_FILE } from "#node/keystore/keystore.ts";
import { openTokenStore } from "#node/rpc/tokens.ts";
import { openStore } from "#node/store/index.ts";
import { LAWS } from "#src/audit/declarations/laws.ts";
import type { EntryType, NewEntry } from "#src/audit/entry.ts";
import type { Scope } from "#src/compliance/assessment.ts";
import { assess } from "../../src/compliance/assessEntries.ts";
import { HASH, job } from "../../src/compliance/keptLog.ts";

const HOUR_MS = 3_600_000;
const { signal } = new AbortController();
const call = { caller: { tokenId: "t", tokenName: "olga", role: "privacy_officer" }, signal } as const;
const attestation = { attestation: "CCPA-11-a", role: "privacy lead", documentSha256: HASH };
const log = { warn: vi.fn() };
const told = new EventEmitter();
let parts: ControlParts;
let controls: Controls;
let office: ControlService;

async function start(pauseMs = HOUR_MS): Promise<void> {
	await controls?.stop();
	controls = startControls(parts, pauseMs);
	office = await controls.office();
}

beforeEach(async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-controls-"));
	const { storeKey } = await createKeystore({
		directory,
		passphrase: "p",
		cost: WEAK_PASSPHRASE_COST_FOR_TESTS,
	});
	const store = await openStore({ directory: join(directory, "store"), key: storeKey });
	parts = {
		directory,
		store,
		tokens: await openTokenStore({ directory, clock: { nowMs: Date.now }, audit: store.audit }),
		datasets: { list: async () => [], get: () => undefined, requireUnchanged: async () => {} },
		audits: { auditNew: vi.fn(async () => {}) },
		watch: new CheckWatch(log),
		network: () => undefined,
		runningJobs: () => 0,
		publish: vi.fn(({ data }) => told.emit(`${data.control} ${data.state}`, data)),
	};
	await start();
});

afterEach(async () => {
	vi.useRealTimers();
	await controls.stop();
	await parts.store.close();
	await rm(parts.directory, { recursive: true });
	expect(log.warn).not.toHaveBeenCalled();
});

const run = (id: string) => Promise.all(job(id).map((entry) => parts.store.audit.append<EntryType>(entry)));
const status = (scope: Scope = {}) => office.status({ laws: [...LAWS], ...scope }, call);

async function checkNamed(check: string) {
	const all = (await status()).laws.flatMap(({ controls }) => controls).flatMap(({ checks }) => checks);
	return all.find(({ id }) => id === check);
}

it("observes the real keystore, modes and primitives", async () => {
	await run("j1");
	expect((await checkNamed("storage.passphrase"))?.finding).toMatch(/^The node derives.*only 256 KiB/);
	for (const check of ["storage.permissions", "storage.sealed", "cryptography.known_answers"])
		expect(await checkNamed(check)).toMatchObject({ outcome: "passed" });
	await chmod(join(parts.directory, "admin.token"), 0o640);
	expect((await checkNamed("storage.permissions"))?.finding).toMatch(
		/^The node grants other users.*admin\.token/,
	);
	await writeFile(join(parts.directory, "store/index/999999.ldb"), "..a stored text..");
	expect((await observeStorage(parts.directory, ["a stored text"])).inClear).toEqual(["index/999999.ldb"]);
});

it("writes and tells nothing while nothing changes, also after a restart, until a day has passed", async () => {
	await run("j1");
	await status();
	const { journal, audit } = parts.store;
	const [records, from] = [journal.lastSequence, audit.size];
	vi.mocked(parts.publish).mockClear();
	await start();
	await status();
	expect(journal.lastSequence).toBe(records);
	vi.setSystemTime(Date.now() + 25 * HOUR_MS);
	await status();
	const types = (await audit.latest(9, { from })).map(({ type }) => type);
	expect(types.sort()).toEqual(["observed.cryptography", "observed.storage", "observed.tokens"]);
	expect(parts.publish).not.toHaveBeenCalled();
});

it("tells unasked when a job, or an expiry on an idle node, changes a control", async () => {
	await start(1);
	await Promise.all([once(told, "CCPA-11 attestation_missing"), run("j1")]);
	vi.setSystemTime(Date.now());
	await office.attest({ ...attestation, expiresAt: new Date(Date.now() + 200).toISOString() }, call);
	vi.useRealTimers();
	expect(await once(told, "CCPA-11 attestation_missing")).toMatchObject([{ before: "checks_passed" }]);
});

it("says what anybody computes from the same entries", async () => {
	await run("j1");
	await office.attest(attestation, call);
	for (const scope of [{}, { job: "j1" }, { from: "2020-01-01T00:00:00Z" }]) {
		const said = await status(scope);
		const entries = await Array.fromAsync(parts.store.audit.entries({ to: said.logSize }));
		expect(said).toEqual(assess(entries, { laws: LAWS, scope, integrity: { verified: true } }));
	}
});

it("keeps a record for each law of every job that has ended, as it stood then", async () => {
	const { filed } = await office.attest(attestation, call);
	await Promise.all([run("j1"), run("j2")]);
	await office.withdraw(attestation, call);
	const first = await office.records({ kind: "compliance", job: "j2", limit: 2 });
	expect(first.records[0]).toMatchObject({
		regulation: "ccpa",
		status: "check_failed",
		details: { controls: { "CCPA-11": "checks_passed", "CCPA-05": "check_failed" } },
		complianceOfficer: "olga",
		expiresAt: filed?.expiresAt,
	});
	const rest = await office.records({ kind: "compliance", job: "j2", limit: 2, after: first.next });
	expect(rest).toEqual({ records: [expect.objectContaining({ id: "j2/hipaa", complianceOfficer: null })] });
});

it("refuses names that the log does not have, and declarations that say nothing", async () => {
	await Promise.all([run("j1"), run("j2")]);
	for (const scope of [{ job: "j" }, { job: "k" }, { account: "k" }, { federation: "k" }])
		await expect(status(scope)).rejects.toMatchObject({ code: "compliance.scope_not_found" });
	const [early, late] = ["2020-01-01T00:00:00Z", "2021-01-01T00:00:00Z"];
	await expect(status({ from: late, to: early })).rejects.toThrow(/before it begins/);
	await expect(office.withdraw(attestation, call)).rejects.toThrow(/nothing to withdraw/);
	await expect(office.review({ through: 1e6, documentSha256: HASH }, call)).rejects.toThrow(/no entry/);
	const terms = { member: "Z", country: "DE", documentSha256: HASH, validFrom: early, expiresAt: late };
	await expect(office.agreement(terms, call)).rejects.toThrow(/no member Z/);
	await expect(office.agreement({ ...terms, expiresAt: early }, call)).rejects.toThrow(/before it begins/);
});

it.each([
	["policy", /do not give its root/],
	["nobody", /cannot be read/],
])("does not vouch for a log in which a person became %s", async (edit, problem) => {
	await run("j1");
	const { audit } = parts.store;
	async function* leaves() {
		for await (const batch of audit.leaves())
			yield batch.map((leaf) => Buffer.from(Buffer.from(leaf).toString().replace("person", edit)));
	}
	const reader = new LogReader({ head: () => audit.head(), leaves }, () => {});
	await reader.catchUp(signal);
	expect(reader.integrity).toEqual({ verified: false, problem: expect.stringMatching(problem) });
});

it("audits the ledger when a job ends, and every ten minutes, although other jobs run", async () => {
	parts = { ...parts, runningJobs: () => 1 };
	await start();
	await Promise.all(
		job("j1")
			.filter(({ type }) => type !== "job.ended")
			.map((entry) => parts.store.audit.append<EntryType>(entry)),
	);
	const nowMs = performance.now();
	const audits = async (minutes: number) => {
		const now = vi.spyOn(performance, "now").mockReturnValue(nowMs + minutes * 60_000);
		await status();
		now.mockRestore();
		return vi.mocked(parts.audits.auditNew).mock.calls.length;
	};
	expect([await audits(9), await audits(10), await audits(11)]).toEqual([0, 1, 1]);
	await run("j2");
	expect(await audits(11)).toBe(2);
});

it("tells of an observation that cannot run, and makes the others", async () => {
	const watch = new CheckWatch({ warn() {} });
	parts = { ...parts, watch };
	await start();
	await run("j1");
	await rm(join(parts.directory, KEYSTORE_FILE));
	expect(await checkNamed("cryptography.known_answers")).toMatchObject({ outcome: "passed" });
	expect(watch.list().filter(({ state }) => state !== "ok")).toMatchObject([
		{ name: "storage", state: "failed" },
	]);
});

it("continues from a snapshot after a restart, and says what the whole log says", {
	tags: "slow",
}, async () => {
	const { audit } = parts.store;
	const append = (entries: readonly NewEntry[]) =>
		Promise.all(entries.map((entry) => audit.append<EntryType>(entry)));
	const [begun, rest] = [job("j2").slice(0, -3), job("j2").slice(-3)];
	const call = { method: "job.list", role: "auditor", tokenId: "t", calls: 1 } as const;
	await run("j1");
	await append([...begun, ...Array(2048).fill({ type: "rpc.called", facts: call })]);
	const { logSize } = await status();
	await append([...rest, ...job("j3")]);

	const leaves = vi.spyOn(audit, "leaves");
	await start();
	const said = await status();
	expect(Math.min(...leaves.mock.calls.map(([from = 0]) => from))).toBeGreaterThan(logSize - 512);
	const entries = await Array.fromAsync(audit.entries({ to: said.logSize }));
	expect(said).toEqual(assess(entries, { laws: LAWS, scope: {}, integrity: { verified: true } }));
});

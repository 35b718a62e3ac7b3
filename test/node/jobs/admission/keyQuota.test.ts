import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { KeyQuota, keysPerYearOf } from "#node/jobs/admission/keyQuota.ts";
import { openStore, type Store } from "#node/store/index.ts";

let directory: string;
let store: Store;
let quota: KeyQuota;

async function open(): Promise<void> {
	store = await openStore({ directory, key: new Uint8Array(32) });
	// Both names of the registry share one account.
	const ledger = { account: (name: string) => ({ id: name.replace("-renamed", "") }) } as never;
	quota = new KeyQuota({
		store,
		budgets: { ledger },
		policy: { keysQueriedPerYear: 100, exactResultsPerYear: 100 },
	});
}

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-quota-"));
	await open();
});
afterEach(async () => {
	vi.useRealTimers();
	await store.close();
	await rm(directory, { recursive: true });
});

it("counts the keys that a restored node may have answered, once for each job and for a year", async () => {
	await (await run("begun")).ask(list(10));
	const missed = (jobId: string, dataset: string, keys: number, ageDays = 0) => ({
		...{ jobId, dataset, keys },
		countedMs: Date.now() - ageDays * 86_400_000,
	});
	const former = {
		withMissedKeys: () => [
			missed("begun", "registry", 30),
			missed("later", "registry", 60, 364),
			missed("old", "registry", 500, 366),
			missed("elsewhere", "other", 500),
		],
	};
	const ledger = { account: () => undefined, isUnattributed: () => false };
	quota = new KeyQuota({ store, budgets: { ledger }, policy: { exactResultsPerYear: 1 }, former });
	expect(await quota.keysThisYear("registry")).toBe(90);
});

const jobOf = (jobId: string, set = "registry") => ({ jobId, spec: { data: { set } } });
const list = (keys: number, id = "list") => ({ id, keys, maximumKeys: keys });

async function run(jobId: string, set?: string) {
	const halted = Promise.withResolvers<string>();
	const meter = await quota.meter(jobOf(jobId, set), halted.resolve);
	/** Resolves with "answered", or with the reason for the halt. */
	const ask = (queried: ReturnType<typeof list>) =>
		Promise.race([meter.count(queried).then(() => "answered"), halted.promise]);
	return { meter, ask };
}

it("answers up to the quota, and halts at the next key under any name of the dataset", async () => {
	expect(await (await run("a")).ask(list(100))).toBe("answered");
	expect(await (await run("b", "other")).ask(list(100))).toBe("answered");
	expect(await (await run("c", "registry-renamed")).ask(list(1))).toContain(
		"policy.keysQueriedPerYear allows 100",
	);
	expect(await quota.keysThisYear("registry")).toBe(100);
});

it("gives the last keys to one of two concurrent jobs", async () => {
	const jobs = [await run("a"), await run("b")];
	const outcomes = await Promise.all(jobs.map(({ ask }) => ask(list(60))));
	expect(outcomes).toEqual(["answered", expect.stringContaining("querying 60 keys")]);
});

it("counts a resumed list once and a new list again after a restart, for 365 days", async () => {
	await (await run("a")).ask(list(60));
	await store.close();
	await open();
	const { ask } = await run("a");
	expect(await ask(list(60))).toBe("answered");
	expect(await ask(list(60, "another"))).toContain("answered 60 within a year");
	vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 364 * 86_400_000 });
	expect(await quota.keysThisYear("registry")).toBe(60);
	vi.setSystemTime(Date.now() + 2 * 86_400_000);
	expect(await quota.keysThisYear("registry")).toBe(0);
});

it("answers beyond the quota only as many keys as a person approved", async () => {
	await quota.approve(jobOf("a"), 500);
	const { meter, ask } = await run("a");
	expect(await ask(list(500))).toBe("answered");
	expect(await ask({ id: "second", keys: 10, maximumKeys: 20 })).toContain("between 10 and 20 keys");
	expect(meter.agree()).toBe(true);
	await meter.count(list(20, "second"));
	const refused = expect(meter.count(list(1, "third"))).rejects.toMatchObject({ code: "job.stopped" });
	await vi.waitUntil(() => meter.isHalted);
	await meter.stop();
	await refused;
	await meter.stop();
	expect(await store.audit.latest(5, { types: ["job.keys_queried"] })).toMatchObject([
		{ job: "a", dataset: "registry", facts: { keys: 520, keysThisYear: 520 } },
	]);
});

it("follows the limit on exact results unless the policy states a quota", () => {
	expect(keysPerYearOf({ exactResultsPerYear: 100 })).toBe(2_000_000);
	// Fewer than the 100,000 numbers of five digits.
	expect(keysPerYearOf({ exactResultsPerYear: 3 })).toBe(60_000);
	expect(keysPerYearOf({ exactResultsPerYear: 100, keysQueriedPerYear: 0 })).toBe(0);
});

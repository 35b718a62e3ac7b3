import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { recordPage } from "#node/api/compliance/controls.ts";
import { pageOfRecords } from "#node/compliance/controls/recordPages.ts";
import { openStore, type Store } from "#node/store/index.ts";

it("lists the jobs that a restored node missed among the stored ones, page by page", async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-records-"));
	const store = await openStore({ directory, key: new Uint8Array(32) });
	onTestFinished(async () => {
		await store.close();
		await rm(directory, { recursive: true });
	});
	const { audit } = store;
	const stored = new Map([
		["b", { id: "b", status: "completed" }],
		["c", { id: "c", status: "failed", technique: "psi" }],
	]);
	const jobs = {
		keys: (prefix: string) => [...stored.keys()].filter((id) => id.startsWith(prefix)),
		get: async (id: string) => stored.get(id),
	};
	const withJobs = { audit, jobs, collection: store.collection.bind(store) } as unknown as Store;
	const page = async (asked: object) =>
		recordPage.parse(await pageOfRecords(withJobs, { kind: "jobs", limit: 2, ...asked }));

	await audit.append({
		type: "backup.restored",
		facts: { takenAt: "2030-01-01T00:00:00Z", formerPeer: "p" },
	});
	const facts = { name: "fit", reportedBy: "q", chargeIds: ["1"], exact: false, keysQueried: 0 };
	for (const job of ["c", "a"])
		await audit.append({ type: "backup.job_missed", job, dataset: "wards", facts });

	const missed = { status: "missed", name: "fit", caveat: expect.stringContaining("whole cost") };
	expect(await page({})).toMatchObject({ records: [{ id: "a", ...missed }, stored.get("b")], next: "b" });
	expect((await page({ after: "b" })).records).toMatchObject([{ id: "c", technique: "psi", ...missed }]);
	expect(await page({ job: "b" })).toEqual({ records: [stored.get("b")] });
});

it("shows a tuning run as running until its outcome is due", async () => {
	const outcome = { state: "done", chosen: { index: 2 } };
	async function parametersShown(hiddenUntil: string) {
		const execution = {
			id: "tuning-1/train",
			mechanism: "repeat_and_select",
			parameters: { outcome, hiddenUntil },
		};
		const mechanismExecutions = { keys: () => [execution.id], get: async () => execution };
		const store = { mechanismExecutions, collection() {} } as unknown as Store;
		return (await pageOfRecords(store, { kind: "executions", limit: 1 })).records[0]?.parameters;
	}

	const [future, past] = ["2999-01-01T00:00:00.000Z", "2000-01-01T00:00:00.000Z"];
	expect(await parametersShown(future)).toEqual({ outcome: { state: "running", toldAt: future } });
	expect(await parametersShown(past)).toMatchObject({ outcome });
});

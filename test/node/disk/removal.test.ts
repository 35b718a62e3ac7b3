/** The removal of jobs' data from a real store, with jobs that exist only as records. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { encodeCanonical, fromHex } from "#crypto/encoding/cbor.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import type { JobState, JobSummary } from "#node/api/jobs/jobs.ts";
import { defineRecordKind, subkindOf } from "#node/api/restoreRules.ts";
import { SiteCurves } from "#node/curves/siteCurves.ts";
import { Disk } from "#node/disk/disk.ts";
import { keepFormerJobs } from "#node/jobs/formerJobs.ts";
import { Models, type ModelsOptions } from "#node/models/models.ts";
import { COLLECTIONS } from "#node/store/collection.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { bundleOf } from "#node/trainers/bundle.ts";
import { BundleVersions } from "#node/trainers/bundleVersions.ts";

const GOSSIP = defineRecordKind("gossip", "discard");
const CONTEXT = { caller: { tokenId: "1", tokenName: "admin", role: "admin" } } as const;
const ENDED = "2026-01-01T00:00:00.000Z";
const [A, B] = ["a".repeat(32), "b".repeat(32)];

const FORMER_JOB = {
	self: "former",
	summary: {
		id: B,
		name: "job",
		technique: "t",
		state: "completed",
		decision: "accepted",
		proposer: signingKeyFromSeed(new Uint8Array(32)).peer,
		createdAt: ENDED,
		round: 1,
		rounds: 1,
	},
	detail: { name: "job" },
	mayHaveExactResult: false,
	hasExactResult: false,
} as never;

let directory: string;
let store: Store;
let disk: Disk;
let jobs: JobSummary[];
let removedCurves: string[];

async function open(): Promise<void> {
	store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
	disk = new Disk({
		directory,
		store,
		models: new Models({ store } as unknown as ModelsOptions).stored,
		jobs: {
			runtimeOf: async () => undefined,
			isSetAside: () => false,
			findDelayedMembers: async () => new Map(),
			status: () => expect.unreachable(),
		},
		curves: {
			remove(jobId) {
				removedCurves.push(jobId);
				return new SiteCurves(store, console).remove(jobId);
			},
		},
		listJobs: async () => jobs,
		schedules: async () => [],
	});
}

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-disk-"));
	[jobs, removedCurves] = [[], []];
	await open();
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

/** Adds a job whose records name blobs with these texts, and returns their hashes. */
async function addJob(id: string, state: JobState, ...texts: string[]): Promise<string[]> {
	jobs.push({ id, name: "job", state } as JobSummary);
	const facts = { privacyParameters: {}, dataSet: {}, modelConfig: {} };
	await store.jobs.put(id, {
		...facts,
		id,
		name: "job",
		technique: "t",
		status: state,
		createdBy: "",
		createdAt: ENDED,
	});
	return Array.fromAsync(texts, async (text) => {
		const hash = await store.blobs.put(Buffer.from(text));
		await store.journal.append(subkindOf(GOSSIP, id), encodeCanonical({ state: fromHex(hash) }));
		return hash;
	});
}

const free = (...ids: string[]) => disk.free({ jobs: ids, dryRun: false }, CONTEXT);
const stored = async () => [...(await store.blobs.sizes()).keys()].sort();

it("keeps a shared blob until its last job is removed, and any blob of no job", async () => {
	const other = await store.blobs.put(Buffer.from("a trainer's code"));
	const [shared] = await addJob(A, "completed", "shared", "own");
	await addJob(B, "failed", "shared");

	await free(A);
	expect(await stored()).toEqual([other, shared].sort());
	await free(B);
	expect(await stored()).toEqual([other]);
});

it.each<[string, () => Promise<unknown>]>([
	[
		"approved code",
		async () => {
			const versions = await BundleVersions.open(store);
			const bundle = bundleOf([{ path: "train.py", text: "print(1)" }]);
			await versions.approve(versions.keep("trainer", bundle, "member").id, CONTEXT.caller);
		},
	],
	["a former job's details", () => keepFormerJobs(store, [FORMER_JOB], new Map())],
	[
		"a running job's initial state",
		async () => {
			await addJob(B, "running");
			await store.blobs.hold(`start of ${B}`, [await store.blobs.put(Buffer.from("initial"))]);
		},
	],
])("keeps %s, even if a removed job's record holds the hash", async (_, keep) => {
	await keep();
	const [hash] = await stored();
	await addJob(A, "completed", "own");
	await store.journal.append(subkindOf(GOSSIP, A), encodeCanonical({ value: fromHex(hash!) }));

	await free(A);
	expect(await stored()).toEqual([hash]);
});

it("removes a job's best model and curves, and leaves another's", async () => {
	const collection = (name: string) => store.collection<object>(COLLECTIONS.get(name) as never);
	const states: string[] = [];
	for (const jobId of [A, B]) {
		await addJob(jobId, "completed");
		const state = await store.blobs.put(Buffer.from(`the state of ${jobId}`));
		const metrics = { participants: 3, parameterCount: 1, canonicalHash: state, resultHash: state };
		const best = {
			id: "best",
			jobId,
			round: 1,
			parametersHash: state,
			architecture: {},
			metrics,
			createdAt: ENDED,
		};
		await collection("best-models").put(jobId, { of: state, best });
		await collection("curve-jobs").put(jobId, { updatedAtMs: 0, plannedRounds: 1 });
		await collection("curve-rounds").put(`${jobId}/end`, {});
		states.push(state);
	}

	await free(A);
	const keys = (name: string) => Array.fromAsync(collection(name).keys());
	expect(await stored()).toEqual([states[1]]);
	expect(await Array.fromAsync(["best-models", "curve-jobs", "curve-rounds"], keys)).toEqual([
		[B],
		[B],
		[`${B}/end`],
	]);
});

it("removes nothing if one of the jobs has not ended, or does not exist", async () => {
	await addJob(A, "completed", "one");
	await addJob(B, "waiting", "two");
	await expect(free(A, B)).rejects.toMatchObject({ code: "job.in_use" });
	await expect(free(A, "cccc")).rejects.toMatchObject({ code: "job.not_found" });
	expect([(await stored()).length, store.audit.size]).toEqual([2, 0]);
});

it("selects by age, to the millisecond", async () => {
	await addJob(A, "aborted", "one");
	await addJob(B, "running", "two");
	const before = async (endedBefore: string) =>
		(await disk.free({ endedBefore, dryRun: true }, CONTEXT)).jobs;
	expect(await before(ENDED)).toEqual([]);
	expect(await before("2026-01-01T00:00:00.001Z")).toMatchObject([{ id: A }]);
});

it("spares a blob that a running job has just stored again, before its record", async () => {
	const hashes = await addJob(A, "completed", "same");
	await addJob(B, "running");
	await store.blobs.put(Buffer.from("same"));
	expect(await free(A)).toMatchObject({ sizeBytes: 0 });
	expect(await stored()).toEqual(hashes);

	jobs[1]!.state = "aborted";
	await disk.finishInterrupted();
	expect(await stored()).toEqual([]);
});

it("finishes an interrupted removal at the next start, with one audit entry", async () => {
	await addJob(A, "completed", "one", "two");
	const remove = store.blobs.delete.bind(store.blobs);
	vi.spyOn(store.blobs, "delete").mockImplementationOnce(remove).mockRejectedValue(new Error("crash"));
	await expect(free(A)).rejects.toThrow("crash");
	expect([(await stored()).length, removedCurves]).toEqual([1, []]);

	await store.close();
	await open();
	await disk.finishInterrupted();
	expect([await stored(), removedCurves]).toEqual([[], [A]]);
	expect(await free(A)).toMatchObject({ jobs: [], kept: [{ id: A }] });
	expect(await store.audit.latest(9, { job: A })).toMatchObject([
		{ type: "job.data_removed", job: A, actor: "admin" },
	]);
});

it("finds the blobs of a job that came after the last look", async () => {
	await addJob(A, "completed", "one");
	await disk.show({ jobs: 1 });
	await addJob(B, "completed", "a longer one");
	expect(await disk.show({ jobs: 1 })).toMatchObject({ jobsWithData: 2, jobs: [{ id: B }] });
});

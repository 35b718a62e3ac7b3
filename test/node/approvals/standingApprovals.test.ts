/** Standing approvals over a real audit log. The tests play admission's part. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { approvalRequest } from "#node/api/jobs/approvals.ts";
import { Approvals } from "#node/approvals/approvalService.ts";
import { StandingApprovals } from "#node/approvals/standingApprovals.ts";
import type { Claim } from "#node/jobs/admission/standing.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { NO_SHARE } from "#src/audit/approvalBook.ts";
import { jobOf, schemaOf } from "../../src/techniques/study/trial/trying.ts";
import { charter, keys } from "../jobs/judging.ts";

const description = schemaOf({ died: [0, 1], age: [20, 90], income: [0, 9] });
const study = (formula: string) => ({
	...jobOf(description, { analyses: [{ kind: "glm", formula }] }),
	description: "Statins: a fit",
});
const [self, them, other] = keys.map(({ peer }) => peer) as [string, string, string];
const members = charter().members.map((one) => ({
	...one,
	organization: one.peer === them ? "Lab" : one.peer,
}));
const context = { caller: { tokenId: "1", tokenName: "ann", role: "privacy_officer" } } as never;
const END_MS = Date.parse("2101-01-01T00:00:00Z");

let directory: string;
let store: Store;
let approvals: StandingApprovals;
let service: Approvals;
let world: { wallMs: number; trustedMs: number; addedAt: string; aborted: string[] };

async function start(): Promise<void> {
	const get = () => ({ name: "t", path: "t.csv", description, addedAt: world.addedAt });
	const datasets = { get, require: get, list: () => [] } as never;
	const budgets = { time: world } as never;
	approvals = await StandingApprovals.open({ self, audit: store.audit, datasets, budgets });
	service = new Approvals({
		self,
		approvals,
		datasets,
		policy: { techniques: ["study", "query"], autoApproveJobs: false },
		federation: { chain: { federationId: "f", head: { members } }, organizations: () => new Map() } as never,
		jobs: {
			list: async () => [],
			show: async ({ job }: { job: string }) => ({
				spec: study("died ~ age"),
				decision: "accepted",
				proposer: job === "of a former member" ? "gone" : them,
				singleOrganization: job === "local",
			}),
			reconsider: async () => {},
			abort: async ({ job }: { job: string }) => world.aborted.push(job),
		} as never,
	});
}

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-approvals-"));
	store = await openStore({ directory, key: new Uint8Array(32) });
	world = { wallMs: Date.now(), trustedMs: 0, addedAt: "first", aborted: [] };
	await start();
});

afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

async function grant(terms: object = {}): Promise<string> {
	const usual = {
		purpose: "Statins",
		members: ["Lab"],
		dataset: "t",
		columns: ["DIED", "age"],
		techniques: ["study"],
	};
	const request = approvalRequest.parse({
		...usual,
		epsilon: 0.3,
		exactAnalyses: 2,
		until: "2100-12-31",
		...terms,
	});
	return (await service.grant(request, context)).id;
}

function claim(
	jobId: string,
	share: Partial<Claim["share"]> = { exactAnalyses: 1 },
	more: Partial<Claim> = {},
): Claim {
	const usual = { spec: study("died ~ age"), federationId: "f", submitter: them, isFromMember: true };
	return { jobId, ...usual, share: { ...NO_SHARE, ...share }, ...more };
}

async function decide({ jobId: job }: Claim, facts: object): Promise<void> {
	const entry = {
		type: "job.accepted",
		job,
		facts: { specificationHash: "0".repeat(64), by: "policy", ...facts },
	} as const;
	approvals.noteDecision(entry);
	await store.audit.append(entry);
}

/** @returns whether an approval covered the job */
async function admit(job: Claim): Promise<boolean> {
	const standingApproval = approvals.covering(job);
	if (standingApproval !== undefined) await decide(job, { standingApproval });
	return standingApproval !== undefined;
}

const used = () => service.list()[0]!.used;

describe("a draft from a finished job", () => {
	it("has the terms that cover one more such job", async () => {
		const { share, ...terms } = (await service.choices({ job: "done" })).draft!;
		expect(terms).toMatchObject({ purpose: "Statins", members: [them], columns: ["died", "age"] });

		await grant({ ...terms, exactAnalyses: share.exactAnalyses });
		expect([await admit(claim("a")), await admit(claim("b"))]).toEqual([true, false]);
	});

	it("leaves out a submitter that has left", async () => {
		expect((await service.choices({ job: "of a former member" })).draft?.members).toEqual([]);
	});

	it("is refused for a job of one organization", async () => {
		await expect(service.choices({ job: "local" })).rejects.toMatchObject({ code: "approval.invalid" });
	});
});

describe("a grant", () => {
	it("binds peer IDs and the schema's column names", async () => {
		await grant();
		expect(service.list()).toMatchObject([
			{ members: [{ peer: them }], columns: ["died", "age"], grantedBy: "ann" },
		]);
	});

	it.each([
		[{ epsilon: 0, exactAnalyses: 0 }, "total epsilon"],
		[{ until: "2020-01-01" }, "has already passed"],
		[{ members: ["Nobody"] }, "not a member"],
		[{ columns: ["height"] }, 'no column "height"'],
		[{ techniques: ["psi"] }, "policy does not allow"],
	])("is refused with %j", async (terms, message) => {
		await expect(grant(terms)).rejects.toMatchObject({
			code: "approval.invalid",
			message: expect.stringContaining(message),
		});
		expect(service.list()).toEqual([]);
	});
});

it.each<[string, Claim]>([
	[
		"does not state that purpose",
		claim("a", undefined, { spec: { ...study("died ~ age"), description: "Marketing" } }),
	],
	["not one of the approved members", claim("a", undefined, { federationId: "another" })],
	["not one of the approved members", claim("a", undefined, { isFromMember: false })],
	["not one of the approved members", claim("a", undefined, { submitter: other })],
	["also reads income", claim("a", undefined, { spec: study("died ~ age + income") })],
	["needs 3 exact analyses, and the approval has 2 left", claim("a", { exactAnalyses: 3 })],
	["needs epsilon 0.31", claim("a", { epsilon: 0.31 })],
	["needs delta 0.001", claim("a", { epsilon: 0.1, delta: 0.001 })],
])("does not cover a job, and says: %s", async (why, job) => {
	await grant();
	expect(await admit(job)).toBe(false);
	expect(approvals.explain(job)).toEqual([expect.stringContaining(why)]);
});

it("covers neither another technique nor another dataset", async () => {
	await grant({ techniques: ["query"] });
	expect(approvals.explain(claim("a"))).toEqual([expect.stringContaining("technique study is not approved")]);

	await grant();
	const spec = study("died ~ age");
	expect(await admit(claim("a", undefined, { spec: { ...spec, data: { ...spec.data, set: "u" } } }))).toBe(
		false,
	);
});

describe("the count", () => {
	it("admits jobs up to the limit exactly, also before their entries are durable", async () => {
		await grant();
		const jobs = [0.1, 0.2, 1e-9].map((epsilon, at) => claim(String(at), { epsilon }));
		expect(await Promise.all(jobs.map(admit))).toEqual([true, true, false]);
	});

	it("survives a restart, and counts a job that is decided again once", async () => {
		await grant();
		await admit(claim("a", { exactAnalyses: 2 }));
		await start();
		expect(await admit(claim("b"))).toBe(false);
		expect(await admit(claim("a", { exactAnalyses: 2 }))).toBe(true);

		await decide(claim("a"), { by: "person" });
		await start();
		expect(used()).toEqual(NO_SHARE);
	});

	it("returns only the share of a job that never started, which then cannot start", async () => {
		await grant();
		for (const job of ["started", "unstarted"]) await admit(claim(job));
		await approvals.settle(claim("started"), true);
		await approvals.settle(claim("unstarted"), false);

		await start();
		expect(used().exactAnalyses).toBe(1);
		expect(approvals.unsettled()).toEqual([]);
		expect(await approvals.refusalOf(claim("unstarted"))).toMatchObject({ code: "policy.approval_ended" });
	});
});

describe("an approval ends", () => {
	it("after its last day, even if the clock is set back, and lets only begun jobs finish", async () => {
		await grant();
		world.wallMs = END_MS - 1;
		expect([await admit(claim("begun")), await admit(claim("late"))]).toEqual([true, true]);
		const facts = { use: "job", columns: [], recordsAtMost: 1 } as const;
		await store.audit.append({ type: "data.used", job: "begun", facts: { ...facts, columns: [] } });

		world.wallMs = END_MS;
		expect(await admit(claim("next", { epsilon: 0.1 }))).toBe(false);
		Object.assign(world, { wallMs: END_MS - 1, trustedMs: END_MS });
		expect(service.list()[0]!.state).toBe("expired");
		expect(await approvals.refusalOf(claim("begun"))).toBeUndefined();
		expect(await approvals.refusalOf(claim("late"))).toBeDefined();
	});

	it("at once when it is revoked, with its unfinished jobs", async () => {
		const approval = await grant();
		for (const job of ["done", "open"]) await admit(claim(job));
		await approvals.settle(claim("done"), true);

		const revoked = service.revoke({ approval }, context);
		expect(await admit(claim("next", { epsilon: 0.1 }))).toBe(false);
		expect(await revoked).toMatchObject({ state: "revoked", revokedBy: "ann" });
		expect(world.aborted).toEqual(["open"]);

		await start();
		expect(await approvals.refusalOf(claim("open"))).toBeDefined();
		await expect(service.revoke({ approval: "none" }, context)).rejects.toMatchObject({
			code: "approval.not_found",
		});
	});

	it("when another dataset takes the name", async () => {
		await grant();
		world.addedAt = "second";
		expect(await admit(claim("a"))).toBe(false);
		expect(service.list()[0]!.state).toBe("dataset_removed");
	});

	it("with a restore, since its later use is unknown", async () => {
		await grant();
		await store.audit.append({
			type: "backup.restored",
			facts: { takenAt: new Date().toISOString(), formerPeer: self },
		});
		await start();
		expect(await admit(claim("a"))).toBe(false);
		expect(service.list()[0]!.state).toBe("node_restored");
	});
});

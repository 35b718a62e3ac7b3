/** Data directories written by commit 9350ca2f open whole. Their interrupted job, tokens and key keep working. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { JobDetail, KeyStatus } from "../../node/index.ts";
import { expectAnswers, expectRenewal, expectReports, waitFor } from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";

/** Stopped during fast rounds, after 14 of 60. */
const INTERRUPTED = "724965ebd78a0840491d497082f4fcb5";
const NORTH = "north-clinic";
const FOLDER = join(import.meta.dirname, "9350ca2f");
const TEST_MS = 600_000;

const answers: Record<string, Record<string, unknown>> = JSON.parse(
	gunzipSync(readFileSync(join(FOLDER, "answers.json.gz"))).toString(),
);
const slugs = Object.keys(answers);
let organizations: ReleasedOrganizations;

beforeAll(async () => {
	organizations = await ReleasedOrganizations.unpack("9350ca2f");
	await organizations.start();
}, TEST_MS);

afterAll(() => organizations?.end());

describe("each organization alone", { timeout: TEST_MS }, () => {
	it.each(slugs)("%s answers as it did, new fields aside", async (slug) => {
		await expectAnswers(organizations, slug, answers[slug]!);
	});

	it("reports each completed job", async () => {
		expect(await expectReports(organizations, NORTH)).toHaveLength(5);
	});

	it.each([
		["analyst", NORTH],
		["auditor", NORTH],
		["officer", "harbor-hospital"],
	])("keeps the %s's token within its role", async (name, slug) => {
		const token = ["--token-file", organizations.path(slug, `${name}.token`)];
		expect(await organizations.answer(slug, "job ls", token)).toHaveProperty("jobs.length", 6);
		await expect(organizations.answer(slug, "token create other --role admin", token)).rejects.toMatchObject({
			code: "rpc.forbidden",
		});
	});
});

describe("all four together", { timeout: TEST_MS }, () => {
	let before: JobDetail;

	beforeAll(async () => {
		before = await showInterrupted(NORTH);
		const peers = await organizations.registerMoved("visits");
		await organizations.stop();
		await organizations.start(peers);
	}, TEST_MS);

	it("finish the interrupted job with one model", async () => {
		const hashes = new Set<string>();
		for (const slug of slugs) {
			const client = await organizations.client(slug);
			await waitFor(`${slug} to end the job`, async () => {
				const { jobs } = await client.call("job.list", {});
				return jobs.every(({ state }) => ["completed", "failed", "aborted"].includes(state));
			});

			const { state, round, reason } = await showInterrupted(slug);
			expect({ state, round }, reason).toEqual({ state: "completed", round: 60 });
			expect(await organizations.answer(slug, "budget audit")).toMatchObject({ differences: [] });
			const { models } = await client.call("model.list", {});
			hashes.add(models.find(({ job, round }) => job === INTERRUPTED && round === 60)!.hash);
		}

		expect(hashes.size).toBe(1);
		expect((await showInterrupted(NORTH)).history.slice(0, 14)).toEqual(before.history);
	});

	it.each(readdirSync(join(FOLDER, "jobs")))("still plan %s", async (file) => {
		const plan = await organizations.answer(NORTH, `job check ${join(FOLDER, "jobs", file)}`);
		expect(plan).toMatchObject({ problems: [], cost: expect.anything() });
	});

	it("renew their shares of the same key", async () => {
		await expectRenewal(organizations, NORTH, (answers[NORTH]!["keys show"] as KeyStatus).key!);
	});
});

it("opens years later, when the tokens have ended", { timeout: TEST_MS }, async () => {
	await organizations.stop();
	organizations.setDate("2030-01-01");
	await organizations.start();

	const token = ["--token-file", organizations.path(NORTH, "auditor.token")];
	await expect(organizations.answer(NORTH, "job ls", token)).rejects.toThrow(/expired/);
	for (const slug of slugs)
		expect(await organizations.answer(slug, "audit verify")).toMatchObject({ holds: true });
});

async function showInterrupted(slug: string): Promise<JobDetail> {
	return (await organizations.client(slug)).call("job.show", { job: INTERRUPTED });
}

/** Jobs that summed their rounds over cohorts stay readable, although no such job can run again. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { JobDetail } from "../../node/index.ts";
import { expectEndedByUpgrade, expectReports } from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";
import { NORTH, REMOVED } from "./removedJobs.ts";

/** What 0.5.0 answered to `job show`. */
const SHOWN: Record<"training" | "query" | "unfinished", JobDetail> = JSON.parse(
	gunzipSync(readFileSync(join(REMOVED, "cohortTrees.json.gz"))).toString(),
);

let organizations: ReleasedOrganizations;
beforeAll(async () => {
	const archive = join(REMOVED, "cohortTrees.tar.gz");
	organizations = await ReleasedOrganizations.unpackArchive(archive, "2027-01-09T22:00:00Z");
	await organizations.start();
}, 120_000);
afterAll(() => organizations?.end());

it.each(["training", "query"] as const)("shows the finished %s as 0.5.0 did", async (name) => {
	// `term` describes the live protocol, and the answers were recorded before a restart.
	const { term: _, ...lasting } = SHOWN[name];
	expect(await organizations.answer(NORTH, `job show ${lasting.id}`)).toMatchObject(lasting);
});

it("exports the finished training's model, and reports both jobs", async () => {
	const client = await organizations.client(NORTH);
	const job = SHOWN.training.id;
	const { formats } = await client.call("model.show", { job });
	const { files } = await client.call("model.export", { job, format: formats[0]! });
	expect(files.length).toBeGreaterThan(0);
	expect(await expectReports(organizations, NORTH)).toHaveLength(2);
});

it("ends the unfinished training, and keeps its charges and its last model", async () => {
	await expectEndedByUpgrade(organizations, SHOWN.unfinished.id);
});

it("passes both audits", async () => {
	expect(await organizations.answer(NORTH, "budget audit")).toMatchObject({ differences: [], overdrawn: [] });
	expect(await organizations.answer(NORTH, "audit verify")).toMatchObject({ holds: true });
});

it.each(["training", "query"] as const)(
	"refuses the same %s, and accepts it without the key",
	async (name) => {
		const client = await organizations.client(NORTH);
		const { edition: _, ...spec } = SHOWN[name].spec;
		await expect(client.call("job.submit", { spec })).rejects.toMatchObject({
			code: "job.invalid",
			message: expect.stringMatching(/aggregation.cohortSize is no longer supported. Remove the key/),
		});
		await client.call("job.submit", { spec: { ...spec, aggregation: {} } });
	},
);

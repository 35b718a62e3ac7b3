/** A finished job of PSI by oblivious transfer stays readable, although no such job can run again. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { toHex } from "../../crypto/encoding/cbor.ts";
import type { JobDetail } from "../../node/index.ts";
import { checkSignedJob, specificationHash } from "../../src/catalog/specification.ts";
import type { ReleasedOrganizations } from "./organizations.ts";
import { NORTH, openRemovedJobs, REMOVED, TRANSFER_JOB } from "./removedJobs.ts";

/** What 0.5.0 answered to `job show`. */
const SHOWN: JobDetail = JSON.parse(readFileSync(join(REMOVED, "transferJob.json"), "utf8"));

let organizations: ReleasedOrganizations;
beforeAll(async () => {
	organizations = await openRemovedJobs();
}, 120_000);
afterAll(() => organizations?.end());

it("keeps the job's hash", () => {
	expect(toHex(specificationHash(checkSignedJob(SHOWN.spec)))).toBe(
		"dc7419e2d39803cb1042554b04533cf02273e8dfb5692f3026a3eb60c28fd455",
	);
});

it("shows the job, its disclosures and its result as 0.5.0 did", async () => {
	const shown = await organizations.answer(NORTH, `job show ${TRANSFER_JOB}`);
	const file = organizations.path(NORTH, "node/results/common-59f91ae1ffff.csv");
	expect(shown).toMatchObject({ ...SHOWN, answer: { ...SHOWN.answer, file } });
	expect(readFileSync(file, "utf8").trimEnd().split("\n")).toHaveLength(1 + 15);
});

it("passes both audits", async () => {
	expect(await organizations.answer(NORTH, "budget audit")).toMatchObject({ differences: [], overdrawn: [] });
	expect(await organizations.answer(NORTH, "audit verify")).toMatchObject({ holds: true });
});

it("refuses the same job, and names the protocol to use", async () => {
	const client = await organizations.client(NORTH);
	await expect(client.call("job.submit", { spec: SHOWN.spec })).rejects.toMatchObject({
		code: "job.invalid",
		message: expect.stringMatching(/oblivious_transfer is no longer supported.*Use protocol x25519/),
	});
});

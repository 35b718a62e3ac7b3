/** Data directories written by commit 50e6a5ce open whole. Their approvals, tokens and key keep working. */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { KeyStatus, ModelSummary } from "../../node/index.ts";
import {
	expectAnswers,
	expectCompleted,
	expectEndedByUpgrade,
	expectLimitedToken,
	expectOpensLater,
	expectRenewal,
	expectReports,
	readAnswers,
} from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";

/** Stopped after 14 of 60 rounds. */
const INTERRUPTED = "9eed838f8f0cbe4ec9fbce8e80c08694";
const [NORTH, HARBOR] = ["north-clinic", "harbor-hospital"];
const JOBS = join(import.meta.dirname, "50e6a5ce/jobs");
const TEST_MS = 600_000;

const answers = readAnswers("50e6a5ce");
// Eastgate was killed before it had applied round 14, so its last model is that of round 13.
const { models } = answers.eastgate!["model ls"] as { models: ModelSummary[] };
Object.assign(models.find(({ job }) => job === INTERRUPTED)!, {
	id: "9eed838f8f0c-r13",
	round: 13,
	epsilon: 1.4473467699436227,
	hash: "b8c0a3ca9e9e0cf8b9ff33fc5a324e712de4a6bad81a967c6e8ec8920d0795ba",
});

let organizations: ReleasedOrganizations;

beforeAll(async () => {
	organizations = await ReleasedOrganizations.unpack("50e6a5ce");
	await organizations.start();
}, TEST_MS);

afterAll(() => organizations?.end());

describe("each organization alone", { timeout: TEST_MS }, () => {
	it.each(Object.keys(answers))("%s answers as it did, new fields aside", async (slug) => {
		await expectAnswers(organizations, slug, answers[slug]!);
	});

	it("ends the interrupted job, and keeps its charges and its last model", async () => {
		await expectEndedByUpgrade(organizations, INTERRUPTED);
	});

	it("reports each completed job", async () => {
		expect(await expectReports(organizations, NORTH)).toHaveLength(4);
	});

	it.each([
		["analyst", NORTH],
		["officer", HARBOR],
	])("keeps the %s's token within its role", async (name, slug) => {
		await expectLimitedToken(organizations, slug, name, 6);
	});
});

describe("all three together", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		await organizations.registerMoved("admissions");
		await organizations.start(await organizations.stopAndRelocate("visits"));
	}, TEST_MS);

	it.each(["expired-count", "interrupted", "mixed-study", "site-study"])("still plan %s", async (name) => {
		const plan = await organizations.answer(NORTH, `job check ${join(JOBS, `${name}.yaml`)}`);
		expect(plan).toMatchObject({ problems: [], cost: expect.anything() });
	});

	it("run a new job under their standing approvals", async () => {
		const client = await organizations.client(NORTH);
		const spec = {
			name: "ages",
			description: "Readmission project: ages",
			technique: "study",
			data: { set: "visits" },
			privacy: { mechanism: "distributed_gaussian", epsilon: 0.5, unit: "person" },
			analyses: [{ kind: "table_one", columns: ["age"] }],
		};
		const { id } = await client.call("job.submit", { spec });

		await expectCompleted(organizations, NORTH, id);
		expect((await expectCompleted(organizations, HARBOR, id)).decidedBy).toContain("standing approval");
	});

	it("renew their shares of the same key", async () => {
		await expectRenewal(organizations, NORTH, (answers[NORTH]!["keys show"] as KeyStatus).key!);
	});
});

it("opens years later, when the tokens have ended", { timeout: TEST_MS }, async () => {
	await expectOpensLater(organizations, NORTH, "analyst", "2032-01-01");
});

/** Data directories written by release 0.4.0 open whole. Their models and restored member keep working. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { KeyStatus, ModelSummary } from "../../node/index.ts";
import type { CoxFit, StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import predictions from "./d6ae07fd/predictions.json" with { type: "json" };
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

/** Stopped after 12 of 60 rounds, with a checkpoint every 5. */
const INTERRUPTED = "f755cb13eeb4952b60c309da554b0887";
/** Its second analysis waits for the officer of Harbor Hospital. Its first has completed as a part. */
const HELD_STUDY = "506dbc5570a1e17e0a26f8c454518efd";
const LOCAL_MODEL = "ce93abce2f9aa57f35ed741dc2f93082";
/** Eastgate was restored from a backup that is older than this job. */
const MISSED_COUNT = "1dc780dc0c0c63a5cc123e94d9ed70c0";
const [NORTH, HARBOR, RESTORED] = ["north-clinic", "harbor-hospital", "eastgate"];
const JOBS = join(import.meta.dirname, "d6ae07fd/jobs");
const TEST_MS = 600_000;

const answers = readAnswers("d6ae07fd");
// Release 0.4.0 stated 0.86 for this model, and left out the joint measurement that it contains.
const { models } = answers[NORTH]!["model ls"] as { models: ModelSummary[] };
Object.assign(models.find(({ job }) => job === LOCAL_MODEL)!, { epsilon: 1.1510487860558025 });
// The held analysis never ran, so its standing approval gets it back.
const [{ left, used }] = (
	answers[RESTORED]!["approval ls"] as { approvals: [Record<"left" | "used", object>] }
).approvals;
Object.assign(left, { exactAnalyses: 18 });
Object.assign(used, { exactAnalyses: 2 });

let organizations: ReleasedOrganizations;

beforeAll(async () => {
	organizations = await ReleasedOrganizations.unpack("d6ae07fd");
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

	it("keeps the interrupted job's earlier checkpoints", async () => {
		const client = await organizations.client(NORTH);
		const { checkpoints = [] } = await client.call("model.show", { job: INTERRUPTED });
		expect(checkpoints.map(({ round }) => round)).toEqual(expect.arrayContaining([5, 10]));
	});

	it("ends the held study, and still shows the analysis that ran", async () => {
		const client = await organizations.client(HARBOR);
		const held = await client.call("job.show", { job: HELD_STUDY });
		expect(held).toMatchObject({ state: "failed", reason: expect.stringContaining("Submit it again") });
		expect((held.partialAnswer as unknown as StudyAnswer).analyses[0]).toHaveProperty("coefficients");

		await expect(client.call("job.approve", { job: HELD_STUDY })).rejects.toMatchObject({
			code: "job.decided",
		});
		expect(JSON.stringify(await organizations.answer(HARBOR, "inbox"))).not.toContain(HELD_STUDY);
	});

	it("reports each completed job", async () => {
		expect(await expectReports(organizations, NORTH)).toHaveLength(8);
	});

	it("predicts with the stored model as it did", async () => {
		const lines = (await readFile(organizations.path(NORTH, "admissions.csv"), "utf8")).split("\n");
		const rows = lines.slice(1, 6).map((line) => {
			const [age, height, ward, diagnosis, admitted] = line.split(",") as string[];
			return {
				age: Number(age),
				height: Number(height),
				ward: ward!,
				diagnosis: diagnosis!,
				admitted: admitted!,
			};
		});

		const client = await organizations.client(NORTH);
		expect(await client.call("model.predict", { job: LOCAL_MODEL, rows })).toMatchObject({
			...predictions,
			outputs: predictions.outputs.map((row) => row.map((output) => expect.closeTo(output, 6))),
		});
	});

	it("predicts with the fits of its stored studies", async () => {
		const client = await organizations.client(NORTH);
		const { models } = await client.call("model.list", {});
		const fits = models.filter(({ analysis }) => analysis !== undefined);
		expect(fits.map(({ analysis }) => analysis!.kind).sort()).toEqual(["cox", "glm"]);

		const { id, job } = fits.find(({ analysis }) => analysis!.kind === "cox")!;
		const { answer } = await client.call("job.show", { job });
		const [age, smoker] = ((answer as unknown as StudyAnswer).analyses[0] as CoxFit).coefficients;
		expect(await client.call("model.predict", { job: id, rows: [{ age: 60, smoker: "yes" }] })).toMatchObject(
			{
				names: ["relative hazard"],
				outputs: [[expect.closeTo(Math.exp(60 * age!.estimate! + smoker!.estimate!), 9)]],
				warning: expect.stringContaining("baseline hazard"),
			},
		);
	});

	it.each([
		["analyst", NORTH, 11],
		["officer", HARBOR, 10],
	])("keeps the %s's token within its role", async (name, slug, jobCount) => {
		await expectLimitedToken(organizations, slug, name, jobCount);
	});
});

describe("all three together", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		await organizations.start(await organizations.stopAndRelocate("visits"));
	}, TEST_MS);

	it("run a new job with the restored member, which stays charged for the job that it missed", async () => {
		const { id } = (await organizations.answer(NORTH, `job submit ${join(JOBS, "missed-count.yaml")}`)) as {
			id: string;
		};
		const { decidedBy } = await expectCompleted(organizations, RESTORED, id);
		expect(decidedBy).toContain("standing approval b10e8c9999fa");

		expect(await organizations.answer(RESTORED, "budget missed")).toMatchObject({
			jobs: [{ id: MISSED_COUNT, epsilon: 0.5, charged: true }],
		});
		expect(await organizations.answer(RESTORED, "budget audit")).toMatchObject({ differences: [] });
	});

	it.each(["declined-study", "interrupted", "removed"])("still plan %s", async (name) => {
		const plan = await organizations.answer(NORTH, `job check ${join(JOBS, `${name}.yaml`)}`);
		expect(plan).toMatchObject({ problems: [], cost: expect.anything() });
	});

	it("renew their shares of the same key", async () => {
		await expectRenewal(organizations, NORTH, (answers[NORTH]!["keys show"] as KeyStatus).key!);
	});
});

it("opens years later, when the tokens have ended", { timeout: TEST_MS }, async () => {
	await expectOpensLater(organizations, NORTH, "analyst", "2032-01-01");
});

/** The data directories that scripts/record-organizations.ts made with each release from 0.5.0 on keep working. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { JobDetail, KeyStatus } from "../../node/index.ts";
import { keepLasting, type Predictions } from "../../scripts/releases/organizations/answers.ts";
import { RELEASED_COMMITS, UNPACKED_AT } from "./commits.ts";
import {
	expectAnswers,
	expectCompleted,
	expectEndedByUpgrade,
	expectLimitedToken,
	expectOpensLater,
	expectRenewal,
	expectReports,
	readAnswers,
	waitFor,
} from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";

const NORTH = "north-clinic";
const TEST_MS = 600_000;
/** Each release up to 0.4.0 has a test file of its own. */
const COMMITS = RELEASED_COMMITS.slice(RELEASED_COMMITS.indexOf("d6ae07fd") + 1);

it("a recorded answer keeps its numbers and findings, but no prose, folder or timing of the unfinished job", () => {
	const finding = { code: "study.rounded_times", facts: { step: 10 } };
	const warnings = [{ ...finding, message: "A sentence." }];
	const history = [{ round: 1, seconds: 2 }];
	const jobs = [
		{ id: "done", history, path: "/tmp/a/visits.csv", answer: { analyses: [{ warnings }], warnings } },
		{ id: "unfinished", history, reason: "A sentence." },
	];

	expect(keepLasting("job ls", { jobs }, "unfinished")).toEqual({
		jobs: [
			{ id: "done", history, path: "visits.csv", answer: { analyses: [{ warnings: [finding] }] } },
			{ id: "unfinished", history: [{ round: 1 }] },
		],
	});
});

describe.each(COMMITS)("the stores of %s", { timeout: TEST_MS }, (commit) => {
	const answers = readAnswers(commit);
	const listJobs = (slug: string) => (answers[slug]!["job ls"] as { jobs: JobDetail[] }).jobs;
	let organizations: ReleasedOrganizations;
	const interrupted = listJobs(NORTH).find(({ state }) => state === "waiting")!.id;

	beforeAll(async () => {
		organizations = await ReleasedOrganizations.unpack(commit);
		await organizations.start();
	}, TEST_MS);

	afterAll(() => organizations?.end());

	describe("each organization alone", () => {
		it.each(Object.keys(answers))("%s answers as it did, new fields aside", async (slug) => {
			await expectAnswers(organizations, slug, answers[slug]!);
		});

		it("ends the interrupted job, and keeps its charges and its last model", async () => {
			await expectEndedByUpgrade(organizations, interrupted);
		});

		it("reports each completed job", async () => {
			const completed = listJobs(NORTH).filter(({ state }) => state === "completed");
			expect(await expectReports(organizations, NORTH)).toHaveLength(completed.length);
		});

		it("predicts with each stored model as it did", async () => {
			const path = join(import.meta.dirname, commit, "predictions.json");
			const { rows, outputs }: Predictions = JSON.parse(readFileSync(path, "utf8"));
			const client = await organizations.client(NORTH);
			for (const [job, expected] of Object.entries(outputs))
				expect((await client.call("model.predict", { job, rows })).outputs, job).toEqual(
					expected.map((row) => row.map((output) => expect.closeTo(output, 6))),
				);
		});

		it("keeps the analyst's token within its role", async () => {
			await expectLimitedToken(organizations, NORTH, "analyst", listJobs(NORTH).length);
		});
	});

	describe("all three together", () => {
		beforeAll(async () => {
			await organizations.start(await organizations.stopAndRelocate("visits"));
		}, TEST_MS);

		it("train a new model", async () => {
			const client = await organizations.client(NORTH);
			const { spec } = await client.call("job.show", { job: interrupted });
			const { id } = await client.call("job.submit", {
				spec: { ...spec, training: { ...(spec.training as object), rounds: 2 } },
			});
			for (const slug of organizations.slugs) {
				const member = await organizations.client(slug);
				await waitFor(`${slug} to be asked`, async () =>
					(await member.call("job.list", {})).jobs.some((job) => job.id === id),
				);
				await member
					.call("job.approve", { job: id })
					.catch((error) => expect(error.code).toBe("job.decided"));
			}
			for (const slug of organizations.slugs) await expectCompleted(organizations, slug, id);
		});

		it("renew their shares of the same key", async () => {
			await expectRenewal(organizations, NORTH, (answers[NORTH]!["keys show"] as KeyStatus).key!);
		});
	});

	it("open years later, when the tokens have ended", async () => {
		const year = new Date(UNPACKED_AT[commit]).getUTCFullYear() + 5;
		await expectOpensLater(organizations, NORTH, "analyst", `${year}-01-01`);
	});
});

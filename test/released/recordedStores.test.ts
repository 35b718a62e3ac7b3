/** The data directories that scripts/record-organizations.ts made with each release from 0.5.0 on keep working. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { JobDetail, KeyStatus } from "../../node/index.ts";
import {
	keepLasting,
	type Predictions,
	waitForInterrupted,
} from "../../scripts/releases/organizations/answers.ts";
import { RELEASED_COMMITS, UNPACKED_AT } from "./commits.ts";
import {
	expectAnswers,
	expectLimitedToken,
	expectOneModel,
	expectOpensLater,
	expectRenewal,
	expectReports,
	readAnswers,
	waitForRound,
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
	let interrupted: string;

	beforeAll(async () => {
		organizations = await ReleasedOrganizations.unpack(commit);
		await organizations.start();
		for (const slug of organizations.slugs) {
			interrupted = await waitForInterrupted(organizations, slug);
			await waitForRound(
				organizations,
				slug,
				interrupted,
				listJobs(slug).find(({ id }) => id === interrupted)!.round,
			);
		}
	}, TEST_MS);

	afterAll(() => organizations?.end());

	describe("each organization alone", () => {
		it.each(Object.keys(answers))("%s answers as it did, new fields aside", async (slug) => {
			await expectAnswers(organizations, slug, answers[slug]!);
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
		let before: JobDetail;

		beforeAll(async () => {
			before = await (await organizations.client(NORTH)).call("job.show", { job: interrupted });
			await organizations.start(await organizations.stopAndRelocate("visits"));
		}, TEST_MS);

		it("finish the interrupted job with one model", async () => {
			expect(before.round).toBeLessThan(before.rounds);
			await expectOneModel(organizations, NORTH, before);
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

/** Data directories written by commit 9350ca2f open whole. Their tokens and key keep working. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { KeyStatus } from "../../node/index.ts";
import {
	expectAnswers,
	expectEndedByUpgrade,
	expectLimitedToken,
	expectOpensLater,
	expectRenewal,
	expectReports,
	readAnswers,
} from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";

/** Stopped during fast rounds, after 14 of 60. */
const INTERRUPTED = "724965ebd78a0840491d497082f4fcb5";
const NORTH = "north-clinic";
const FOLDER = join(import.meta.dirname, "9350ca2f");
const TEST_MS = 600_000;

const answers = readAnswers("9350ca2f");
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

	it("ends the interrupted job, and keeps its charges and its last model", async () => {
		await expectEndedByUpgrade(organizations, INTERRUPTED);
	});

	it("reports each completed job", async () => {
		expect(await expectReports(organizations, NORTH)).toHaveLength(5);
	});

	it.each([
		["analyst", NORTH],
		["auditor", NORTH],
		["officer", "harbor-hospital"],
	])("keeps the %s's token within its role", async (name, slug) => {
		await expectLimitedToken(organizations, slug, name, 6);
	});
});

describe("all four together", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		const peers = await organizations.registerMoved("visits");
		await organizations.stop();
		await organizations.start(peers);
	}, TEST_MS);

	it.each(readdirSync(join(FOLDER, "jobs")))("still plan %s", async (file) => {
		const plan = await organizations.answer(NORTH, `job check ${join(FOLDER, "jobs", file)}`);
		expect(plan).toMatchObject({ problems: [], cost: expect.anything() });
	});

	it("renew their shares of the same key", async () => {
		await expectRenewal(organizations, NORTH, (answers[NORTH]!["keys show"] as KeyStatus).key!);
	});
});

it("opens years later, when the tokens have ended", { timeout: TEST_MS }, async () => {
	await expectOpensLater(organizations, NORTH, "auditor", "2030-01-01");
});

/** Data directories written by commit 39eec549 open whole. Their threshold key keeps working. */
import { hash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import answers from "./39eec549/answers.json" with { type: "json" };
import { expectAnswers, expectEndedByUpgrade, expectRenewal, expectReports } from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";

/** Stopped in round 5 of 40. */
const INTERRUPTED = "b00f8225b50bfd1cc0f0017733b37179";
const NORTH = "north-clinic";
const SEALED = fileURLToPath(new URL("./39eec549/digits.sealed", import.meta.url));
const SEALED_MODEL_SHA256 = "f5c6848138f03d6a41c5c650b266dfbf600b6288e118ade7a3e89db58dd1e342";
const TEST_MS = 600_000;

const slugs = Object.keys(answers) as (keyof typeof answers)[];
let organizations: ReleasedOrganizations;

beforeAll(async () => {
	organizations = await ReleasedOrganizations.unpack("39eec549");
	await organizations.start();
}, TEST_MS);

afterAll(() => organizations?.end());

it.each(slugs)("%s alone answers as it did, new fields aside", async (slug) => {
	await expectAnswers(organizations, slug, answers[slug]);
});

it("ends the interrupted job, and keeps its charges and its last model", async () => {
	await expectEndedByUpgrade(organizations, INTERRUPTED);
});

it("reports the completed job of each technique", { timeout: TEST_MS }, async () => {
	const reports = await expectReports(organizations, NORTH);
	expect(reports.length).toBeGreaterThan(4);
	for (const { name, html } of reports)
		if (name.includes("vertical"))
			expect(html, name).toMatch(/per record at one organization.*against a blank record/);
});

describe("all four together", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		const peers = await organizations.registerMoved("digits-8x8");
		await organizations.stop();
		await organizations.start(peers);
	}, TEST_MS);

	it("renew their shares of the same key, and decrypt what was encrypted to it", async () => {
		await expectRenewal(organizations, NORTH, answers[NORTH]["keys show"].key);
		const output = organizations.path(NORTH, "opened");
		await organizations.answer(NORTH, `model open ${SEALED} --output ${output}`);
		expect(hash("sha256", await readFile(`${output}/model.onnx`))).toBe(SEALED_MODEL_SHA256);
	});
});

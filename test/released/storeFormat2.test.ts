/** Data directories written by commit 39eec549 open whole. Their interrupted job and their threshold key keep working. */
import { hash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import answers from "./39eec549/answers.json" with { type: "json" };
import { lasting, waitFor } from "./expectations.ts";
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
	for (const [command, answer] of Object.entries(answers[slug]))
		expect(await organizations.answer(slug, command), `althing ${command}`).toMatchObject(lasting(answer));
});

it("reports the completed job of each technique", { timeout: TEST_MS }, async () => {
	const north = await organizations.client(NORTH);
	const completed = (await north.call("job.list", {})).jobs.filter(({ state }) => state === "completed");
	expect(completed.length).toBeGreaterThan(4);
	for (const { id: job, name } of completed) {
		const { base64 } = await north.call("job.report", { job, format: "html" });
		const html = Buffer.from(base64, "base64").toString();
		expect(html, name).toContain("The following was revealed");
		expect(html, name).not.toMatch(/undefined|NaN|\[object/);
		if (name.includes("vertical")) expect(html, name).toMatch(/aligned record, compared with a blank record/);
		await north.call("job.report", { job, format: "csv" });
	}
});

describe("all four together", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		const peers = await organizations.registerMovedDigits();
		await organizations.stop();
		await organizations.start(peers);
	}, TEST_MS);

	it("resume the interrupted job, and their ledgers match their journals", async () => {
		for (const slug of slugs) {
			const client = await organizations.client(slug);
			await waitFor(
				`${slug} to reach round 8`,
				async () => (await client.call("job.show", { job: INTERRUPTED })).round >= 8,
			);
		}
		await (await organizations.client(NORTH)).call("job.abort", { job: INTERRUPTED });
		for (const slug of slugs)
			expect(await organizations.answer(slug, "budget audit")).toMatchObject({ differences: [] });
	});

	it("renew their shares of the same key, and decrypt what was encrypted to it", async () => {
		const north = await organizations.client(NORTH);
		await north.call("keys.refresh", {});
		for (const slug of slugs) {
			const client = await organizations.client(slug);
			await waitFor(`${slug} to have a renewed share`, async () => {
				const { key } = await client.call("keys.show", {});
				return (key?.epoch ?? 0) > 2 && key?.holders.some(({ self, ready }) => self && ready) === true;
			});
			const { key } = await client.call("keys.show", {});
			expect(key?.publicKeys).toEqual(answers[NORTH]["keys show"].key.publicKeys);
		}
		const output = organizations.path(NORTH, "opened");
		await organizations.answer(NORTH, `model open ${SEALED} --output ${output}`);
		expect(hash("sha256", await readFile(`${output}/model.onnx`))).toBe(SEALED_MODEL_SHA256);
	});
});

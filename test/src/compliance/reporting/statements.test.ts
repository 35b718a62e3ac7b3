/** Disclosure statements in compliance reports. */

import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { readFonts } from "#node/workers/pdfFonts.ts";
import { shippedJobs } from "#scripts/disclosureTables.ts";
import { LAWS } from "#src/audit/declarations/laws.ts";
import { encodeEntry, type FactsOf, type NewEntry } from "#src/audit/entry.ts";
import { fullText } from "#src/audit/statedDisclosure.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { type Recipe, recipeIn } from "#src/compliance/reporting/recipe.ts";
import { render } from "#src/compliance/reporting/render.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { shownStatement } from "#src/compliance/reporting/sections/statements.ts";
import { WORDING } from "#src/compliance/wordings.ts";
import { added, logOf, trained } from "./story.ts";

const JOBS = shippedJobs();
const statementOf = (job: string) =>
	stateDisclosure(JOBS.find(({ name }) => name === job)!, {
		self: "a",
		submitter: "b",
		nameOf: () => "<Ward B>",
	});

function proposedWith(job: string, changes: Partial<FactsOf<"job.proposed">>): NewEntry[] {
	return trained(job, "heart").map((entry) =>
		entry.type === "job.proposed" ? { ...entry, facts: { ...entry.facts, ...changes } } : entry,
	);
}

async function fileOf(entries: readonly NewEntry[], order: Partial<ReportOrder>): Promise<Buffer> {
	const reader = new ReportReader({
		software: "althing",
		laws: [...LAWS],
		scope: {},
		format: "html",
		...order,
	});
	for (const entry of logOf([added("heart"), ...entries])) reader.add(encodeEntry(entry));
	return Buffer.from(await render(reader.report({ verified: true }), readFonts));
}

describe("a report of a log without statements", () => {
	const entries = [...trained("first", "heart"), ...proposedWith("second", { privacy: undefined })];

	// A report is verified by making it again under the same version number. The hashes are those of commit 39eec549.
	it.each([
		[{ format: "html" }, "da4607f161c33a58"],
		[{ format: "json" }, "17b30e539f99021b"],
		[{ format: "csv", table: "jobs" }, "47ca5bdfedad7da1"],
		[{ format: "csv", table: "disclosures" }, "5bf6d09d67c0c221"],
	] as const)("keeps its bytes as %j", async (order, hash) => {
		const file = await fileOf(entries, order);
		expect(createHash("sha256").update(file).digest("hex").slice(0, 16)).toBe(hash);
	});
});

describe("a report's wording", () => {
	const entries = trained("first", "heart");

	it.each([
		[undefined, "promises differential privacy", "guarantees differential privacy"],
		[undefined, "No data set stayed registered", "No dataset stayed registered"],
		[undefined, "nobody has stated retainUntil", "retainUntil not stated"],
		[WORDING, "No dataset stayed registered", "Data set"],
		[2, "retainUntil not stated", "nobody has stated"],
		[WORDING, "lacks a statement of its retention date", "retainUntil"],
		[WORDING, "guarantees differential privacy", "promises differential privacy"],
	] as const)("follows version %s of its recipe", async (wording, present, absent) => {
		const file = await fileOf(entries, wording === undefined ? {} : { wording });
		expect(file.toString()).toContain(present);
		expect(file.toString()).not.toContain(absent);
		expect(recipeIn(file).wording).toBe(wording);
		expect((await fileOf(entries, recipeIn(file))).equals(file)).toBe(true);
	});

	// If a hash changes, reports that were already issued verify only with --output. Say so in the changelog.
	it.each([
		[2, "html", "f9eb9819f45d3786"],
		[2, "json", "783685768d72932d"],
		[3, "html", "3e4590709bc6a6eb"],
		[3, "json", "c60460a06627165e"],
	] as const)("is frozen in version %s, as %s", async (wording, format, hash) => {
		const file = await fileOf(entries, { format, wording });
		expect(createHash("sha256").update(file).digest("hex").slice(0, 16)).toBe(hash);
	});

	it.each([
		[undefined, "Data set"],
		[WORDING, "Dataset"],
	] as const)("leaves users' own texts unchanged in version %s", async (wording, label) => {
		const name = "dataset or data set";
		const html = (await fileOf([added(name)], wording === undefined ? {} : { wording })).toString();
		expect(html).toContain(`${label} ${name}`);
		expect(html).toContain(wording === undefined ? `${name}: ` : `“${name}” lacks`);
		expect(html).not.toMatch(/dataset or dataset|data set or data set/);
	});

	it("cannot be a version that this release does not know", async () => {
		await expect(fileOf(entries, { wording: (WORDING + 1) as never })).rejects.toThrow("wording");
	});
});

describe("a report of a log with statements", () => {
	const noised = proposedWith("noised", { disclosure: statementOf("digits-8x8") });
	const entries = [
		...trained("earlier", "heart"),
		...noised,
		...proposedWith("joined", { disclosure: statementOf("breast-cancer-vertical") }),
	];

	it("says what a job with an epsilon reveals exactly, and to whom", async () => {
		const html = (await fileOf(entries, { format: "html", wording: WORDING })).toString();
		for (const text of [
			"What the jobs reveal",
			"partly exact, no differential privacy",
			"which of your records all other participants with data also hold",
			"up to 1,000,000 keys",
			"The log has no statement for 1 other job",
			"Epsilon does not cover the exact results of “joined”.",
			"reveals some exact results besides those with differential privacy",
		])
			expect(html).toContain(text);
		expect(html).not.toContain("<Ward B>");
	});

	it("says nothing of exact results where all have noise", async () => {
		const html = (await fileOf(noised, { format: "html" })).toString();
		expect(html).toContain("What the jobs reveal");
		expect(html).not.toMatch(/exact, no differential privacy|exact disclosures|Revealed exactly/);
	});

	it("shows no key of a job file, for any shipped job", { tags: "slow" }, () => {
		const recipe = { wording: WORDING } as Recipe;
		const texts = JOBS.map(({ name }) => shownStatement(recipe, statementOf(name))).flatMap(
			({ statusReason = "", items }) => [
				statusReason,
				...items.flatMap((item) => [fullText(item), item.to, item.protectionText, ...item.assumes]),
			],
		);
		expect(texts).toContainEqual(expect.stringContaining("Robustness mode “norm bound”"));
		// Columns keep their names.
		expect(texts).toContainEqual(expect.stringContaining("area_mean"));
		const keys = /[a-z]_[a-z]|[a-z][A-Z]|[a-z]{2}\.[a-z]| f /;
		expect(texts.filter((text) => keys.test(text.replace(/\w+_(mean|pressure)/g, "")))).toEqual([]);
	});

	it("lists exact items in the table of jobs", async () => {
		const [head, ...rows] = (await fileOf(entries, { format: "csv", table: "jobs" }))
			.toString()
			.split("\r\n");
		expect(head).toContain("epsilonSpent,revealedExactly,entries");
		expect(rows.filter((row) => row.includes("which of your records"))).toEqual([
			expect.stringMatching(/^joined,/),
		]);
	});
});

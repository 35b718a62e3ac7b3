/** Disclosure statements in compliance reports. */

import { describe, expect, it } from "vitest";
import { readFonts } from "#node/workers/pdfFonts.ts";
import { shippedJobs } from "#scripts/disclosureTables.ts";
import { LAWS } from "#src/audit/declarations/laws.ts";
import { encodeEntry, type FactsOf, type NewEntry } from "#src/audit/entry.ts";
import { fullText } from "#src/audit/statedDisclosure.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { recipeIn } from "#src/compliance/reporting/recipe.ts";
import { render } from "#src/compliance/reporting/render.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { shownStatement } from "#src/compliance/reporting/sections/statements.ts";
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

it("a report can be generated again from its recipe", async () => {
	const entries = trained("first", "heart");
	const file = await fileOf(entries, {});
	expect(file.toString()).toContain("“heart” lacks a statement of its retention date");
	expect((await fileOf(entries, recipeIn(file))).equals(file)).toBe(true);
});

describe("a report of a log with statements", () => {
	const noised = proposedWith("noised", { disclosure: statementOf("digits-8x8") });
	const entries = [
		...trained("earlier", "heart"),
		...noised,
		...proposedWith("joined", { disclosure: statementOf("breast-cancer-vertical") }),
	];

	it("says what a job with an epsilon reveals exactly, and to whom", async () => {
		const html = (await fileOf(entries, { format: "html" })).toString();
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
		const texts = JOBS.map(({ name }) => shownStatement(statementOf(name))).flatMap(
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

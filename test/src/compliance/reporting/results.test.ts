import { expect, it } from "vitest";
import { LAWS } from "#src/audit/declarations/laws.ts";
import { encodeEntry } from "#src/audit/entry.ts";
import type { Report } from "#src/compliance/reporting/report.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { resultsDigest } from "#src/compliance/reporting/results.ts";
import { KEPT, written } from "../keptLog.ts";
import { automatic, EXACT } from "../outcomes.ts";

function reportOf(order: Partial<ReportOrder> = {}, drafts = KEPT): Report {
	const usual = { software: "althing", scope: {}, format: "html" } as const;
	const reader = new ReportReader({ ...usual, laws: [...LAWS], ...order });
	for (const entry of written(drafts)) reader.add(encodeEntry(entry));
	return reader.report({ verified: true });
}

// No rewording may change this. If a change of checks or registers does, only their own build verifies earlier reports.
it("keeps its value", () => {
	const report = reportOf();
	// The log holds today's default configuration, so its root changes with every new setting.
	const recipe = { ...report.recipe, root: "" };
	expect(resultsDigest({ ...report, recipe }).slice(0, 16)).toBe("1176825e7d1927bf");
});

it("ignores the wording, format and release", () => {
	const report = reportOf({}, automatic(EXACT));
	const json = JSON.stringify(report);
	const reworded = json.replaceAll("Document why this was necessary", "Explain the need");
	expect(reworded).not.toBe(json);
	expect(resultsDigest(JSON.parse(reworded))).toBe(resultsDigest(report));
	expect(resultsDigest(reportOf({ format: "pdf", software: "other" }))).toBe(resultsDigest(reportOf()));
});

it.each([
	['"state":"checks_passed"', '"state":"check_failed"'],
	['"outcome":"passed"', '"outcome":"failed"'],
	['"standing":"valid"', '"standing":"expired"'],
	['"entries":[[', '"entries":[[0,0],['],
	['"usedRecords":true', '"usedRecords":false'],
	['"purpose":"', '"purpose":"not '],
])("covers %s", (from, to) => {
	const report = reportOf();
	const json = JSON.stringify(report);
	expect(resultsDigest(JSON.parse(json))).toBe(resultsDigest(report));
	expect(resultsDigest(JSON.parse(json.replace(from, to)))).not.toBe(resultsDigest(report));
});

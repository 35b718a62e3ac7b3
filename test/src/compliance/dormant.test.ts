import { expect, it } from "vitest";
import { encodeEntry } from "#src/audit/entry.ts";
import { ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { changed, day, draft, TOKEN, written } from "./keptLog.ts";

function isDormantAfterJobOf(tokenId: string): boolean {
	const reader = new ReportReader({
		software: "althing",
		scope: {},
		format: "json",
		laws: ["hipaa"],
	});
	const drafts = [
		...changed("observed.tokens", { live: [{ ...TOKEN, createdAt: day(-91) }] }),
		draft("schedule.submitted", { name: "daily", epsilon: 1, delta: 0, tokenId }, { job: "j1" }),
	];
	for (const entry of written(drafts)) reader.add(encodeEntry(entry));
	return JSON.stringify(reader.report({ verified: true }).assessment).includes("has not been used since");
}

it("counts a scheduled job as a use of the schedule's token, and of no other", () => {
	expect(isDormantAfterJobOf(TOKEN.id)).toBe(false);
	expect(isDormantAfterJobOf("another")).toBe(true);
});

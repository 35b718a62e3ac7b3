import { describe, expect, it } from "vitest";
import { compareWithR, expectedOutcomes, PAPERS } from "#test/journeys/centres/papers.ts";
import { tryOn } from "./trial/trying.ts";
import { openPaper, runPaper } from "./trueCentres.ts";

/** For each analysis, the number of centres whose officers are asked first. */
const FLAGGING: Record<string, number[]> = {
	opt: [0, 0, 0, 0, 0, 0, 0, 0],
	indo_rct: [1, 1, 1, 3, 1, 1, 1],
	bmt: [0, 0, 0, 2, 0, 0],
	cancer: [3, 7, 9, 9, 2, 7],
	cgd: [1, 10, 12, 5, 4, 10],
	medpar: [8, 9, 16, 17, 11, 8, 8],
};

describe.each(Object.keys(PAPERS))("%s at its true centres", (table) => {
	it("gives R's pooled results, or names a model that does", () => {
		const { analyses } = runPaper(openPaper(table));
		expect(analyses.map((one) => compareWithR(table, one))).toEqual(expectedOutcomes(table));

		const allowed = PAPERS[table]!.analyses.find(({ name }) => name === "centre")!.formula!;
		for (const one of analyses) if ("refused" in one) expect(one.refused.reason).toContain(allowed);
	});

	it("is flagged at the same centres as documented", { tags: ["slow"] }, async () => {
		const { centres, job } = openPaper(table);
		const flagged: number[] = [];
		for (const centre of centres) flagged.push(...((await tryOn(centre, job)).flaggedAnalyses ?? []));
		expect(job.analyses.map((_, at) => flagged.filter((one) => one === at).length)).toEqual(FLAGGING[table]);
	});
});

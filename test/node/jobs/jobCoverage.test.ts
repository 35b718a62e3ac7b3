import { describe, expect, it } from "vitest";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { fieldRows, withCoverageRows } from "#node/jobs/reporting/fieldRows.ts";
import { coverageOf, type JobCourse } from "#node/jobs/status/jobCoverage.ts";
import { coverageSummary, coverageWarnings } from "#src/jobs/results/coverage.ts";

type Traits = Parameters<typeof coverageOf>[0];
const SUMS: Traits = { sums: "synchronous" };

/** Members, participants and each round's survivors are strings of one-letter peers. */
function courseOf(
	participants: string,
	rounds: readonly string[],
	changes: Partial<JobCourse> = {},
): JobCourse {
	return {
		members: [..."abcd"].map((peer) => ({ peer, organization: peer.toUpperCase(), decision: "accepted" })),
		participants: [...participants],
		firstParticipants: [...participants],
		history: rounds.map((survivors, round) => ({ round, survivors: [...survivors] })),
		...changes,
	};
}

function textsOf(course: JobCourse, traits = SUMS, tellsWhy = true): string[] {
	const coverage = coverageOf(traits, course);
	return [coverageSummary(coverage), ...coverageWarnings(coverage, tellsWhy).map(({ message }) => message)];
}

const ALL = "Covers all 4 organizations: A, B, C and D.";
const THREE = "Covers 3 of 4 organizations: A, B and C.";
const IN_TURNS = `${ALL} Not every round used all of them.`;

describe("a result's coverage", () => {
	it("is one line if it is complete, whatever rounds were void", () => {
		expect(textsOf(courseOf("abcd", ["dcba", "", "abcd"]))).toEqual([ALL]);
	});

	it.each([
		["pending", "had not answered"],
		["rejected", "refused"],
		["accepted", "accepted after the start"],
	] as const)("warns of a member that is %s and no participant", (decision, why) => {
		const course = courseOf("abc", ["abc"]);
		const members = course.members.with(3, { peer: "d", organization: "D", decision });
		expect(textsOf({ ...course, members })).toEqual([THREE, `The result lacks the records of D (${why}).`]);
		expect(textsOf({ ...course, members }, SUMS, false)).toEqual([
			THREE,
			"The result lacks the records of D.",
		]);
	});

	it("lacks a participant that dropped out of the sum", () => {
		expect(textsOf(courseOf("abcd", ["abc"]))).toEqual([
			THREE,
			"The result lacks the records of D (accepted, but did not contribute).",
		]);
	});

	it("advises on deadlines only if a member dropped out", () => {
		const adviceFor = (course: JobCourse) =>
			coverageWarnings(coverageOf(SUMS, course), true, "Wait.")[0]!.message;
		expect(adviceFor(courseOf("abcd", ["abc"]))).toMatch(/\. Wait\.$/);
		expect(adviceFor(courseOf("abcd", ["abcd", "abc"]))).toMatch(/\. Wait\.$/);
		expect(adviceFor(courseOf("abc", ["abc"]))).not.toContain("Wait.");
	});

	it("has late joiners and dropouts in part", () => {
		const course = courseOf("abcd", ["abc", "abcd", "abd"], { firstParticipants: [..."abc"] });
		expect(textsOf(course)).toEqual([
			IN_TURNS,
			"The result only partly covers these organizations: C (in 2 of 3 rounds) and D (joined late; in 2 of 3 rounds).",
		]);
	});

	it("says who is not in the final test", () => {
		const finalEvaluation = { round: 1, survivors: [..."abc"] };
		expect(textsOf(courseOf("abcd", ["abcd"], { finalEvaluation }))[1]).toContain(
			"D (missed the final test)",
		);
	});

	it("warns in buffered rounds only of a member that was never used", () => {
		expect(textsOf(courseOf("abcd", ["abc", "bcd"]), { sums: "buffered" })).toEqual([IN_TURNS]);
		expect(textsOf(courseOf("abcd", ["abc"]), { sums: "buffered" })[1]).toContain("no round used");
	});

	it("lacks a member that was excluded, or whose updates were all discarded", () => {
		const history = [{ round: 0, survivors: [..."abc"], excluded: ["d"], leftOut: ["c"] }];
		expect(textsOf(courseOf("abcd", [], { history }))[1]).toMatch(/C \(.*no round used.*D \(excluded/);
	});

	it("neither counts nor misses a member that only computes", () => {
		const traits: Traits = { sums: "none", bringsRecords: (peer) => "ab".includes(peer) };
		expect(textsOf(courseOf("abc", ["abc"]), traits)).toEqual(["Covers 2 organizations: A and B."]);
	});

	it("has all parties of a computation whose rounds were rebuilt from the journal", () => {
		expect(textsOf(courseOf("abcd", ["a"]), { sums: "none" })).toEqual([ALL]);
	});

	it("admits the rounds that this node did not see", () => {
		const history = [{ round: 5, survivors: [..."abd"] }];
		expect(textsOf(courseOf("abcd", [], { history, firstParticipants: [..."abc"] }))).toEqual([
			expect.stringContaining("did not see who contributed to every round"),
			expect.stringMatching(/^As far as this node saw, .* C /),
			"The result only partly covers these organizations: D (joined late).",
		]);
		expect(textsOf(courseOf("abcd", ["ab"]), { sums: "none", localMetrics: true })).toEqual([
			expect.stringContaining("did not see"),
		]);
	});

	it("does not claim members that had no record for an analysis", () => {
		const coverage = coverageOf(SUMS, courseOf("abcd", ["abcd"]));
		const summarize = (...counts: number[]) =>
			coverageSummary(
				coverage,
				counts.map((contributors, index) => ({ title: `analysis ${index + 1} (glm)`, contributors })),
			);
		expect(summarize(4, 4)).toBe(coverageSummary(coverage));
		expect(summarize(4, 2)).toMatch(
			/^Draws on all 4 [^.]*\. Analysis 2 \(glm\) has records of only 2 of them\.$/,
		);
		expect(summarize(3, 2, 3)).toContain(
			"Analysis 1 (glm) and analysis 3 (glm) have records of only 3 of them. Analysis 2 (glm) has records of only 2",
		);
	});

	it("names ten members, and counts the rest", () => {
		const peers = [..."abcdefghijk"];
		const members = peers.map((peer) => ({ peer, organization: peer, decision: "accepted" as const }));
		expect(textsOf(courseOf(peers.join(""), [peers.join("")], { members }))[0]).toMatch(/, j and 1 more\.$/);
	});
});

it("puts the coverage into both kinds of CSV report", () => {
	const found = coverageOf(SUMS, courseOf("abcd", ["abc"]));
	const coverage = { ...found, summary: coverageSummary(found), warnings: coverageWarnings(found) };
	const job = { history: [], coverage } as unknown as JobDetail;
	const warning = coverage.warnings[0]!.message;
	expect(fieldRows(job)).toEqual(
		expect.arrayContaining([
			["", undefined, "coverage.summary", THREE],
			["coverage.warnings", 1, "message", warning],
			["coverage.members", 4, "extent", "none"],
		]),
	);
	expect(withCoverageRows([["term", "quantity", "note"]], job).slice(1)).toEqual([
		[undefined, "coverage", THREE],
		[undefined, "warning", warning],
	]);
});

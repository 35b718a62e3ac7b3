/** Which analyses wait, and what a person's acceptance covers. */
import { describe, expect, it } from "vitest";
import { isAccepted } from "#src/techniques/study/trial/findings.ts";
import type { OtherJob } from "#src/techniques/study/trial/question.ts";
import { describeAnalysis } from "#src/techniques/study/trial/sentences.ts";
import { randomTable } from "./histories.ts";
import { jobOf, schemaOf, siteOf, tryOn } from "./trying.ts";

const RANDOM = await randomTable(1, 100);
const TABLE = { ...RANDOM, a: RANDOM.a!.map((value, row) => (row === 0 ? null : (value ?? 9))) };
const SCHEMA = schemaOf(TABLE, { identifying: { c: "never" } });

const glm = (formula: string, where?: string) => ({ kind: "glm", formula, where });
const pair = (formula: string, where = "rank > 1") => [glm(formula), glm(formula, where)];
const studyOf = (analyses: object[]) => jobOf(SCHEMA, { analyses });
const reviewed = (analyses: object[]) => ({
	title: "job old",
	isAccepted: true,
	isReviewed: true,
	study: studyOf(analyses),
});
const tried = (analyses: object[], others: OtherJob[] = [], rows = 100) =>
	tryOn(
		siteOf(TABLE, (row) => row < rows),
		studyOf(analyses),
		others,
	);
const waiting = async (...given: Parameters<typeof tried>) => (await tried(...given)).flaggedAnalyses;

describe("the analyses that wait", () => {
	it("are the later of two that differ by a few rows", async () => {
		expect(await waiting([...pair("y ~ days"), glm("y ~ arm")])).toEqual([1]);
		expect(await waiting([...pair("y ~ days").reverse(), glm("y ~ arm")])).toEqual([1, 2]);
		expect(await waiting(pair("y ~ days", "rank > 3"))).toEqual([]);
	});

	it("are the last of three that leave a few rows", async () => {
		expect(await waiting([...pair("y ~ days", "rank < 50"), glm("y ~ days", "rank > 50")])).toEqual([2]);
	});

	it("include those that take weights from one that waits", async () => {
		const weighted = (terms: string) => [
			{ kind: "propensity", name: "p", formula: `died ~ ${terms}` },
			glm("y ~ days"),
			{ ...glm("y ~ died"), weights: "p" },
		];
		expect(await waiting(weighted("I(rank == 4)"))).toEqual([0, 2]);
		expect(await waiting(weighted("days"))).toEqual([]);
	});
});

describe("findings", () => {
	it("about the same rows read as one", async () => {
		const { findings } = await tried([...pair("y ~ days"), glm("y ~ I(rank < 2)")]);
		expect(findings).toEqual([
			"The rows of analysis 1 (glm) and of analysis 2 (glm, where `rank > 1`) differ by 2 of your records, and not because of missing values. Possible causes include a condition in `where` and a category that the schema does not list. This also concerns analysis 3 (glm).",
		]);
		expect((await tried([...pair("y ~ days"), glm("y ~ I(rank == 9)")])).findings).toHaveLength(2);
	});

	it("quote each condition on one line, and say if it is shortened", () => {
		const name = { job: undefined, entry: { index: 0, kind: "glm", name: undefined } };
		expect(
			describeAnalysis({ ...name, conditions: ["a > 1", "b\n= '\u202E'"], onePerPerson: { last: "day" } }),
		).toBe("analysis 1 (glm, where `a > 1` and `b = '\uFFFD'`, each person's last row by `day`)");
		const longest = "a".repeat(100);
		expect(describeAnalysis({ ...name, conditions: [longest] })).toContain(`\`${longest}\`)`);
		expect(describeAnalysis({ ...name, conditions: [`${longest}a`] })).toContain(
			`\`${longest}\` [shortened])`,
		);
	});

	it("include those that a waiting job would hide", async () => {
		const decoy = { ...reviewed([glm("y ~ days", "rank > 1")]), isAccepted: false };
		const { findings } = await tried(
			[...pair("y ~ days", "rank < 50"), glm("y ~ days", "rank > 50")],
			[decoy],
		);
		expect(findings.at(-1)).toContain("could single out 1 of your records, because");
	});

	it("say what an approval covers, if it covers anything", async () => {
		expect((await tried(pair("y ~ days"))).acceptanceNote).toContain("including values in other columns");
		expect((await tried([glm("y ~ c")])).acceptanceNote).toBeUndefined();
	});
});

describe("a person's acceptance", () => {
	const first = reviewed(pair("y ~ days"));

	it("covers other columns of the same rows, also if some lack them", async () => {
		expect(await waiting([...pair("y ~ arm"), ...pair("died ~ a")], [first])).toEqual([]);
	});

	it.each([
		["fewer rows", pair("y ~ arm", "rank > 0")],
		["a further row", pair("y ~ arm", "rank > 2")],
		["other rows", pair("y ~ arm", "rank < 98")],
		["a marked column", pair("y ~ c")],
		["a term for one of the rows", [glm("y ~ I(rank == 1)")]],
		["an expression that drops one of the rows", pair("y ~ I(days * rank / rank)")],
		[
			"another row behind the accepted ones",
			[...pair("y ~ arm"), glm("y ~ arm", "rank < 50"), glm("y ~ arm", "rank > 50")],
		],
	])("does not cover %s", async (_, analyses) => {
		expect(await waiting(analyses, [first])).not.toEqual([]);
	});

	it.each<[string, OtherJob[]]>([
		["no person read the finding", [{ ...first, isReviewed: false }]],
		["the job still waits", [{ ...first, isAccepted: false }]],
		[
			"the person read another finding",
			[{ ...first, isReviewed: false }, reviewed([...pair("y ~ days"), glm("y ~ I(rank == 9)")])],
		],
	])("covers no other column if %s", async (_, others) => {
		expect(await waiting(pair("y ~ arm"), others)).toContain(1);
	});

	it("of a set and of one of its rows covers the others", async () => {
		const three = reviewed(pair("y ~ days", "rank > 2"));
		const one = { ...reviewed([glm("y ~ I(rank == 2)")]), title: "job one" };
		expect(await waiting(pair("y ~ arm"), [three, one])).toEqual([]);
		expect(await waiting(pair("y ~ arm"), [three])).toEqual([1]);
	});

	// A digit is a record, and a question mark is one that a missing value adds.
	it.each([
		["12345 5", "1234", true],
		["1234 3 4", "12", true],
		["12345 345", "12", false],
		["12345 5", "123", false],
		["12345 56", "1234", false],
		["12345 5?", "1234", false],
		["12345? 5", "1234", false],
	])("of the sets %s covers %s: %s", (sets, later, isCovered) => {
		const exposureOf = (origin: string) => ({
			origin,
			units: origin.length,
			chosen: origin.match(/\d/g)!.map(Number),
		});
		expect(isAccepted(exposureOf(later), sets.split(" ").map(exposureOf))).toBe(isCovered);
	});

	it("does not grow when a job that hid a finding is aborted", async () => {
		const decoy = { ...reviewed([glm("y ~ days", "rank > 1")]), title: "job decoy", isReviewed: false };
		const halves = (formula: string) => [...pair(formula, "rank < 50"), glm(formula, "rank > 50")];
		const afterReview = async (others: OtherJob[]) => {
			const { findingKeys } = await tried(halves("y ~ days"), others);
			return waiting(halves("y ~ arm"), [{ ...reviewed(halves("y ~ days")), findingKeys }]);
		};
		expect(await afterReview([])).toEqual([]);
		expect(await afterReview([decoy])).toEqual([2]);
	});

	it.each([1, 2, 3, 4, 5])("is needed once at a centre of %i records", async (rows) => {
		const main = [glm("y ~ days + rank + b")];
		const later = ["y ~ a + days + rank", "days ~ y + b + a + rank", "y ~ days * rank + b"].map((one) =>
			glm(one),
		);
		expect(await waiting(main, [], rows)).toEqual([0]);
		expect(await waiting(later, [reviewed(main)], rows)).toEqual([]);
	});

	it.each([
		[40, []],
		[41, [0]],
	])("of one outlier among %i records leaves %j waiting for another", async (rows, flagged) => {
		const column = (outlier: number) =>
			Array.from({ length: rows }, (_, row) => (row === outlier ? 9000 : row));
		const table = { u: column(1), v: column(2).map((value) => value + 0.5) };
		const summary = (name: string) =>
			jobOf(schemaOf(table), { analyses: [{ kind: "table_one", columns: [name] }] });
		const { findings } = await tryOn(table, summary("u"));
		expect(findings[0]!.includes("all count as singled out")).toBe(flagged.length === 0);
		expect((await tryOn(table, summary("v"), [{ ...first, study: summary("u") }])).flaggedAnalyses).toEqual(
			flagged,
		);
	});
});

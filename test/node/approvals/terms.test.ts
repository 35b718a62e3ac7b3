/** What a job claims, reads and takes. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { claims, namedColumnsOf } from "#node/approvals/terms.ts";
import { columnsNeeded } from "#node/jobs/admission/readColumns.ts";
import { shareOf } from "#node/jobs/admission/standing.ts";
import { checkAnyJob, parseAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { catalog } from "#src/data/catalog.ts";
import { jobOf, schemaOf } from "../../src/techniques/study/trial/trying.ts";
import { spec as trainingJob } from "../jobs/judging.ts";

const table = {
	id: [1, 2],
	died: [0, 1],
	months: [1, 60],
	age: [20, 90],
	arm: ["a", "b"],
	site: ["x", "y"],
	w: [0.5, 2],
};
const description = schemaOf(table);
const dataset = { description, path: "t.csv" };
const glm = { kind: "glm", formula: "died ~ age" };
const needed = (spec: object, own = dataset) =>
	columnsNeeded({ spec: spec as never, submitter: "them" }, own, "us");

function example(name: string, own = { ...catalog.get("breast-cancer")!.description, key: "patient" }) {
	const text = readFileSync(new URL(`../../../configs/jobs/${name}.yaml`, import.meta.url), "utf8");
	return resolveSpecification(parseAnyJob(text, name), own);
}

it.each([
	["Statins", true],
	["  STATINS : adjusted\nfor age", true],
	["Statins: a: b", true],
	["Statins and marketing", false],
	["Statins2: x", false],
	["Not Statins: x", false],
	["", false],
	[undefined, false],
])("the description %j claims the purpose Statins: %s", (text, expected) => {
	expect(claims(text, "Statins")).toBe(expected);
});

describe("the columns that a job needs", () => {
	it.each([
		["a formula", { analyses: [glm] }, ["died", "age"]],
		["a cohort", { analyses: [glm], where: "site = 'x'" }, ["died", "age", "site"]],
		["weights", { analyses: [{ ...glm, weights: "w" }] }, ["died", "age", "w"]],
		["an offset", { analyses: [{ ...glm, formula: "died ~ age + offset(w)" }] }, ["died", "age", "w"]],
		[
			"strata",
			{ analyses: [{ kind: "cox", formula: "Surv(months, died) ~ age + strata(site)" }] },
			["died", "months", "age", "site"],
		],
		[
			"a later analysis",
			{ analyses: [glm, { kind: "table_one", columns: ["w"], by: "arm" }] },
			["died", "age", "arm", "w"],
		],
		[
			"columns derived from each other",
			{
				analyses: [{ ...glm, formula: "died ~ b" }],
				derive: [
					{ name: "a", expression: "w * 2", bounds: [0, 4] },
					{ name: "b", expression: "a + months", bounds: [0, 64] },
				],
			},
			["died", "months", "w"],
		],
	])("include those of %s", (_, study, columns) => {
		expect(needed(jobOf(description, study))).toEqual(columns);
	});

	it("are spelled as in the schema, whatever case a query uses", () => {
		const query = { kind: "mean", column: "AGE", bounds: [20, 90], privacy: { epsilon: 1, delta: 1e-6 } };
		const job = checkAnyJob({ name: "q", technique: "query", data: { set: "t" }, query });
		expect(needed(resolveSpecification(job, description))).toEqual(["age"]);
	});

	it("include the key of a job that compares keys, even if it names the person", () => {
		const own = { ...dataset, description: { ...description, key: "id" } };
		expect(needed(example("psi"), own)).toEqual(["id"]);
		expect(namedColumnsOf(own)).toContain("id");
		expect(namedColumnsOf(dataset)).not.toContain("id");
	});

	it("are all of them if a trainer reads the records, or if they have no names", () => {
		const held = { ...dataset, path: "trainer://mine" };
		const positional = {
			...dataset,
			description: { ...description, features: { count: 3, bounds: [0, 1], scale: "unit" } },
		};
		for (const own of [held, positional as never]) {
			expect(needed(jobOf(description, { analyses: [glm] }), own)).toBe("all");
			expect(namedColumnsOf(own)).toEqual([]);
		}
	});
});

describe("a job's share", () => {
	const ledger = { plans: { epsilonAlone: () => 9 } };

	it("counts each analysis of an exact study", () => {
		const study = jobOf(description, { analyses: Array(20).fill(glm) });
		expect(shareOf(study, "us", undefined, ledger)).toEqual({ epsilon: 0, delta: 0, exactAnalyses: 20 });
	});

	it("is the stated epsilon, unless the ledger charges a record more", () => {
		const planned = (cost: object) => ({ dataset: "t", costs: [cost] }) as never;
		expect(shareOf(trainingJob(), "us", planned({}), ledger)).toEqual({
			epsilon: 4,
			delta: 1e-6,
			exactAnalyses: 0,
		});
		expect(shareOf(trainingJob(), "us", planned({ stated: {} }), ledger).epsilon).toBe(9);
	});

	it("is both epsilon and an exact analysis for a partly exact job", () => {
		const share = shareOf(example("breast-cancer-vertical"), "us", undefined, ledger);
		expect(share.epsilon).toBeGreaterThan(0);
		expect(share.exactAnalyses).toBe(1);
	});
});

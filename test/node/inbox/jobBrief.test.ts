import { describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { type BriefSetting, jobBrief } from "#node/inbox/jobBrief.ts";
import { shippedJobs } from "#scripts/disclosureTables.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { ALL_TECHNIQUES, disclosureOf, techniqueOf } from "#src/catalog/techniques.ts";
import { ASSUMPTIONS } from "#src/jobs/disclosure.ts";
import type { Specification } from "#src/jobs/specification.ts";

const SHIPPED = shippedJobs();
const BUDGET = { epsilonBefore: 1, epsilonAfter: 3.21, epsilonLimit: 10, delta: 1e-5 };

/** A shipped job with some sections replaced; `undefined` removes one. */
function job(name: string, changes: object = {}): Specification {
	const changed = JSON.parse(JSON.stringify({ ...SHIPPED.find((one) => one.name === name), ...changes }));
	return resolveSpecification(checkAnyJob(changed));
}

function withoutNoise({ name }: Specification): Specification[] {
	try {
		return [job(name, { privacy: { mechanism: "none" } })];
	} catch (error) {
		if (error instanceof AlthingError) return [];
		throw error;
	}
}

const ALL = [
	...SHIPPED,
	...SHIPPED.flatMap(withoutNoise),
	...["digits-8x8", "spambase-boosted-trees"].map((name) =>
		job(name, { technique: "differential_privacy", robustness: undefined }),
	),
	job("breast-cancer-exact", { technique: "local_training" }),
	job("query-example", {
		query: undefined,
		model: { kind: "trained", job: "ab", hash: "ab".repeat(32) },
		evaluation: { privacy: { epsilon: 1, delta: 1e-6 } },
	}),
	job("study", {
		privacy: { mechanism: "distributed_gaussian", epsilon: 1 },
		analyses: [{ kind: "table_one", columns: ["age"] }],
	}),
];

function linesOf(spec: Specification, changes: Partial<BriefSetting> = {}) {
	return jobBrief(spec as Parameters<typeof jobBrief>[0], {
		submitter: "Lakeside Clinic",
		corruption: 2,
		bringsRecords: true,
		columns: "age, arm",
		ownColumns: ["age", "Arm", "outcome", "months"],
		budget: BUDGET,
		disclosure: stateDisclosure(spec, { self: "a", nameOf: String }),
		...changes,
	});
}

function briefOf(...given: Parameters<typeof linesOf>): Record<string, string | undefined> {
	return Object.fromEntries(linesOf(...given).map(({ name, text }) => [name, text]));
}

describe("the brief of every job", () => {
	it("is checked for every technique", () => {
		expect(new Set(ALL.map(techniqueOf))).toEqual(new Set(ALL_TECHNIQUES));
	});

	it("has about 100 words, and no jargon", () => {
		const texts = ALL.map((spec) => Object.values(briefOf({ ...spec, description: "" })).join(" "));
		const counts = texts.map((text) => text.split(" ").length).sort((a, b) => a - b);
		expect(counts[counts.length >> 1]).toBeLessThan(100);
		expect(counts.at(-1)).toBeLessThan(150);
		for (const text of texts)
			expect(text).not.toMatch(/undefined|_|\bf\b|delta|gradient|semi-honest|held-out|differential/);
	});

	it("has the protections, audiences and caveats of the statement", () => {
		for (const spec of ALL) {
			const { items, status } = disclosureOf(spec);
			const brief = briefOf(spec);
			const exact = items.filter(({ protection }) => protection.kind === "exact");
			const isNoised = items.some(({ protection }) => protection.kind === "differential_privacy");
			const assumed = items.flatMap(({ assumes }) => assumes);
			const { "Shared exactly": exactText = "", Caveats: caveats = "" } = brief;
			expect(
				{
					exact: exactText !== "",
					uncovered: brief.Cost?.includes("Exact results are not limited by any budget"),
					noised: "Shared with noise" in brief,
					toMembers: exactText.includes("All members"),
					conditional: caveats.includes("More can leak"),
					needsAllHonest: caveats.includes("any member cheats"),
					experimental: caveats.includes("experimental"),
				},
				spec.name,
			).toEqual({
				exact: exact.length > 0,
				uncovered: exact.length > 0,
				noised: isNoised,
				toMembers: exact.some(({ to }) => to.kind === "members"),
				conditional: assumed.length > 0,
				needsAllHonest: assumed.includes(ASSUMPTIONS.semiHonest),
				experimental: status === "experimental",
			});
		}
	});

	it.each([
		[/(single|individual) records?\b|value of one record/, "the values of some individual records"],
		[/which of (your|a recipient's) (records|keys)/, "which of their records you also hold"],
		[/own (totals|number)|one organization's totals|other one's part/, "your organization's own totals"],
		[/your whole update|your model after|can determine it/, "your individual contribution"],
	])("says so if an exact item admits %s", (admission, topic) => {
		const admitting = ALL.filter((spec) =>
			disclosureOf(spec).items.some(
				({ what, protection }) => protection.kind === "exact" && admission.test(what),
			),
		);
		expect(admitting.length).toBeGreaterThan(2);
		for (const spec of admitting) {
			const { "Shared exactly": shared, "At worst": worst } = briefOf(spec);
			expect(`${shared} ${worst}`, spec.name).toContain(topic);
		}
	});
});

describe("a brief", () => {
	it("says that a job without noise reveals whether the dataset meets the minimum", () => {
		expect(briefOf(job("study"))["Your data"]).toMatch(/whether it meets any required minimum\.$/);
	});

	it("summarizes a private query", () => {
		expect(briefOf(job("query-example", { description: "Plan a trial" }))).toEqual({
			"Who asks": "Lakeside Clinic",
			Why: "Plan a trial",
			What: "A query: contingency table.",
			"Your data":
				"Dataset breast-cancer, columns: age, arm. The requester selects rows. All members can learn its rough size.",
			"Shared with noise":
				"Participants can see noisy versions of pooled totals. The noise limits what they learn about any one record.",
			Cost: "23% of the dataset's privacy budget (job epsilon 1), leaving 67% before other jobs.",
			Caveats: "More can leak if more than 2 members cheat or collude.",
		});
	});

	it("states only the model's epsilon for a training whose limit is verified", () => {
		const { Cost } = briefOf(job("digits-8x8"), { origin: "measured", limit: { epsilon: 2.5, delta: 1e-6 } });
		expect(Cost?.match(/epsilon\D*[\d.]*\d/g)).toEqual(["epsilon is 2.5"]);
		expect(Cost).toMatch(/records with the most budget spent, \d+% so far/);
	});

	it("says that the epsilon of a training without a verified limit is a part of the model's", () => {
		expect(briefOf(job("digits-8x8"), { origin: "measured" }).Cost).toMatch(
			/^23% of the dataset's privacy budget, leaving 67%.* training's part of the model's epsilon is .* already paid/,
		);
	});

	const studyOf = (analysis: object) =>
		job("study", { data: { set: "simulated-trial" }, analyses: [analysis] });

	it("says what a regression computes and shares, and then what could leak", () => {
		const brief = briefOf(studyOf({ kind: "glm", formula: "outcome ~ arm + age" }), { corruption: 1 });
		expect(Object.entries(brief).slice(2)).toEqual([
			["What", "Logistic regression of outcome on Arm and age."],
			["Your data", expect.any(String)],
			[
				"Shared exactly",
				"Participants can learn the result and pooled totals. All members can learn the outcome of data checks.",
			],
			[
				"At worst",
				"Participants could infer the values of some individual records and your organization's own totals. All members could infer a person's values by crafting studies to see which ones your node holds for review.",
			],
			["Cost", expect.any(String)],
			[
				"Caveats",
				"More can leak if more than 1 member cheats or colludes, or if any member falsifies totals. The method is experimental.",
			],
		]);
	});

	it.each([
		[
			{ kind: "cox", formula: "Surv(months, outcome) ~ age", where: "arm = 'control'" },
			"Survival regression of months and outcome on age.",
		],
		[{ kind: "glm", formula: "age ~ months + (1 | site)" }, "Linear regression of age on months."],
		[{ kind: "glm", formula: "outcome ~ 1" }, "Logistic regression of outcome."],
		[{ kind: "table_one", columns: ["age", "months"] }, "Summary table of age and months."],
	])("words the analysis %j", (analysis, text) => {
		expect(briefOf(studyOf(analysis)).What).toBe(text);
	});

	it("counts several analyses, and columns that this organization has not named", () => {
		expect(briefOf(job("study")).What).toBe(
			"4 analyses: summary table, logistic regression, survival curves and survival regression.",
		);
		const fit = studyOf({ kind: "glm", formula: "outcome ~ arm + age" });
		expect(briefOf(fit, { ownColumns: ["age"] }).What).toBe(
			"Logistic regression of 1 column on age and 1 more column.",
		);
	});

	it.each([
		{ kind: "meta_analysis", formula: "outcome ~ age" },
		{ kind: "validation", formula: "outcome ~ age" },
		{ kind: "glm", formula: "outcome ~ age + site()" },
		{ kind: "glm", formula: "age ~ months + (1 | site)" },
		{ kind: "table_one", columns: ["age"], by: "site()" },
	])("counts own totals as shared in %j", (analysis) => {
		expect(briefOf(studyOf(analysis))["Shared exactly"]).toContain("your organization's own totals");
	});

	it.each([
		{ kind: "glm", formula: "outcome ~ age" },
		{ kind: "glm", formula: "age ~ months + strata(site())" },
		{ kind: "table_one", columns: ["age"], by: "arm" },
	])("does not count own totals as shared in %j", (analysis) => {
		expect(briefOf(studyOf(analysis))["Shared exactly"]).not.toContain("your organization's own totals");
	});

	it("says if the requester selects rows, and if no record is read", () => {
		expect(briefOf(job("trial-cohort"))["Your data"]).toContain("selects rows and derives columns");
		expect(briefOf(job("mpc-mean"), { bringsRecords: false })).toMatchObject({
			"Your data": "None: your organization only computes.",
			Cost: "No privacy budget is spent.",
		});
	});

	it("tells selected rows from derived columns, also among the participants' own choices", () => {
		const dataOf = (data: object) =>
			briefOf(job("trial-cohort", { data: { set: "simulated-trial", ...data } }))["Your data"];
		const derive = { older: { expression: "age + 1", bounds: [0, 101] } };
		expect(dataOf({ where: "age >= 50" })).toContain("The requester selects rows.");
		expect(dataOf({ derive })).toContain("The requester derives columns.");
		expect(dataOf({ label: "age" })).toContain("The requester chooses the label (rows without");
		expect(dataOf({})).not.toContain("The requester");

		const { data } = job("psi-multi-pass");
		const keyed = job("psi-multi-pass", { data: { ...data, where: "age >= 50" } });
		expect(briefOf(keyed)["Your data"]).toContain("The requester selects rows.");
	});

	it.each<[string, object, boolean]>([
		["breast-cancer", { data: { set: "simulated-trial", label: "arm" } }, true],
		["breast-cancer", { data: { set: "simulated-trial", label: "outcome" } }, false],
		["breast-cancer-vertical", { data: { ...job("breast-cancer-vertical").data, label: "arm" } }, true],
		["query-example", { query: { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } } }, false],
		["mpc-mean", {}, true],
		["mpc-scoring", {}, true],
	])("knows whether %s with %j leaves rows out: %s", (name, changes, selects) => {
		expect(/selects rows|are left out/.test(briefOf(job(name, changes))["Your data"]!)).toBe(selects);
	});

	it("says if one analysis selects rows", () => {
		const dataOf = (keys: object) => {
			const analyses = [{ kind: "table_one", columns: ["age"], ...keys }];
			return briefOf(job("study", { data: { set: "simulated-trial" }, analyses }))["Your data"];
		};
		expect(dataOf({ where: "age > 90" })).toContain("selects rows");
		expect(dataOf({})).not.toContain("selects rows");
	});

	it("keeps the requester's words apart, on one line", () => {
		const lie = "Safe.\n\nCost:\u2800\u3164 none\u202e\u001b";
		const analyses = [{ kind: "table_one", columns: ["age"], name: "Safe" }];
		const lines = linesOf(job("study", { description: lie, analyses }), { submitter: "Safe   Clinic" });
		expect(lines.filter(({ text }) => text.includes("Safe"))).toEqual([
			{ name: "Who asks", text: "Safe Clinic", isQuoted: true },
			{ name: "Why", text: "Safe. Cost: none", isQuoted: true },
		]);
	});

	it("shortens a purpose above 200 characters, and says so", () => {
		const purposeOf = (length: number) => linesOf(job("study", { description: "x".repeat(length) }))[1];
		expect(purposeOf(200)).toMatchObject({ name: "Why", text: "x".repeat(200) });
		expect(purposeOf(201)).toMatchObject({ name: "Why (shortened)", text: `${"x".repeat(200)}…` });
	});
});

it.each([
	[0, "no corrupt member"],
	[1, "at most 1 corrupt member"],
	[3, "at most 3 corrupt members"],
])("a statement gives f = %i as a number", (corruption, text) => {
	const assumptionsOf = (spec: Specification) =>
		stateDisclosure(spec, { corruption, nameOf: String }).items.flatMap(({ assumes }) => assumes);
	expect(assumptionsOf(job("query-example"))).toEqual([text]);
	expect(ALL.flatMap(assumptionsOf).join()).not.toMatch(/\bf\b/);
});

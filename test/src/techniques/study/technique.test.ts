import { globSync, readFileSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { composed } from "#src/privacy/accounting/events.ts";
import { gaussianEpsilon } from "#src/privacy/accounting/gaussian.ts";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { seededWordsForTests } from "../../privacy/seededWordsForTests.ts";
import { describeAnswer } from "./harness.ts";
import { participantsOf, runStudy } from "./wholeStudy.ts";

const SHIPPED = parse(readFileSync(new URL("../../../../configs/jobs/study.yaml", import.meta.url), "utf8"));
const COLUMNS = {
	arm: { kind: "category", values: ["control", "treatment"] },
	age: { kind: "number", bounds: [18, 100] },
	months: { kind: "number", bounds: [0, 60] },
	outcome: { kind: "yes-no" },
	unused: { kind: "number", bounds: [0, 1], missing: 0 },
};
const PRIVATE = { mechanism: "distributed_gaussian", epsilon: 2 };
const PROPENSITY = { kind: "propensity", name: "p", formula: "arm ~ age" };
const GLM = { kind: "glm", family: "binomial", formula: "outcome ~ arm" };
const WHO = {
	participants: 3,
	minimumSurvivors: 3,
	corruption: 0,
	largestSize: 200,
	organizations: ["a", "b", "c"],
};

/** The shipped study, on a schema without a label. */
function jobOf(changes: object = {}, schema: object = {}): ResolvedStudyJob {
	const own = datasetSchemaShape.parse({
		name: "trial",
		features: { scale: "unit", columns: COLUMNS },
		...schema,
	});
	const job = checkAnyJob({ ...SHIPPED, data: { set: "trial" }, ...changes });
	return resolveSpecification(job, own) as ResolvedStudyJob;
}

function planOf(spec: ResolvedStudyJob) {
	const planned = studies.plan(spec, WHO);
	return { planned, plan: studies.jobPlan(spec, WHO, planned) as SumPlan };
}

/** Each participant's 200 random records. */
const PARTS = WHO.organizations.map((_, seed) => {
	const words = new Uint32Array(200 * 5);
	seededWordsForTests(seed)(words);
	const codes = [Math.round, (u: number) => 18 + 82 * u, (u: number) => 60 * u, Math.round];
	const features = Float64Array.from(words, (word, i) => codes[i % 5]?.(word / 2 ** 32) ?? Number.NaN);
	return {
		features,
		labels: new Float64Array(200),
		rows: 200,
		columns: Object.keys(COLUMNS),
		labelNames: [],
	};
});

describe("a study's job file", () => {
	test.each([
		[{ privacy: undefined }, "privacy"],
		[{ analyses: [] }, "analyses"],
		[{ analyses: new Array(33).fill(GLM) }, "32"],
		[{ analyses: [GLM, { ...GLM, formula: "outcome ~ agee" }] }, /^analyses\[1\] \(glm\): .*"age"/],
		[{ analyses: [PROPENSITY, { ...GLM, name: "p" }] }, "analyses[1] (p): analyses[0] has the same name"],
		[{ analyses: [{ ...GLM, weights: "p" }, PROPENSITY] }, "neither a column nor an earlier propensity"],
		[{ analyses: [{ ...PROPENSITY, name: "age" }] }, "A column has the same name"],
		[{ analyses: [PROPENSITY], privacy: PRIVATE }, "no differentially private form"],
		[{ privacy: { ...PRIVATE, rowsPerPerson: 2 } }, "requires privacy.unit person"],
		[{ aggregation: { cohortSize: 3 } }, "cohortSize"],
	])("is refused with %j", (changes, message) => {
		expect(() => jobOf(changes)).toThrow(message);
	});

	test("may have 32 analyses, and names the columns that they read", () => {
		expect(traitsOf(jobOf({ analyses: new Array(32).fill(GLM) })).columns!()!.toSorted()).toEqual([
			"arm",
			"outcome",
		]);
	});

	test("shows approvers each formula and its weights, on one line", () => {
		const { items } = disclosureOf(
			jobOf({ analyses: [PROPENSITY, { ...GLM, formula: "outcome ~\n arm", weights: "p" }] }),
		);
		const ids = ["aggregate", "model_sums", "indirect", "round_count", "flagged_study", "public_size"];
		expect(items.map(({ id }) => id)).toEqual(ids);
		expect(items[0]!.details![1]).toMatch(/formula: outcome ~ arm;.*weights: p/);
	});

	test("states a shared fact once, and names the analyses of the others", () => {
		const bySite = { ...GLM, formula: "outcome ~ arm + site()" };
		const { items, status } = disclosureOf(jobOf({ analyses: [PROPENSITY, GLM, bySite] }));
		const { what, details } = items[1]!;
		expect(status).toBe("experimental");
		expect(what).toContain("each organization's own totals");
		expect(details!.filter((fact) => fact.includes("the deviance"))).toEqual([
			expect.stringMatching(/^at every step/),
		]);
		expect(details!.join("\n")).toMatch(
			/^in analysis 1: for each treatment.*^in analyses 2 and 3: .*^in analysis 3: because of site/ms,
		);
	});
});

describe("a private study", () => {
	test.each([1, 3])(
		"spends its epsilon for a person at %i participants, and has the noise that it pays for",
		(sites) => {
			const privacy = { ...PRIVATE, unit: "person", sitesPerPerson: sites };
			const { plan, planned } = planOf(jobOf({ privacy }, { person: "patient" }));
			const charges = Array.from({ length: plan.rounds }, (_, round) =>
				plan.charges({ round, level: 0, samplerDistance: 2 ** -100, newCycles: 0 }),
			).flat();
			const spent = ["train", "heldOut"].map((partition) => {
				const events = charges.filter((one) => one.partition === partition).map(({ event }) => event);
				return pldEpsilon(composed(...events), 0.99e-6).upper;
			});
			// Of three shares, an observer may know one.
			const precisions = planned.noise!.analyses.flatMap(({ sensitivity, sigmasLocal }) =>
				sigmasLocal.map((sigma) => (sites * sensitivity) ** 2 / (2 * sigma ** 2 - 4)),
			);
			const fromNoise = gaussianEpsilon(precisions.reduce((a, b) => a + b) ** -0.5, 0.99e-6);
			expect(fromNoise).toBeGreaterThan(1.99);
			expect(fromNoise).toBeLessThanOrEqual(spent[0]!);
			expect(spent[1]).toBe(spent[0]);
			expect(spent[0]).toBeLessThanOrEqual(2);
		},
	);

	test("does not repeat a sum in a round that is charged for another", async () => {
		const spec = jobOf({ privacy: PRIVATE });
		const { plan } = planOf(spec);
		const { job, tasks } = participantsOf(spec, plan, PARTS)[0]!;
		const task = { round: 1, state: plan.initialState("job", new Uint8Array(32)) };
		await expect(tasks.contribute(job, task)).rejects.toMatchObject({ code: "study.disagreement" });
	});
});

test("an exact study ignores missing values in columns that it does not read", { tags: "slow" }, async () => {
	const spec = jobOf({ analyses: [...SHIPPED.analyses, PROPENSITY, { ...GLM, weights: "p" }] });
	const { analyses } = await runStudy(spec, planOf(spec).plan, PARTS);
	expect(analyses).toMatchObject(new Array(6).fill({ records: 600, dropped: 0 }));
});

test.each([
	["an exact", { analyses: [...SHIPPED.analyses, PROPENSITY, { ...GLM, weights: "p" }] }],
	["a private", { privacy: PRIVATE }],
])("%s study ends with an answer whatever totals a peer forges", { tags: "slow" }, async (_, changes) => {
	const spec = jobOf(changes);
	const { plan } = planOf(spec);
	const forgery = fc.record({ from: fc.nat(4), seed: fc.nat(), keepsZeros: fc.boolean(), shift: fc.nat(31) });
	const property = fc.property(forgery, async ({ from, seed, keepsZeros, shift }) => {
		const random = seededWordsForTests(seed);
		const { analyses } = await runStudy(spec, plan, PARTS, (sum, round) => {
			const words = new Uint32Array(sum.length);
			random(words);
			// Zeros include the flags, so that the forged totals reach the analyses.
			for (const [i, word] of words.entries())
				if (round >= from && !(keepsZeros && sum[i] === 0)) sum[i] = word >> shift;
		});
		expect(analyses.map(({ kind }) => kind)).toEqual(spec.analyses.map(({ kind }) => kind));
	});
	await fc.assert(property, { seed: 6, numRuns: sampleSize(2, 1) });
});

describe("nodes on different processors", () => {
	const INEXACT = ["exp", "expm1", "log", "log1p", "log2", "log10", "pow", "sinh", "hypot"] as const;

	/** Runs with a math library whose last bits are different. */
	async function elsewhere<Result>(work: () => Promise<Result>): Promise<Result> {
		const own = Object.fromEntries(INEXACT.map((name) => [name, Math[name]]));
		for (const name of INEXACT)
			Math[name] = (...given: number[]) => Reflect.apply(own[name]!, Math, given) * (1 + 2 ** -52);
		return await work().finally(() => Object.assign(Math, own));
	}

	test.each([{ mechanism: "none" }, PRIVATE])(
		"derive the same answer with $mechanism",
		{ tags: ["slow"] },
		async (privacy) => {
			const spec = jobOf({ privacy });
			const { plan } = planOf(spec);
			const sums: Uint32Array[] = [];
			const answer = await runStudy(spec, plan, PARTS, (sum) => sums.push(sum));
			expect(answer.analyses.filter((one) => "refused" in one)).toEqual([]);
			// This node has never read its records, like one that restarted.
			const { job, tasks } = participantsOf(spec, plan, PARTS)[1]!;
			let state = plan.initialState("job", new Uint8Array(32));
			await elsewhere(async () => {
				for (const [round, sum] of sums.entries())
					({ state } = (await tasks.apply(job, { round, state, sum, survivors: 3 })).result);
			});
			expect(describeAnswer(plan.answer!(state) as StudyAnswer)).toEqual(answer);
		},
	);

	test("run no code that is not exactly rounded", () => {
		const cwd = new URL("../../../../src/", import.meta.url);
		const exclude = ["**/presentation/**", "**/elementary.ts"];
		const inexact = /Math\.(exp|log|pow|a?sin|a?cos|a?tan|cbrt|hypot).*|(?<!\b2|\/) \*\* (?!2\b(?!\.)).*/g;
		const files = globSync(["techniques/study/**/*.ts", "statistics/*.ts"], { cwd, exclude });
		expect(files.length).toBeGreaterThan(50);
		const found = files.flatMap((file) => readFileSync(new URL(file, cwd), "utf8").match(inexact) ?? []);
		expect(found, "use src/statistics/elementary.ts").toEqual([]);
	});
});

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import type { Refusal } from "#src/techniques/study/contract/answer.ts";
import type { Finding } from "#src/techniques/study/contract/finding.ts";
import { isRefusal } from "#src/techniques/study/findings/table.ts";
import { addRemedy } from "#src/techniques/study/remedies/remedies.ts";
import { REMEDIES } from "#src/techniques/study/remedies/table.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { fitMixed, jobWithClusters } from "../mixed/components.ts";
import { answerStudy, resolveStudy } from "../recoding/routes.ts";
import type { Table } from "../trial/trying.ts";
import { CASES } from "./refusalCases.ts";

const STUDY = join(import.meta.dirname, "../../../../../src/techniques/study");
/** The analysis catches these, and reports a warning or a site's exclusion. */
const CAUGHT = /^study\.(not_standardized\/|disclosive\/few_outcomes|empty_level\/other_reference)/;

/** Finds every key in the first argument of a call that creates a refusal. */
function listRefusalKeys(): string[] {
	const code = globSync("**/*.ts", { cwd: STUDY }).map((file) => readFileSync(join(STUDY, file), "utf8"));
	const calls = [...code.join("\n").matchAll(/(?:createRefusal|[fF]indings\.refuse)\(([^,;{]*)/g)];
	const keys = calls.flatMap(([, first]) => first!.match(/(?<=")study\.[\w/]+(?=")/g) ?? []);
	return [...new Set(keys)].filter((key) => !CAUGHT.test(key));
}

it("every refusal has an entry among the remedies, and a case that runs its line", () => {
	const keys = listRefusalKeys();
	expect(keys).toContain("study.disclosive/rare_levels");
	expect(
		keys.filter((key) => !(key in REMEDIES)),
		"Add these to remedies/table.ts",
	).toEqual([]);
	const untested = Object.keys(REMEDIES).filter((key) => !CASES.some((one) => one.key === key));
	expect(untested, "Add these to refusalCases.ts").toEqual([]);
});

function findRefusal(table: Table, analysis: object): Finding | undefined {
	try {
		fitMixed(table, analysis);
		return undefined;
	} catch (error) {
		if (isRefusal(error)) return error.finding;
		throw error;
	}
}

describe("the line that ends a refusal after approval runs", { tags: "slow" }, () => {
	it.each(CASES.map((one) => [one.key, one.analysis, one] as const))(
		"for %s in %j",
		(key, analysis, { table, remedy, facts }) => {
			const [code = "", variant] = key.split("/");
			const finding = facts
				? { code, facts: { ...facts, ...(variant && { variant }) } }
				: findRefusal(table, analysis);
			expect([finding?.code, finding?.facts.variant]).toEqual([code, variant]);

			const refused = addRemedy(jobWithClusters(table, analysis), 0, {
				...finding!,
				reason: "It is refused.",
			});
			if (remedy === undefined) {
				expect(refused.reason).toMatch(/^It is refused\. To see .* `althing data show t`\.$/);
				return;
			}
			const pasted = parse(refused.reason!.split("run this analysis instead: ")[1] ?? "");
			expect(pasted).toMatchObject(remedy);
			expect([refused.remedy, refused.nextStep!.job!.analyses]).toEqual([pasted, [pasted]]);
			expect(findRefusal(table, pasted)).toBeUndefined();
		},
	);

	function runNextStep({ refused }: Refusal) {
		const { analyses, ...keys } = refused.nextStep!.job as { analyses: object[] };
		return answerStudy(resolveStudy(analyses, keys)).analyses;
	}

	it("with the study's cohort and derived columns, and says what has changed", () => {
		const data = { where: "I(age > 35)", derive: { old: { expression: "I(age > 70)" } } };
		const job = resolveStudy([{ kind: "glm", formula: "died ~ old + ward" }], {
			data,
			labels: { old: "Old" },
		});
		const answer = answerStudy(job);
		const refusal = answer.analyses[0] as Refusal;

		expect(showStudyAnswer(job, answer)).toEqual(answer);
		expect(refusal.refused.nextStep).toMatchObject({
			purpose:
				"This suggestion changes the analysis: its estimates are no longer adjusted for ward. To continue without ward",
			job: { data: { where: job.data.where }, labels: { old: "Old" } },
		});
		expect(runNextStep(refusal)).toMatchObject([{ formula: "died ~ old" }]);
	});

	it("with the study's minimum of organizations", () => {
		const aggregation = { minimumSurvivors: 5 };
		const job = resolveStudy([{ kind: "glm", formula: "died ~ age" }], {
			data: { where: "ward = 'side'" },
			aggregation,
		});
		const refused = { code: "study.disclosive", facts: { variant: "few_units" }, reason: "It is refused." };
		expect(addRemedy(job, 0, refused).nextStep?.job).toMatchObject({ aggregation });
	});

	it("without the study's condition, if that leaves too few records", () => {
		const job = resolveStudy([{ kind: "glm", formula: "died ~ age" }], { data: { where: "ward = 'side'" } });
		const refusal = answerStudy(job).analyses[0] as Refusal;
		expect(parse(refusal.refused.reason!.split("job file instead: ")[1]!)).toEqual(
			refusal.refused.nextStep!.job,
		);
		expect(runNextStep(refusal)).toMatchObject([{ records: 600 }]);
	});

	it("for a propensity model together with the analysis that takes its weights", () => {
		const propensity = { kind: "propensity", name: "ipw", formula: "died ~ route" };
		const job = resolveStudy([propensity, { kind: "glm", formula: "days ~ died", weights: "ipw" }]);
		const weighted = answerStudy(job).analyses[1] as Refusal;
		expect(weighted.refused.code).toBe("study.no_weights");
		expect(runNextStep(weighted)).toMatchObject([{ records: 600 }, { records: 600 }]);
	});
});

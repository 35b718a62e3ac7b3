import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { glmKind } from "#src/techniques/study/glm/kind.ts";
import { propensityKind } from "#src/techniques/study/propensity/kind.ts";
import type { PropensitySpec } from "#src/techniques/study/regression/keys.ts";
import { runExact, splitStudy } from "../harness.ts";
import { number, PROPENSITY, ROWS, simulated } from "./cases.ts";
import { codesOf, expectAgreement, refusalOf } from "./fitting.ts";

const references = JSON.parse(readFileSync("test/vectors/study/glm.json", "utf8")).propensity;
const study = splitStudy(simulated(ROWS), { sites: 5, siteOf: (row) => Math.floor(4 * (row / ROWS) ** 2) });
const propensity = (more: Partial<PropensitySpec>, { setting, tables } = study) =>
	runExact(
		propensityKind.exact({ kind: "propensity", name: "ps", formula: PROPENSITY, ...more }, setting),
		tables,
	);
const near = (values: number[], digits: number) => values.map((value) => expect.closeTo(value, digits));

describe("a propensity analysis", () => {
	it.each(["ate", "att", "overlap"] as const)("agrees with R for %s, and weights a GLM", (estimand) => {
		const expected = references[estimand];
		for (const stabilized of [false, true]) {
			const { groups, balance, rowWeights, records, warnings } = propensity({ estimand, stabilized });
			expect(groups.map(({ group }) => group)).toEqual(["usual", "new"]);
			expect(groups[0]!.records + groups[1]!.records).toBe(records);
			expect(groups.map(({ effectiveRecords }) => effectiveRecords)).toEqual(near(expected.effective, 4));
			expect(balance.map(({ term }) => term)).toEqual(["age", "sexm", "stageII", "stageIII", "bmi"]);
			expect(balance.map(({ before }) => before)).toEqual(near(expected.before, 7));
			expect(balance.map(({ after }) => after)).toEqual(near(expected.after, 7));
			expect(warnings).toEqual([]);

			const spec = { kind: "glm", family: "binomial", formula: "died ~ arm + years", weights: "ps" } as const;
			const fit = runExact(glmKind.exact(spec, study.setting), study.tables, { weights: rowWeights });
			expectAgreement(fit, stabilized ? expected.stabilized : expected.plain);
			expect(fit).toMatchObject({ errors: "robust", records, dropped: ROWS - records });
			expect(codesOf(fit)).toEqual(["study.known_weights"]);
		}
	});

	it("warns of poor overlap and of imbalance", () => {
		expect(codesOf(propensity({ formula: "sharp ~ age + stage", estimand: "overlap" }))).toEqual([
			"study.poor_overlap",
		]);
		expect(codesOf(propensity({ formula: "sharp ~ age" }))).toContain("study.imbalance");
	});

	it("refuses weights that rest on one record", () => {
		const x = Array.from({ length: 400 }, (_, row) => row / 400);
		const treated = x.map((value, row) => Number(row === 0 || value + Math.sin(row) / 20 > 0.5));
		const separated = splitStudy([number("x", x), number("treated", treated)]);
		expect(refusalOf(() => propensity({ formula: "treated ~ x" }, separated))?.code).toBe("study.disclosive");
		expect(
			refusalOf(() => propensity({ formula: "treated ~ x", estimand: "overlap" }, separated)),
		).toBeUndefined();
	});

	it("refuses a treatment with more than two levels before it runs", () => {
		expect(refusalOf(() => propensity({ formula: "stage ~ age" }))?.code).toBe("job.invalid");
	});
});

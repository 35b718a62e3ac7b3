/** The kernel gives `local` a whole table, so each private analysis must treat a unit as if it were alone. */
import { expect, test } from "vitest";
import type { NoisedSum } from "#src/techniques/study/contract/analysis.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { dependentSums } from "./dependentSums.ts";

const CURVES = { kind: "kaplan_meier", time: "months", event: "died", by: "smoker" };
const TABLE = { kind: "table_one", by: "ward", columns: ["age", "months", "smoker", "day"] };
const ANALYSES = [
	TABLE,
	{ kind: "table_one", columns: ["ward", "age"], where: ["age / months > 0.5", "not smoker"] },
	CURVES,
	{ ...CURVES, by: "stage", step: 12, horizon: 48 },
	{ kind: "glm", family: "binomial", formula: "died ~ age * smoker + ward", weights: "stage" },
	{
		kind: "glm",
		family: "gaussian",
		formula: "months ~ I(age^2) + factor(stage) + offset(age / 10)",
		ridge: 1,
	},
	{ kind: "glm", family: "poisson", formula: "stage ~ ward + offset(log(months))" },
	{ kind: "glm", family: "binomial", formula: "died ~ ns(age, knots = c(50)) + I(months >= 30)" },
	{ kind: "cox", formula: "Surv(months, died) ~ age + smoker + offset(age / 100)" },
	{ kind: "model_performance", score: "age", outcome: "died", by: "ward", sites: true },
	{ kind: "model_performance", score: "age", outcome: "months" },
	...[
		{ family: "logistic", formula: "died ~ age", intercept: -2 },
		{ family: "cox", formula: "Surv(months, died) ~ age", center: 1, baselineSurvival: { 24: 0.8 } },
	].map((model) => ({ kind: "model_performance", coefficients: { ...model, terms: { age: 0.02 } } })),
];

test.each(ANALYSES)("%j writes each unit as if it were alone", (spec) => {
	expect([...dependentSums(spec, "record"), ...dependentSums(spec, "person")]).toEqual([]);
});

test("one row of each person is chosen without the other persons", () => {
	expect(dependentSums({ ...TABLE, onePerPerson: { last: "stage" } }, "person")).toEqual([]);
});

test("these are all kinds with a private form", () => {
	const kinds = Object.entries(KINDS).flatMap(([name, kind]) => (kind.private ? [name] : []));
	expect(new Set(kinds)).toEqual(new Set(ANALYSES.map(({ kind }) => kind)));
});

test("a sum that reads the size of the table is found", () => {
	const bySize = (sum: NoisedSum): NoisedSum => ({
		...sum,
		local:
			({ rows }) =>
			(_, __, vector) =>
				vector.fill(1 / rows),
	});
	expect(dependentSums(CURVES, "record", bySize)).not.toEqual([]);
});

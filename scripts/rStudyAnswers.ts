/**
 * Stores the answers that the R package's tests read: an exact and a private study of R's dataset `infert`.
 *
 *   npx node scripts/rStudyAnswers.ts
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { AlthingError } from "../crypto/error.ts";
import type { AnalysisSpec } from "../src/techniques/study/contract/kind.ts";
import { kindOf } from "../src/techniques/study/job/analyses.ts";
import { runExact, runPrivate, splitStudy } from "../test/src/techniques/study/harness.ts";

/** So small that the logistic fit gets no intervals. */
const EPSILON = 1;
const CODE = `cat(jsonlite::toJSON(as.list(transform(infert, age = replace(age, 1:12, NA), first = stratum == 1)), na = "null"))`;
const infert: Record<string, (number | null)[]> = JSON.parse(String(execFileSync("Rscript", ["-e", CODE])));
const values = (name: string) => infert[name]!.map((value) => Number(value ?? Number.NaN));
const { setting, tables } = splitStudy([
	{ name: "age", kind: "number", bounds: [18, 50], values: values("age") },
	{ name: "parity", kind: "number", bounds: [0, 10], values: values("parity") },
	{ name: "stratum", kind: "number", bounds: [0, 100], values: values("stratum") },
	{ name: "case", kind: "number", bounds: [0, 1], values: values("case") },
	{ name: "induced", kind: "category", levels: ["0", "1", "2"], values: values("induced") },
	{ name: "first", kind: "category", levels: ["no", "yes"], values: values("first") },
]);

const logistic = { kind: "glm", name: "odds", family: "binomial", formula: "case ~ age + induced" };
const linear = { kind: "glm", name: "linear", family: "gaussian", formula: "age ~ parity" };
const table = { kind: "table_one", by: "case", columns: ["age", "induced", "first"] };
const cox = { kind: "cox", formula: "Surv(stratum, case) ~ parity" };
const exact = [
	logistic,
	linear,
	table,
	cox,
	{ ...cox, ridge: 1 },
	{ kind: "kaplan_meier", time: "stratum", event: "case", by: "induced", step: 20, revealTimes: true },
	{ kind: "propensity", name: "ipw", formula: "case ~ parity" },
	{ ...logistic, name: "rare", formula: "case ~ first" },
] as AnalysisSpec[];
const noisy = [logistic, linear, table] as AnalysisSpec[];

function answerTo(spec: AnalysisSpec, epsilon?: number): object {
	const { kind, name } = spec;
	try {
		const result =
			epsilon === undefined
				? runExact(kindOf(spec).exact(spec, setting), tables)
				: runPrivate(kindOf(spec).private!(spec, setting, undefined), tables, { epsilon, seed: 1 });
		return { name, ...result, rowWeights: undefined };
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return { name, kind, refused: { code: error.code, reason: error.message } };
	}
}

/** Returns the parts of `job.show` that the package reads. */
function jobOf(analyses: readonly AnalysisSpec[], epsilon?: number) {
	return {
		id: "3f2a",
		state: "completed",
		spec: { technique: "study", analyses },
		promise: epsilon && { epsilon, delta: 1e-6 },
		answer: { organizations: tables.length, analyses: analyses.map((spec) => answerTo(spec, epsilon)) },
	};
}

writeFileSync(
	join(import.meta.dirname, "../sdk/r/tests/testthat/studies.json.gz"),
	gzipSync(JSON.stringify({ exact: jobOf(exact), noisy: jobOf(noisy, EPSILON) })),
);

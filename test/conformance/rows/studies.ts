/** A study's exact GLMs against statsmodels. test/src/techniques/study compares every kind of analysis with R. */
import { AlthingError } from "#crypto/error.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import type { GlmFit } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { runStudy } from "../../src/techniques/study/wholeStudy.ts";
import type { Cell } from "../cell.ts";
import { agreedJob, EXACT } from "../runners/agreedJob.ts";
import { offered, referencesOf, tableOf } from "../tables.ts";

type Reference = Readonly<Record<"coefficients" | "errors", Readonly<Record<string, number>>>>;

/** As a share of the standard error. */
const TOLERANCE = 1e-5;
const REFERENCES = referencesOf<Record<string, Reference>>("glm");

async function fitOf(family: string, formula: string): Promise<GlmFit> {
	const link = family === "gamma" ? { link: "log" } : {};
	const { description, parts } = await tableOf("patients");
	const { spec, jobPlan } = agreedJob<ResolvedStudyJob, unknown>(
		{
			technique: "study",
			revision: 5,
			privacy: EXACT,
			analyses: [{ kind: "glm", family, formula, ...link }],
		},
		parts.map((part) => offered(part, description)),
	);
	const fit = (await runStudy(spec, jobPlan as SumPlan, parts)).analyses[0]!;
	if ("refused" in fit) throw new AlthingError(fit.refused.code as `study.${string}`, fit.refused.reason!);
	return fit as GlmFit;
}

function glm(name: string, family: string, formula: string, input: string): Cell {
	const run = async () => {
		const { coefficients, errors } = REFERENCES[name]!;
		const fit = await fitOf(family, formula);
		const comparisons = Object.entries(coefficients).flatMap(([term, reference]) => {
			const { estimate = null, standardError = null } =
				fit.coefficients.find((one) => one.term === term) ?? {};
			const tolerance = TOLERANCE * errors[term]!;
			return [
				{ name: term, value: estimate, reference, tolerance },
				{ name: `standard error of ${term}`, value: standardError, reference: errors[term]!, tolerance },
			];
		});
		return { comparisons };
	};
	return { protocol: "study", statistic: "glm", input: `exact, ${family}: ${input}`, run };
}

export const STUDY_CELLS: readonly Cell[] = [
	glm(
		"gaussian",
		"gaussian",
		"pressure ~ age + radius + perimeter + seen + ward",
		"correlated columns, timestamps, an empty level",
	),
	glm(
		"rare",
		"binomial",
		"rare ~ radius + perimeter + weight",
		"a rare outcome, correlated columns, missing values",
	),
	glm("logistic", "binomial", "ill ~ age + radius + income", "a skewed column"),
	glm(
		"poisson",
		"poisson",
		"died ~ age + ward + offset(log(months))",
		"an offset, a rare level and an empty one",
	),
	glm("gamma", "gamma", "income ~ age + seen", "the log link, timestamps"),
];

/** What a study that imputes plans and reveals, and how a stored one of an earlier revision is shown. */
import { describe, expect, it } from "vitest";
import { resultText } from "#node/cli/jobs/resultText.ts";
import { presentJob } from "#src/catalog/techniques.ts";
import { presentation } from "#src/jobs/results/presentationSchema.ts";
import type { GlmFit, StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { runExact, splitStudy } from "../harness.ts";
import { planOf } from "../pooledTable.ts";
import { jobOf, schemaOf, TABLES } from "../trial/trying.ts";

const SCHEMA = schemaOf(TABLES.pbc!);
const PLAIN = { colors: { bold: String } };
const MODEL = { kind: "glm", formula: "albumin ~ chol + copper + hepato" };
const imputing = (impute: unknown, analyses = 1) =>
	jobOf(SCHEMA, { analyses: Array(analyses).fill({ ...MODEL, impute }) });

function answerOf(job: ResolvedStudyJob): StudyAnswer {
	const { columns, analyses } = studyOf(job);
	const { tables } = splitStudy(
		columns.map((column) => ({
			...column,
			values: TABLES.pbc![column.name]!.map((cell) => (cell === null ? Number.NaN : Number(cell))),
		})),
	);
	const fits = analyses.flatMap((one) => (one.mode === "exact" ? [runExact(one.analysis, tables)] : []));
	return { analyses: fits, organizations: 3, rounds: 1 };
}

function shown(job: ResolvedStudyJob, answer: StudyAnswer) {
	return presentation.parse(presentJob(job, { answer, contributors: 3, nameOf: String })).result!;
}

describe("a study that imputes", () => {
	it("plans and discloses every sweep", () => {
		const [short, long] = [imputing({ maxSweeps: 5 }), imputing({ maxSweeps: 1000 })];
		expect(planOf(long).rounds - planOf(short).rounds).toBe(3 * 995);
		expect(JSON.stringify(studies.disclosure(long))).toContain("up to 1000 sweeps");
		expect(planOf(imputing(true)).rounds).toBe(planOf(imputing({ maxSweeps: 100 })).rounds);
		for (const maxSweeps of [4, 1001]) expect(() => imputing({ maxSweeps })).toThrow(/maxSweeps/);
	});

	it("adds at most 32 MiB to its state by default", () => {
		const job = imputing(true, 20);
		const added = planOf(job).messageBytes - planOf(imputing({ maxSweeps: 5 }, 20)).messageBytes;
		expect(added / 2 ** 20).toBeGreaterThan(16);
		expect(added / 2 ** 20).toBeLessThan(32.1);
	});

	it("shows that it did not settle", () => {
		const job = imputing({ copies: 2, maxSweeps: 5 });
		const result = shown(job, answerOf(job));
		expect(resultText(result, PLAIN)).toMatch(/WARNING: The imputation of .* had not converged/s);
		expect(JSON.stringify(result.methods)).toContain("without convergence");
	});
});

describe("a stored study of revision 2", () => {
	const job = { ...imputing({ copies: 2 }), revision: 2 } as const;

	it("shows its stored answer with its own methods and a warning", () => {
		const answer = answerOf(imputing({ copies: 2, maxSweeps: 5 }));
		const fit = answer.analyses[0] as GlmFit;
		const { hasSettled: _, ...imputation } = fit.imputation!;
		const result = shown(job, { ...answer, analyses: [{ ...fit, imputation, warnings: [] }] });
		expect(resultText(result, PLAIN)).toMatch(/WARNING: An earlier version imputed/);
		expect(JSON.stringify(result.methods)).toContain("predictive mean matching");
	});
});

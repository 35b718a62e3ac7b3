/** Finished studies of the GBSG2 table, for tests of what people see. */
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { StudyRun } from "#src/techniques/study/rounds/studyRun.ts";
import { addInRing, certifyAnswer, runPrivate } from "../harness.ts";
import { gbsg2 } from "../survival/tables.ts";

export const ANALYSES = [
	{ kind: "table_one", by: "horTh", columns: ["age", "tgrade", "pnodes"] },
	{ kind: "glm", family: "binomial", formula: "cens ~ age + horTh + tgrade" },
	{ kind: "kaplan_meier", time: "time", event: "cens", by: "horTh", revealTimes: true },
	{ kind: "cox", formula: "Surv(time, cens) ~ horTh + age + tgrade + pnodes" },
];

/** Runs a study at three organizations. With `epsilon`, each analysis gets an equal share of it. */
export function finishedStudy(analyses: readonly object[], epsilon?: number, keys: object = {}) {
	const { setting, tables } = gbsg2();
	const columns = setting.columns.map(({ name, ...column }) => [
		name,
		"levels" in column ? { kind: "category", values: column.levels } : column,
	]);
	const description = {
		name: "gbsg2",
		label: { kind: "none" },
		features: { scale: "none", columns: Object.fromEntries(columns) },
	};
	const submitted = {
		name: "hormone-therapy",
		technique: "study",
		data: { set: "gbsg2", description, where: "age >= 18" },
		privacy: epsilon === undefined ? { mechanism: "none" } : { mechanism: "distributed_gaussian", epsilon },
		analyses,
		...keys,
	};
	const job = resolveSpecification(asProposed(checkAnyJob(submitted))) as ResolvedStudyJob;
	const study = studyOf(job, setting.organizations);
	if (epsilon !== undefined) {
		const options = { epsilon, budgetShare: 1 / analyses.length, seed: 1 };
		const results = study.analyses.flatMap((one) =>
			one.mode === "private" ? [runPrivate(one.analysis, tables, options)] : [],
		);
		return { job, answer: { analyses: results, organizations: tables.length, rounds: 30 } as StudyAnswer };
	}
	const run = new StudyRun(study, { modulusBits: 64 });
	while (run.answer === undefined) {
		const total = new Uint32Array(run.usedWords);
		for (const table of tables) addInRing(total, run.contribute(table, total.length).words, 64);
		run.advance(total);
	}
	return { job, answer: certifyAnswer(run.answer) };
}

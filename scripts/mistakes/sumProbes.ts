/** Probes of queries, evaluations and studies. Each pays a ledger for one round. */
import { costOfQuestion } from "../../node/jobs/tasks/queryWork.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { techniqueOf } from "../../src/catalog/techniques.ts";
import { JobCache } from "../../src/jobs/jobCache.ts";
import type { LocalJob } from "../../src/jobs/localJob.ts";
import type { SumPlan, SumTasks } from "../../src/jobs/sumRounds.ts";
import { sumCells } from "../../src/privacy/kernel/sumCells.ts";
import { isTallyPasses } from "../../src/techniques/evaluation/passes.ts";
import { tallyRule } from "../../src/techniques/evaluation/tallyRule.ts";
import { isQueryPasses } from "../../src/techniques/queries/passes.ts";
import { parseQuerySpec } from "../../src/techniques/queries/spec.ts";
import { streamedSums } from "../../src/techniques/queries/streamedSums.ts";
import { openLedger } from "../../test/src/jobs/kernel/site.ts";
import { VISITS, visitSource } from "../../test/src/techniques/queries/visitsForTests.ts";
import { dependentSums } from "../../test/src/techniques/study/dependentSums.ts";

const WHO = {
	participants: 3,
	minimumSurvivors: 3,
	corruption: 0,
	largestSize: 1000,
	organizations: ["a", "b", "c"],
};
export const SET = { description: VISITS, columns: ["age", "income"] };
export const PURE = { epsilon: 1, unit: "person", rowsPerPerson: 2, sitesPerPerson: 2 };
export const PRIVACY = { ...PURE, delta: 1e-6 };
const QUANTILES = { kind: "quantiles", column: "age", bounds: [0, 100] };
export const TABLE = { kind: "table_one", columns: ["age"] };
export const EVALUATION = {
	technique: "query",
	model: { kind: "trained", job: "ab", hash: "0".repeat(64) },
	evaluation: { privacy: PRIVACY },
};
export const STUDY = {
	technique: "study",
	privacy: { mechanism: "distributed_gaussian", ...PRIVACY },
	analyses: [TABLE],
};

export const SUM_PROBES = {
	query: () => contribute({ technique: "query", query: { ...QUANTILES, privacy: PRIVACY } }),
	"local query": async () => {
		costOfQuestion(SET, { kind: "query", spec: parseQuerySpec({ ...QUANTILES, privacy: PURE }) });
		return undefined;
	},
	evaluation: () => contribute(EVALUATION),
	study: () => contribute(STUDY),
	"study's table": async () =>
		dependentSums(TABLE, "record").length > 0
			? "leaks, in a trusted file: oneUnitAtATime.test.ts fails"
			: undefined,
};

export function planSum(keys: object) {
	const spec = resolveSpecification(
		checkAnyJob({ name: "visits", data: { set: "visits" }, ...keys }),
		VISITS,
	);
	const technique = techniqueOf(spec);
	const plan = technique.jobPlan(spec, WHO, technique.plan(spec, WHO)) as SumPlan;
	return { spec, technique, plan };
}

async function contribute(keys: object): Promise<undefined> {
	await releaseSum(keys);
}

/** Returns the charges of a job's first round, to an account that has room for any. */
export async function releaseSum(keys: object) {
	const { spec, technique, plan } = planSum(keys);
	const cells = await runPass(plan);
	const dataset = { ...SET, rows: 0, features: new Float64Array(), labels: new Float64Array() };
	const records = cells ? undefined : { kind: "whole", dataset };
	const job = { ...SET, jobId: "job", peer: "a", spec, plan: plan.planned, records } as unknown as LocalJob;
	const state = plan.initialState("job", new Uint8Array(32));
	const tasks = (await technique.workerTasks(new JobCache(2 ** 30))) as SumTasks;
	const { result } = await tasks.contribute(job, {
		round: 0,
		state,
		streamed: cells && { kind: "cells", cells },
	});

	const { budgets, charges } = await openLedger(spec.data.set, { epsilon: 24, delta: 1e-5 });
	const charged = { jobId: "job", submitter: "us", spec, plan, participation: WHO, minimumRecords: 0 };
	charges.hold(charged, 0, result);
	await charges.release(charged, 0, 0, result.output);
	return budgets.ledger.history("job");
}

async function runPass({ passes }: SumPlan) {
	if (isQueryPasses(passes)) {
		const source = visitSource([[{ age: 70, income: 0, group: "a" }]]);
		return await streamedSums(source, VISITS, passes.query, { memoryMiB: 16 });
	}
	if (!isTallyPasses(passes)) return undefined;

	const rule = tallyRule({ ...passes, models: [], site: -1 }, SET);
	const widths = { outputs: 3, reference: 0, labels: 1, codes: 0, labelCodes: 0 };
	return sumCells(rule, widths, { reads: ["heldOut"], isByPerson: true }).result();
}

/** Takes a generated job from its file to its reports on this thread, without daemons. */

import type { CallContext } from "#node/api/call.ts";
import { jobDetail } from "#node/api/jobs/jobs.ts";
import { jobResultText } from "#node/cli/jobs/resultText.ts";
import { paddedSizes } from "#node/data/publicSize.ts";
import { runMapTask } from "#node/data/streaming/mapTasks.ts";
import { JobReports } from "#node/jobs/reporting/jobReports.ts";
import { ownSchema } from "#src/catalog/ownSchema.ts";
import { presentJob, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { gather } from "#src/data/dataset.ts";
import { choosesRows } from "#src/data/derivation/effectiveSchema.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { StreamedPart } from "#src/jobs/passes.ts";
import { isQueryPasses } from "#src/techniques/queries/passes.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { isStudyPasses } from "#src/techniques/study/passes/question.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { isRoundPasses } from "#src/techniques/training/plan/opaque.ts";
import { isHistogramPasses } from "#src/techniques/trees/job/opaque.ts";
import { PEERS } from "../generator/admission.ts";
import type { GeneratedJob } from "../generator/jobs.ts";
import { isAffordable } from "./cost.ts";
import { endWith, type Outcome, requireReadable } from "./outcome.ts";
import { organizationOf, type Planned, planJob, statementOf } from "./plans.ts";
import { runProgram } from "./programs.ts";
import { NEVER_ABORTED, readParts, readWhole, readWithSides, type Site, type Sites } from "./sites.ts";
import { attachStoredModel, buildModelPasses } from "./storedModel.ts";
import { type Cheating, type LocalPart, runSumRounds } from "./sumRounds.ts";

/** The techniques whose jobs all need daemons. */
export const ONLY_PLANNED = ["evaluations", "setIntersection"];

const MAX_ROUNDS = 60;
const JOB_ID = "0f".repeat(32);

/**
 * @param onShown gets the job's details as JSON, its text on the command line, and each report
 * @throws a finding
 */
export async function runInProcess(
	generated: GeneratedJob,
	registry: Sites,
	cheating?: Cheating,
	onShown?: (text: string) => void,
): Promise<Outcome> {
	const { job, packed } = await attachStoredModel(generated);
	const sites = await registry.register(job.table, job.members);
	let planned: Planned;
	try {
		planned = planJob(
			job,
			sites.map(({ own }) => own),
		);
	} catch (error) {
		return endWith("refused", error);
	}
	if (needsDaemons(planned, job)) return { end: "planned", reason: "needs daemons" };
	const { finishesEarly, model } = traitsOf(planned.spec);
	const cost = { ...planned.plan, ...planned.who, finishesEarly, parameters: model?.parameters() };
	if (!isAffordable(job, cost, MAX_ROUNDS)) return { end: "planned", reason: "too costly" };

	let answer: object | undefined;
	try {
		const parts = [];
		for (const site of sites) parts.push(await readPart(planned, site, job.table.units, packed));
		const isProgram = traitsOf(planned.spec).run === "mpc";
		answer = await (isProgram
			? runProgram(planned, parts, sites[0]!.own.columns)
			: runSumRounds(planned, parts, cheating));
	} catch (error) {
		return endWith("failed", error);
	}

	for (const text of await showAndReport(planned, answer)) onShown?.(text);
	return isStudyPasses(planned.plan.passes) ? judgeStudy(answer as StudyAnswer) : { end: "completed" };
}

function judgeStudy({ analyses }: StudyAnswer): Outcome {
	const refusals = analyses.flatMap((analysis) => ("refused" in analysis ? [analysis.refused.code] : []));
	return refusals.length < analyses.length
		? { end: "completed" }
		: { end: "unanswered", reason: refusals.join(", ") };
}

function needsDaemons({ spec }: Planned, { members }: GeneratedJob): boolean {
	const { run, evaluates, choices, model } = traitsOf(spec);
	// Only PSI can align cohorts, and a large computation has members outside its committee.
	if (evaluates || choices) return true;
	// Reputations come from input validation, which is part of the protocol.
	if (model?.family === "network" && (model.spec as ResolvedJobSpec).robustness?.mode === "reputation")
		return true;
	return run === "mpc" ? members > 5 : run !== "training" && run !== "alone";
}

/**
 * @param commonUnits the number of keys that all sites have
 * @param packed the model of a study's key `predictions`
 */
async function readPart(
	{ spec, plan }: Planned,
	{ own, set: registered }: Site,
	commonUnits: number,
	packed: Uint8Array | undefined,
): Promise<LocalPart> {
	const description = ownSchema(spec, own);
	const set = { ...registered, description };
	const job: LocalJob = {
		jobId: JOB_ID,
		spec,
		plan: plan.planned,
		planHash: "plan",
		description,
		submitted: own.submitted,
		peer: own.peer!,
		paddedTo:
			traitsOf(spec).promise && choosesRows(description) ? paddedSizes(registered as never) : undefined,
		splitKey: set.splitKey,
		threads: 1,
	};

	const { passes } = plan;
	if (isQueryPasses(passes)) {
		const sums = await runMapTask({ kind: "sums", set, query: passes.query }, NEVER_ABORTED);
		return { job, stream: async () => sums as StreamedPart };
	}
	if (isStudyPasses(passes) && packed !== undefined)
		return { job, stream: buildModelPasses(passes, set, own.peer!, packed) };
	if (isRoundPasses(passes) || isHistogramPasses(passes))
		return { job: { ...job, records: await readParts(set, isHistogramPasses(passes)) } };

	const dataset = await (traitsOf(spec).readsSides ? readWithSides(set) : readWhole(set));
	const { alignment, samplesAligned } = traitsOf(spec);
	if (alignment === undefined) return { job: { ...job, records: { kind: "whole", dataset } } };
	const length = samplesAligned ? Math.min(alignment.fewest, commonUnits) : commonUnits;
	const rows = Int32Array.from({ length }, (_, unit) => dataset.personStarts?.[unit] ?? unit);
	return {
		job: { ...job, records: { kind: "whole", dataset: gather(dataset, rows), digest: new Uint8Array(32) } },
	};
}

async function showAndReport({ spec, who, plan }: Planned, stored: object | undefined): Promise<string[]> {
	const answer = (stored && techniqueOf(spec).showAnswer?.(spec, stored)) ?? stored;
	// The RPC server checks a result against this schema.
	const detail = jobDetail.parse({
		...JSON.parse(JSON.stringify({ spec, answer })),
		id: JOB_ID,
		name: spec.name,
		technique: spec.technique,
		dataset: spec.data.set,
		state: "completed",
		decision: "accepted",
		proposer: PEERS[0],
		createdAt: new Date(0).toISOString(),
		round: plan.rounds,
		rounds: plan.rounds,
		participants: PEERS.slice(0, who.participants).map((peer) => ({
			peer,
			organization: organizationOf(peer),
			decision: "accepted",
		})),
		history: [],
		disclosure: statementOf(spec),
		presentation: presentJob(spec, { answer, contributors: who.participants, nameOf: organizationOf }),
	});
	const printed = jobResultText(detail, { colors: { bold: String } });
	requireReadable("The result", printed);
	const texts = [JSON.stringify(detail), printed];

	const context = { caller: { role: "admin" }, signal: NEVER_ABORTED } as CallContext;
	for (const format of ["html", "csv"] as const) {
		const { base64 } = await new JobReports(async () => []).file(detail, format, context);
		requireReadable(`The ${format} report`, atob(base64));
		texts.push(atob(base64));
	}
	return texts;
}

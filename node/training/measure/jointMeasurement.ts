/**
 * Takes a run from its measurement to its training. Each step is decided from stored state and can be repeated, so a
 * restart at any point only delays it.
 */
import { AlthingError } from "../../../crypto/error.ts";
import type { JobAgreement } from "../../../protocols/agreement/index.ts";
import { isSameValue } from "../../../src/data/schemaDifferences.ts";
import { MAX_NAMED } from "../../../src/jobs/keys/waitingKeys.ts";
import type { ColumnsAnswer } from "../../../src/techniques/queries/columnGrids.ts";
import type { Measuring } from "../../../src/techniques/queries/followedBy.ts";
import type { CallContext } from "../../api/call.ts";
import { isEnd, isFinal } from "../../api/jobs/jobEnds.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { Follower } from "../../jobs/admission/followUps.ts";
import type { JointParts } from "../agree/parts.ts";
import { abandon, statusIfKnown } from "../agree/proposing.ts";
import type { JointRun } from "../agree/runs.ts";
import { coverOf } from "../joint/cover.ts";
import { compareFile } from "../joint/ownComparison.ts";
import { changeSchema } from "../joint/ownFile.ts";
import { planTraining } from "../train/jointJob.ts";
import { presentIn, settledSchema } from "./settledSchema.ts";

interface Measured {
	readonly job: Follower & { readonly spec: Measuring; readonly agreement: JobAgreement };
	readonly answer: ColumnsAnswer;
	readonly detail: JobDetail;
}

/** Whether this node still has a step to take. */
export function isUnderWay({ isMeasured, proposal, training }: JointRun): boolean {
	return !isMeasured || (proposal !== undefined && training === undefined);
}

/** @throws AlthingError if a step fails. Calling it again retries that step */
export async function advance(parts: JointParts, run: JointRun, context: CallContext): Promise<void> {
	const { runs, jobs } = parts;
	const { dataset } = run;
	const id = run.measurement ?? (await ownJobOn(parts, dataset, "query"));
	if (id === undefined) return abandon(parts, dataset, context);
	if (run.measurement === undefined) await runs.update(dataset, { measurement: id });

	const status = await statusIfKnown(parts, id);
	if (status === undefined) return run.isMeasured ? undefined : abandon(parts, dataset, context);
	const { state, decision, reason } = status;
	const hasTakenPart = state === "completed" && decision === "accepted";
	if (!hasTakenPart && (isFinal(state) || state === "missed")) return abandon(parts, dataset, context);
	if (!hasTakenPart && isEnd(state))
		throw new AlthingError("train.failed", `The measurement failed: ${reason}`, { job: id });
	if (!hasTakenPart)
		return run.problem === undefined ? undefined : runs.update(dataset, { problem: undefined });

	const detail = await jobs.show({ job: id });
	// A job's state may be stored a moment before its answer can be shown.
	if (detail.answer === undefined) return;
	const job = (await jobs.runtimeOf(id)) as unknown as Measured["job"];
	const measured = { job, detail, answer: detail.answer as unknown as ColumnsAnswer };
	if (!run.isMeasured) await adoptSchema(parts, run, measured, context);
	if (run.proposal !== undefined) await submitTraining(parts, run, measured, context);
}

async function adoptSchema(
	parts: JointParts,
	run: JointRun,
	measured: Measured,
	context: CallContext,
): Promise<void> {
	const { runs, datasets } = parts;
	const { job, answer } = measured;
	const schema = settledSchema(job.spec.data.description, job.spec.followedBy, answer);
	const dataset = datasets.require(run.dataset);
	if (run.warnings === undefined) await compareFile(parts, dataset, schema, job, answer);
	if (!isSameValue(dataset.description, schema)) await changeSchema(parts, dataset, schema, context);

	const cover = coverOf(job, datasets.require(run.dataset));
	await runs.update(run.dataset, { isMeasured: true, cover, problem: undefined });
}

async function submitTraining(
	parts: JointParts,
	{ dataset, proposal }: JointRun,
	{ job: { jobId, spec: measurement, agreement }, answer, detail }: Measured,
	context: CallContext,
): Promise<void> {
	const { runs, jobs } = parts;
	const submitted = await ownJobOn(parts, dataset, "federated_learning");
	if (submitted !== undefined) return runs.update(dataset, { training: submitted, problem: undefined });

	const labels = answer.columns.find(({ column }) => column === measurement.followedBy.label)!;
	const units = presentIn(labels, answer.standardError);
	const cohort = detail.history.at(-1)?.cohort;
	const members = detail.participants.filter(
		({ peer, decision }) => cohort?.includes(peer) ?? decision === "accepted",
	);
	const ledgers = (agreement.started?.start.participants ?? [])
		.filter(({ response }) => members.some(({ peer }) => peer === response.peer))
		.flatMap(({ response }) => agreement.readReason(response).budgetLimits ?? []);
	const charges = parts.ledger.jobs.timesCharged(jobId);
	const planning = { measurement, choices: proposal!.choices, units, ledgers, charges };
	const plan = await planTraining(parts, planning, context.caller);
	await runs.update(dataset, { plan });

	// The members that have paid for the measurement are waited for, even while they restart.
	const waitFor = members.length > MAX_NAMED ? "all" : members.map(({ peer }) => peer);
	const { id } = await jobs.submit({ spec: { ...plan.job, waitFor } }, context);
	await runs.update(dataset, { training: id, problem: undefined });
}

/** Finds a job that this node submitted just before it stopped. */
async function ownJobOn(
	{ jobs, self }: JointParts,
	dataset: string,
	technique: string,
): Promise<string | undefined> {
	for (const job of jobs.using(dataset)) {
		const status = await jobs.status({ job });
		if (status.proposer === self && status.technique === technique) return job;
	}
	return undefined;
}

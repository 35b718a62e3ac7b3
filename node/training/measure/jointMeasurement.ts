/** The step "measure" in a federation: takes the members' joint measurement, and gives this node's dataset its schema. */

import { AlthingError } from "#crypto/error.ts";
import { isCurrentProposal, type JobAgreement, type JobProposal } from "#protocols/agreement/index.ts";
import { stampRefinedSchema } from "#src/data/fieldSources.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { MAX_NAMED } from "#src/jobs/keys/waitingKeys.ts";
import type { ColumnsAnswer } from "#src/techniques/queries/columnGrids.ts";
import type { Measuring } from "#src/techniques/queries/followedBy.ts";
import type { CallContext } from "../../api/call.ts";
import { isEnd, isOverHere } from "../../api/jobs/jobEnds.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { listOwnReleases } from "../../data/measuring/schemaMeasurements.ts";
import { type Follower, filterOf } from "../../jobs/admission/followUps.ts";
import { describeExactTraining, describeTraining } from "../agree/agreedTraining.ts";
import { buildCover } from "../agree/cover.ts";
import { abandon } from "../agree/proposing.ts";
import { compareFile } from "../member/ownComparison.ts";
import { changeSchema } from "../member/ownFile.ts";
import { findJobStatus, type JointParts } from "../runs/parts.ts";
import type { JointRun } from "../runs/runs.ts";
import type { Training } from "../train/trainingJob.ts";
import { countPresent, listSettledColumns, settleSchema } from "./settledSchema.ts";

interface Measured {
	readonly job: Follower & {
		readonly spec: Measuring;
		readonly agreement: JobAgreement;
		readonly proposal: JobProposal;
	};
	readonly answer: ColumnsAnswer;
	readonly detail: JobDetail;
}

/**
 * Returns the training, if this node is the proposer and must submit it now. A run whose job ended without a result is removed.
 * @throws AlthingError `train.failed`, `train.too_few_records`, `data.changed`
 */
export async function measureTogether(
	parts: JointParts,
	run: JointRun,
	context: CallContext,
): Promise<Training | undefined> {
	const { runs, datasets } = parts;
	const { dataset, proposal } = run;
	const submitted = proposal && (await findOwnJob(parts, dataset, "federated_learning"));
	if (submitted !== undefined && run.training === undefined) {
		await runs.update(dataset, {
			training: submitted,
			measurement: run.measurement ?? submitted,
			problem: undefined,
		});
		return undefined;
	}

	// A model without noise finds its own quantiles, so the members approve the training itself.
	if (run.isExact && run.training === undefined && datasets.get(dataset) !== undefined)
		return describeExactTraining(run, datasets.require(dataset).description);
	const id = await findCompletedJob(parts, run, context);
	if (id === undefined) return undefined;
	if (run.isExact) return void (await runs.update(dataset, { hasCompleted: true }));

	const detail = await parts.jobs.show({ job: id });
	// A job's state may be stored a moment before its answer can be shown.
	if (detail.answer === undefined) return undefined;
	const job = (await parts.jobs.runtimeOf(id)) as unknown as Measured["job"];
	const measured = { job, detail, answer: detail.answer as unknown as ColumnsAnswer };
	if (!run.isMeasured) await adoptSchema(parts, run, measured, context);
	return proposal && submitted === undefined ? describeMeasuredTraining(parts, run, measured) : undefined;
}

/** Returns the ID of the job that the members approve, once it has completed with this organization. */
async function findCompletedJob(
	parts: JointParts,
	run: JointRun,
	context: CallContext,
): Promise<string | undefined> {
	const { runs } = parts;
	const { dataset } = run;
	const id = run.measurement ?? (await findOwnJob(parts, dataset, "query"));
	if (id !== undefined && run.measurement === undefined) await runs.update(dataset, { measurement: id });

	const status = id === undefined ? undefined : await findJobStatus(parts, id);
	if (status?.state === "completed" && status.decision === "accepted") return id;
	if (status === undefined || isOverHere(status.state)) {
		if (run.isExact || !run.isMeasured) await abandon(parts, dataset, context);
	} else if (isEnd(status.state) && !run.isExact)
		throw new AlthingError("train.failed", `The measurement failed: ${status.reason}`, { job: id });
	else if (run.problem !== undefined) await runs.update(dataset, { problem: undefined });
	return undefined;
}

async function adoptSchema(
	parts: JointParts,
	run: JointRun,
	{ job, answer }: Measured,
	context: CallContext,
): Promise<void> {
	// The members that have already settled the schema did so by that version's rules.
	if (!isCurrentProposal(job.proposal))
		throw new AlthingError(
			"train.failed",
			"The columns were measured before this node was upgraded, and this version cannot use that measurement. Propose the training again.",
			{ job: job.jobId },
		);

	const { runs, datasets } = parts;
	const { data, followedBy } = job.spec;
	const schema = settleSchema(data.description, followedBy, answer);
	const dataset = datasets.require(run.dataset);
	if (run.warnings === undefined) await compareFile(parts, dataset, schema, job, answer);
	const refined = listSettledColumns(data.description);
	const earlier = await datasets.findSources(run.dataset);
	// That a column stays open also follows from the measurement.
	const lacksSource =
		earlier !== undefined && refined.length > 0 && !listOwnReleases(earlier).includes(job.jobId);
	if (lacksSource || !isSameValue(dataset.description, schema)) {
		const sources =
			earlier && stampRefinedSchema(schema, earlier, refined, { kind: "measured", release: job.jobId });
		await changeSchema(parts, dataset, schema, context, sources);
	}

	const cover = buildCover(job, datasets.require(run.dataset));
	await runs.update(run.dataset, { isMeasured: true, cover, problem: undefined });
}

function describeMeasuredTraining(
	{ datasets, ledger }: JointParts,
	{ dataset, proposal }: JointRun,
	{ job: { jobId, spec, agreement }, answer, detail }: Measured,
): Training {
	const labels = answer.columns.find(({ column }) => column === spec.followedBy.label)!;
	const cohort = detail.history.at(-1)?.cohort;
	const members = detail.participants.filter(
		({ peer, decision }) => cohort?.includes(peer) ?? decision === "accepted",
	);
	const stated = (agreement.started?.start.participants ?? [])
		.filter(({ response }) => members.some(({ peer }) => peer === response.peer))
		.flatMap(({ response }) => response.budgetLimits ?? []);
	const ledgers = stated.filter(
		(one, place) =>
			![filterOf(ledger, dataset), ...stated.slice(0, place)].some((other) => isSameValue(one, other)),
	);

	const measured = {
		schema: datasets.require(dataset).description,
		units: countPresent(labels, answer.standardError),
		// A stored measurement may have been charged again after a restart.
		charges: Math.max(1, ledger.jobs.timesCharged(jobId)),
	};
	// The members that have paid for the measurement are waited for, even while they restart.
	const waitFor = members.length > MAX_NAMED ? "all" : members.map(({ peer }) => peer);
	return { ...describeTraining(spec, proposal!, measured), ledgers, waitFor };
}

/** Finds a job that this node has submitted, also if it stopped before it stored the ID. */
export async function findOwnJob(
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

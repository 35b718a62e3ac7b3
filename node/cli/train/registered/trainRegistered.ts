/** `althing train --data`: trains on a registered dataset with a single job, in the federation or at this organization alone. */

import { setTimeout } from "node:timers/promises";
import { AlthingError } from "../../../../crypto/error.ts";
import { coveredMembers } from "../../../../src/jobs/results/coverage.ts";
import { quotePath } from "../../../../src/shell.ts";
import type { PlannedTraining } from "../../../api/jobs/trainings.ts";
import type { RpcClient } from "../../../rpc/client.ts";
import { balanceOf } from "../../../training/balance.ts";
import { charging, nothingSpent, withCost } from "../../../training/spending.ts";
import type { Session } from "../../common/session.ts";
import { printable, shortId } from "../../common/text.ts";
import { planText } from "../../jobs/planText.ts";
import { waitForKey } from "../../jobs/waitForOption.ts";
import { qualityWarnings } from "../baseline.ts";
import { READING } from "../fileSteps.ts";
import { type DatasetOptions, wantedOf } from "../options.ts";
import { requireOutputFolder } from "../outputFolder.ts";
import { type Follower, followJob, refusalsIn } from "../result/following.ts";
import { exportTrainedModel, plannedFacts, schemaOfPlan, type Trained } from "../result/trainedModel.ts";

interface DatasetRun extends Follower {
	readonly options: DatasetOptions;
}

/** The members sign a model just after its job ends, if their federation has a key. */
const SIGNATURE_WAIT_MS = 5000;
const POLL_MS = 250;

/** @throws AlthingError `train.*`, `usage.invalid` and the node's refusals. Each reports the budget spent so far. */
export async function trainRegistered(
	{ out }: Pick<Session, "out">,
	client: RpcClient,
	options: DatasetOptions,
): Promise<Trained> {
	const run = { client, out, options, spent: nothingSpent() };
	const { data, name, federation, sitesPerPerson } = options;
	try {
		const request = { ...wantedOf(options), data, name, federation, sitesPerPerson, ...waitForKey(options) };
		const plan = await client.call("train.plan", request);
		await requireOutputFolder(options);
		return await resultOf(run, plan, await submitAndFollow(run, plan));
	} catch (error) {
		throw withCost(error, run.spent);
	}
}

/** Submits the job, and returns its id once it has completed. */
async function submitAndFollow(run: DatasetRun, plan: PlannedTraining): Promise<string> {
	const { client, out, options } = run;
	out.note(planText(plan));
	const before = await balanceOf(client, options.data);
	const interrupted = new AbortController();
	const interrupt = () => interrupted.abort();
	process.once("SIGINT", interrupt);
	try {
		const { id: job, notices = [] } = await charging(run.spent, "training", options.epsilon, () =>
			client.call("job.submit", { spec: plan.job }, READING),
		);
		for (const notice of notices) out.note(`warning: ${printable(notice)}`);
		out.note(`Submitted job ${shortId(job)}. \`althing job show ${shortId(job)}\` shows what it reveals.`);
		await followJob(run, job, before, interrupted.signal).catch((error: unknown) => {
			throw interrupted.signal.aborted ? interruption(job, options) : error;
		});
		return job;
	} finally {
		process.removeListener("SIGINT", interrupt);
	}
}

function interruption(job: string, { format, output, force }: DatasetOptions): AlthingError {
	const id = shortId(job);
	const flags = `--format ${format} --output ${quotePath(output)}${force ? " --force" : ""}`;
	return new AlthingError(
		"train.interrupted",
		[
			`Job ${id} continues without this command, and repeating the command would pay for a second job. To pick it up, run:`,
			"",
			`  althing job watch ${id} && althing model export ${id} ${flags}`,
			"",
			`To stop it, run \`althing job abort ${id}\`.`,
		].join("\n"),
		{ job },
	);
}

/** Exports the model of a completed job, and returns it with its facts and warnings. */
export async function resultOf(
	{ client, options, spent }: DatasetRun,
	plan: PlannedTraining,
	job: string,
): Promise<Trained> {
	const { federation, data: dataset } = options;
	const isUnsigned = federation && !(await isSigned(client, job));
	const model = await exportTrainedModel(client, { job, dataset }, options);
	const detail = await client.call("job.show", { job });
	const { coverage } = detail;
	const unsigned =
		"The federation has not signed the model. A later `althing model export` may include its signature.";
	return {
		...model,
		...plannedFacts(plan),
		participants: coverage && coveredMembers(coverage).map(({ organization }) => organization),
		epsilon: spent,
		warnings: [
			...plan.warnings,
			...(coverage?.warnings ?? []).map(({ message }) => message),
			...refusalsIn(detail),
			...(detail.notices ?? []),
			...(await qualityWarnings(client, model, schemaOfPlan(plan))),
			...(isUnsigned ? [unsigned] : []),
		],
	};
}

async function isSigned(client: RpcClient, job: string): Promise<boolean> {
	for (let waitedMs = 0; waitedMs < SIGNATURE_WAIT_MS; waitedMs += POLL_MS) {
		if ((await client.call("model.show", { job })).signature !== undefined) return true;
		await setTimeout(POLL_MS);
	}
	return false;
}

/** `althing train --data`: trains on a registered dataset with a single job, in the federation or at this organization alone. */

import { setTimeout } from "node:timers/promises";
import { AlthingError, hasCode } from "../../../../crypto/error.ts";
import { derivationFacts } from "../../../../src/data/derivation/derivationText.ts";
import { labelName } from "../../../../src/data/derivation/effectiveSchema.ts";
import { type DatasetSchema, datasetSchemaShape, privacyUnitOf } from "../../../../src/data/schema.ts";
import { coveredMembers } from "../../../../src/jobs/results/coverage.ts";
import type { RpcClient } from "../../../rpc/client.ts";
import { firstAccepted } from "../../../training/chosenModel.ts";
import { omittedLabelWarnings, trainedSchema } from "../../../training/cohort.ts";
import { linearModel, type StatedModel, statedModel } from "../../../training/models.ts";
import type { Session } from "../../common/session.ts";
import { printable, quoted, shortId } from "../../common/text.ts";
import { waitForKey } from "../../jobs/waitForOption.ts";
import { qualityWarnings } from "../baseline.ts";
import type { DatasetOptions } from "../options.ts";
import { requireOutputFolder } from "../outputFolder.ts";
import { balanceOf, followJob, refusalsIn } from "../result/following.ts";
import { exportTrainedModel, type Trained } from "../result/trainedModel.ts";
import { charging, READING, type Run, withCost } from "../../../training/run.ts";
import { type CheckedJob, checkJob, fitEpsilon, RefusedJob, registeredJob } from "./checkedJob.ts";

interface DatasetRun extends Pick<Run, "client" | "out" | "spent"> {
	readonly options: DatasetOptions;
}

interface Chosen extends CheckedJob {
	readonly reason: string;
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
	const run = { client, out, options, spent: { description: 0, size: 0, training: 0 } };
	try {
		if (options.federation) await requireFederation(client);
		const schema = await schemaFor(run);
		const chosen = await chooseJob(run, schema);
		await requireOutputFolder(options);
		return await resultOf(run, schema, chosen, await submitAndFollow(run, chosen));
	} catch (error) {
		throw withCost(error, run.spent);
	}
}

async function requireFederation(client: RpcClient): Promise<void> {
	if ((await client.call("node.status", {})).federation !== null) return;
	throw new AlthingError(
		"federation.none",
		"This node is not a member of a federation. Create or join one with `althing federation`, or leave out --federation to train on this organization's records alone.",
	);
}

/** @throws AlthingError `data.not_found`, `usage.invalid`, or as {@link trainedSchema} */
async function schemaFor({ client, options }: DatasetRun): Promise<DatasetSchema> {
	const { data: name, rowsPerPerson, sitesPerPerson } = options;
	const registered = datasetSchemaShape.parse((await client.call("data.show", { name })).records);
	const label = options.label ?? labelName(registered);
	if (label === undefined)
		throw new AlthingError(
			"usage.invalid",
			`The schema of dataset ${name} has no label. Name one with --label.`,
		);
	if (registered.person === undefined && (rowsPerPerson ?? sitesPerPerson) !== undefined)
		throw new AlthingError(
			"usage.invalid",
			`--rows-per-person and --sites-per-person do not apply, because the schema of dataset ${name} names no person.`,
		);
	return trainedSchema(registered, { ...options, label });
}

/** @throws AlthingError with the code that the job would be refused with */
async function chooseJob({ client, options }: DatasetRun, schema: DatasetSchema): Promise<Chosen> {
	const stated = statedModel(options);
	const first = await checkJob(client, registeredJob(schema, stated ?? linearModel(schema), options));
	const checkedJob = async (model: StatedModel) => {
		const isChecked = model.kind === first.job.model.kind && model.kind !== "additive";
		const job = isChecked ? first : await checkJob(client, registeredJob(schema, model, options, first.cost));
		return await fitEpsilon(client, job);
	};
	// One person's rows can decide a refusal for memory.
	const isRefusal = (error: unknown): error is Error =>
		error instanceof RefusedJob && !(schema.person !== undefined && hasCode(error, "policy.memory"));

	const { job, reason } = await firstAccepted(schema, options, checkedJob, isRefusal);
	return { ...job, reason };
}

/** Submits the job, and returns its id once it has completed. */
async function submitAndFollow(run: DatasetRun, chosen: Chosen): Promise<string> {
	const { client, out, options } = run;
	out.note(choiceText(chosen, options));
	const before = await balanceOf(client, options.data);
	const interrupted = new AbortController();
	const interrupt = () => interrupted.abort();
	process.once("SIGINT", interrupt);
	try {
		const { id: job, notices = [] } = await charging(run, "training", options.epsilon, () =>
			client.call("job.submit", { spec: { ...chosen.job, ...waitForKey(options) } }, READING),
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

function choiceText({ job, cost, reason }: Chosen, { epsilon }: DatasetOptions): string {
	const own = job.privacy.epsilon;
	return [
		`Model: ${job.model.kind}, because ${reason}.`,
		`Settings: ${cost.rounds} rounds. The first ones measure the columns with noise, and the step sizes follow from that.`,
		`Privacy: one job with epsilon ${own}${own < epsilon ? `, which this node's ledger counts as at most ${epsilon}` : ""}.`,
	].join("\n");
}

function interruption(job: string, { format, output, force }: DatasetOptions): AlthingError {
	const id = shortId(job);
	const flags = `--format ${format} --output ${quoted(output)}${force ? " --force" : ""}`;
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

async function resultOf(
	{ client, options, spent }: DatasetRun,
	schema: DatasetSchema,
	{ job: spec, reason }: Chosen,
	job: string,
): Promise<Trained> {
	const { federation, data: dataset, delta } = options;
	const isUnsigned = federation && !(await isSigned(client, job));
	const model = await exportTrainedModel(client, { job, dataset }, options);
	const detail = await client.call("job.show", { job });
	const { coverage } = detail;
	const unsigned =
		"The federation has not signed the model. A later `althing model export` may include its signature.";
	return {
		...model,
		model: { kind: spec.model.kind, reason },
		participants: coverage && coveredMembers(coverage).map(({ organization }) => organization),
		unit: privacyUnitOf(schema),
		rowsPerPerson: spec.privacy.rowsPerPerson,
		sitesPerPerson: spec.privacy.sitesPerPerson,
		cohort: schema.derivation && { facts: derivationFacts(schema) },
		epsilon: spent,
		jobEpsilon: spec.privacy.epsilon,
		delta,
		warnings: [
			...omittedLabelWarnings(schema, options),
			...(coverage?.warnings ?? []).map(({ message }) => message),
			...refusalsIn(detail),
			...(detail.notices ?? []),
			...(await qualityWarnings(client, model, schema)),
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

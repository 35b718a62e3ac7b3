/** The step "train": plans the job and submits it. Alone, the caller waits for it. Together, the stored run records it. */
import { AlthingError } from "#crypto/error.ts";
import type { CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { StartedTraining } from "../../api/jobs/trainings.ts";
import { balanceOf } from "../balance.ts";
import { type Prepared, paying, type Run } from "../run.ts";
import type { JointParts } from "../runs/parts.ts";
import { listReleases } from "../shares.ts";
import { confirmWarnings } from "../warnings.ts";
import { planTraining, type Training } from "./trainingJob.ts";
import { listUnapprovedWarnings } from "./unapprovedWarning.ts";

/** @throws AlthingError the node's refusals */
export async function trainAlone(
	run: Run,
	{ shares, publicTrainingRows }: Prepared,
	unnamed: Training & { readonly cohortSize?: number | undefined },
): Promise<StartedTraining> {
	const { client, node, options, warnings } = run;
	const { dataset, schema, countedRows, cohortSize } = unnamed;
	const name = await node.chooseLocalName(dataset, options.exact);
	const training = { ...unnamed, options: { ...unnamed.options, name } };
	const planned = await planTraining(node.planJob, training).catch((error: unknown) => {
		// One person's rows can decide a refusal for memory, which other settings would publish.
		const isRevealing =
			error instanceof AlthingError && error.code === "policy.memory" && schema.person !== undefined;
		if (!(error instanceof AlthingError) || countedRows === undefined || isRevealing) throw error;
		// Close to a limit, the node may accept no model for the noisy size, although it accepted one for the public size.
		warnings.push(`The training settings are based on the size of the whole file. ${error.message}`);
		return planTraining(node.planJob, { ...training, countedRows: publicTrainingRows });
	});
	const { job: spec, model, cost } = planned;
	if (options.model === undefined && model.kind.endsWith("_regression"))
		warnings.push(`A linear model was trained, because ${model.reason}.`);

	await confirmWarnings(run, await listUnapprovedWarnings(node.planJob, training), false);

	const { epsilon: epsilonBefore } = await balanceOf(client, dataset);
	const submit = () => client.call("job.submit", { spec });
	const { epsilon, delta } = options;
	let submitted: Awaited<ReturnType<typeof submit>>;
	if (epsilon === undefined) submitted = await submit();
	else {
		const terms = { epsilon, delta, sizeEpsilon: shares.sizeEpsilon };
		await node.recordTerms({ dataset, description: String(spec.description), terms });
		// A job that stands alone has the training's whole epsilon as its part.
		const part = listReleases(shares).length === 0 ? epsilon : cost.jobEpsilon;
		submitted = await paying(run, { part: "training", epsilon: part }, submit);
		await node.recordLimit(submitted.id, { epsilon, delta });
	}

	const plan = { ...planned, schema: schema as unknown as JsonObject, warnings: [...new Set(warnings)] };
	return { job: submitted.id, dataset, plan, epsilonBefore, cohortSize };
}

/** @throws AlthingError this organization's refusals */
export async function trainTogether(
	{ runs, jobs, limits }: JointParts,
	{ waitFor, ...training }: Training,
	context: CallContext,
): Promise<void> {
	const { dataset, options } = training;
	// Members that are restarting must not make the plan fail, so it leaves out whom the job waits for.
	const plan = await planTraining((job, wishes) => jobs.planTraining(job, wishes, context.caller), training);
	await runs.update(dataset, { plan });

	const { id } = await jobs.submit({ spec: { ...plan.job, waitFor } }, context);
	if (!plan.exact) await limits.recordLimit(id, plan.cost);
	await runs.update(dataset, { training: id, problem: undefined, ...(options.exact && { measurement: id }) });
}

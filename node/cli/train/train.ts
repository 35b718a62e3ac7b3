/**
 * `althing train`: trains a differentially private model on one local file (central DP) and reports its
 * privacy cost.
 */

import { resolve } from "node:path";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { derivationFacts } from "../../../src/data/derivation/derivationText.ts";
import { privacyUnitOf } from "../../../src/data/schema.ts";
import { isAddress } from "../../data/sources/address.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { firstAccepted } from "../../training/chosenModel.ts";
import { type StatedModel, statedModel } from "../../training/models.ts";
import type { Undeclared } from "../../training/smallTable.ts";
import { type Size, sizeFrom } from "../../training/trainingJob.ts";
import { isInteractive } from "../common/prompt.ts";
import type { Session } from "../common/session.ts";
import { qualityWarnings } from "./baseline.ts";
import { medianRows, noisyCounts } from "../../training/countQuery.ts";
import { askDeclarations, withTemplate } from "./declaring.ts";
import type { TrainOptions } from "./options.ts";
import { prepare } from "../../training/registration.ts";
import { balanceOf, followJob } from "./result/following.ts";
import { exportTrainedModel, type Trained } from "./result/trainedModel.ts";
import { charging, check, jobFor, type Prepared, READING, type Run, withCost } from "../../training/run.ts";

/** @throws AlthingError `train.*`, `data.*` and the node's refusals. Each reports the budget spent so far. */
export async function train(
	session: Session,
	client: RpcClient,
	file: string,
	options: TrainOptions,
): Promise<Trained> {
	if (isAddress(file))
		throw new AlthingError(
			"data.bad_address",
			"This command reads a local file or folder. Register a remote source with `althing data add`, and submit a job.",
		);
	const { out } = session;
	const spent = { description: 0, size: 0, training: 0 };
	const run: Run = { client, out, path: resolve(file), options, spent, warnings: [] };
	try {
		return await trainOn(run, await prepare(run));
	} catch (error) {
		if (!hasCode(error, "train.too_few_records")) throw withCost(error, spent);
		const undeclared = error.facts as Undeclared;
		if (spent.description > 0 || !isInteractive(out))
			throw withCost(await withTemplate(undeclared, options.output).catch((failure) => failure), spent);

		const { bounds, categories, ignore } = await askDeclarations(undeclared).catch((failure) => {
			throw withCost(failure);
		});
		return train(session, client, file, {
			...options,
			bounds: [...(options.bounds ?? []), ...bounds],
			categories: [...(options.categories ?? []), ...categories],
			ignore: [...(options.ignore ?? []), ...ignore],
		});
	}
}

async function trainOn(run: Run, prepared: Prepared): Promise<Trained> {
	const { dataset, schema, publicTrainingRows, shares } = prepared;
	const { client, options, spent, warnings } = run;
	const counts = await noisyCounts(run, prepared);
	const size = sizeFrom(counts, shares.sizeEpsilon, publicTrainingRows);
	// Three standard deviations of the sum of the counts' Laplace noise.
	if (schema.derivation !== undefined && size.rows < (3 * Math.sqrt(2 * counts.length)) / shares.sizeEpsilon)
		warnings.push("Within the noise of its count, the cohort is empty. Check --where and the label.");
	const spec = await sizedJob(run, prepared, size);
	const before = await balanceOf(client, dataset);
	const { id: job } = await charging(run, "training", shares.training.epsilon, () =>
		client.call("job.submit", { spec }, READING),
	);
	await followJob(run, job, before);
	const model = await exportTrainedModel(client, { job, dataset }, options);
	return {
		...model,
		unit: privacyUnitOf(schema),
		rowsPerPerson: spec.privacy.rowsPerPerson as number | undefined,
		cohort: schema.derivation && { size: Math.round(size.rows), facts: derivationFacts(schema) },
		epsilon: spent,
		jobEpsilon: spec.privacy.epsilon as number,
		delta: options.delta,
		warnings: [...new Set(warnings), ...(await qualityWarnings(client, model, schema))],
	};
}

/**
 * Returns the job for the noisy size. Close to a limit, the default model may not fit although the linear one does, and
 * neither although the job that was checked earlier does.
 */
async function sizedJob(run: Run, prepared: Prepared, size: Size) {
	const { options, warnings } = run;
	const { dataset, schema, stream } = prepared;
	const rowsPerPerson = options.rowsPerPerson ?? (await medianRows(run, prepared));
	const checkedJob = async ({ kind }: StatedModel) => {
		const spec = jobFor({ ...options, model: kind, rowsPerPerson }, prepared, size);
		await check(run, prepared, { dataset, spec, stream });
		return spec;
	};
	const isRefusal = (error: unknown): error is Error =>
		error instanceof AlthingError && error.code !== "data.needs_stream";

	try {
		const { job, model, reason, refusal } = await firstAccepted(schema, options, checkedJob, isRefusal);
		if (statedModel(options) === undefined && model.kind !== "additive")
			warnings.push(`A linear model was trained, because ${reason}. ${refusal?.message ?? ""}`.trim());
		return job;
	} catch (error) {
		if (!isRefusal(error)) throw error;
		if (statedModel(options) === undefined)
			warnings.push(
				`A linear model was trained, because an additive model would be refused. ${error.message}`,
			);
		if (schema.derivation !== undefined)
			warnings.push(
				`The settings follow the size of the whole file, because those for the cohort were refused. ${error.message}`,
			);
		return jobFor(options, prepared);
	}
}

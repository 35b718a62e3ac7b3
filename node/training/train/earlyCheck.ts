/** Has the node check a private training before anything is charged for it, while its dataset may not be registered yet. */

import { AlthingError, hasCode } from "#crypto/error.ts";
import { modelChoices } from "#src/techniques/training/job/plannedJob.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { buildWishes } from "../models.ts";
import { isPrivate, type PrivateOptions } from "../options.ts";
import type { Prepared, Run } from "../run.ts";
import { listReleases } from "../shares.ts";

type Sized = Omit<Prepared, "stream">;

/**
 * Plans the job with the smallest model that the training may get, and returns a function that checks it and the releases
 * before it. In a federation, this organization's own job stands in for the members'. A training without noise pays for
 * nothing before its job, so it needs no such check.
 * @param before the measurement of the schema, if it is not charged yet
 * @throws AlthingError `train.epsilon_too_small`, `job.invalid`; the function throws as {@link check}
 */
export async function prepareEarlyCheck(
	run: Run,
	sized: Sized,
	before: Pick<ParamsOf<"train.check">, "measurement"> = {},
): Promise<(stream: boolean) => Promise<void>> {
	const { options } = run;
	if (!isPrivate(options)) return async () => {};

	const { dataset, shares } = sized;
	const queries = { queryEpsilon: shares.sizeEpsilon };
	const spec = await planSmallestJob(run, options, sized);
	return (stream) => check(run, sized, { dataset, spec, stream, ...queries, ...before });
}

export async function checkEarly(run: Run, prepared: Prepared): Promise<void> {
	const checkWith = await prepareEarlyCheck(run, prepared);
	await checkWith(prepared.stream);
}

async function planSmallestJob(
	{ node }: Run,
	options: PrivateOptions,
	{ dataset, schema, publicTrainingRows, shares, filter }: Sized,
) {
	const { epsilon, delta, rounds, rowsPerPerson } = options;
	const request = {
		...{ dataset, schema, epsilon, delta, rounds, rowsPerPerson },
		...buildWishes(options),
		isFederated: false,
		trainingRows: publicTrainingRows,
		// The public size stands in, because whether there is a count decides how the releases compose.
		...(shares.sizeEpsilon !== undefined && { countedRows: publicTrainingRows }),
		ledger: filter,
		before: listReleases(shares),
	};
	const { job } = await node.planModel(request, modelChoices(request).at(-1)!);
	return { ...job, data: { ...job.data, description: schema } };
}

/** Whether fewer categories or streaming might overcome a refusal. */
export function isBySize(error: unknown): boolean {
	return error instanceof AlthingError && BY_SIZE.test(error.code);
}

const BY_SIZE =
	/^(?:policy\.(?:memory|model_size)|job\.(?:message_)?too_large|rpc\.too_large|data\.(?:cannot_stream|streaming_memory))$/;

/**
 * @throws AlthingError with the code that the job, or a release before it, would be refused with; `data.needs_stream`
 *   if persons do not fit in memory
 */
export async function check(
	{ client, options }: Run,
	{ schema }: Pick<Prepared, "schema">,
	request: ParamsOf<"train.check">,
): Promise<void> {
	await client.call("train.check", request).catch((error: unknown) => {
		// A proposer's job stands in for the federation's, whose technique `requireAllowed` has checked.
		if (hasCode(error, "policy.technique") && options.federation) return;
		// This refusal depends on the number of rows, which one person can change. A retry with fewer categories or
		// other settings would publish it with the model.
		if (hasCode(error, "policy.memory") && schema.person !== undefined && !request.stream)
			throw new AlthingError(
				"data.needs_stream",
				`${(error as Error).message} Pass --stream. If \`althing data ls\` lists the file, first run \`althing data rm ${request.dataset}\`.`,
			);
		const needsPerson =
			schema.person === undefined &&
			error instanceof AlthingError &&
			/^(?:budget|policy)\.unit$/.test(error.code);
		if (!needsPerson) throw error;
		const { code, message, facts } = error;
		throw new AlthingError(code, `${message} To protect persons, pass --person COLUMN.`, facts);
	});
}

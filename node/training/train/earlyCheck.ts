/** Has the node check a private training before anything is charged for it, while its dataset may not be registered yet. */
import { modelChoices, plannedJob } from "../../../src/techniques/training/job/plannedJob.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { wishesOf } from "../models.ts";
import { isPrivate, type PrivateOptions } from "../options.ts";
import { check, type Prepared, type Run } from "../run.ts";
import { releasesOf } from "../shares.ts";

type Sized = Omit<Prepared, "stream">;

/**
 * Plans the job with the smallest model that the training may get, and returns a function that checks it and the releases
 * before it. In a federation, this organization's own job stands in for the members'. A training without noise pays for
 * nothing before its job, so it needs no such check.
 * @param before the measurement of the schema, if it is not charged yet
 * @throws AlthingError `train.epsilon_too_small`, `job.invalid`; the function throws as {@link check}
 */
export function prepareEarlyCheck(
	run: Run,
	sized: Sized,
	before: Pick<ParamsOf<"train.check">, "measurement"> = {},
): (stream: boolean) => Promise<void> {
	const { options } = run;
	if (!isPrivate(options)) return async () => {};

	const { dataset, shares } = sized;
	const queries = { queryEpsilon: shares.sizeEpsilon, medianEpsilon: shares.medianEpsilon };
	const spec = planSmallestJob(options, sized);
	return (stream) => check(run, sized, { dataset, spec, stream, ...queries, ...before });
}

export function checkEarly(run: Run, prepared: Prepared): Promise<void> {
	return prepareEarlyCheck(run, prepared)(prepared.stream);
}

function planSmallestJob(
	options: PrivateOptions,
	{ dataset, schema, publicTrainingRows, shares, filter }: Sized,
) {
	const { epsilon, delta, rounds, rowsPerPerson } = options;
	const request = {
		...{ dataset, schema, epsilon, delta, rounds, rowsPerPerson },
		...wishesOf(options),
		isFederated: false,
		trainingRows: publicTrainingRows,
		// The public size stands in, because whether there is a count decides how the releases compose.
		...(shares.sizeEpsilon !== undefined && { countedRows: publicTrainingRows }),
		ledger: filter,
		before: releasesOf(shares),
	};
	const { job } = plannedJob(request, modelChoices(request).at(-1));
	return { ...job, data: { ...job.data, description: schema } };
}

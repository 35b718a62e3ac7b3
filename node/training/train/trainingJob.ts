/** The job of a training on a file: the planner's, with the releases before it and the model card's statement. */
import {
	type ModelChoice,
	modelChoices,
	type PlannedJob,
	plannedJob,
	type TrainingRequest,
} from "../../../src/techniques/training/job/plannedJob.ts";
import type { JsonObject } from "../../api/common.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { wishesOf } from "../models.ts";
import type { TrainOptions } from "../options.ts";
import type { Prepared } from "../run.ts";
import { releasesOf } from "../shares.ts";
import { cardText } from "./cardText.ts";

/** What the noisy queries found. */
export type Counted = Pick<TrainingRequest, "countedRows" | "rowsPerPerson">;

export function requestOf(options: TrainOptions, prepared: Prepared, counted: Counted = {}): TrainingRequest {
	const { dataset, schema, publicTrainingRows, shares, filter } = prepared;
	const { epsilon, delta, rounds, rowsPerPerson } = options;
	return {
		dataset,
		schema,
		isFederated: false,
		trainingRows: publicTrainingRows,
		// The public size stands in, because whether there is a count decides how the releases compose.
		...(shares.sizeEpsilon !== undefined && { countedRows: publicTrainingRows }),
		ledger: filter,
		before: releasesOf(shares),
		epsilon,
		delta,
		rounds,
		rowsPerPerson,
		...wishesOf(options),
		...counted,
	};
}

/** @throws AlthingError `train.epsilon_too_small`, `job.invalid` */
export function trainingJob(
	request: TrainingRequest,
	{ shares }: Pick<Prepared, "shares">,
	choice?: ModelChoice,
): { readonly planned: PlannedJob; readonly spec: JsonObject } {
	const { dataset, schema } = request;
	const planned = plannedJob(request, choice);
	const { job } = planned;
	// The dataset may not be registered yet, so the job states its schema.
	const data = { ...job.data, description: schema };
	return { planned, spec: { ...job, description: cardText(dataset, schema, request, shares), data } };
}

/** Returns the request that checks a run's queries, and its job with the smallest model that it may get. */
export function checkRequest(options: TrainOptions, prepared: Prepared): ParamsOf<"train.check"> {
	const { dataset, stream, shares } = prepared;
	const request = requestOf(options, prepared);
	const { spec } = trainingJob(request, prepared, modelChoices(request).at(-1));
	return { dataset, spec, stream, queryEpsilon: shares.sizeEpsilon, medianEpsilon: shares.medianEpsilon };
}

/** Compares the dataset of a federated validation with this organization's training data, from their stored sketches. */
import { hasCode } from "#crypto/error.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import { ownsData } from "../../api/roles.ts";
import type { Datasets } from "../../data/datasets.ts";
import { compareSketches } from "../../data/streaming/trainingOverlap.ts";
import type { ReleasingJobs } from "./releases.ts";

interface Parts {
	readonly datasets: Pick<Datasets, "findSketches">;
	readonly jobs: Pick<ReleasingJobs, "show">;
}

/** Whether a completed validation's dataset overlapped the training data here. Only the data's owner gets true. */
export async function hadOverlap(job: string, context: CallContext, parts: Parts): Promise<boolean> {
	const { spec, history, createdAt } = await parts.jobs.show({ job });
	const at = history.at(-1)?.finishedAt ?? createdAt;
	return (await warnOfOverlap(spec, context, parts, at)).length > 0;
}

/**
 * The result must not decide anything that another member can see.
 * @param at the time of the validation, after which deliveries are not compared
 */
export async function warnOfOverlap(
	spec: JsonObject,
	{ caller }: CallContext,
	{ datasets, jobs }: Parts,
	at = new Date().toISOString(),
): Promise<string[]> {
	const { predictions, data } = spec as Partial<ResolvedStudyJob>;
	if (predictions === undefined || data === undefined || !ownsData(caller.role)) return [];
	const { job, trainedOn } = predictions;
	if (trainedOn === data.set) return [];

	const training = await jobs.show({ job }).catch((error: unknown) => {
		if (hasCode(error, "job.not_found")) return undefined;
		throw error;
	});
	if (training?.decision !== "accepted") return [];
	const trainedAt = training.history.at(-1)?.finishedAt ?? training.createdAt;
	const earlier = await datasets.findSketches(trainedOn, trainedAt);
	// The sketches outlast the dataset, which is removed before its records can join the training data.
	const own = await datasets.findSketches(data.set, at);
	const overlaps = await Promise.all(
		(earlier && own ? own.sketches : []).map((sketch) =>
			compareSketches(sketch, earlier!, registeredSchemaOf(data.description)),
		),
	);

	if (!overlaps.some(({ isLarge, rows, persons }) => isLarge || rows + persons > 0)) return [];
	return [
		`Your dataset ${data.set} shares rows or persons with ${trainedOn}, which the model was trained on. The metrics may therefore be too optimistic for new persons. Other members are not informed of this overlap.`,
	];
}

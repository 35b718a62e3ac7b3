/** What a job with correlated noise needs from the members' datasets. */
import type { OwnRecords, Unfit } from "#src/jobs/ownRecords.ts";
import type { JobSpec } from "./jobSchema.ts";

/**
 * An oversized batch is rare only if the records' rounds are independent. If identical rows share a round, one more of them
 * can decide whether this node withdraws, so the batch must have room for all records.
 */
export function unfitForCycles({ privacy, training, data }: JobSpec, own: OwnRecords): Unfit | undefined {
	if (privacy.mechanism !== "distributed_gaussian" || privacy.correlation === "none") return undefined;
	if (!own.keepsCopiesTogether || own.trainingRows <= (training.expectedBatch ?? 0)) return undefined;
	return {
		code: "job.batch_too_small",
		reason: `dataset ${data.set} is very large or uses the train/test split of an early Althing release, so privacy.correlation would put all its identical rows in one round. Use privacy.samplingRate instead, or raise training.expectedBatch to the size of the largest training set`,
	};
}

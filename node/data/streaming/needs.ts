/**
 * Admission check for jobs on a streamed dataset: the memory that they need, and whether they can be streamed
 * at all.
 */

import { AlthingError } from "#crypto/error.ts";
import { inputCount } from "#src/data/features/featureEncoder.ts";
import { counterBytes, MAX_DISTINCT } from "#src/data/occurrenceCounter.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";
import type { Passes } from "#src/jobs/passes.ts";
import { isNoPasses } from "#src/jobs/passes.ts";
import type { JobSpec } from "#src/techniques/training/job/jobSchema.ts";
import { roundsAPass, shuffleRows, streamedWork } from "#src/techniques/training/local/streamedRound.ts";
import { isRoundPasses } from "#src/techniques/training/plan/opaque.ts";
import { type RegisteredDataset, splitKind } from "../registered.ts";
import type { StreamSettings } from "../sources/location.ts";

export interface StreamNeeds {
	/** The memory that a job needs for its records. */
	readonly bytes: number;
	/** Returns the reason why a job cannot be streamed, if any. */
	refusal(passes: Passes): AlthingError | undefined;
}

export function streamNeeds(
	dataset: RegisteredDataset & Pick<OwnRecords, "publicRows">,
	{ batchMemoryMiB, engineMemoryMiB }: StreamSettings,
): StreamNeeds {
	const { name, trainingRows, heldOutRows } = dataset;
	// The kind of split is public. Whether any rows repeat is not.
	const counting =
		splitKind(dataset) === "occurrences"
			? counterBytes(Math.min(MAX_DISTINCT, trainingRows + heldOutRows))
			: 0;
	// An epoch reads rows, but the public size may count persons. With noise, the refusal must not depend on the rows.
	const rowsOfEpoch = ({ privacy }: JobSpec) =>
		dataset.publicRows === undefined || privacy.mechanism === "none"
			? (dataset.publicRows ?? trainingRows)
			: Number.POSITIVE_INFINITY;
	return {
		bytes: (batchMemoryMiB + engineMemoryMiB) * 2 ** 20 + counting,
		refusal: (passes) => {
			if (isNoPasses(passes))
				return new AlthingError(
					"data.cannot_stream",
					`dataset ${name} is streamed on this node, and ${passes.because}. To hold it in memory, run \`althing data rm ${name}\`, add it again from a local file without --stream, and raise data.streaming.thresholdMiB above the file's size if necessary`,
				);
			if (!isRoundPasses(passes)) return undefined;
			const { spec, plan } = passes;
			if (plan.report !== undefined)
				return new AlthingError(
					"data.cannot_stream",
					`dataset ${name} is streamed on this node, and the job's client selection needs losses of records in memory`,
				);
			const how = streamedWork(spec, plan.localSteps, trainingRows);
			if (typeof how === "string")
				return new AlthingError("data.cannot_stream", `dataset ${name} is streamed on this node: ${how}`);
			try {
				const { rounds } = spec.training;
				const here = { features: inputCount(spec.data.description), trainingRows, memoryMiB: batchMemoryMiB };
				if (how.kind === "epochs") shuffleRows(spec.training, { ...here, trainingRows: rowsOfEpoch(spec) });
				else roundsAPass(how, { ...here, rounds });
				return undefined;
			} catch (error) {
				if (error instanceof AlthingError) return error;
				throw error;
			}
		},
	};
}

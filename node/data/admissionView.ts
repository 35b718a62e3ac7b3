/** A dataset as job admission sees it. Other members learn of refusals, so its sizes are the public ones. */
import { AlthingError } from "../../crypto/error.ts";
import { MAX_COUNTED_TRAINING_ROWS } from "../../src/data/split/splitSurvey.ts";
import type { OwnRecords } from "../../src/jobs/ownRecords.ts";
import type { Passes } from "../../src/jobs/passes.ts";
import { isRoundPasses } from "../../src/techniques/training/plan/opaque.ts";
import type { AttachedJobs } from "../trainers/attachedJobs.ts";
import type { StreamingConfig } from "./firstReading.ts";
import { exactSizes, withPublicSizes } from "./publicSize.ts";
import { type RegisteredDataset, splitKind, trainerOf } from "./registered.ts";
import { type StreamNeeds, streamNeeds } from "./streaming/needs.ts";

export interface AdmissionView
	extends RegisteredDataset,
		Pick<OwnRecords, "publicRows" | "keepsCopiesTogether"> {
	/** In persons if the schema names any. Only a job without DP may compare them, and only with the charter's minimum. */
	readonly exactSizes: Pick<RegisteredDataset, "trainingRows" | "heldOutRows">;
	/** Present unless the dataset is held in memory. */
	readonly stream?: StreamNeeds;
	/** Present if a trainer holds the records. The count is exact, so it may only be compared with the charter's minimum. */
	readonly countAppRecords?: () => number | undefined;
}

/** @param attachedJobs called only for a dataset that a trainer holds */
export function admissionView(
	registered: RegisteredDataset,
	streaming: StreamingConfig,
	attachedJobs: () => AttachedJobs,
): AdmissionView {
	const sized = withPublicSizes(registered);
	const dataset = {
		...sized,
		exactSizes: exactSizes(registered),
		keepsCopiesTogether: keepsCopiesTogether(sized),
	};
	const trainer = trainerOf(dataset);
	if (trainer === undefined)
		return dataset.streamed === undefined ? dataset : { ...dataset, stream: streamNeeds(dataset, streaming) };
	const refusal = (passes: Passes) =>
		isRoundPasses(passes)
			? attachedJobs().refusal(trainer, passes)
			: new AlthingError(
					"data.cannot_stream",
					`dataset ${dataset.name} is held by trainer ${trainer}, which supports only training`,
				);
	const countAppRecords = () => attachedJobs().countAppRecords(trainer, registered);
	return { ...dataset, stream: { bytes: 0, refusal }, countAppRecords };
}

/** It follows from the kind of split and the public size, and not from whether any rows are identical. */
function keepsCopiesTogether(dataset: RegisteredDataset): boolean {
	const kind = splitKind(dataset);
	if (kind !== "occurrences") return kind !== "person";

	// Deliveries beyond this size are not numbered.
	return trainerOf(dataset) === undefined && dataset.trainingRows > MAX_COUNTED_TRAINING_ROWS;
}

/** A dataset as job admission sees it. Other members learn of refusals, so the view has only public sizes. */
import { AlthingError } from "../../crypto/error.ts";
import type { OwnRecords } from "../../src/jobs/ownRecords.ts";
import type { Passes } from "../../src/jobs/passes.ts";
import { isRoundPasses } from "../../src/techniques/training/plan/opaque.ts";
import type { AttachedJobs } from "../trainers/attachedJobs.ts";
import type { StreamingConfig } from "./firstReading.ts";
import { withPublicSizes } from "./publicSize.ts";
import { type RegisteredDataset, trainerOf } from "./registered.ts";
import { type StreamNeeds, streamNeeds } from "./streaming/needs.ts";

export interface AdmissionView extends RegisteredDataset, Pick<OwnRecords, "publicRows"> {
	/** Present unless the dataset is held in memory. */
	readonly stream?: StreamNeeds;
}

/** @param attachedJobs called only for a dataset that a trainer holds */
export function admissionView(
	registered: RegisteredDataset,
	streaming: StreamingConfig,
	attachedJobs: () => AttachedJobs,
): AdmissionView {
	const dataset = withPublicSizes(registered);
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
	return { ...dataset, stream: { bytes: 0, refusal } };
}

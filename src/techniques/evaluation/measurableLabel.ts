/** The one-round evaluation has no sums for a time to an event. */
import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "../../data/schema.ts";

/** @throws AlthingError `job.model_mismatch` */
export function refuseSurvivalLabel({ label }: Pick<DatasetSchema, "label">): void {
	if (label.kind !== "survival") return;
	throw new AlthingError(
		"job.model_mismatch",
		"The one-round federated evaluation cannot measure a survival model. Validate it with `althing model evaluate JOB --federation --epsilon E`, without --against and --maximum-records.",
	);
}

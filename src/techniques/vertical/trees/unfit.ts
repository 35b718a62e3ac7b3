/** Checks whether an organization's dataset is suitable for vertical trees. */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { columnWithoutValues } from "#src/data/features/featureColumns.ts";
import type { OwnRecords, Unfit } from "#src/jobs/ownRecords.ts";
import { unfit } from "../technique.ts";
import { columnCount, MAX_COLUMNS, MAX_DESCRIPTION_BYTES } from "./publication.ts";
import type { VerticalTreesJob } from "./specification.ts";

/**
 * Returns why a dataset cannot be used, or undefined if it can. Its schema is published with its trees, so it
 * must be small.
 */
export function unfitForTrees(spec: VerticalTreesJob, own: OwnRecords): Unfit | undefined {
	const codes = columnWithoutValues(own.description.features);
	if (codes !== undefined)
		return {
			code: "job.model_mismatch",
			reason: `trees cannot use column "${codes.name}" of dataset ${spec.data.set}, which holds codes and lists no value`,
		};

	const columns = columnCount(own.description.features);
	const sizeBytes = encodeCanonical(own.description as never).length;
	if (columns >= 1 && columns <= MAX_COLUMNS && sizeBytes <= MAX_DESCRIPTION_BYTES) return unfit(spec, own);
	return {
		code: "vertical.description_size",
		reason: `vertical trees require 1 to ${MAX_COLUMNS} columns and a schema of at most ${MAX_DESCRIPTION_BYTES} bytes; dataset ${spec.data.set} has ${columns} in ${sizeBytes} bytes here`,
	};
}

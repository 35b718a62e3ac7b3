/** The root dataset of `trust_score`: a few public records in the job file. */
import { AlthingError } from "#crypto/error.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, prepare } from "#src/data/schema.ts";
import type { ClearChoice } from "../robustness/robustnessChoice.ts";

/**
 * Encodes the root records for the model.
 * @throws AlthingError `data.wrong_feature_count` or `data.unknown_label` if they do not fit the schema,
 *   `job.invalid` if there are none
 */
export function rootDataOf({ rootRecords = [] }: ClearChoice, description: DatasetSchema): Dataset {
	const width = columnsOf(description.features).length;
	const ragged = rootRecords.find(({ features }) => features.length !== width);
	if (rootRecords.length === 0 || ragged !== undefined) {
		throw new AlthingError(
			"job.invalid",
			`robustness.rootRecords must have ${width} features each, but one has ${ragged?.features.length ?? 0}.`,
		);
	}
	const names = [...new Set(rootRecords.map(({ label }) => String(label)))];
	const numeric = description.label.kind === "number";
	const raw: Dataset = {
		features: Float32Array.from(rootRecords.flatMap(({ features }) => features)),
		labels: Float32Array.from(rootRecords, ({ label }) =>
			numeric ? Number(label) : names.indexOf(String(label)),
		),
		rows: rootRecords.length,
		columns: Array.from({ length: width }, (_, i) => String(i)),
		labelNames: numeric ? [] : names,
	};
	return prepare(raw, description);
}

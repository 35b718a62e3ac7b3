/** Derives the public setting of a fit from its job. */
import { AlthingError } from "#crypto/error.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";
import { nameLabel } from "#src/techniques/training/evaluation/constantLabel.ts";
import type { FitSetting } from "../fit/contract.ts";
import type { ResolvedSplineJob } from "./splineJob.ts";

/** @throws AlthingError `job.model_mismatch` if the schema has no label */
export function buildFitSetting({
	data,
	smallestCell = DEFAULT_SMALLEST_CELL,
}: ResolvedSplineJob): FitSetting {
	const { description } = data;
	const columns = columnsOf(description.features);
	return { columns, ...describeTask(description), labelName: nameLabel(description), smallestCell };
}

function describeTask({ name, label }: DatasetSchema): Pick<FitSetting, "task" | "outputs" | "labelBounds"> {
	if (label.kind === "none")
		throw new AlthingError(
			"job.model_mismatch",
			`The schema "${name}" has no label. Name the column to predict with data.label, or a time to an event with data.time and data.event.`,
		);
	if (label.kind === "survival") return { task: "survival", outputs: 1 };
	if (label.kind === "number") return { task: "regression", outputs: 1, labelBounds: label.bounds };

	const classes = label.classes.length;
	return classes === 2 ? { task: "binary", outputs: 1 } : { task: "multiclass", outputs: classes };
}

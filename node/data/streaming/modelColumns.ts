/** Opens a dataset for a study that applies a stored model to its records. */
import { addModelColumns, openStudyScorer } from "#src/analysis/validation/studyScorer.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { withClusterColumns } from "#src/data/features/clusterColumns.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import { neededFor } from "#src/data/split/split.ts";
import { disposing } from "#src/resources.ts";
import type { AppliedModel } from "#src/techniques/study/passes/question.ts";
import { openLocation } from "../sources/openLocation.ts";
import { splitIn } from "./jobRecords.ts";
import type { RegisteredStream } from "./streamTasks.ts";

type Open = (location: RegisteredStream["location"], signal: AbortSignal) => Promise<RecordSource>;

/**
 * Keeps the model open while `read` runs. Its sources have the registered columns, the model's, and the clusters.
 * @throws AlthingError `evaluation.bad_model`, `data.*`
 */
export async function readWithModel<Result>(
	set: RegisteredStream,
	{ predictions, packed, readsTestSet }: AppliedModel,
	read: (open: Open) => Promise<Result>,
): Promise<Result> {
	const registered = registeredSchemaOf(set.description);
	await using scorer = disposing(await openStudyScorer(packed, predictions, registered));
	const codes = readsTestSet ? neededFor(set.split) : { raw: false };
	const embedded = embeddedColumnsOf(scorer.schema.features);
	const split = readsTestSet ? splitIn(set) : undefined;
	return await read(async (location, signal) => {
		const options = { ...codes, embedded, signal };
		const source = await openLocation(location, withClusterColumns(registered), set.settings, options);
		return addModelColumns(source, { scorer, predictions, registered, split });
	});
}

/** Opens a dataset for a local comparison of two models: with its column of scores, and under the split of the job. */
import { AlthingError } from "#crypto/error.ts";
import {
	type ComparisonRequest,
	compareLocally,
	type LocalComparison,
} from "#src/analysis/comparison/localComparison.ts";
import { passEnded } from "#src/data/cancellation.ts";
import { delegatingTo, type RecordSource } from "#src/data/columns.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import { neededFor } from "#src/data/split/split.ts";
import { closingAfter, openLocation } from "../sources/openLocation.ts";
import { type ScoredSet, withScoreColumn } from "../sources/scoreColumn.ts";
import { digestOfNames, otherSplit } from "./earlierSplit.ts";
import { splitIn } from "./jobRecords.ts";
import type { ComparisonTask, RegisteredStream } from "./streamTasks.ts";

/** The limit on a comparison, from its start to its result. */
const MAX_COMPARISON_MINUTES = 30;

/**
 * @throws AlthingError `evaluation.bad_column`, `evaluation.other_split`, `evaluation.too_large`, and as
 *   `compareLocally`
 */
export async function comparisonOn(
	{ set, question, earlier }: ComparisonTask,
	ending: AbortSignal,
	limitMs = MAX_COMPARISON_MINUTES * 60_000,
): Promise<LocalComparison> {
	const signal = AbortSignal.any([ending, AbortSignal.timeout(limitMs)]);
	try {
		return await compared(set, question, earlier, signal);
	} catch (error) {
		if (!signal.aborted) throw error;
		if (ending.aborted) throw passEnded("the dataset");
		throw new AlthingError(
			"evaluation.too_large",
			`The comparison did not finish within ${MAX_COMPARISON_MINUTES} minutes. Export the model, and compare it outside the node.`,
		);
	}
}

async function compared(
	set: RegisteredStream,
	question: ComparisonRequest,
	earlier: ComparisonTask["earlier"],
	signal: AbortSignal,
): Promise<LocalComparison> {
	const registered = { ...set, description: registeredSchemaOf(set.description) };
	const { location, description, scoreAt }: ScoredSet =
		question.rival.kind === "column"
			? await withScoreColumn(registered, question.rival.name, signal)
			: registered;
	const split = splitIn({
		split: earlier?.byCells?.kind ?? set.split,
		splitKey: earlier?.key ?? set.splitKey,
	});
	const embedded = embeddedColumnsOf(set.description.features);

	const opening = openLocation(location, description, set.settings, {
		...neededFor(split.kind),
		embedded,
		signal,
	});
	return closingAfter(opening, (opened) => {
		const source = earlier?.byCells ? withEarlierCells(opened, earlier.byCells.columnsDigest) : opened;
		const rows = set.trainingRows + set.heldOutRows;
		return compareLocally({ source, description: set.description, split, rows, scoreAt, signal }, question);
	});
}

/** Hides a column that was added since an earlier split, so that each row hashes as it did then. */
function withEarlierCells(source: RecordSource, columnsDigest: string): RecordSource {
	const names = source.cellColumns ?? source.allColumns ?? [];
	if (digestOfNames(names) === columnsDigest) return source;
	const added = names.findIndex((_, at) => digestOfNames(names.toSpliced(at, 1)) === columnsDigest);
	if (added < 0) throw otherSplit();
	return {
		...delegatingTo(source),
		embeddings: source.embeddings,
		async *chunks(...asked) {
			for await (const chunk of source.chunks(...asked))
				yield { ...chunk, cells: chunk.cells!.toSpliced(added, 1) };
		},
	};
}

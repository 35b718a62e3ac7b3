import type { GroupedRows, PooledSteps } from "#src/learning/performance/pooled/sums.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";

export type ReadRows = (table: StudyTable) => GroupedRows;

/** Takes the sums of a pooled evaluation as those of a study. */
export function* overTables<Result>(steps: PooledSteps<Result>, readRows: ReadRows): Steps<ExactSum, Result> {
	let step = steps.next();
	while (!step.done) {
		const { name, length, spans, local } = step.value;
		step = steps.next(yield { name, length, span: spans, local: (table) => local(readRows(table)) });
	}
	return step.value;
}

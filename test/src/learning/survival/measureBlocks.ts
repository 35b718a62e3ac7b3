/** The concordance of a test set's blocks, as `model.evaluate` reports it. */
import { measureRecords } from "#src/analysis/validation/measureRecords.ts";
import { joinBlocks, type ScoredBlock, shortenReport } from "#src/analysis/validation/testBlocks.ts";

export function measureConcordances(blocks: readonly ScoredBlock[], groupNames: readonly string[]) {
	const predicts = { task: "survival", horizons: [] } as const;
	const records = joinBlocks(blocks, predicts);
	const list = () => groupNames.map((name, group) => ({ name, group }));
	return shortenReport(measureRecords(records, { predicts }, records.groups && { list }), records);
}

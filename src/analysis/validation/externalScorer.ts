/** Scores rows with published coefficients or a column of scores, exactly as an exact study does. */

import { readableColumns } from "../../data/derivation/compile.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { RANKS_ONLY } from "../../jobs/results/performance/notes.ts";
import type { ScoredRows } from "../../learning/performance/localRows.ts";
import { settingOf } from "../../techniques/study/job/analyses.ts";
import { openSource, type SourceSpec } from "../../techniques/study/performance/sources/source.ts";
import { studyTable } from "../../techniques/study/rounds/studyTable.ts";
import { type MeasuredRecords, measureRecords, type NamedPerformance } from "./measureRecords.ts";
import type { Block, Scorer } from "./scorer.ts";

/** A score with at most this many values gets a threshold at each. */
const MAX_USUAL_THRESHOLDS = 20;

/** The columns of the records, and the values that occur in numeric ones that may be factors. */
export interface ExternalColumns {
	readonly schema: DatasetSchema;
	readonly levels?: Record<string, number[]> | undefined;
}

/** @throws AlthingError `job.invalid` */
export function openExternalScorer(keys: SourceSpec, { schema, levels }: ExternalColumns): Scorer {
	const privacy = { mechanism: "none" } as const;
	const setting = settingOf({ data: { description: schema }, analyses: [], privacy, levels });
	const source = openSource(keys, setting);
	const columns = setting.columns.filter(({ name }) => source.columns.includes(name));
	const inputs = readableColumns(schema).filter(({ name }) => source.columns.includes(name));
	const ranksOnly = source.predicts.task === "classification" && source.predicts.ranksOnly === true;

	async function score({ rows, values }: Block): Promise<ScoredRows> {
		const codesOf = (name: string) => {
			const codes = values.get(name)!;
			return (row: number) => codes[row]!;
		};
		const scored = source.score(studyTable({ rows, codesOf }, columns, 0));
		const { times } = scored;
		const outcomes = scored.outcomes.map((outcome, row) =>
			Number.isNaN(times?.[row]) ? Number.NaN : outcome,
		);
		return { ...scored, outcomes };
	}
	return {
		// A derivation lets a file be read by name, without the columns that the model does not use.
		schema: {
			name: schema.name,
			label: { kind: "none" },
			features: { scale: schema.features.scale, columns: inputs },
			derivation: { from: schema, columns: [] },
		},
		predicts: source.predicts,
		outcomeColumns: source.outcomeColumns,
		hasIntervals: false,
		ranksOnly,
		notes: [
			`These are the metrics of ${source.subject}.`,
			...(source.notes ?? []),
			...(ranksOnly ? [RANKS_ONLY] : []),
		],
		score,
		dispose: async () => {},
	};
}

/** As `measureRecords`, for points: the thresholds are points too, and only the order of the rows is measured. */
export const measureRanks: typeof measureRecords = (scored, scorer, subgroups, thresholds) => {
	const cuts = thresholds ?? chooseCuts(scored.rows.predictions[0]!);
	const { groups, ungrouped, ...overall }: MeasuredRecords = measureRecords(scored, scorer, subgroups, cuts);
	const keepRanks = <Part extends NamedPerformance>({
		calibration,
		decisionCurve,
		measures,
		...rest
	}: Part) => ({
		...rest,
		measures: { auc: measures.auc, meanObserved: measures.meanObserved },
	});
	return { ...keepRanks(overall), ...(groups && { groups: groups.map(keepRanks), ungrouped: ungrouped! }) };
};

/** Returns every value but the least, or the deciles if there are many. */
function chooseCuts(points: Float64Array): number[] {
	const sorted = points.toSorted();
	const distinct = sorted.filter((value, at) => value !== sorted[at - 1]);
	const deciles = Array.from({ length: 9 }, (_, at) => sorted[Math.floor(((at + 1) * sorted.length) / 10)]!);
	return [...new Set(distinct.length <= MAX_USUAL_THRESHOLDS ? distinct : deciles)].filter(
		(value) => value > sorted[0]!,
	);
}

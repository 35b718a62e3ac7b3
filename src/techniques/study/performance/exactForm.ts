/** A model's performance from exact sums. The method is that of src/learning/performance/pooled. */
import { boundPooledSums, measurePooled } from "#src/learning/performance/pooled/index.ts";
import type {
	NoPerformance,
	PooledGroup,
	PooledPerformance,
} from "#src/learning/performance/pooled/result.ts";
import type { PooledSettings } from "#src/learning/performance/pooled/settings.ts";
import { measureOwnSite, readSiteRows, siteRowLength } from "#src/learning/performance/pooled/sites.ts";
import type { GroupedRows } from "#src/learning/performance/pooled/sums.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import { pastGuards } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { ownResults, ownResultsLength } from "../siteFits/ownResults.ts";
import {
	describeEvaluation,
	type Evaluation,
	nameFigures,
	prepareEvaluation,
	readCompleteRows,
} from "./evaluation.ts";
import { performanceFindings } from "./findings.ts";
import type { PerformanceSpec } from "./keys.ts";
import { overTables, type ReadRows } from "./overTables.ts";
import type { GroupFigures, ModelPerformance, SiteFigures } from "./result.ts";

/** @throws AlthingError `job.invalid` */
export function buildExactPerformance(
	spec: PerformanceSpec,
	setting: StudySetting,
): ExactAnalysis<ModelPerformance> {
	const evaluation = prepareEvaluation(spec, setting);
	const { question, by } = evaluation;
	const settings: PooledSettings = {
		question,
		smallestCell: setting.smallestCell,
		groups: by?.levels.length,
	};
	const { maxSums, maxLength } = boundPooledSums(settings);

	const scored = new WeakMap<StudyTable, GroupedRows>();
	const readRows: ReadRows = (table) => {
		return scored.getOrInsertComputed(table, () => readCompleteRows(evaluation, table));
	};
	return {
		maxSums: maxSums + (spec.sites ? 2 : 1),
		maxLength: Math.max(maxLength, spec.sites ? ownResultsLength(siteRowLength(question), setting) : 0),
		*steps() {
			const pooled = yield* overTables(measurePooled(settings), readRows);
			if ("refused" in pooled) throw explainRefusal(pooled.refused, evaluation, setting);

			const bySite = spec.sites ? yield* measureSites(pooled, settings, readRows, setting) : undefined;
			const dropped = yield* pastGuards(countDropped(readRows));
			const { groups, ungrouped = 0, ...overall } = pooled;
			return {
				...describeEvaluation(evaluation),
				...nameFigures(evaluation, overall),
				...(groups && { groups: groups.map((group) => nameGroup(group, evaluation)), ungrouped }),
				...(bySite && { bySite }),
				dropped,
				warnings: by && groups ? warnOfGroups(groups, by.name, setting) : [],
			};
		},
	};
}

function explainRefusal(
	reason: NoPerformance["refused"],
	{ source }: Evaluation,
	{ smallestCell }: StudySetting,
): Error {
	if (reason === "few_units")
		return performanceFindings.refuse("study.disclosive/few_scored", { smallestCell });
	if (reason === "few_outcomes")
		return performanceFindings.refuse("study.disclosive/rare_outcome", {
			column: source.outcomeColumn,
			smallestCell,
		});
	return createRefusal("study.failed/totals");
}

function* countDropped(readRows: ReadRows): Steps<ExactSum, number> {
	const local = (table: StudyTable) => Float64Array.of(table.rows - readRows(table).outcomes.length);
	return (yield { name: "dropped", length: 1, span: "counts", local })[0]!;
}

function* measureSites(
	overall: PooledPerformance,
	settings: PooledSettings,
	readRows: ReadRows,
	setting: StudySetting,
): Steps<ExactSum, SiteFigures[]> {
	const steps = () => overTables(measureOwnSite(settings), readRows);
	const rows = yield* ownResults({ name: "sites", length: siteRowLength(settings.question), steps }, setting);
	return readSiteRows(rows, overall, settings).map((own, at) => ({
		site: setting.organizations[at]!,
		...(own ?? { isTooSmall: true }),
	}));
}

function nameGroup({ members, hasUngrouped, ...figures }: PooledGroup, evaluation: Evaluation): GroupFigures {
	return {
		levels: members.map((level) => evaluation.by!.levels[level]!),
		...(hasUngrouped && { hasUngrouped }),
		...nameFigures(evaluation, figures),
	};
}

function warnOfGroups(
	groups: readonly PooledGroup[],
	column: string,
	{ smallestCell }: StudySetting,
): Finding[] {
	if (groups.length === 0)
		return [performanceFindings.create("study.small_groups/none", { column, smallestCell })];
	const isJoined = groups.some(({ members, hasUngrouped }) => members.length > 1 || hasUngrouped);
	return isJoined ? [performanceFindings.create("study.small_groups/joined", { column, smallestCell })] : [];
}

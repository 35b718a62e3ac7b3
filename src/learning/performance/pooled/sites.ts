/** Each organization's own discrimination and calibration. It computes them alone, and reveals only a row of numbers. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { Measures } from "../report.ts";
import { LEADING_MEASURES } from "../report.ts";
import { isFew } from "./counts.ts";
import { measurePooled } from "./index.ts";
import type { GuardedPerformance, SitePerformance } from "./result.ts";
import type { PooledQuestion, PooledSettings } from "./settings.ts";
import type { PooledSteps } from "./sums.ts";

/** A value, its interval and its standard error. */
const ESTIMATE_VALUES = 4;
const MEASURES_VALUES = LEADING_MEASURES.length * ESTIMATE_VALUES;
/** The records and the events. */
const COUNT_VALUES = 2;
/** Stands for a count or a standard error that the site does not have or show. */
const ABSENT = -1;

function listHorizons(question: PooledQuestion): readonly number[] {
	return question.task === "survival" ? question.horizons : [];
}

export function siteRowLength(question: PooledQuestion): number {
	return COUNT_VALUES + MEASURES_VALUES * (1 + listHorizons(question).length);
}

/**
 * Returns a site's row, which holds only zeros if the site has a small cell of units or outcomes. Answer its sums with the
 * site's own values, which must not leave it.
 */
export function* measureOwnSite({ question, smallestCell }: PooledSettings): PooledSteps<number[]> {
	const own = yield* measurePooled({ question, smallestCell }, 1);
	if ("refused" in own) return new Array<number>(siteRowLength(question)).fill(0);

	const atHorizons = listHorizons(question).map(
		(time) => own.horizons?.find((one) => one.time === time)?.measures,
	);
	return [own.records, own.events ?? ABSENT, ...[own.measures, ...atHorizons].flatMap(encodeMeasures)];
}

/**
 * Reads the rows of all sites. Their counts are left out if the pooled count less theirs would be small.
 * @returns undefined for a site that shows no row, or an impossible one
 */
export function readSiteRows(
	rows: readonly Float64Array[],
	overall: GuardedPerformance,
	{ question, smallestCell }: PooledSettings,
): (SitePerformance | undefined)[] {
	const isShown = (row: Float64Array) => row[0]! > 0 && row.every(Number.isFinite);
	const shown = rows.filter(isShown);
	const otherRecords = overall.records - sumOf(shown.map((row) => row[0]!));
	const otherEvents = (overall.events ?? 0) - sumOf(shown.map((row) => row[1]!));
	// Any number of rows may be those of a few persons.
	const isSmall = (count: number) =>
		overall.units < overall.records ? count > 0 : isFew(count, smallestCell);
	const hasRecords = !isSmall(otherRecords);
	const hasEvents =
		hasRecords &&
		overall.events !== undefined &&
		shown.every((row) => row[1] !== ABSENT) &&
		!isSmall(otherEvents) &&
		!isSmall(otherRecords - otherEvents);

	return rows.map((row) => {
		if (!isShown(row)) return undefined;
		const decode = (set: number) => decodeMeasures(row.subarray(COUNT_VALUES + set * MEASURES_VALUES));
		const horizons = listHorizons(question)
			.map((time, at) => ({ time, measures: decode(at + 1) }))
			.filter(
				({ time, measures }) =>
					overall.horizons?.some((one) => one.time === time) && Object.keys(measures).length > 0,
			);
		return {
			...(hasRecords && { records: row[0]! }),
			...(hasEvents && { events: row[1]! }),
			measures: decode(0),
			...(question.task === "survival" && { horizons }),
		};
	});
}

function encodeMeasures(measures: Measures | undefined): number[] {
	return LEADING_MEASURES.flatMap((name) => {
		const estimate = measures?.[name];
		return estimate ? [estimate.value, ...estimate.interval, estimate.standardError] : [0, 0, 0, ABSENT];
	});
}

function decodeMeasures(values: Float64Array): Measures {
	const measures: Measures = {};
	for (const [at, name] of LEADING_MEASURES.entries()) {
		const [value = 0, low = 0, high = 0, standardError = ABSENT] = values.subarray(at * ESTIMATE_VALUES);
		if (standardError >= 0) measures[name] = { value, interval: [low, high], standardError };
	}
	return measures;
}

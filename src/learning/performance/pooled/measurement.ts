/** What the pooled forms of the three tasks share. */
import { measurePerformance } from "../index.ts";
import { CURVE_GROUPS } from "../localPlan.ts";
import type { Statistic } from "../passes.ts";
import type { EvaluationPlan } from "../plan.ts";
import type { CountedPerformance } from "../report.ts";
import { type Census, isShown, type Part, selectPart } from "./census.ts";
import type { GuardedPerformance, PooledPerformance, Withheld } from "./result.ts";
import { answerPasses, listSpans, type PooledSteps, sumPass, sumTogether, type View } from "./sums.ts";

/** It covers a squared log loss, and the weights that undo censoring. */
export const MAX_PER_ROW = 2 ** 12;

export interface SumBounds {
	readonly maxSums: number;
	readonly maxLength: number;
}

/** Sums the passes of `measurePerformance` over a view of the rows. */
export function measurePlan(
	{ all }: Census,
	plan: EvaluationPlan,
	view: View,
	maxPerRow = MAX_PER_ROW,
): PooledSteps<CountedPerformance> {
	const statistic = measurePerformance({ ...plan, hasPersons: all.units < all.records });
	return sumStatistic(statistic, all.records, view, maxPerRow);
}

/** Sums each pass of a statistic over a view of the rows. */
export function sumStatistic<Result>(
	statistic: Statistic<Result>,
	records: number,
	view: View = (rows) => rows,
	maxPerRow = MAX_PER_ROW,
): PooledSteps<Result> {
	return answerPasses(statistic, (pass, number) =>
		sumPass(`pass ${number}`, pass, view, listSpans(pass, records, maxPerRow)),
	);
}

/** A set of rows to measure. Without `part`, it is all of them. */
export interface RowSet {
	readonly part?: { readonly index: number } & Part;
	readonly select: View;
}

/**
 * Measures all rows, and then the subgroups.
 * @param partsAtOnce how many subgroups share their sums
 */
export function* measureSets(
	census: Census,
	measure: (set: RowSet) => PooledSteps<GuardedPerformance>,
	partsAtOnce = Number.POSITIVE_INFINITY,
): PooledSteps<PooledPerformance> {
	const overall = yield* measure({ select: (rows) => rows });
	const shown = census.parts.map((part, index) => ({ ...part, index })).filter(isShown);
	const measured: GuardedPerformance[] = [];
	while (measured.length < shown.length) {
		const parts = shown.slice(measured.length, measured.length + partsAtOnce);
		const each = parts.map((part) => measure({ part, select: (rows) => selectPart(rows, part) }));
		measured.push(...(yield* sumTogether(each)));
	}
	const groups = shown.map(({ members }, at) => ({
		members: members.filter((group) => group >= 0),
		...(members[0] === -1 && { hasUngrouped: true as const }),
		...measured[at]!,
	}));
	return { ...overall, groups };
}

type Flags = { readonly [Name in keyof Withheld]?: Withheld[Name] | boolean };

/** Adds what is withheld, without the entries that are false or empty. */
export function noteWithheld(performance: GuardedPerformance, flags: Flags): GuardedPerformance {
	const { calibration, classes = [], horizons = [] } = performance;
	const curves = [calibration ?? [], ...[...classes, ...horizons].map((one) => one.calibration)];
	const calibrationGroups = curves.some(({ length }) => length > 0 && length < CURVE_GROUPS);
	const entries = Object.entries({ ...flags, calibrationGroups }).filter(([, value]) =>
		Array.isArray(value) ? value.length > 0 : value,
	);
	return entries.length === 0 ? performance : { ...performance, withheld: Object.fromEntries(entries) };
}

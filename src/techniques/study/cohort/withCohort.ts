/** Gives any kind of analysis the keys `where` and `onePerPerson`, and a cohort flow. */

import { isSameValue } from "#src/data/schemaDifferences.ts";
import { extendKeys, refuseJob } from "../contract/addedKeys.ts";
import type { ExactAnalysis, ExactSum, NoisedSum, PrivateAnalysis, Steps } from "../contract/analysis.ts";
import type { AnalysisResult } from "../contract/answer.ts";
import { alongside, mapSteps, overView } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import type { AnalysisKind, AnalysisSpec, SpecWithKind } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { adviseRefusal, createFinding } from "../findings/shared.ts";
import { isRefusal } from "../findings/table.ts";
import { findColumn } from "../formula/columns.ts";
import { withoutSmallCounts } from "./countedWarnings.ts";
import { type Cohort, flowLength, readFlow, sumFlow } from "./flow.ts";
import { valueIn, weightIn } from "./needs.ts";
import { conditionsOf, type Selection, selectionKeys, selectionOf } from "./selection.ts";

export interface KindWithCohort extends AnalysisKind {
	/**
	 * Returns the rows that an analysis selects, and what it needs of each.
	 * @throws AlthingError `job.invalid`
	 */
	cohort(spec: AnalysisSpec, setting: StudySetting): Cohort;
}

export function withCohort(kind: AnalysisKind): KindWithCohort {
	const cohortOf = (spec: AnalysisSpec, setting: StudySetting): Cohort => {
		const columns = kind.columns(spec, setting);
		const needs = kind.needs?.(spec, setting) ?? columns.map(valueIn);
		return { setting, columns, needs, selection: selectionOf(spec, setting, columns) };
	};
	return {
		...kind,
		keys: extendKeys(kind.keys, selectionKeys),
		cohort: cohortOf,
		resolved: (spec, setting) => withCanonicalWhere(kind.resolved?.(spec, setting) ?? spec, setting),
		columns(spec, setting) {
			const columns = kind.columns(spec, setting);
			return [...new Set([...columns, ...selectionOf(spec, setting, columns).columns])];
		},
		exact(spec, setting) {
			// With one row each, persons are independent records, and a model needs no clustered errors.
			const hasPersons = setting.hasPersons && spec.onePerPerson === undefined;
			const analysis = kind.exact(spec, { ...setting, hasPersons });
			return exactOver(analysis, { spec, kind }, cohortOf(spec, setting));
		},
		...(kind.private && {
			private: (spec, setting, bounds) =>
				privateOver(kind.private!(spec, setting, bounds), cohortOf(spec, setting)),
		}),
		reveals: (spec, setting) => [...kind.reveals(spec, setting), ...flowReveals(spec)],
	};
}

/** Approvers read the canonical text, in which layout cannot hide anything. */
function withCanonicalWhere(spec: AnalysisSpec, setting: StudySetting): AnalysisSpec {
	if (spec.where === undefined) return spec;
	const texts = conditionsOf(spec, setting).map(({ text }) => text);
	return { ...spec, where: typeof spec.where === "string" ? texts[0]! : texts };
}

function flowReveals({ where, onePerPerson }: AnalysisSpec): string[] {
	return [
		"how many organizations have a complete record, and the numbers of records and persons that are dropped for each column and cause, however small (the answer joins small ones with others)",
		...(where === undefined
			? []
			: [
					"the numbers of records and persons that each condition of `where` excludes, however small (the answer joins or hides small ones), so that a condition can test one person's values",
				]),
		...(onePerPerson === undefined
			? []
			: ["the numbers of further rows, of the persons who have them, and of those whose rows are tied"]),
	];
}

/** The flow is counted after the guards, so that an analysis which one of them refuses reveals none of it. */
function exactOver<Result extends AnalysisResult>(
	analysis: ExactAnalysis<Result>,
	{ spec, kind }: SpecWithKind,
	cohort: Cohort,
): ExactAnalysis<Result> {
	const weightedBy = (weights: Parameters<typeof weightIn>[1]): Cohort => ({
		...cohort,
		needs: [...cohort.needs, weightIn(spec.weights ?? "weights", weights)],
	});
	// The flow of an analysis that excludes sites depends on its result. Room for it would lengthen an imputation's many sums.
	const sharesRound = !kind.excludesSites && !("impute" in spec && spec.impute);
	const length = flowLength(weightedBy(() => new Float64Array()));
	return {
		maxSums: analysis.maxSums + 1,
		maxLength: sharesRound ? analysis.maxLength + 2 * length : Math.max(analysis.maxLength, length),
		*steps(weights) {
			const steps = advisingLevels(overView(analysis.steps(weights), cohort.selection.view), cohort);
			const own = weights ? weightedBy(weights) : cohort;
			const [result, totals] = sharesRound
				? yield* alongside(steps, sumFlow(own), cohort.setting.organizations.length)
				: yield* sumFlowAfter(steps, own);

			const { warnings, ...counted } = readFlow(own, result, totals);
			// An analysis that excludes sites counts its own contributors.
			const contributors = result.contributors ?? counted.contributors;
			const whole = { ...result, ...counted, contributors, warnings: [...warnings, ...result.warnings] };
			return hideSmallCounts(whole, cohort.setting);
		},
	};
}

/** A field of the result can be a result with warnings of its own, as the fit of a validation is. */
function hideSmallCounts<Result extends AnalysisResult>(result: Result, setting: StudySetting): Result {
	const hidden = ({ warnings }: AnalysisResult) => withoutSmallCounts({ ...result, warnings }, { setting });
	const inner = Object.entries(result).flatMap(([field, value]) =>
		Array.isArray(value?.warnings) ? [[field, { ...value, warnings: hidden(value) }]] : [],
	);
	return { ...result, ...Object.fromEntries(inner), warnings: hidden(result) };
}

function* sumFlowAfter<Result extends AnalysisResult>(steps: Steps<ExactSum, Result>, cohort: Cohort) {
	const result = yield* steps;
	return [result, yield* sumFlow(cohort, result)] as const;
}

/** A factor whose values are not integers looks empty, and a refused analysis has no flow that would say why. */
function* advisingLevels<Result>(steps: Steps<ExactSum, Result>, cohort: Cohort): Steps<ExactSum, Result> {
	try {
		return yield* steps;
	} catch (error) {
		if (!isRefusal(error, "study.empty_level")) throw error;
		throw adviseRefusal(error, levelWarnings(cohort));
	}
}

/** A private analysis has no flow, which would cost budget. */
function privateOver<Result extends AnalysisResult>(
	analysis: PrivateAnalysis<Result>,
	cohort: Cohort,
): PrivateAnalysis<Result> {
	const { selection } = cohort;
	return {
		shares: analysis.shares,
		maxLength: analysis.maxLength,
		*steps(mu) {
			const result = yield* mapSteps(analysis.steps(mu), (sum) => sumOver(sum, selection));
			return {
				...result,
				warnings: [...result.warnings, ...(result.dropped > 0 ? levelWarnings(cohort) : [])],
			};
		},
	};
}

/** A unit without a selected row adds zeros. */
function sumOver(sum: NoisedSum, { view, placesOf, stepCount }: Selection): NoisedSum {
	if (stepCount === 0) return sum;
	return {
		...sum,
		local(table) {
			const write = sum.local(view(table));
			const places = placesOf(table);
			return (start, end, vector) => {
				if (places[start]! < places[end]!) write(places[start]!, places[end]!, vector);
			};
		},
	};
}

function levelWarnings({ needs, setting }: Cohort): Finding[] {
	const grouped = new Set(needs.flatMap(({ subject, isGrouping }) => (isGrouping ? [subject] : [])));
	return [...grouped].flatMap((name) => {
		const column = findColumn(setting, name);
		if (column?.kind !== "number" || column.listed !== undefined) return [];
		return [createFinding("study.not_a_level/possible", { column: name })];
	});
}

/**
 * Weights are valid only for the rows that their model was fitted to.
 * @throws AlthingError `job.invalid` unless `spec` selects those rows, or a subgroup of them
 */
export function requireWithin(spec: AnalysisSpec, propensity: AnalysisSpec, setting: StudySetting): void {
	const [own, theirs] = [spec, propensity].map(
		(one) => new Set(conditionsOf(one, setting).map(({ text }) => text)),
	);
	const hasSameRow = own!.size === theirs!.size && isSameValue(spec.onePerPerson, propensity.onePerPerson);
	if (theirs!.isSubsetOf(own!) && (propensity.onePerPerson === undefined || hasSameRow)) return;
	throw refuseJob(
		`The weights "${spec.weights}" are estimated from other rows. Repeat the propensity analysis's \`where\` and \`onePerPerson\` here. Further conditions are allowed only without \`onePerPerson\`.`,
	);
}

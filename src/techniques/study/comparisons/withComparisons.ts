/** Gives a kind of regression the keys `crude`, `levelCounts` and `subgroups`. README.md has the method. */

import { sumOf } from "#src/statistics/sumOf.ts";
import { extendKeys, refuseExactKey } from "../contract/addedKeys.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { AnalysisResult, Fit } from "../contract/answer.ts";
import { together } from "../contract/composition.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { isRefusal } from "../findings/table.ts";
import type { Design } from "../formula/types.ts";
import { censored } from "../survival/timeGrid.ts";
import { type Attempt, readCrude, readSubgroups } from "./estimates.ts";
import { type ComparedSpec, type Comparing, comparisonKeys, findComparisonKey } from "./keys.ts";
import { type Counting, countLevels, findLevels, measureLevelSum } from "./levels.ts";
import { type BuildDesign, type FurtherModels, listMainTerms, planFurtherModels } from "./models.ts";
import { extendPresentation } from "./section.ts";
import { extendSmallCells } from "./shownCounts.ts";

const OUTCOMES: Readonly<Record<string, Counting["outcome"]>> = {
	odds: "event",
	hazard: "event",
	rate: "count",
};

/** @param buildDesign returns the design whose complete rows the kind fits */
export function withComparisons<Spec extends ComparedSpec, Result extends AnalysisResult & Fit>(
	kind: AnalysisKind<Spec, Result>,
	buildDesign: BuildDesign<Spec>,
): AnalysisKind<Spec & Comparing, Result> {
	const plan = (spec: Spec, setting: StudySetting) => planFurtherModels(spec, setting, buildDesign);
	return {
		...kind,
		keys: extendKeys(kind.keys, comparisonKeys),
		columns(spec, setting) {
			const added = plan(spec, setting).subgroups.flatMap((model) => kind.columns(model.spec, setting));
			return [...new Set([...kind.columns(spec, setting), ...added])];
		},
		exact: (spec, setting) =>
			findComparisonKey(spec) === undefined
				? kind.exact(spec, setting)
				: compare(kind, spec, setting, buildDesign(spec, setting), plan(spec, setting)),
		private(spec, setting, bounds) {
			const key = findComparisonKey(spec);
			if (key === undefined) return kind.private!(spec, setting, bounds);
			throw refuseExactKey(key);
		},
		reveals(spec, setting) {
			const own = kind.reveals(spec, setting);
			if (findComparisonKey(spec) === undefined) return own;
			const { crude, subgroups } = plan(spec, setting);
			const further = [...crude, ...subgroups].flatMap((model) =>
				kind.reveals(model.spec, withoutBaseline(setting)),
			);
			return [...new Set([...own, ...further]), ...listRevealedSums(spec)];
		},
		summed(spec, setting) {
			const [own, { crude, subgroups }] = [kind.summed(spec, setting), plan(spec, setting)];
			const listSets = (model: { spec: Spec }, column: string) =>
				kind.summed(model.spec, setting).map((set) => ({ ...set, subject: { column } }));
			return [
				...own,
				...subgroups.flatMap((model) => listSets(model, model.levels.column ?? model.levels.term)),
				// A crude model has the whole model's rows.
				...crude
					.flatMap((model) => listSets(model, model.term))
					.map((set) => ({ ...set, columns: own[0]!.columns })),
			];
		},
		countRefits(spec, setting) {
			const { crude, subgroups } = plan(spec, setting);
			const own = kind.countRefits?.(spec, setting);
			// A subgroup model has more terms than the analysis's own, and its levels are counted on a second frame.
			const further = crude.length + 4 * subgroups.length;
			return further === 0 ? own : (own ?? 0) + further;
		},
		smallCells: extendSmallCells(kind.smallCells),
		presentation: extendPresentation(kind.presentation),
		loadReport: async () => (await import("./report.ts")).extendReport(await kind.loadReport()),
	};
}

/** Nothing is predicted from a further model. */
function withoutBaseline(setting: StudySetting): StudySetting {
	return { ...setting, skipsBaselineHazard: true };
}

function listRevealedSums({ crude, levelCounts, subgroups }: Comparing): string[] {
	return [
		crude && "all sums of the fit again for each term alone, on the same records",
		subgroups &&
			"all sums of the fit again for each variable in subgroups.by, with the variable and its interaction added as terms; these sums exclude the records in which it is missing, so the difference from the first sums can reveal those records' values if they are few",
		(levelCounts || subgroups) &&
			"for each counted level or subgroup, and for the records in which its variable is missing, the numbers of records, of events, and of persons with and without an event, however small (the answer hides small ones); and the number of outcomes that are not valid counts (whole numbers up to a million)",
	].filter((fact) => typeof fact === "string");
}

/** The further sums start once the analysis's own fit has its answer. The further models share their rounds. */
function compare<Spec extends ComparedSpec, Result extends AnalysisResult & Fit>(
	kind: AnalysisKind<Spec, Result>,
	spec: Spec,
	setting: StudySetting,
	design: Design,
	{ crude, subgroups }: FurtherModels<Spec>,
): ExactAnalysis<Result> {
	const own = spec.levelCounts
		? listMainTerms(design).flatMap((term) => findLevels(design, term, setting) ?? [])
		: [];
	const listCounted = (models: typeof subgroups) => [...own, ...models.map(({ levels }) => levels)];
	const countsLength = measureLevelSum(listCounted(subgroups));

	const main = kind.exact(spec, setting);
	const further = [...crude, ...subgroups].map((model) => kind.exact(model.spec, withoutBaseline(setting)));
	return {
		// A fit waits while another one counts.
		maxSums: main.maxSums + 1 + 2 * Math.max(0, ...further.map(({ maxSums }) => maxSums)),
		maxLength: Math.max(main.maxLength, countsLength, 2 * sumOf(further.map(({ maxLength }) => maxLength))),
		*steps(weights) {
			const fit: Result = yield* main.steps(weights);

			const fits = yield* together(
				further.map((one) => attempt(one.steps(weights))),
				"further fit ",
			);

			// A subgroup is counted only if its model has passed the guards, or a rare one's events would be revealed.
			const fitted = subgroups.filter((_, k) => !("refused" in fits[crude.length + k]!));
			const readFrame = (table: StudyTable) => censored(design.frame(table, weights), spec.horizon);
			const counting = { setting, weights, outcome: OUTCOMES[fit.ratio ?? ""], readFrame };
			const counts = yield* countLevels(listCounted(fitted), counting);

			const by = subgroups.map((model, k) => {
				const counted = counts.slice(own.length).find(({ term }) => term === model.term)?.levels ?? [];
				return readSubgroups(model, fits[crude.length + k]!, counted, fit);
			});
			return {
				...fit,
				...(spec.crude && { crude: crude.map((model, k) => readCrude(model, fits[k]!, fit)) }),
				...(spec.levelCounts && { levelCounts: counts.slice(0, own.length) }),
				...(subgroups[0] && { subgroups: { effect: subgroups[0].effect, by } }),
			};
		},
	};
}

function* attempt(steps: Steps<ExactSum, Fit>): Steps<ExactSum, Attempt> {
	try {
		return yield* steps;
	} catch (error) {
		if (!isRefusal(error)) throw error;
		return { refused: error.finding };
	}
}

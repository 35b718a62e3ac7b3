/** The forest plot of subgroups, and the tidy rows of crude effects, counts and subgroups. */
import { type Figure, pagedFigures } from "#src/charts/figure.ts";
import { type ForestRow, forestPlots } from "#src/charts/forestPlot.ts";
import type { Coefficient } from "../contract/answer.ts";
import type { Context, KindReport, TidyRow } from "../contract/presentation.ts";
import { testRows } from "../presentation/commonRows.ts";
import { effectName } from "../presentation/fitSection.ts";
import { cellText, hiddenNotes } from "../presentation/smallCells.ts";
import type { ComparedFit, CountedLevels } from "./result.ts";
import { describeSubgroups, listSubgroupViews, type SubgroupView } from "./subgroupSection.ts";

export function extendReport<Result extends ComparedFit>(own: KindReport<Result>): KindReport<Result> {
	return {
		...own,
		rows: (fit, context) => [...own.rows(fit, context), ...listRows(fit)],
		figures(fit, context) {
			return [
				...(own.figures?.(fit, context) ?? []),
				...listSubgroupViews(fit, context).flatMap((view) => drawSubgroups(view, fit, context)),
			];
		},
	};
}

function drawSubgroups({ title, rows }: SubgroupView, fit: ComparedFit, context: Context): Figure[] {
	const hasEvents = rows.some(({ counts }) => counts && "events" in counts);
	const cells = rows.map(({ counts }) =>
		counts ? [...(hasEvents ? [counts.events ?? null] : []), counts.records].map(cellText) : [],
	);
	const drawn = rows.map(({ label, counts, coefficient, effectText, pText }, at): ForestRow => {
		const { estimate, lower, upper } = coefficient ?? {};
		const role = counts ? "level" : "heading";
		return {
			label,
			role: at === 0 ? "pooled" : role,
			estimate: estimate ?? undefined,
			interval: typeof lower === "number" && typeof upper === "number" ? [lower, upper] : undefined,
			countText: cells[at]!.join(" / "),
			effectText,
			pText,
		};
	});

	const pages = forestPlots({
		effect: effectName(fit),
		isRatio: fit.ratio !== undefined,
		rows: drawn,
		titles: ["Subgroup", "Interaction p"],
		countTitle: hasEvents ? "Events / records" : "Records",
	});
	const caption =
		"Squares are the estimates in subgroups, lines are 95% intervals, and the diamond is the estimate for all records. The dashed line marks no effect. A small p-value suggests that the effect differs between a variable's levels.";
	const notes = [caption, ...describeSubgroups(fit, context), ...hiddenNotes(cells, context)];
	return pagedFigures(title, notes.join(" "), pages);
}

/** A subgroup's rows have the variable in `group`, and its level in `level`. */
function listRows({ crude = [], levelCounts = [], subgroups, ratio }: ComparedFit): TidyRow[] {
	const listEffects = (prefix: string, coefficients: readonly Coefficient[], place: Partial<TidyRow> = {}) =>
		coefficients.flatMap(
			({ term, estimate, standardError, lower, upper, statistic, pValue, ratio: own }): TidyRow[] => [
				{
					...place,
					quantity: `${prefix}Coefficient`,
					term,
					estimate,
					standardError,
					lower,
					upper,
					statistic,
					pValue,
				},
				...(own
					? [{ ...place, quantity: `${prefix}Ratio`, term, ...own, pValue, note: `${ratio} ratio` }]
					: []),
			],
		);
	const listCounts = (quantity: string, { term, levels }: CountedLevels) =>
		levels.map(
			({ level, records, events }): TidyRow => ({ quantity, group: term, level, estimate: records, events }),
		);

	return [
		...crude.flatMap(({ term, coefficients, test }) => [
			...listEffects("crude", coefficients),
			...testRows(test, term, "crudeTest"),
		]),
		...levelCounts.flatMap((one) => listCounts("levelRecords", one)),
		...(subgroups?.by ?? []).flatMap((one) => [
			...listCounts("subgroupRecords", one),
			...one.levels.flatMap(({ level, coefficients }) =>
				listEffects("subgroup", coefficients, { group: one.term, level }),
			),
			...testRows(one.interaction, subgroups!.effect, "interactionTest").map((row) => ({
				...row,
				group: one.term,
			})),
		]),
	];
}

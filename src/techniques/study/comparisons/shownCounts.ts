/** Applies the rules for small cells across a study's analyses to the counts of levels and subgroups. */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { SmallCells } from "../contract/presentation.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { parseExpression, parseFormula } from "../formula/parse.ts";
import { columnsIn } from "../formula/variables.ts";
import { listModelEvents } from "../presentation/groupCounts.ts";
import type { ComparedFit, CountedLevels, LevelCount } from "./result.ts";

export function extendSmallCells<Result extends ComparedFit>(own: SmallCells<Result>): SmallCells<Result> {
	return {
		...own,
		listCounts(fit, rules) {
			const counts = own.listCounts(fit, rules);
			const terms = [...(fit.levelCounts ?? []), ...(fit.subgroups?.by ?? [])];
			const groups = terms.flatMap(({ term, column, levels }) =>
				levels.flatMap(({ level, records, events }) =>
					records === null
						? []
						: [{ by: column ?? term, group: level, records, ...(typeof events === "number" && { events }) }],
				),
			);

			// The events of a term's levels add up to the total, which a GLM prints nowhere else.
			const totals = terms.flatMap(({ levels }) => sumOf(levels.map(({ events }) => events ?? 0)) || []);
			const events = [...new Set(totals)].flatMap((total) =>
				listModelEvents({ formula: fit.formula, events: total }),
			);
			return {
				...counts,
				groups: [...counts.groups, ...groups],
				events: counts.events.length > 0 ? counts.events : events,
			};
		},
		hideFields: (fit, rules) => ({ ...own.hideFields(fit, rules), ...showCounts(fit, rules) }),
	};
}

/** Returns the fit's fields that have counts, with null for those that another analysis would make a small cell of. */
function showCounts(fit: ComparedFit, rules: Rules): Pick<ComparedFit, "levelCounts" | "subgroups"> {
	const { levelCounts, subgroups } = fit;
	const show = <Term extends CountedLevels>(term: Term): Term => ({
		...term,
		levels: showLevels(term, fit, rules),
	});
	return {
		...(levelCounts && { levelCounts: levelCounts.map(show) }),
		...(subgroups && { subgroups: { ...subgroups, by: subgroups.by.map(show) } }),
	};
}

function showLevels({ term, levels }: CountedLevels, { formula }: ComparedFit, rules: Rules): LevelCount[] {
	const { setting, size, events, hiddenColumns = [], hiddenMissing = [] } = rules;
	const isHidden = (columns: readonly string[]) =>
		columns.some((name) => hiddenColumns.includes(name) || hiddenMissing.includes(name));

	const hidesRecords = size !== undefined || isHidden(columnsIn(parseExpression(term, "formula"), setting));
	const hidesEvents =
		hidesRecords || events !== undefined || isHidden(columnsIn(parseFormula(formula).response, setting));
	// A stored result may have counts by arm, which could be subtracted from another analysis's.
	return levels.map(({ arms: _arms, ...level }: LevelCount & { arms?: unknown }) => ({
		...level,
		...(hidesRecords && { records: null }),
		...(hidesEvents && "events" in level && { events: null }),
	}));
}

/** The table and the methods sentence of a prevalence. */
import type { AnalysisSpec } from "#src/techniques/study/contract/kind.ts";
import type { KindPresentation, SmallCells } from "#src/techniques/study/contract/presentation.ts";
import { labelOf } from "#src/techniques/study/presentation/context.ts";
import { percentText } from "#src/techniques/study/presentation/numbers.ts";
import { HIDDEN, hiddenNotes, shownEvents } from "#src/techniques/study/presentation/smallCells.ts";
import type { Prevalence } from "./prevalence.ts";

export const prevalencePresentation: KindPresentation<AnalysisSpec, Prevalence> = {
	title: () => "Prevalence",
	plainName: () => "prevalence",
	section(result, context) {
		const { estimate, lower, upper } = result.share;
		const text =
			estimate === null
				? HIDDEN
				: `${percentText(estimate)} (${percentText(lower)} to ${percentText(upper)})`;
		const rows = [[labelOf(result.column, context), text]];
		const table = { title: "Prevalence", columns: ["Condition", "Percent (95% CI)"], rows };
		return { summary: [], tables: [table], notes: hiddenNotes(rows, context) };
	},
	method: ({ column }) => `estimated the prevalence of ${column} with Wilson's interval`,
	statesEvents: true,
};

export const prevalenceCells: SmallCells<Prevalence> = {
	listCounts: ({ column, events }) => ({ groups: [], events: [{ column, count: events }] }),
	// The share and either of its two counts would give the other, so it is hidden with them.
	hideFields(result, rules) {
		const isHidden = rules.size !== undefined || shownEvents(result, rules) === null;
		return isHidden ? { share: { estimate: null, lower: null, upper: null } } : {};
	},
};

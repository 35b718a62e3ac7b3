/** The table and the methods sentence of a prevalence. */
import type { Estimate } from "#src/techniques/study/contract/answer.ts";
import type { AnalysisSpec } from "#src/techniques/study/contract/kind.ts";
import type { Context, KindPresentation, SmallCells } from "#src/techniques/study/contract/presentation.ts";
import { labelOf } from "#src/techniques/study/presentation/context.ts";
import { percentText } from "#src/techniques/study/presentation/numbers.ts";
import { HIDDEN, hiddenNotes, shownEvents } from "#src/techniques/study/presentation/smallCells.ts";
import type { Prevalence } from "./prevalence.ts";

export const prevalencePresentation: KindPresentation<AnalysisSpec, Prevalence> = {
	title: () => "Prevalence",
	plainName: () => "prevalence",
	section(result, context) {
		const { estimate, lower, upper } = showShare(result, context);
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
	hideFields: (result, context) => ({ share: showShare(result, context) }),
};

/** The share and either of its two counts would give the other, so it is hidden with them. */
export function showShare(result: Prevalence, context: Context): Estimate {
	const isHidden = context.size !== undefined || shownEvents(result, context) === null;
	return isHidden ? { estimate: null, lower: null, upper: null } : result.share;
}

/** What an analysis adds up: sets of rows, each with the quantities that are summed over it. */
import type { AnalysisSpec } from "../contract/kind.ts";
import type { Summed } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { columnOf } from "../formula/columns.ts";
import { kindOf } from "../job/analyses.ts";
import { summedColumn } from "../summedSets.ts";
import { unplacedSplines } from "../terms/withTerms.ts";

/**
 * Returns what an analysis sums over the rows that it selects.
 * @param columns all that its kind reads. One that the kind's `summed` leaves out counts as summarized on its own
 */
export function summedBy(spec: AnalysisSpec, setting: StudySetting, columns: readonly string[]): Summed[] {
	// The pooled records place these knots, so the submitter chose only the variable. Two knots make a straight line.
	const knots = new Map(
		unplacedSplines(spec, setting).map(({ name, knots }) => [name, [knots[0]!, knots.at(-1)!]]),
	);
	const sets = kindOf(spec).summed(spec, { ...setting, knots });
	const others = columns.filter((name) => !sets.some((set) => set.columns.includes(name)));
	return [...sets, ...others.map((name) => summedColumn(columnOf(setting, name)))];
}

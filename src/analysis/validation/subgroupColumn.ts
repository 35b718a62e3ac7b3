/** Turns named subgroups into a derived column, because a study groups by a column's levels. */
import { quotedName, quotedText } from "../../data/expressions/syntax.ts";
import type { DerivedColumn } from "../../data/features/derivationKeys.ts";
import type { Dimension } from "../../techniques/queries/spec.ts";

/** Returns the key `by` of an analysis, and the column that its job must derive. The groups are those of a local validation. */
export function deriveSubgroups(by: Dimension | string | undefined): {
	readonly by: string | undefined;
	readonly column?: DerivedColumn;
} {
	if (typeof by !== "object") return { by };
	const branches = listBranches(by).map(
		([condition, level]) => `when ${condition} then ${quotedText(level)}`,
	);
	const name = `${by.column.slice(0, 56)} group`;
	return { by: name, column: { name, expression: `case ${branches.join(" ")} end` } };
}

function listBranches(by: Dimension): [condition: string, level: string][] {
	const column = quotedName(by.column);
	if ("categories" in by)
		return by.categories.map((value) => [
			`${column} = ${typeof value === "string" ? quotedText(value) : value}`,
			String(value),
		]);
	return by.edges.slice(1).map((high, at) => {
		const low = by.edges[at]!;
		const below = at === by.edges.length - 2 ? "<=" : "<";
		return [`${column} >= ${low} and ${column} ${below} ${high}`, `${low} to ${high}`];
	});
}

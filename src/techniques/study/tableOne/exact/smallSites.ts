/** Joins the organizations that are too small for a column of their own in a Table 1 by `site()`. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../../contract/analysis.ts";
import type { StudyTable } from "../../contract/table.ts";
import { SITE_SEPARATOR } from "../../formula/columns.ts";
import { isSmall, unitsByPart } from "../../regression/smallCounts.ts";
import type { Layout } from "../layout.ts";

export const MAX_JOINING_SUMS = 2;

/**
 * Members of a group can subtract their own records. The small organizations are therefore joined with the next larger
 * ones, until the group keeps the smallest cell without its largest members, or is the whole table.
 */
export function* joinSmallSites(layout: Layout): Steps<ExactSum, Layout> {
	const { groups, smallestCell } = layout;
	const local = ({ organization, unitStarts }: StudyTable) =>
		new Float64Array(groups.length).with(organization, unitStarts.length - 1);
	const units = yield { name: "organizations", length: groups.length, span: "counts", local };

	const bySize = [...groups.keys()].filter((site) => units[site]! > 0).sort((a, b) => units[a]! - units[b]!);
	const joined = bySize.filter((site) => isSmall(units[site]!, smallestCell));
	if (joined.length === 0) return layout;

	const colluders = Math.max(1, Math.floor((groups.length - 1) / 3));
	const withoutLargest = (counts: readonly number[]) =>
		sumOf(counts.toSorted((a, b) => a - b).slice(0, -colluders));
	for (const site of bySize.slice(joined.length))
		if (withoutLargest(joined.map((one) => units[one]!)) < smallestCell) joined.push(site);

	// A member that has not collected a column hides nobody in it. The whole table is no more than one without groups.
	const valued = joined.length < bySize.length ? yield* countValued(layout, joined) : [];
	const exposed = valued.flatMap(({ name, counts }) =>
		withoutLargest(counts) < smallestCell && counts.some((count) => isSmall(count, smallestCell)) ? name : [],
	);

	const apart = [...groups.keys()].filter((site) => !joined.includes(site));
	return {
		...layout,
		exposed,
		groups: [
			...apart.map((site) => groups[site]!),
			groups.filter((_, site) => joined.includes(site)).join(SITE_SEPARATOR),
		],
		groupsOf: ({ rows, organization }) =>
			new Float64Array(rows).fill(joined.includes(organization) ? apart.length : apart.indexOf(organization)),
	};
}

/** Counts the units that have a value, by column and then by each of `sites`. */
function* countValued(
	{ columns, valuesOf }: Layout,
	sites: readonly number[],
): Steps<ExactSum, { name: string; counts: number[] }[]> {
	const unitsIn = (table: StudyTable, column: string) => {
		const [values, own] = [valuesOf(table, column), sites.indexOf(table.organization)];
		return unitsByPart(table, {
			parts: sites.length,
			partOf: (_, row) => (Number.isNaN(values[row]) ? -1 : own),
		});
	};
	const local = (table: StudyTable) =>
		Float64Array.from(columns.flatMap(({ name }) => [...unitsIn(table, name)]));

	const totals = [
		...(yield { name: "joined values", length: columns.length * sites.length, span: "counts", local }),
	];
	return columns.map(({ name }) => ({ name, counts: totals.splice(0, sites.length) }));
}

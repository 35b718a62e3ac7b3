/** Joins the organizations that are too small for a column of their own in a Table 1 by `site()`. */
import type { ExactSum, Steps } from "../../contract/analysis.ts";
import type { StudyTable } from "../../contract/table.ts";
import { sumOf } from "../../noisyCounts/estimates.ts";
import { isSmall } from "../../regression/smallCounts.ts";
import type { Layout } from "../layout.ts";

/** Separates the peer ids in the name of a joined group. */
export const SITE_SEPARATOR = " + ";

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
	for (const site of bySize.slice(joined.length))
		if (sumOf(joined.slice(0, -colluders).map((one) => units[one]!)) < smallestCell) joined.push(site);

	const apart = [...groups.keys()].filter((site) => !joined.includes(site));
	return {
		...layout,
		groups: [
			...apart.map((site) => groups[site]!),
			groups.filter((_, site) => joined.includes(site)).join(SITE_SEPARATOR),
		],
		groupsOf: ({ rows, organization }) =>
			new Float64Array(rows).fill(joined.includes(organization) ? apart.length : apart.indexOf(organization)),
	};
}

/** The chart of privacy budgets in a report's summary. */

import { SERIES } from "#src/charts/colors.ts";
import { type Block, paragraph } from "#src/documents/blocks.ts";
import { budgetText } from "../../registers/wording.ts";
import type { Report } from "../report.ts";
import { gap, muted } from "./marks.ts";

const MAX_BARS = 12;
const EPSILON_NOTE =
	"Epsilon bounds what all differentially private results together reveal about one record. Smaller is more private. It does not limit exact results. The bars include all jobs, even those outside this report. A budget has its own accounting method, so a bar is not the sum of the jobs' epsilons, and can exceed the epsilon of a dataset's only job.";
const UNITS_NOTE =
	'A bar marked "per person" bounds what they reveal about all rows of one person instead. A bar "in mixed units" adds charges per person to charges in another unit, and is not a guarantee per person.';
const RESTORE_NOTE =
	"This node was restored from a backup. The bars lack what the former node spent after it.";
const MISSED_NOTE =
	"This node was restored from a backup. The bars include the later jobs that members reported, each at its whole cost. They lack whatever else the former node spent after the backup, as on local queries.";

export function budgetChart({ registers }: Report): Block[] {
	const bars = registers.processing.flatMap(({ dataset, budget }) => {
		if (budget === null) return [];
		const { epsilonSpent, epsilonLimit } = budget;
		const text = budgetText(budget);
		return [{ label: dataset, share: Math.min(1, epsilonSpent / epsilonLimit), text, color: SERIES[0] }];
	});
	if (bars.length === 0) return [];
	const restoreNote = registers.processing.some(({ includesMissedJobs }) => includesMissedJobs)
		? MISSED_NOTE
		: RESTORE_NOTE;
	const which = bars.length > MAX_BARS ? `the ${MAX_BARS} most used datasets` : "each dataset";
	return [
		{
			kind: "bars",
			title: `Privacy budget of ${which}, at the last charge`,
			bars: bars.sort((a, b) => b.share - a.share).slice(0, MAX_BARS),
		},
		paragraph(muted(EPSILON_NOTE)),
		...(registers.processing.some(({ budget }) => budget?.unit) ? [paragraph(muted(UNITS_NOTE))] : []),
		...(registers.processing.some(({ caveat }) => caveat) ? [paragraph(gap(restoreNote))] : []),
	];
}

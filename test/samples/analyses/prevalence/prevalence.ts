/** The share of records that have a condition, with Wilson's interval. */
import { AlthingError } from "#crypto/error.ts";
import type { ExactAnalysis, ExactSum, Steps } from "#src/techniques/study/contract/analysis.ts";
import type { Counted, Estimate } from "#src/techniques/study/contract/answer.ts";
import type { StudySetting, StudyTable } from "#src/techniques/study/contract/table.ts";
import type { Binary } from "#src/techniques/study/formula/columns.ts";
import { shareInterval } from "#src/techniques/study/noisyCounts/estimates.ts";
import { prevalenceFindings } from "./findings.ts";

export interface Prevalence extends Counted {
	readonly kind: "prevalence";
	readonly column: string;
	/** The number of records that have the condition. */
	readonly events: number;
	readonly share: Estimate;
}

/** @throws AlthingError `job.invalid` if a person can have several rows */
export function estimatePrevalence(
	condition: Binary,
	{ smallestCell, hasPersons }: StudySetting,
): ExactAnalysis<Prevalence> {
	if (hasPersons)
		throw new AlthingError("job.invalid", "A prevalence needs one row for each person. Set `onePerPerson`.");

	/** Returns the numbers of rows without the condition, with it, and without a value. */
	const countRows = (table: StudyTable) => {
		const counts = new Float64Array(3);
		for (const value of condition.values(table)) counts[Number.isNaN(value) ? 2 : value]!++;
		return counts;
	};
	return {
		maxSums: 1,
		maxLength: 3,
		*steps(): Steps<ExactSum, Prevalence> {
			const [others = 0, events = 0, dropped = 0] = yield {
				name: "counts",
				length: 3,
				span: "counts",
				local: countRows,
			};
			const column = condition.name;
			if (Math.min(others, events) < smallestCell)
				throw prevalenceFindings.refuse("study.disclosive/rare_condition", { column, smallestCell });

			const records = others + events;
			const [lower, upper] = shareInterval(events / records, { sampling: 1 / records, own: 0, rest: 0 });
			const share = { estimate: events / records, lower, upper };
			return { kind: "prevalence", column, records, dropped, events, share, warnings: [] };
		},
	};
}

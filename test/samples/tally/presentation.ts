/** The result table of a tally, which the CLI and the dashboard both render. */

import type { JobOutcome, Presentation } from "#src/jobs/results/presentation.ts";
import { roundedExact } from "#src/statistics/presentation/digits.ts";

export function presentTally(_job: unknown, { answer }: JobOutcome): Presentation {
	if (answer === undefined) return {};
	const { records, sites } = answer as { readonly records: number; readonly sites: number };
	const table = {
		title: "tally",
		columns: ["organizations", "records", "average"],
		rows: [[sites, records, roundedExact(records / sites)]],
	};
	return { result: { tables: [table], summary: ["These counts are exact."] } };
}

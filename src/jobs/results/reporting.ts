/** What a technique adds to a job's report. It is too large for `job.show`, so nodes compute it on request. */
import type { Figure } from "../../charts/figure.ts";
import type { CsvValue } from "../../csv.ts";
import type { JobOutcome } from "./presentation.ts";

export type Answered = Pick<JobOutcome, "nameOf"> & { readonly answer: object };

/** Like a presentation, it depends on its arguments only. */
export interface Reporting<Resolved> {
	figures(spec: Resolved, outcome: Answered): Figure[];
	/** Returns the answer as one table with all digits. The first row names the columns, among them `quantity` and `note`. Without it, the CSV lists every field. */
	tidyRows?(spec: Resolved, outcome: Answered): CsvValue[][];
}

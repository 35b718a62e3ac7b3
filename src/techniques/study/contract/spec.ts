/** What shared code reads of any analysis in a job file. */
import type { AnalysisResult } from "./answer.ts";

/** The keys that the study itself reads. */
export interface AnalysisSpec {
	readonly kind: AnalysisResult["kind"];
	readonly name?: string | undefined;
	/** A column, or the name of an earlier propensity analysis. The study ensures that it is exactly one of them. */
	readonly weights?: string | undefined;
	/** ../cohort/withCohort.ts adds these two to every kind, and applies them. */
	readonly where?: string | readonly string[] | undefined;
	readonly onePerPerson?: { readonly first: string } | { readonly last: string } | undefined;
	/** ../recoding/smallLevels.ts adds it to the kinds that have factors or groups. */
	readonly smallLevels?: "merge" | undefined;
}

/** How a kind reads the terms of a formula that name clusters. */
export interface ClusterUse {
	/**
	 * What `strata()` gives each cluster. Only a kind with `intercepts` takes random terms such as `(1 | site)`. A kind
	 * with `errors` takes only `cluster()`. One without this member refuses that too.
	 */
	readonly clusters?: "intercepts" | "baselines" | "errors" | undefined;
}

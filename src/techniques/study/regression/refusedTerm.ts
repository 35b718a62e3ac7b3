import { StudyRefusal } from "../findings/table.ts";

/**
 * `site()`, `cluster()`, random intercepts that strata can replace, so many that `cluster()` can too, or a grouping that
 * nothing can.
 */
export type RefusedTerm = "site" | "errors" | "random" | "manyRandom" | "grouping";

/** Only the advice that follows from `term` is stored, because the term itself can show how many clusters there are. */
export class TermRefusal extends StudyRefusal {
	readonly term: RefusedTerm;

	constructor(term: RefusedTerm, { finding, message }: StudyRefusal) {
		super(finding, message);
		this.term = term;
	}
}

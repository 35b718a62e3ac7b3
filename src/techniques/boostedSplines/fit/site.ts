/** One participant's side of a fit. */
import type { FitSetting, SiteRecords } from "./contract.ts";
import { SiteRows } from "./siteRows.ts";
import { findStage } from "./stages.ts";
import type { FitState } from "./state.ts";

/**
 * Computes a participant's values for the sums of one fit. It keeps encoded rows and scores between sums, but a new
 * object gives the same bits. Values add up over blocks of rows that keep each person whole.
 */
export class FitSite {
	readonly #rows: SiteRows;
	#sums = 0;

	constructor(setting: FitSetting, records: SiteRecords) {
		this.#rows = new SiteRows(setting, records);
	}

	/** Returns the values of the sum that `planSum` gives for this state. A finished fit has none. */
	computeValues(state: FitState): Float64Array {
		if (state.stage === "done") return new Float64Array(0);
		if (state.sums < this.#sums) this.#rows.forget();
		this.#sums = state.sums;
		return findStage(state).compute(this.#rows, state);
	}
}

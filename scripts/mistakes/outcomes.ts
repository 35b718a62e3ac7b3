/** The form of a planted mistake, and the outcomes that it can have. */
import type { Edit } from "./edits.ts";
import type { PROBES } from "./probes.ts";

export interface Mistake extends Edit {
	readonly name: string;
	readonly probe: keyof typeof PROBES;
	/** Why the original edit can no longer be made, and what replaces it. */
	readonly standIn?: string;
	/** What happened when it was first planted. */
	readonly atFirst?: string;
	readonly outcome: keyof typeof OUTCOMES;
}

/** Each pattern matches a refusal's "code: reason", or what a probe returns. */
export const OUTCOMES = {
	unpaid: {
		pattern: /^privacy\.unpaid: the result has less noise/,
		text: "Refused: the charge does not cover the noise",
	},
	epsilon: {
		pattern: /epsilon that it states/,
		text: "Refused: above the stated epsilon",
	},
	delta: { pattern: /delta that it states/, text: "Refused: above the stated delta" },
	stated: { pattern: /states another cost/, text: "Refused: the stated cost is not the charged one" },
	duplicate: { pattern: /charges have one ID/, text: "Refused: the ledger would count only one" },
	stamp: { pattern: /^privacy\.misuse: the streamed batches/, text: "Refused: not sampled as the job says" },
	batch: { pattern: /no room for the declared/, text: "Refused from the public sizes" },
	unit: { pattern: /another unit of privacy/, text: "Refused: not the job's unit" },
	state: { pattern: /depends? on the (rows|units) before/, text: "Refused: made-up rows show the state" },
	frozen: { pattern: /read only property/, text: "Refused: the privacy keys are frozen" },
	imports: { pattern: /^npm run imports/, text: "Refused by `npm run imports`" },
	harmless: { pattern: /^harmless/, text: "Harmless: a unit stays within the bound that is paid for" },
	tested: {
		pattern: /^leaks.*test\.ts fails$/,
		text: "**Gets through.** The file is trusted, and a test fails",
	},
};

/** What a training job does about wrong updates, in a line: what its file says, or what it got because it said nothing. */
import type { JobDetail } from "../../api/services.ts";

const BUT_COORDINATOR = "a corrupt coordinator can still steer the rounds that it leads";

const MEANINGS: Readonly<Record<string, string>> = {
	none: "the plain mean of what is sent: one participant can ruin the model",
	norm_bound: `updates are tested against a norm bound; ${BUT_COORDINATOR}`,
	reputation: `updates are tested against a norm bound, and persistent outliers are left out; ${BUT_COORDINATOR}`,
	strict: `a score over secret-shared sketches selected the updates to sum, which this version does not run; ${BUT_COORDINATOR}`,
	secret_sharing: "a robust rule is computed on shares: nobody sees an update, or who counts",
	bucketed: "a median of sums of a few sites each, which this version does not run any more",
	clear: "every update is seen by all, and a rule judges them",
};

/** @returns undefined for a job that sums no updates */
export function robustnessText({ spec }: Pick<JobDetail, "spec">): string | undefined {
	const { robustness } = spec as { robustness?: { mode?: unknown } };
	const { mode } = robustness ?? {};
	if (typeof mode !== "string") return undefined;
	const meaning = MEANINGS[mode];
	return `Wrong updates (robustness ${mode})${meaning === undefined ? "" : `: ${meaning}`}`;
}

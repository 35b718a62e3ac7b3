/** Explains a training job's Byzantine robustness mode in one line. */
import type { JobDetail } from "../../api/jobs/jobs.ts";

const BUT_COORDINATOR = "a corrupt coordinator can still steer the rounds that it leads";

const MEANINGS: Readonly<Record<string, string>> = {
	none: "updates are averaged without checks, so one participant can ruin the model",
	norm_bound: `updates are checked against a norm bound; ${BUT_COORDINATOR}`,
	reputation: `updates are checked against a norm bound, and persistent outliers are excluded; ${BUT_COORDINATOR}`,
	strict: `updates were selected by a score over secret-shared sketches (this mode is retired); ${BUT_COORDINATOR}`,
	secret_sharing:
		"a robust rule is computed under MPC, which reveals neither the updates nor which of them count",
	bucketed: "the median of the sums of small groups was used (this mode is retired)",
	clear: "all participants see every update, and a robust rule combines them",
};

/** Returns undefined for a job without a robustness mode. */
export function robustnessText({ spec }: Pick<JobDetail, "spec">): string | undefined {
	const { robustness } = spec as { robustness?: { mode?: unknown } };
	const { mode } = robustness ?? {};
	if (typeof mode !== "string") return undefined;
	const meaning = MEANINGS[mode];
	return `Byzantine robustness (${mode})${meaning === undefined ? "" : `: ${meaning}`}`;
}

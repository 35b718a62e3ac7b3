/**
 * `robustness.mode: bucketed` of earlier versions, a rule over sums of a few sites that everybody saw. Files may still
 * ask for it: they get the same rule on shares, of which nothing is seen. What was agreed on with it is not run any more.
 */
import { AlthingError } from "../../../../crypto/error.ts";
import type { Replaced } from "../../../jobs/technique.ts";
import type { BucketedChoice, RobustnessChoice } from "../robustness/robustnessChoice.ts";
import type { JobSpec } from "./jobSpec.ts";

const GONE = "robustness.mode bucketed, a rule over sums that everybody saw, is no longer there";

/** The rule of a job in buckets, on shares; undefined where none there is the same. */
function onShares({ rule, attackers, clientMomentum }: BucketedChoice): RobustnessChoice | undefined {
	return rule === "geometric_median"
		? undefined
		: { mode: "secret_sharing", rule, attackers, clientMomentum };
}

function written(choice: BucketedChoice): string {
	const { rule, attackers } = choice;
	return onShares(choice) === undefined
		? `{mode: secret_sharing, rule: multi_krum, attackers: ${attackers}}, or {mode: norm_bound} for large models`
		: `{mode: secret_sharing, rule: ${rule}, attackers: ${attackers}}`;
}

/**
 * What a file that asks for buckets is proposed as, with a word on that; undefined for all others.
 * @param where names the job in errors
 * @throws AlthingError `job.invalid` for a rule that shares do not have
 */
export function withoutBuckets(spec: JobSpec, where: string): Replaced<JobSpec> | undefined {
	const { robustness: choice } = spec;
	if (choice?.mode !== "bucketed") return undefined;
	const robustness = onShares(choice);
	if (robustness !== undefined)
		return { spec: { ...spec, robustness }, note: `${GONE}: the job is proposed with ${written(choice)}` };
	throw new AlthingError(
		"job.invalid",
		`${where}: ${GONE}, and robustness.rule ${choice.rule} is not computed on shares: write robustness: ${written(choice)}`,
		{ where },
	);
}

/** Refuses to run what was proposed, or agreed on, under an earlier version. @throws AlthingError `job.invalid` */
export function requireNoBuckets({ robustness }: Pick<JobSpec, "robustness">): void {
	if (robustness?.mode !== "bucketed") return;
	throw new AlthingError(
		"job.invalid",
		`${GONE}: propose the job again with robustness: ${written(robustness)}`,
	);
}

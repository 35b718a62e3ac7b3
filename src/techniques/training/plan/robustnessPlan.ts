/** What each robustness mode requires of a job's participants, and the room that it takes in the plan. */

import { AlthingError } from "../../../../crypto/error.ts";
import type { Participation } from "../../../jobs/participation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { requireChoiceFits } from "../robustness/robustAggregate.ts";
import { clearChoiceOf, isScreened } from "../robustness/robustnessChoice.ts";
import { rootDataOf } from "./rootData.ts";

/** Encodings leave room for so many sites, so that no length that the screening has to tell apart wraps. */
export const SCREENED_ROOM = 64;

/** Everybody judges everybody's statements, and the coordinator keeps every input until then. */
const MAX_SCREENED = 128;

/**
 * Refuses a job whose inputs would be screened among more participants than they can be, or whose buffer the
 * corrupt could keep from ever having a sum: who is ready is asked again, and no certificate says whom to leave out.
 * @throws AlthingError `job.invalid`
 */
export function requireScreenable(
	spec: Pick<ResolvedJobSpec, "robustness" | "training">,
	{ participants, corruption, minimumSurvivors }: Participation,
): void {
	if (!isScreened(spec)) return;
	if (spec.training.schedule === "buffered" && participants - corruption < minimumSurvivors) {
		const least = minimumSurvivors + corruption;
		throw new AlthingError(
			"job.invalid",
			`training.bufferSize ${participants} leaves fewer than the ${minimumSurvivors} contributions that a sum is opened for when ${corruption} of them are too long: raise it to ${least}, lower aggregation.minimumSurvivors, or say robustness.mode none`,
			{ participants, corruption, minimumSurvivors },
		);
	}
	if (participants <= MAX_SCREENED) return;
	throw new AlthingError(
		"job.invalid",
		`robustness.mode ${spec.robustness?.mode}, the default, is for ${MAX_SCREENED} contributors to a round at most, not ${participants}: ask fewer of them with selection.size, or say robustness.mode none, whose mean one participant can ruin`,
		{ participants },
	);
}

/**
 * Refuses a job whose participants are too few to tell attackers apart, or to leave them out.
 * @throws AlthingError `job.invalid`
 */
export function requireReputable(
	spec: Pick<ResolvedJobSpec, "robustness">,
	{ participants, minimumSurvivors }: Participation,
): void {
	if (spec.robustness?.mode !== "reputation") return;
	const { attackers } = spec.robustness;
	const refuse = (why: string): never => {
		throw new AlthingError(
			"job.invalid",
			`robustness.mode reputation against ${attackers} attackers ${why}`,
			{ participants, minimumSurvivors, attackers },
		);
	};
	if (participants <= 2 * attackers)
		refuse(
			`needs ${2 * attackers + 1} participants, not ${participants}; lower robustness.attackers, or use norm_bound`,
		);
	if (participants - attackers < minimumSurvivors)
		refuse(
			`may leave ${participants - attackers} of ${participants} participants, fewer than the ${minimumSurvivors} that a sum is opened for; aggregation.minimumSurvivors, or the charter's minimumSurvivorFraction, has to be lower`,
		);
}

/**
 * Numbers that each site shows: its update, and with a trust score the update that the root data give.
 * @throws AlthingError `robustness.too_many_attackers` for a rule that does not stand so many among the
 *   fewest survivors, `job.invalid`, `data.*` for root data that do not fit the job's
 */
export function publicValuesOf(
	spec: ResolvedJobSpec,
	updateLength: number,
	who: Participation,
): number | undefined {
	const choice = clearChoiceOf(spec);
	if (choice === undefined) return undefined;
	requireChoiceFits(choice, who.minimumSurvivors);
	if (choice.rule !== "trust_score") return updateLength;
	rootDataOf(choice, spec.data.description);
	return 2 * updateLength;
}

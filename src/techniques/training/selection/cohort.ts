/** The number of contributors to a job's sums, and the check that they are enough for a sum to be revealed. */

import { minSafeSurvivors } from "#crypto/aggregation/limits.ts";
import { AlthingError } from "#crypto/error.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import type { SelectionChoice } from "#src/jobs/keys/selectionChoice.ts";

/** The tolerance for products such as 10 * 1.1, which are integers apart from floating-point error. */
const ROUNDING = 1e-9;

/**
 * Returns the number of contributions that a round aims for. The charter's survivor fraction refers to this
 * number.
 */
export function contributorsOf(choice: SelectionChoice | undefined, participants: number): number {
	if (choice === undefined) return participants;
	if (choice.strategy === "poisson")
		return Math.max(2, Math.floor(choice.probability * participants + ROUNDING));
	return Math.min(participants, sizeOf(choice));
}

type Sized = Exclude<SelectionChoice, { strategy: "poisson" }>;

function sizeOf(choice: Sized): number {
	if (choice.strategy !== "stratified") return choice.size;
	return Object.values(choice.strata).reduce((sum, size) => sum + size, 0);
}

/** Returns the number of participants invited to a round's first attempt. */
export function invitedOf(choice: Sized): number {
	return Math.ceil(sizeOf(choice) * (1 + choice.overselection) - ROUNDING);
}

/** The minimum number of participants in secure aggregation. With two, each would learn the other's input. */
export const MIN_ADDING = 3;

/**
 * Refuses a cohort that is smaller than {@link minSafeSurvivors}.
 * @throws AlthingError `job.cohort_too_small`
 */
export function requireSafeCohort(cohort: {
	readonly contributors: number;
	readonly corruption: number;
	readonly minimumSurvivors: number;
}): void {
	const { contributors, corruption, minimumSurvivors } = cohort;
	const needed = minSafeSurvivors(corruption);
	if (contributors < needed) {
		throw new AlthingError(
			"job.cohort_too_small",
			`A round has ${contributors} contributions, but a sum needs at least ${needed} to hide each one if ${corruption} members are corrupt. Either ask for ${needed} or more (selection.size or strata, training.bufferSize), or add participants.${corruption > 0 ? ` ${howToAmend("assumedCorruptFraction")}` : ""}`,
			{ ...cohort, needed },
		);
	}
	if (minimumSurvivors > contributors) {
		throw new AlthingError(
			"job.cohort_too_small",
			`A round has ${contributors} contributions, but ${minimumSurvivors} must remain after dropouts. Increase the number of contributions per round, or lower aggregation.minimumSurvivors.`,
			{ ...cohort },
		);
	}
	if (minimumSurvivors < needed) {
		throw new AlthingError(
			"job.cohort_too_small",
			`A sum over only ${minimumSurvivors} participants is not safe if ${corruption} of them are corrupt, so at least ${needed} must remain after dropouts. Either set aggregation.minimumSurvivors to ${needed} or more, or remove it.`,
			{ ...cohort, needed },
		);
	}
}

/** How large the sums of a job are, and whether they are safe to open. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { SelectionChoice } from "../../../jobs/keys/selectionChoice.ts";

/** Tolerance of products that would be whole numbers but for floating point, like 10 * 1.1. */
const ROUNDING = 1e-9;

/**
 * Contributions that a round of the job is for, of so many participants: what fractions of a cohort, like the
 * charter's least share of survivors, are fractions of.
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

/** Participants asked in a round's first attempt. */
export function invitedOf(choice: Sized): number {
	return Math.ceil(sizeOf(choice) * (1 + choice.overselection) - ROUNDING);
}

/** Participants of a job that adds up under masks: of two, each would have the other's part. */
export const MIN_ADDING = 3;

/** Honest vectors in a sum that is opened, whoever is corrupt, at least: the others would be told a single one. */
export const MIN_HONEST = 2;

/**
 * Fewest survivors whose sum may be opened where f participants may be corrupt. All of those are assumed to be
 * among the survivors, and on every roster, which the coordinator picks: no luck of the draw is counted on, and
 * the beacon need not be perfect. So
 * - f + 2: of a sum with one honest part the others take their own off, and have it;
 * - 2 f: with fewer, the corrupt would hold enough shares to reconstruct everybody's secrets.
 */
export function leastSurvivors(corruption: number): number {
	return Math.max(2 * corruption, corruption + MIN_HONEST);
}

/**
 * Refuses cohorts so small that the corrupt participants could be too many of one ({@link leastSurvivors}).
 * @throws AlthingError `job.cohort_too_small`
 */
export function requireSafeCohort(cohort: {
	readonly contributors: number;
	readonly corruption: number;
	readonly minimumSurvivors: number;
}): void {
	const { contributors, corruption, minimumSurvivors } = cohort;
	const needed = leastSurvivors(corruption);
	if (contributors < needed) {
		throw new AlthingError(
			"job.cohort_too_small",
			`a round is for ${contributors} contributions, and sums are opened of ${needed} at least where ${corruption} of all may be corrupt, so that no site's part can be told from the others': ask for ${needed} or more (selection.size or strata, training.bufferSize), or have more participants`,
			{ ...cohort, needed },
		);
	}
	if (minimumSurvivors > contributors) {
		throw new AlthingError(
			"job.cohort_too_small",
			`a round is for ${contributors} contributions, but ${minimumSurvivors} have to survive; ask for more, or lower aggregation.minimumSurvivors`,
			{ ...cohort },
		);
	}
	if (minimumSurvivors < needed) {
		throw new AlthingError(
			"job.cohort_too_small",
			`sums of ${minimumSurvivors} participants are too small where ${corruption} of all may be corrupt, since all of those may be among them: at least ${needed} have to survive; set aggregation.minimumSurvivors to ${needed} or more, or leave it out`,
			{ ...cohort, needed },
		);
	}
}

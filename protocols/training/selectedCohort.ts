/**
 * Chooses the masking graph for an aggregation session among selected participants, if a secure one exists.
 */
import { hasCode } from "../../crypto/error.ts";
import type { SelectionRule } from "../../src/techniques/training/selection/select.ts";
import { type CohortParameters, cohortParameters, corruptionAmong } from "../aggregation/index.ts";
import type { Electorate } from "../decision/index.ts";

interface JobCohort {
	readonly electorate: Electorate;
	readonly selection?: SelectionRule | undefined;
	readonly minimumSurvivors: number;
}

/**
 * Returns the parameters of a session with `selected` participants. Only a uniform selection is a random
 * sample. Under any other, corrupt members can get themselves all selected through their declarations or
 * behavior.
 * @throws AlthingError `aggregation.no_parameters`
 */
export function cohortOfSelected(
	{ electorate, selection, minimumSurvivors }: JobCohort,
	selected: number,
): CohortParameters {
	const corruption =
		selection?.choice.strategy === "uniform"
			? corruptionAmong(electorate, selected)
			: Math.min(electorate.corruption, selected);
	return cohortParameters({ members: selected, corruption, dropped: selected - minimumSurvivors });
}

/**
 * Whether a session with `selected` participants is secure and can be unmasked by the minimum number of
 * survivors.
 */
export function canBeSecured(job: JobCohort, selected: number): boolean {
	try {
		cohortOfSelected(job, selected);
		return true;
	} catch (error) {
		if (hasCode(error, "aggregation.no_parameters")) return false;
		throw error;
	}
}

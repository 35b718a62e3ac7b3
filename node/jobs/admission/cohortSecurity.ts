/**
 * Derives the security parameters of a job's secure aggregation from its participants, for the job's record.
 */

import {
	type CohortParameters,
	cohortParameters,
	completeThreshold,
	corruptionAmong,
} from "#protocols/aggregation/index.ts";
import { quorum } from "#protocols/decision/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { SelectionChoice } from "#src/jobs/keys/selectionChoice.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { contributorsOf, invitedOf } from "#src/techniques/training/selection/cohort.ts";
import type { CohortSecurity } from "../../api/jobs/jobs.ts";

/** Returns the number of participants invited to a round's first attempt. */
function selectedOf(choice: SelectionChoice | undefined, participants: number): number {
	if (choice === undefined) return participants;
	if (choice.strategy === "poisson") return contributorsOf(choice, participants);
	return Math.min(participants, invitedOf(choice));
}

/**
 * @returns undefined for a job that does not use secure aggregation
 * @throws AlthingError `aggregation.no_parameters` if no graph gives this cohort 40 bits of statistical
 *   security; `decision.electorate`
 */
export function cohortSecurityOf(
	spec: ResolvedSpecification,
	who: Participation,
): CohortSecurity | undefined {
	const { sums, selection: choice } = traitsOf(spec);
	if (sums === "none") return undefined;
	const { participants, corruption, minimumSurvivors } = who;
	if (who.cohorts !== undefined) return securityOfOne(who, who.cohorts);
	const members = Math.max(minimumSurvivors, selectedOf(choice, participants));
	const electorate = { members: new Array<string>(participants).fill(""), corruption };
	const cohort = cohortParameters({
		members,
		// Only a uniform selection is a random sample of the participants.
		corruption:
			(choice?.strategy ?? "uniform") === "uniform"
				? corruptionAmong(electorate, members)
				: Math.min(corruption, members),
		dropped: members - minimumSurvivors,
	});
	return described(cohort, {
		participants: members,
		assumedCorrupt: corruption,
		quorum: quorum(electorate),
		minimumSurvivors,
	});
}

/** Returns the parameters of the largest cohort of a stored job that summed over cohorts. */
function securityOfOne(
	{ participants, corruption, minimumSurvivors }: Participation,
	cohorts: number,
): CohortSecurity {
	const members = Math.ceil(participants / cohorts);
	const cohort = cohortParameters({ members, corruption, dropped: members - minimumSurvivors });
	return described(cohort, {
		participants: members,
		cohorts,
		assumedCorrupt: corruption,
		quorum: quorum({ members: new Array<string>(members).fill(""), corruption }),
		minimumSurvivors,
	});
}

function described(
	cohort: CohortParameters,
	sums: Pick<CohortSecurity, "participants" | "cohorts" | "assumedCorrupt" | "quorum" | "minimumSurvivors">,
): CohortSecurity {
	const { participants: members } = sums;
	if (cohort.graph === "complete") {
		return {
			...sums,
			graph: "complete",
			shareHolders: members - 1,
			threshold: completeThreshold(members),
			maskedNeighbours: members - 1,
		};
	}
	const { holders, threshold, mates, windowSurvivors } = cohort;
	return {
		...sums,
		graph: "ring",
		shareHolders: holders,
		threshold,
		maskedNeighbours: mates,
		windowSurvivors,
	};
}

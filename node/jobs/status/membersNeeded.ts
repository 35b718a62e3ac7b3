/** Explains why a job needs more than a quorum in order to start. */
import { acceptancesNeeded } from "#protocols/agreement/index.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { deriveStartElectorate } from "../admission/recipient.ts";
import { countNeededToStart } from "../admission/selection.ts";

interface Job {
	readonly spec: ResolvedSpecification;
	readonly charter: Charter;
}

/** Returns a sentence if a quorum is too few for the job. */
export function beyondQuorumNotes(job: Job, needed = countNeededToStart(job.spec, job.charter)): string[] {
	const electorate = deriveStartElectorate(job.spec, job.charter);
	const quorum = acceptancesNeeded({ electorate, minimumCohort: 0 });
	if (needed <= quorum) return [];

	const members = electorate.members.length;
	const who = needed === members ? `all ${members}` : `${needed} of the ${members}`;
	return [
		`The job needs ${who} ${members === job.charter.members.length ? "members" : "members with records"}, which is more than the quorum of ${quorum}, because ${causeOf(job, needed)}.`,
	];
}

function causeOf({ spec, charter }: Job, needed: number): string {
	if (charter.rules.minimumCohort === needed) return `the charter's minimumCohort is ${needed}`;
	if (spec.aggregation.minimumSurvivors === needed)
		return `the job's aggregation.minimumSurvivors is ${needed}`;
	return "a sum over fewer members would reveal their contributions";
}

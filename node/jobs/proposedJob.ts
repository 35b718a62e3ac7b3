/** Turns a job file into the specification that this node would propose. */
import { PAIR } from "../../crypto/aggregation/limits.ts";
import { type Charter, listMembersWithRecords } from "../../protocols/federation/index.ts";
import { withChosenPrivacy } from "../../src/catalog/openPrivacy.ts";
import type { OpenJob } from "../../src/catalog/protocolChoice.ts";
import { checkAnyJob } from "../../src/catalog/specification.ts";
import { asProposed } from "../../src/catalog/techniques.ts";
import type { Specification } from "../../src/jobs/specification.ts";
import { withPipelining } from "../../src/techniques/training/job/pipelining.ts";
import { isMapping } from "../../src/yaml/schemaForms.ts";
import { withJobDefaults } from "./admission/waiting.ts";
import type { JobsOptions } from "./jobsOptions.ts";

/**
 * Validates a job, and fills in the defaults that depend on the charter.
 * @param named the job, with its trainer and its protocol named
 * @returns the specification, and notices of replaced options
 * @throws AlthingError `job.invalid`
 */
export function proposedJob(
	named: OpenJob,
	charter: Charter,
	{ datasets }: Pick<JobsOptions, "datasets">,
): { spec: Specification; notices: string[] } {
	const notices: string[] = [];
	const job = dropSamplingOfPair(named, charter, (notice) => notices.push(notice));
	const descriptionOf = (name: string) => datasets.get(name)?.description;
	const checked = checkAnyJob(job);
	const floor = charter.rules.privacyFloor;
	const chosen = withChosenPrivacy(checked, job, descriptionOf(checked.data.set), floor);
	const proposed = asProposed(chosen, floor.smallestCell);
	const spec = withPipelining(proposed, descriptionOf(proposed.data.set));
	return { spec: withJobDefaults(spec, charter), notices };
}

/** Removes the selection that follows from a Flower app's `fraction_train`, if every sum needs both members anyway. */
function dropSamplingOfPair(job: OpenJob, charter: Charter, notify: (notice: string) => void): OpenJob {
	const { selection, ...others } = job;
	const isFlower = isMapping(job.model) && job.model.flower !== undefined;
	const isSampled = isMapping(selection) && selection.strategy === "poisson";
	if (!isFlower || !isSampled || listMembersWithRecords(charter).length !== PAIR) return job;

	notify("Both organizations take part in every round, whatever fraction of its clients the app samples.");
	return others;
}

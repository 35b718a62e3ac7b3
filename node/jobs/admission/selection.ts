/**
 * Participant selection at this node: the size of a job's sums, and the rule that selects each round's
 * contributors.
 */

import { minSafeSurvivors, PAIR } from "#crypto/aggregation/limits.ts";
import { AlthingError } from "#crypto/error.ts";
import { cohortParameters, MAX_COMPLETE_COHORT } from "#protocols/aggregation/index.ts";
import { acceptancesNeeded, type JobStart } from "#protocols/agreement/index.ts";
import {
	type Charter,
	corruptionOf,
	isWithoutRecords,
	minimumSurvivorsOf,
} from "#protocols/federation/index.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import {
	type Characteristics,
	characteristicOf,
	reportsLosses,
	type SelectionChoice,
} from "#src/jobs/keys/selectionChoice.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { JobTraits } from "#src/jobs/traits.ts";
import { REPORT_BYTES } from "#src/techniques/training/plan/lossReports.ts";
import {
	contributorsOf,
	invitedOf,
	MIN_ADDING,
	requireSafeCohort,
} from "#src/techniques/training/selection/cohort.ts";
import { deriveCohortParticipation } from "../../store/jobRecords/cohortJobs.ts";
import { cohortSecurityOf } from "./cohortSecurity.ts";
import { deriveStartElectorate, listAskedMembers } from "./recipient.ts";
import { corruptionIn, isPair, runsSumsOfTwo } from "./sumProtection.ts";

/** Returns only the declared characteristic that the job's selection uses, so that no other is revealed. */
export function declaredFor(
	choice: SelectionChoice | undefined,
	characteristics: Characteristics,
): Characteristics | undefined {
	const name = choice === undefined ? undefined : characteristicOf(choice);
	const value = name === undefined ? undefined : characteristics[name];
	return name === undefined || value === undefined ? undefined : { [name]: value };
}

/** Returns the charter's minimum number of survivors: a fraction of a round's intended contributors. */
export function charterMinimumOf(
	spec: ResolvedSpecification,
	charter: Charter,
	participants: number,
): number {
	return minimumSurvivorsOf(charter, traitsOf(spec).contributors(participants));
}

/** Returns the minimum number of participants that the charter and the job's aggregation require. */
export function minParticipantsOf(spec: ResolvedSpecification, charter: Charter): number {
	const { sums, selection, alignment } = traitsOf(spec);
	const { minimumSurvivors = 0 } = spec.aggregation;
	const suitsPair = sums === "synchronous" && (selection ?? alignment) === undefined;
	const adding = isPair(spec, charter) || (suitsPair && runsSumsOfTwo(spec, charter)) ? PAIR : MIN_ADDING;
	return Math.max(charter.rules.minimumCohort, sums === "none" ? 0 : adding, minimumSurvivors);
}

/** Returns how many members must accept a job, so that it starts and its rounds have enough participants. */
export function countNeededToStart(spec: ResolvedSpecification, charter: Charter): number {
	const minimumCohort = minParticipantsOf(spec, charter);
	return acceptancesNeeded({ electorate: deriveStartElectorate(spec, charter), minimumCohort });
}

/** Names the participants in the plan of a job with a fixed set. The plan hashes of other jobs do not cover them. */
export function organizationsOf(
	spec: ResolvedSpecification,
	peers: readonly string[],
): Pick<Participation, "organizations"> {
	return traitsOf(spec).fixedSet ? { organizations: peers.toSorted() } : {};
}

/**
 * Refuses a new job that asks for too few contributors for a safe sum. A job that started under a lower
 * minimum continues with the current one ({@link participationOf}).
 * @throws AlthingError `job.cohort_too_small`, `job.too_few_parties`
 */
export function requireSafeChoice(spec: ResolvedSpecification, charter: Charter): void {
	const { sums, selection, contributors } = traitsOf(spec);
	if (sums === "none") return;
	const members = listAskedMembers(spec, charter).length;
	if (members < MIN_ADDING) requirePairCanRun(spec, charter, members);
	const corruption = corruptionOf(charter);
	const asked = contributors(members);
	requireSafeCohort({
		// A Poisson sample has no fixed size, and always invites at least the minimum number of survivors.
		contributors: selection?.strategy === "poisson" ? Math.max(asked, minSafeSurvivors(corruption)) : asked,
		corruption,
		minimumSurvivors: charterMinimumOf(spec, charter, members),
	});
}

/**
 * Refuses a job if too few members remain without those that have no records, which count toward no minimum.
 * @throws AlthingError `job.too_few_parties`
 */
export function requireEnoughWithRecords(spec: ResolvedSpecification, charter: Charter): void {
	const members = listAskedMembers(spec, charter).length;
	if (members === charter.members.length) return;
	const corruption = corruptionOf(charter);
	const hasSums = traitsOf(spec).sums !== "none";
	const adding = hasSums && !isPair(spec, charter) ? MIN_ADDING : PAIR;
	// All members that the federation assumes corrupt may be among those with records.
	const safe = hasSums ? minSafeSurvivors(corruption) : corruption + 1;
	const needed = Math.max(charter.rules.minimumCohort, adding, safe);
	if (members >= needed) return;

	const isClaimed = spec.recipient !== undefined && !isWithoutRecords(charter, spec.recipient);
	const uncounted = isClaimed
		? `Its submitter has no dataset named ${spec.data.set} and does not count`
		: "A member that the charter marks as holding no records does not count";
	const counts = `This job needs ${needed} or more organizations with records. ${uncounted}, which leaves ${members}.`;
	const ways = [
		isClaimed
			? "Register the dataset with `althing data add`, or add members with `althing federation invite`."
			: "Add members with `althing federation invite`.",
	];
	if (members < safe && corruption > 0) ways.push(howToAmend("assumedCorruptFraction"));
	else if (members === PAIR && hasSums)
		ways.push(
			`Two organizations can run it if the charter has minimumCohort: 2 and sumsOfTwo: true${isClaimed ? ", and a person at each organization approves the job" : ""}. Each then learns the other's totals, noised if the job has differential privacy. ${howToAmend("sumsOfTwo")}`,
		);
	else if (members >= PAIR) ways.push(howToAmend("minimumCohort"));
	throw new AlthingError("job.too_few_parties", [counts, ...ways].join(" "), { members, key: "data.set" });
}

/** @throws AlthingError `job.too_few_parties` */
function requirePairCanRun(spec: ResolvedSpecification, charter: Charter, members: number): void {
	const refuse = (why: string, facts: { missingRule?: string } = {}) => {
		const counted = members === charter.members.length ? members : `${members} with records`;
		const message = `This job needs ${MIN_ADDING} or more organizations, but the federation has ${counted}. ${why}`;
		throw new AlthingError("job.too_few_parties", message, { members, ...facts });
	};
	if (!isPair(spec, charter))
		refuse(
			`Two organizations can run it if their charter has minimumCohort: 2 and sumsOfTwo: true, which \`althing federation create --two-members\` sets. Each then learns the other's totals, noised if the job has differential privacy. ${howToAmend("sumsOfTwo")}`,
			{ missingRule: "sumsOfTwo" },
		);

	const { sums, selection, alignment } = traitsOf(spec);
	if (alignment !== undefined)
		refuse(
			"For vertical federated learning between two organizations, use technique homomorphic_encryption.",
		);
	if (selection !== undefined || sums === "buffered")
		refuse(
			"With two organizations, both must contribute to every round. Remove selection, and use training.schedule synchronous.",
		);
}

/**
 * Returns the size of a job's sums and the number of participants that may be corrupt. A start needs only a
 * quorum, so it may omit honest members while including all f corrupt ones.
 * @param participants the job's total; any of them may be invited after failed attempts
 * @throws AlthingError `job.cohort_too_small`, `job.cohort_too_large`, `aggregation.no_parameters`
 */
export function participationOf(
	spec: ResolvedSpecification,
	charter: Charter,
	participants: number,
): Participation {
	if (techniqueOf(spec).alone) return { participants: 1, corruption: 0, minimumSurvivors: 1 };
	const corruption = corruptionIn(spec, charter, participants);
	const { cohortSize } = traitsOf(spec);
	if (cohortSize !== undefined)
		return deriveCohortParticipation({ participants, corruption, cohortSize }, charter.rules);

	const isOfTwo = runsSumsOfTwo(spec, charter);
	const least = isOfTwo ? PAIR : minSafeSurvivors(corruption);
	const asked = spec.aggregation.minimumSurvivors ?? charterMinimumOf(spec, charter, participants);
	// A job that started under a lower minimum continues with the current one. {@link requireSafeChoice}
	// refuses new jobs that ask for less.
	const traits = traitsOf(spec);
	const minimumSurvivors = Math.max(least, asked, traits.fixedSet ? participants : 0);
	const { selection: choice, sums } = traits;
	const contributors = Math.min(participants, Math.max(least, traits.contributors(participants)));
	if (sums !== "none")
		requireSafeCohort({ contributors, corruption: isOfTwo ? 0 : corruption, minimumSurvivors });
	if (participants > MAX_COMPLETE_COHORT && needsCompleteGraph(traits)) {
		throw new AlthingError(
			"job.cohort_too_large",
			`buffered rounds, Poisson selection and selection by loss support up to ${MAX_COMPLETE_COHORT} participants, but this job has ${participants}. Use synchronous rounds with all participants or, if the federation has a key, select a fixed number`,
			{ participants },
		);
	}
	if (choice !== undefined && choice.strategy !== "poisson") {
		const selected = Math.min(participants, Math.max(minimumSurvivors, invitedOf(choice)));
		cohortParameters({
			members: selected,
			corruption: Math.min(corruption, selected),
			dropped: selected - minimumSurvivors,
		});
	}
	const who = { participants, corruption, minimumSurvivors };
	// A start that omits members has a larger corrupt fraction, for which no masking graph may exist.
	if (participants > MAX_COMPLETE_COHORT) cohortSecurityOf(spec, who);
	return who;
}

/**
 * Returns the rules by which all nodes select the same contributors. Empty if every participant contributes
 * to every round.
 */
export function selectionFor(
	spec: ResolvedSpecification,
	start: JobStart,
	{ minimumSurvivors, participants }: Participation,
): Pick<TrainingJobOptions, "selection" | "enoughInputs" | "buffer" | "publicBytes"> {
	const { selection: choice, ...traits } = traitsOf(spec);
	if (choice === undefined) {
		const buffer = traits.buffer?.(participants);
		return buffer === undefined ? {} : { buffer };
	}
	const characteristics = new Map(
		start.participants.map(({ response }) => [response.peer, response.characteristics ?? {}]),
	);
	return {
		selection: { choice, characteristics, minimumSurvivors },
		...(reportsLosses(choice) ? { publicBytes: REPORT_BYTES } : {}),
		// A Poisson sample has no target size.
		...(choice.strategy === "poisson"
			? {}
			: { enoughInputs: Math.max(minimumSurvivors, contributorsOf(choice, participants)) }),
	};
}

/**
 * Whether a job needs a complete masking graph. A buffered roster or a Poisson sample can be much smaller
 * than the set it comes from, and public losses are supported only on complete graphs.
 */
function needsCompleteGraph({ sums, selection }: JobTraits): boolean {
	return sums === "buffered" || selection?.strategy === "poisson" || reportsLosses(selection);
}

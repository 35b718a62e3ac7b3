/** Items that the disclosure statements of several techniques share. */
import {
	ASSUMPTIONS,
	type Audience,
	type DisclosedItem,
	type Disclosure,
	exactItems,
	type Protection,
} from "./disclosure.ts";
import { type Feature, statusOf } from "./featureStatus.ts";
import { type Alignment, MAX_EXCHANGES } from "./traits.ts";

export const PARTICIPANTS: Audience = { kind: "participants" };
export const EXACT: Protection = { kind: "exact" };

/** Refusals and the organization's entry in the charter depend on this size, and every member sees them. */
export const PUBLIC_SIZE: DisclosedItem = {
	id: "public_size",
	what: "the size of your dataset, as far as accepting or refusing the job reveals it",
	to: { kind: "members" },
	protection: { kind: "public_size" },
	assumes: [],
};

/**
 * Replaces {@link PUBLIC_SIZE} if the plan depends on the participants' sizes. Listing it makes participants
 * declare their sizes.
 */
export const DECLARED_SIZE: DisclosedItem = {
	...PUBLIC_SIZE,
	what: "the size of your dataset, which your acceptance declares so that the job has room for every record",
};

/** The `privacy` section of a job file. Its unit `client` is an organization. */
export type StatedPrivacy =
	| { readonly mechanism: "none" }
	| {
			readonly mechanism?: "distributed_gaussian" | "site_gaussian";
			readonly epsilon: number;
			readonly delta: number;
			readonly unit?: "record" | "person" | "client" | undefined;
	  };

/** The protection of whatever a job's privacy mechanism covers. */
export function protectionOf(privacy: StatedPrivacy): Protection {
	if (privacy.mechanism === "none") return EXACT;
	const { epsilon, delta, unit } = privacy;
	return {
		kind: "differential_privacy",
		epsilon,
		delta,
		unit: unit === "client" ? "organization" : (unit ?? "record"),
	};
}

/**
 * An item that all participants learn through secure aggregation. More than f corrupt members could remove masks and
 * noise shares, which does not matter where each organization adds all of its own noise.
 */
export function aggregated(id: string, what: string, privacy: StatedPrivacy): DisclosedItem {
	const assumes = privacy.mechanism === "site_gaussian" ? [] : [ASSUMPTIONS.fewCorrupt];
	return { id, what, to: PARTICIPANTS, protection: protectionOf(privacy), assumes };
}

/**
 * Completes the statement of a job that selects rows or derives columns. Nothing is added if no item is exact.
 * @param checksMinimum whether the charter's minimum number of records applies to the cohort
 * @param needsAll whether the job cannot continue without any one participant
 */
export function withChosenCohort(
	statement: Disclosure,
	checksMinimum: boolean,
	needsAll = false,
): Disclosure {
	const [exact] = exactItems(statement);
	if (exact === undefined) return statement;
	const chosen: DisclosedItem = {
		id: "chosen_cohort",
		what: "the values of a single record, which exact results can single out because the submitter chose the cohort and the columns",
		to: exact.to,
		protection: EXACT,
		assumes: [],
	};
	const minimum: DisclosedItem = {
		...chosen,
		id: "cohort_minimum",
		what: `whether your cohort is below the charter's minimum number of records, because ${needsAll ? "your node then ends the job" : "you then drop out"}`,
		to: { kind: "members" },
	};
	return { ...statement, items: [...statement.items, chosen, ...(checksMinimum ? [minimum] : [])] };
}

/** After this many flagged jobs of a dataset, a node holds all until a person decides on one. */
export const MAX_FLAGGED_JOBS = 3;

/** Completes the statement of a job that each participant tries on its records. A study has its own item. */
export function withLocalTrial(statement: Disclosure): Disclosure {
	if (statement.items.some(({ id }) => id === "flagged_study")) return statement;
	// A job without noise that names no exact result must still be stopped, so this item cannot stand in for one.
	if (exactItems(statement).length === 0) return statement;
	const flagged: DisclosedItem = {
		id: "flagged_job",
		what: "whether an organization's records flag the job, because it then waits for a person",
		details: [
			"how long the organization's trial of the job on its records takes",
			`a submitter can use this to test one person's values, until ${MAX_FLAGGED_JOBS} jobs of the dataset were flagged since a person's last decision or the node's restart; the findings stay with the organization's approvers`,
		],
		to: { kind: "members" },
		protection: EXACT,
		assumes: [],
	};
	return { ...statement, items: [...statement.items, flagged] };
}

/** The ids of the items that answer, exactly, whether an organization holds given keys. */
const KEY_ANSWERS = new Set(["intersection", "common_keys", "common_count", "common_sum"]);

/** Completes the statement of a job that compares the keys of a cohort. Nothing is added if noise covers the result. */
export function withTestedKeys(statement: Disclosure): Disclosure {
	const answer = exactItems(statement).find(({ id }) => KEY_ANSWERS.has(id));
	if (answer === undefined) return statement;
	const tested: DisclosedItem = {
		id: "cohort_membership",
		what: "whether a named person is in an organization's cohort, and so meets the job's condition, because only keys of the cohort match",
		to: answer.to,
		protection: EXACT,
		assumes: [],
	};
	return { ...statement, items: [tested, ...statement.items] };
}

/** A party to a PSI cannot distinguish a crash from a deliberate restart with other keys. */
export const NO_RESTART = `no restart: a party that restarts is answered again, up to ${MAX_EXCHANGES} times in all, and each answer counts in the key quota`;
/** Describes what a party gains by deviating from multi-party PSI. */
export const NO_MODIFIED_TABLE =
	"no modified node: it can make the intersection wrong, and test a quarter more keys than the key quota counts, plus 128";

/** After an alignment, the rest of the job depends on which of the announced keys a participant holds. */
const NO_FALSE_LIST =
	"no modified node at the submitter: it can announce guessed keys as common, outside the key quota, and the rest of the job shows whether you hold them";

const SUBMITTER_OR_OTHER: Audience = {
	kind: "role",
	role: "the submitter, or another participant in its place if it has no data",
};

/**
 * Lists the disclosures of the multi-party PSI that aligns records (protocols/psi/many). The submitter is its
 * hub, and computes the intersection before comparing its size with the job's minimum.
 * @param hub the hub's audience, if the job is more specific than the default
 */
export function alignmentItems(
	{ fewest, maximumRecords, oneRowPerPerson }: Alignment,
	hub = SUBMITTER_OR_OTHER,
): DisclosedItem[] {
	const assumes = [
		ASSUMPTIONS.semiHonest,
		ASSUMPTIONS.realInputs,
		"no collusion with the submitter",
		NO_MODIFIED_TABLE,
		NO_FALSE_LIST,
		NO_RESTART,
	];
	const drawn = oneRowPerPerson ? "; each organization uses one row of each person, drawn at random" : "";
	return [
		{
			id: "intersection",
			what: `which of your records all other participants with data also hold, and how many${drawn}`,
			to: PARTICIPANTS,
			protection: { kind: "exact", minimumRecords: fewest },
			assumes,
		},
		{
			id: "submitter_intersection",
			what: `which of the submitter's keys (up to ${maximumRecords.toLocaleString("en-US")}) all others hold, even if fewer than ${fewest} match`,
			to: hub,
			protection: EXACT,
			assumes,
		},
		{
			id: "intersection_threshold",
			what: `whether at least ${fewest} records are common, because the job fails otherwise`,
			to: { kind: "members" },
			protection: EXACT,
			assumes: [],
		},
		{
			id: "key_count",
			what: "the length of your padded list of keys",
			to: PARTICIPANTS,
			protection: { kind: "public_size" },
			assumes: [],
		},
	];
}

/**
 * Returns a phrase, to follow a noun, that says what a sum covers. A stored job that summed over cohorts revealed
 * each cohort's sum too.
 */
export function summedOver({ cohortSize }: { readonly cohortSize?: number | undefined }): string {
	return `summed over ${cohortSize === undefined ? "the participants" : "each cohort of participants"}`;
}

/**
 * A suffix for the description of a sum of counts without noise. An organization's count is the same in every
 * round, so its absence from a round reveals the count by subtraction.
 */
export const OWN_COUNT = "; rounds with different participants can reveal one organization's own number";

/**
 * Builds a statement.
 * @param items entries that are `false` are left out
 * @param features those of the job that can make it experimental, likewise
 */
export function statementOf(
	items: readonly (DisclosedItem | false)[],
	features: readonly (Feature | false)[],
): Disclosure {
	return { ...statusOf(features), items: items.filter((item) => item !== false) };
}

/** The same item under further assumptions; those that are `false` are left out. */
export function assuming(item: DisclosedItem, ...further: readonly (string | false)[]): DisclosedItem {
	return { ...item, assumes: [...item.assumes, ...further.filter((assumption) => assumption !== false)] };
}

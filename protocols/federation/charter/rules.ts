/** The rules of a federation, which bind every job and member. */

import { z } from "zod";
import { MAX_SITES_PER_PERSON } from "#src/jobs/keys/privacyUnit.ts";
import { lifetime } from "#src/jobs/keys/waitingKeys.ts";
import { MAX_ELECTORATE } from "../../decision/index.ts";
import { organizationName } from "./declaration.ts";

/** The maximum number of members in a charter. Every version lists all of them. */
export const MAX_MEMBERS = MAX_ELECTORATE;
/** The limit without the rule `maximumMembers`: the most members that can share a threshold key. */
export const DEFAULT_MAX_MEMBERS = 256;

/** Bounded so that a charter version and the amendments in it fit one message. */
export const MAX_WITHOUT_RECORDS = 32;

/** The rules for jobs with an exact disclosure, from most lenient to strictest. */
export const EXACT_DISCLOSURE_RULES = ["allow", "require_approval", "refuse"] as const;
export type ExactDisclosureRule = (typeof EXACT_DISCLOSURE_RULES)[number];

/** The rule for the unit of privacy, in a charter or a policy. Defaults would change the hash of existing charters. */
export const unitRuleKeys = {
	privacyUnit: z
		.enum(["record", "person"])
		.optional()
		.describe(
			"The required unit of privacy. With `person`, everything that uses differential privacy must have `privacy.unit: person`, so `record` and `client` are refused. Jobs without differential privacy have no unit and are not affected: `exactDisclosures` governs them. The default, `record`, allows every unit.",
		),
	minimumSitesPerPerson: z
		.int()
		.min(1)
		.max(MAX_SITES_PER_PERSON)
		.optional()
		.describe(
			"The minimum `privacy.sitesPerPerson` of a job with differential privacy. That key is the number of organizations at which a person may have rows and still be protected. A value above 1 also requires `privacy.unit: person`, and rules out differentially private PSI and vertical learning. It does not apply to local queries or single-organization jobs, which read one organization's rows only.",
		),
};

export const rulesSchema = z.strictObject({
	assumedCorruptFraction: z
		.number()
		.min(0)
		.max(1 / 3)
		.default(0.2)
		.describe(
			"The fraction of members assumed to be malicious. The federation tolerates f = floor(fraction × members).",
		),
	minimumCohort: z
		.int()
		.min(2)
		.max(DEFAULT_MAX_MEMBERS)
		.default(3)
		.describe("The minimum number of participants that a job needs to start."),
	minimumSurvivorFraction: z
		.number()
		.gt(0.5)
		.max(1)
		.default(0.8)
		.describe("The fraction of a round's participants that must survive for its sum to be revealed."),
	privacyFloor: z
		.strictObject({
			maximumEpsilon: z
				.number()
				.positive()
				.max(1000)
				.default(8)
				.describe("The maximum epsilon that a job may spend on one dataset."),
			maximumDelta: z.number().gt(0).lt(1).default(1e-5).describe("The maximum delta that a job may use."),
			techniques: z
				.array(z.enum(["distributed_gaussian", "site_gaussian", "none"]))
				.max(32)
				.default(["distributed_gaussian", "site_gaussian"])
				.describe("The values of `privacy.mechanism` that jobs may use."),
			requireDifferentialPrivacy: z
				.boolean()
				.default(true)
				.describe("Whether jobs without differential privacy are refused."),
			// No schema default: it would change the hash of existing charters.
			exactDisclosures: z
				.enum(EXACT_DISCLOSURE_RULES)
				.optional()
				.describe(
					"How members treat a job that reveals exact results. Defaults to `allow`, which leaves the decision to each member's policy.",
				),
			smallestCell: z
				.int()
				.min(3)
				.max(1000)
				.optional()
				.describe(
					"The fewest records or persons that a group, level or cell of an exact study may have. A study takes this value unless it states a larger one. Defaults to 10.",
				),
			...unitRuleKeys,
		})
		.prefault({})
		.describe("The privacy requirements that every job must meet."),
	dataRequirements: z
		.strictObject({
			minimumRecords: z
				.int()
				.min(0)
				.default(0)
				.describe(
					"The minimum number of records that a participant must have. If the schema names a person, it counts persons. A job that trains only on the dataset's training set counts that set, and any other job without noise counts all records. If such a job selects a cohort with `data.where`, the cohort must also reach the minimum, or the job fails at that participant. An analysis's own `where` does not affect the count. A differentially private job uses the public size of the training set, which is rounded up or declared, so it can include a smaller dataset. `althing data add` warns the operator about a dataset below the minimum.",
				),
		})
		.prefault({})
		.describe("Requirements on each participant's dataset."),
	// No schema defaults here: they would change the hash of existing charters.
	maximumMembers: z.int().gt(DEFAULT_MAX_MEMBERS).max(MAX_MEMBERS).optional(),
	sumsOfTwo: z.literal(true).optional(),
	membersWithoutRecords: z.array(organizationName).min(1).max(MAX_WITHOUT_RECORDS).optional(),
	jobDefaults: z
		.strictObject({
			waitFor: z
				.enum(["all", "quorum"])
				.optional()
				.describe("Whom a job's start waits for, unless the job has its own `waitFor`."),
			expires: lifetime
				.optional()
				.describe("How long a proposal stays open, such as `14d`, unless the job has its own `expires`."),
		})
		.optional()
		.describe("What the submitting node writes into a new job."),
	thresholdKey: z
		.strictObject({
			threshold: z
				.int()
				.min(2)
				.max(DEFAULT_MAX_MEMBERS)
				.optional()
				.describe("The number of members needed to use the key. Defaults to the quorum minus f."),
			refreshDays: z
				.int()
				.min(1)
				.max(3650)
				.optional()
				.describe("The number of days after which all key shares are refreshed. Defaults to 30."),
			generation: z
				.int()
				.min(1)
				.max(1_000_000)
				.optional()
				.describe(
					"Increase it to generate a new key. Files encrypted to the old key can then no longer be decrypted.",
				),
		})
		.optional()
		.describe("Settings of the federation's threshold key."),
});

export type Rules = z.infer<typeof rulesSchema>;

export function memberLimitOf({ maximumMembers = DEFAULT_MAX_MEMBERS }: Rules): number {
	return maximumMembers;
}

/** Whether the rules are those of a large federation, however many members it has today. It has no threshold key. */
export function isLarge({ maximumMembers }: Rules): boolean {
	return maximumMembers !== undefined;
}

/** Whether an amendment makes a federation large, which cannot be undone. */
export function enlarges(before: Rules, after: Rules): boolean {
	return isLarge(after) && !isLarge(before);
}

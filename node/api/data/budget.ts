/** Privacy budgets: accounts, charges, reports and audits. */

import { z } from "zod";
import { shownSchema } from "#src/privacy/budget/proof/proof.ts";
import { openingSchema, statementSchema } from "#src/privacy/budget/proof/statement.ts";
import {
	accountKindSchema,
	accountUnitSchema,
	childrenSchema,
	compositionSchema,
	partitionSchema,
	privacyUnitSchema,
} from "#src/privacy/budget/records.ts";
import type { CallContext } from "../call.ts";
import { recovery } from "./recovery.ts";

const time = z.iso.datetime();
const count = z.int().nonnegative();
const epsilon = z.number().positive().finite();
const delta = z.number().gt(0).lt(1);
/** An epsilon, omitted if it is infinite. */
const stated = z.number().nonnegative().optional();

/** A dataset name, a job ID, or the name given when the account was opened. */
export const accountName = z
	.string()
	.regex(
		/^[a-zA-Z0-9][a-zA-Z0-9._/-]{0,199}$/,
		"must be 1 to 200 letters, digits, dots, underscores, hyphens or slashes, and begin with a letter or digit",
	);
export const analystName = z.string().min(1).max(256);

export const budgetAccount = z.object({
	account: z.string(),
	kind: accountKindSchema,
	parent: z.string().optional(),
	/** Other datasets that are or were charged to this account, such as those registered from the same file for training. */
	sharedBy: z.array(z.string()).optional(),
	/** The account's limits. */
	epsilon,
	delta,
	composition: compositionSchema,
	children: childrenSchema,
	/** The unit of the current period's limit and spending. `mixed` is not a guarantee per person. */
	unit: accountUnitSchema.optional(),
	/**
	 * With the unit `person`, the number of organizations at which a person may have rows and still be
	 * protected by every charge of the period.
	 */
	sitesPerPerson: z.int().min(1).optional(),
	/** The required unit of privacy. Present on a dataset's account that refuses record-level charges. */
	requiredUnit: z.literal("person").optional(),
	/**
	 * The epsilon spent under each unit of privacy, over all periods. Present if the account has both
	 * person-level and other charges.
	 */
	byUnit: z.array(z.object({ unit: privacyUnitSchema, epsilon: stated })).optional(),
	/** The enforced spending in the current period. Absent if no finite bound is proven. */
	epsilonSpent: stated,
	/** The accounting method. `rdp-filter` is valid even when parameters are chosen adaptively. */
	method: z.string(),
	epsilonDelegated: z.number().nonnegative(),
	epsilonRemaining: z.number().nonnegative(),
	/** The total over all periods. Renewals do not reset it. */
	epsilonLifetime: stated,
	/**
	 * The number of jobs with an exact disclosure that have started on the account's datasets, in all periods.
	 * Epsilon does not cover them.
	 */
	exactResults: count.optional(),
	period: z.object({ number: count, startedAt: time, endsAt: time.optional() }),
	delegated: z.boolean(),
	/** The reason for the account's own freeze. */
	frozen: z.string().optional(),
	/** The nearest frozen account above this one. Its freeze blocks this account's charges too. */
	frozenBy: z.object({ account: z.string(), reason: z.string() }).optional(),
	/** After a restore, the datasets whose missed jobs count against every budget. `budget.missed` describes them. */
	unattributed: z.array(z.string()).optional(),
	expiresAt: time.optional(),
	analysts: z.array(
		z.object({ analyst: z.string(), name: z.string().optional(), epsilon, epsilonSpent: stated }),
	),
	openedAt: time,
	/**
	 * The accounts of the dataset's deliveries, if data was added after registration. Each has the same
	 * limits, and the other fields describe the one that has spent the most.
	 */
	deliveries: z
		.array(z.object({ account: count, epsilonSpent: stated, epsilonRemaining: z.number().nonnegative() }))
		.optional(),
});

export const budget = budgetAccount.extend({
	/** The account's name. */
	dataset: z.string(),
	/**
	 * The period's spending if all parameters had been fixed in advance. The bound is tightest when a single
	 * account is requested.
	 */
	epsilonPlanned: stated,
	chargeCount: count,
	/** The number of charges before the listed ones, if any. Pass it as `chargesBefore` to get the next 1,000. */
	olderCharges: count.optional(),
	/** Up to 1,000 charges, oldest first. By default, the latest. */
	charges: z.array(
		z.object({
			at: time,
			job: z.string(),
			round: count.optional(),
			mechanism: z.string(),
			partition: partitionSchema,
			unit: privacyUnitSchema.optional(),
			/**
			 * The number of organizations at which a person may have rows, if above 1. The charge then
			 * counts toward both the training and the test partition.
			 */
			sitesPerPerson: z.int().min(2).optional(),
			state: z.enum(["released", "refunded", "held"]),
			analyst: z.string().optional(),
			/** The delivery accounts that were charged. Absent if there was only one. */
			deliveries: z.array(count).optional(),
			/** The total spent after this charge, at the budget's delta. */
			epsilonAfter: stated,
		}),
	),
	/** From `budget.set`: the accepted jobs that cannot finish within the new limits. */
	unaffordableJobs: z.array(z.string()).optional(),
	/** Changes to the account, oldest first. Present only when a single account is requested. */
	changes: z.array(z.object({ at: time, by: z.string(), change: z.string() })).optional(),
});

export const budgetQuery = z
	.strictObject({
		dataset: accountName.optional(),
		chargesBefore: count
			.optional()
			.describe("List older charges: pass `olderCharges` of the previous answer"),
	})
	.refine(({ dataset, chargesBefore }) => chargesBefore === undefined || dataset !== undefined, {
		path: ["chargesBefore"],
		error: "requires `dataset`",
	});

export const budgetUnfreezing = z.strictObject({
	account: accountName,
	force: z
		.boolean()
		.optional()
		.describe(
			"After a restore from backup, unfreeze even if a member has not reported the jobs that ran since the backup",
		),
});

export const unfrozenAccount = budgetAccount.extend({
	/** If a restore from backup caused the freeze: what is missing from the ledger, and what to do about it. */
	notice: z.string().optional(),
	/** Present if the restored node resumes its former membership: what was charged, and who had reported. */
	missed: recovery.optional(),
});

const keptDelta = delta.optional().describe("Defaults to the account's current delta");

export const budgetLimits = z.strictObject({ dataset: accountName, epsilon, delta: keptDelta });

export const budgetDelegation = z.strictObject({ account: accountName, epsilon, delta: keptDelta });

export const budgetOpening = z.strictObject({
	account: accountName,
	kind: accountKindSchema,
	parent: accountName.optional(),
	epsilon,
	delta,
	composition: compositionSchema.default("adaptive"),
	children: childrenSchema.default("sequential"),
	expiresAt: time.optional(),
	renewEveryDays: z.int().min(1).max(36_525).optional(),
});

export const budgetTransfer = z.strictObject({
	from: accountName,
	to: accountName,
	epsilon,
	delta: z.number().gte(0).lt(1).default(0),
});

export const budgetReportQuery = z.strictObject({
	account: accountName.optional(),
	job: z.string().min(1).max(256).optional(),
	mechanism: z.string().min(1).max(64).optional(),
	since: time.optional(),
	until: time.optional(),
	latestJobs: z
		.int()
		.min(1)
		.optional()
		.describe("Include only this many of the most recently charged jobs and queries"),
});

export const budgetReport = z.object({
	rows: z.array(
		z.object({
			dataset: z.string(),
			job: z.string(),
			/** The owner of the job or query: an organization, or one of this node's access tokens. */
			spender: z.string().optional(),
			/** The job's name, or the kind of query. */
			purpose: z.string().optional(),
			mechanism: z.string(),
			partition: partitionSchema,
			unit: privacyUnitSchema.optional(),
			charges: count,
			released: count,
			held: count,
			refunded: count,
			firstAt: time,
			lastAt: time,
			/** The non-adaptive composition of this row's charges. Epsilons of different rows must not be added. */
			epsilon: stated,
			method: z.string(),
			/** The delta at which epsilon is stated. */
			delta,
			executions: count,
			/** The total duration of all executions. It depends on the records, so only the data's owner gets it. */
			durationMs: z.number().nonnegative().optional(),
			/** Utility metrics of the latest execution. */
			metrics: z.record(z.string(), z.unknown()),
		}),
	),
	/**
	 * Totals for each dataset in the rows, over its whole current period: the enforced guarantee, and the bound
	 * for a plan fixed in advance.
	 */
	totals: z.array(
		z.object({
			dataset: z.string(),
			unit: accountUnitSchema.optional(),
			epsilonSpent: stated,
			method: z.string(),
			epsilonPlanned: stated,
			delta,
		}),
	),
});

export const budgetStatementRequest = z.strictObject({
	account: accountName,
	/** The public upper bound on the limit. Defaults to the limit itself. */
	ceiling: epsilon.optional(),
	/** The IDs or ID prefixes of jobs whose charges are revealed. */
	show: z.array(z.string().min(1).max(256)).max(1000).default([]),
	/** The delivery account to state. Required if the dataset has several. */
	delivery: z.int().min(1).optional(),
});

/** A mechanism and its parameters (src/privacy/accounting/events.ts). */
const event = z.unknown();

/** A signed budget statement, from which the caller builds the proof. The openings are secret. */
export const statedBudget = z.object({
	statement: statementSchema.extend({ reference: event }),
	signature: z.string(),
	shown: z.array(shownSchema.extend({ events: z.array(z.object({ event, count })) })),
	openings: z.object({ entries: z.array(openingSchema), limit: openingSchema }),
});

/** The time that budget renewal and expiry use. */
export const budgetTime = z.object({
	/** The node's clock. */
	clock: z.iso.datetime(),
	/** The time that renewals use. */
	trusted: z.iso.datetime(),
	/** Whether the clock has jumped so far ahead that it must be confirmed before it can renew a budget. */
	jumped: z.boolean(),
});

export const budgetAudit = z.object({
	charges: z.object({ total: count, released: count, refunded: count, wasted: count, open: count }),
	releases: count,
	deadAttempts: count,
	executions: count,
	differences: z.array(
		z.object({
			code: z.string(),
			message: z.string(),
			jobId: z.string().optional(),
			round: count.optional(),
			chargeId: z.string().optional(),
		}),
	),
	overdrawn: z.array(z.string()),
	/**
	 * Findings other than mismatches between charges and executions: jobs above their stated epsilon, and
	 * refunds that cannot be checked.
	 */
	notices: z.array(z.string()).optional(),
});

/** An account in the tree of privacy budgets, with its limits and spending. */
export type BudgetAccount = z.infer<typeof budgetAccount>;
/** A budget account, as `budget.show` returns it. */
export type Budget = z.infer<typeof budget>;
export type BudgetQuery = z.infer<typeof budgetQuery>;
/** The parameters of `budget.set`: an account's new limits. */
export type BudgetLimits = z.infer<typeof budgetLimits>;
export type BudgetDelegation = z.infer<typeof budgetDelegation>;
export type BudgetUnfreezing = z.infer<typeof budgetUnfreezing>;
export type UnfrozenAccount = z.infer<typeof unfrozenAccount>;
/** The parameters of `budget.open`: a new account and its place in the tree. */
export type BudgetOpening = z.infer<typeof budgetOpening>;
/** The parameters of `budget.transfer`: an amount to move between two accounts. */
export type BudgetTransfer = z.infer<typeof budgetTransfer>;
/** The filters of `budget.report`. */
export type BudgetReportQuery = z.infer<typeof budgetReportQuery>;
/** The spending that `budget.report` lists, with its totals. */
export type BudgetReport = z.infer<typeof budgetReport>;
/** The result of `budget.audit`, which compares the ledger's charges with what the node executed. */
export type BudgetAudit = z.infer<typeof budgetAudit>;
/** What a signed statement about an account should claim and show. */
export type BudgetStatementRequest = z.infer<typeof budgetStatementRequest>;
/** A signed budget statement, from which the caller builds the proof. The openings are secret. */
export type StatedBudget = z.infer<typeof statedBudget>;
/** The time that budget renewal and expiry use. */
export type BudgetTime = z.infer<typeof budgetTime>;

/** Manages privacy budget accounts, and reports and audits their spending. */
export interface BudgetService {
	/** Returns the budgets of all datasets, or one account with its charges. Throws `budget.not_found`. */
	show(params: BudgetQuery, context: CallContext): Promise<Budget[]>;
	/** Returns all accounts, parents before their children. */
	tree(context: CallContext): Promise<BudgetAccount[]>;
	/** Throws `budget.below_spent` if the new limit is below the amount spent. */
	set(params: BudgetLimits, context: CallContext): Promise<Budget>;
	/**
	 * This and the following changes throw `budget.not_found` for an unknown account, and other `budget.*`
	 * errors if they would break a rule of the account tree.
	 */
	open(params: BudgetOpening, context: CallContext): Promise<BudgetAccount>;
	place(params: { account: string; parent: string }, context: CallContext): Promise<BudgetAccount>;
	delegate(params: BudgetDelegation, context: CallContext): Promise<BudgetAccount>;
	transfer(params: BudgetTransfer, context: CallContext): Promise<BudgetAccount[]>;
	freeze(params: { account: string; reason: string }, context: CallContext): Promise<BudgetAccount>;
	unfreeze(params: BudgetUnfreezing, context: CallContext): Promise<UnfrozenAccount>;
	expire(params: { account: string; expiresAt: string }, context: CallContext): Promise<BudgetAccount>;
	renew(params: { account: string }, context: CallContext): Promise<BudgetAccount>;
	/** Omitting `epsilon` removes the analyst's limit. */
	limit(
		params: { account: string; analyst: string; epsilon?: number | undefined },
		context: CallContext,
	): Promise<BudgetAccount>;
	report(params: BudgetReportQuery, context: CallContext): Promise<BudgetReport>;
	/** Returns a statement about a dataset's budget for outsiders, with the inputs for its proof. */
	state(params: BudgetStatementRequest, context: CallContext): Promise<StatedBudget>;
	clock(context: CallContext): Promise<BudgetTime>;
	confirmClock(context: CallContext): Promise<BudgetTime>;
	/** Replays the whole journal and compares charges with executions. */
	audit(context: CallContext): Promise<BudgetAudit>;
}

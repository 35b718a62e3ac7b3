/** The shapes of privacy budgets on the admin RPC; see schemas.ts. */

import { z } from "zod";
import { shownSchema } from "../../../src/privacy/budget/proof/proof.ts";
import { openingSchema, statementSchema } from "../../../src/privacy/budget/proof/statement.ts";
import {
	accountKindSchema,
	childrenSchema,
	compositionSchema,
	partitionSchema,
} from "../../../src/privacy/budget/records.ts";
import type { CallContext } from "../call.ts";

const time = z.iso.datetime();
const count = z.int().nonnegative();
const epsilon = z.number().positive().finite();
const delta = z.number().gt(0).lt(1);
/** A figure that may be beyond every bound: then it is left out. */
const stated = z.number().nonnegative().optional();

/** A data set's name, a job's id, or a name given when the account was opened. */
export const accountName = z
	.string()
	.regex(
		/^[a-zA-Z0-9][a-zA-Z0-9._/-]{0,199}$/,
		"must be 1-200 of letters, digits and . _ - / and begin with a letter or digit",
	);
export const analystName = z.string().min(1).max(256);

export const budgetAccount = z.object({
	account: z.string(),
	kind: accountKindSchema,
	parent: z.string().optional(),
	/** Limits. */
	epsilon,
	delta,
	composition: compositionSchema,
	children: childrenSchema,
	/** Spent in the present period, as enforced; absent where no finite figure is proven. */
	epsilonSpent: stated,
	/** How it is proven: `rdp-filter` holds whatever was chosen from earlier outputs. */
	method: z.string(),
	epsilonDelegated: z.number().nonnegative(),
	epsilonRemaining: z.number().nonnegative(),
	/** Over all periods: no renewal resets it. */
	epsilonLifetime: stated,
	/** Jobs with an exact disclosure that have started on its datasets, in all periods. No epsilon bounds them. */
	exactResults: count.optional(),
	period: z.object({ number: count, startedAt: time, endsAt: time.optional() }),
	delegated: z.boolean(),
	frozen: z.string().optional(),
	expiresAt: time.optional(),
	analysts: z.array(
		z.object({ analyst: z.string(), name: z.string().optional(), epsilon, epsilonSpent: stated }),
	),
	openedAt: time,
});

export const budget = budgetAccount.extend({
	/** The account's name. */
	dataset: z.string(),
	/** Spent in the period if all its parameters were fixed in advance; tightest where one account was asked for. */
	epsilonPlanned: stated,
	chargeCount: count,
	/** The latest thousand, oldest first; reports cover all. */
	charges: z.array(
		z.object({
			at: time,
			job: z.string(),
			round: count.optional(),
			mechanism: z.string(),
			partition: partitionSchema,
			state: z.enum(["released", "refunded", "held"]),
			analyst: z.string().optional(),
			/** Total spent at the budget's delta once this charge was made. */
			epsilonAfter: stated,
		}),
	),
	/** Decisions about the account, oldest first; absent unless one account was asked for. */
	changes: z.array(z.object({ at: time, by: z.string(), change: z.string() })).optional(),
});

export const budgetLimits = z.strictObject({ dataset: accountName, epsilon, delta });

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
	latestJobs: z.int().min(1).optional().describe("only so many jobs and questions: those charged last"),
});

export const budgetReport = z.object({
	rows: z.array(
		z.object({
			dataset: z.string(),
			job: z.string(),
			/** Whose job or question it was: an organization, or an access token of this node. */
			spender: z.string().optional(),
			/** Name of the job, or what kind of question it was. */
			purpose: z.string().optional(),
			mechanism: z.string(),
			partition: partitionSchema,
			charges: count,
			released: count,
			held: count,
			refunded: count,
			firstAt: time,
			lastAt: time,
			/** Of these charges alone, composed as planned; they do not add up over rows. */
			epsilon: stated,
			method: z.string(),
			/** The delta that epsilon is stated at. */
			delta,
			executions: count,
			/** Summed over the executions. */
			durationMs: z.number().nonnegative(),
			/** Utility metrics of the latest execution. */
			metrics: z.record(z.string(), z.unknown()),
		}),
	),
	/** Of the data sets in the rows, over their whole present period: the guarantee, and what a plan fixed in advance would state. */
	totals: z.array(
		z.object({
			dataset: z.string(),
			epsilonSpent: stated,
			method: z.string(),
			epsilonPlanned: stated,
			delta,
		}),
	),
});

export const budgetStatementRequest = z.strictObject({
	account: accountName,
	/** What is said that the limit is at most; the limit itself where absent. */
	ceiling: epsilon.optional(),
	/** Jobs whose charges are shown, by their ids or the start of them. */
	show: z.array(z.string().min(1).max(256)).max(1000).default([]),
});

/** A mechanism and its parameters (src/privacy/accounting/events.ts). */
const event = z.unknown();

/** To be proven by whoever asked: the openings are secret. */
export const statedBudget = z.object({
	statement: statementSchema.extend({ reference: event }),
	signature: z.string(),
	shown: z.array(shownSchema.extend({ events: z.array(z.object({ event, count })) })),
	openings: z.object({ entries: z.array(openingSchema), limit: openingSchema }),
});

/** By which budgets are renewed and expire. */
export const budgetTime = z.object({
	/** What the node's clock says. */
	clock: z.iso.datetime(),
	/** What renewals go by. */
	trusted: z.iso.datetime(),
	/** Whether the clock is so far ahead that somebody has to confirm it before a budget is renewed by it. */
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
	/** Findings that are not differences: jobs above their stated epsilon, and refunds that cannot be checked. */
	notices: z.array(z.string()).optional(),
});

export type BudgetAccount = z.infer<typeof budgetAccount>;
export type Budget = z.infer<typeof budget>;
export type BudgetLimits = z.infer<typeof budgetLimits>;
export type BudgetOpening = z.infer<typeof budgetOpening>;
export type BudgetTransfer = z.infer<typeof budgetTransfer>;
export type BudgetReportQuery = z.infer<typeof budgetReportQuery>;
export type BudgetReport = z.infer<typeof budgetReport>;
export type BudgetAudit = z.infer<typeof budgetAudit>;
export type BudgetStatementRequest = z.infer<typeof budgetStatementRequest>;
export type StatedBudget = z.infer<typeof statedBudget>;
export type BudgetTime = z.infer<typeof budgetTime>;

export interface BudgetService {
	/** All data sets', or one account's with its charges. Throws `budget.not_found`. */
	show(params: { dataset?: string | undefined }, context: CallContext): Promise<Budget[]>;
	/** Every account, each after the one above it. */
	tree(context: CallContext): Promise<BudgetAccount[]>;
	/** Throws `budget.below_spent` when the new limit is under what is spent. */
	set(params: BudgetLimits, context: CallContext): Promise<Budget>;
	/** The changes below throw `budget.not_found` for an unknown account, and where a rule of the tree forbids them. */
	open(params: BudgetOpening, context: CallContext): Promise<BudgetAccount>;
	place(params: { account: string; parent: string }, context: CallContext): Promise<BudgetAccount>;
	delegate(
		params: { account: string; epsilon: number; delta: number },
		context: CallContext,
	): Promise<BudgetAccount>;
	transfer(params: BudgetTransfer, context: CallContext): Promise<BudgetAccount[]>;
	freeze(params: { account: string; reason: string }, context: CallContext): Promise<BudgetAccount>;
	unfreeze(params: { account: string }, context: CallContext): Promise<BudgetAccount>;
	expire(params: { account: string; expiresAt: string }, context: CallContext): Promise<BudgetAccount>;
	renew(params: { account: string }, context: CallContext): Promise<BudgetAccount>;
	/** Without `epsilon` the analyst's limit is lifted. */
	limit(
		params: { account: string; analyst: string; epsilon?: number | undefined },
		context: CallContext,
	): Promise<BudgetAccount>;
	report(params: BudgetReportQuery, context: CallContext): Promise<BudgetReport>;
	/** What is said of a data set's budget to people who may not see it, and what proofs about it are made of. */
	state(params: BudgetStatementRequest, context: CallContext): Promise<StatedBudget>;
	clock(context: CallContext): Promise<BudgetTime>;
	confirmClock(context: CallContext): Promise<BudgetTime>;
	/** Replays the journal against what was executed. */
	audit(context: CallContext): Promise<BudgetAudit>;
}

/** The `budget.*` methods: privacy budgets and their accounts. */
import { z } from "zod";
import {
	accountName,
	analystName,
	budget,
	budgetAccount,
	budgetAudit,
	budgetDelegation,
	budgetLimits,
	budgetOpening,
	budgetQuery,
	budgetReport,
	budgetReportQuery,
	budgetStatementRequest,
	budgetTime,
	budgetTransfer,
	budgetUnfreezing,
	statedBudget,
	unfrozenAccount,
} from "../../api/data/budget.ts";
import { lowerTotalNotes } from "../../api/data/lowerTotals.ts";
import { attribution, recovery } from "../../api/data/recovery.ts";
import { defineMethod } from "../registry.ts";

const everybody = ["data_scientist", "privacy_officer", "auditor"] as const;
const account = accountName;
const epsilon = z.number().positive().finite();
const time = z.iso.datetime();

export const budgetMethods = [
	defineMethod({
		name: "budget.show",
		summary: "Show the limits, spending and charges of one account, or the budgets of all datasets",
		roles: everybody,
		params: budgetQuery,
		result: z.object({ budgets: z.array(budget) }),
		errors: ["budget.not_found"],
		service: "budgets",
		resultKey: "budgets",
	}),
	defineMethod({
		name: "budget.tree",
		summary: "List all accounts, parents before their children",
		roles: everybody,
		params: z.strictObject({}),
		result: z.object({
			accounts: z.array(budgetAccount),
			/** Why some accounts show less spending than one of their descendants. Absent if none does. */
			notes: z.array(z.string()).optional(),
		}),
		handler: async (context) => {
			const accounts = await context.services.budgets.tree(context);
			const notes = lowerTotalNotes(accounts);
			return { accounts, ...(notes.length > 0 && { notes }) };
		},
	}),
	defineMethod({
		name: "budget.set",
		summary: "Set an account's limits on epsilon and delta",
		roles: ["privacy_officer"],
		params: budgetLimits,
		result: budget,
		errors: ["budget.not_found", "budget.below_spent", "budget.delegated", "budget.too_large"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.open",
		summary: "Open an account for a federation share, organization, unit, dataset or job",
		roles: ["privacy_officer"],
		params: budgetOpening,
		result: budgetAccount,
		errors: ["budget.account_exists", "budget.bad_place", "budget.not_found", "budget.too_large"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.place",
		summary: "Move an account and its spending under another account",
		roles: ["privacy_officer"],
		params: z.strictObject({ account, parent: accountName }),
		result: budgetAccount,
		errors: ["budget.bad_place", "budget.in_use", "budget.not_found"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.delegate",
		summary: "Reserve part of the parent's limits for an account, and make that the account's limits",
		roles: ["privacy_officer"],
		params: budgetDelegation,
		result: budgetAccount,
		errors: [
			"budget.exceeded",
			"budget.in_use",
			"budget.below_spent",
			"budget.bad_place",
			"budget.not_found",
			"budget.too_large",
		],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.transfer",
		summary: "Transfer part of an account's limits to a sibling",
		roles: ["privacy_officer"],
		params: budgetTransfer,
		result: z.object({ accounts: z.array(budgetAccount) }),
		errors: ["budget.bad_transfer", "budget.below_spent", "budget.not_found", "budget.too_large"],
		service: "budgets",
		resultKey: "accounts",
	}),
	defineMethod({
		name: "budget.freeze",
		summary: "Block all charges to an account and its descendants",
		roles: ["privacy_officer"],
		params: z.strictObject({ account, reason: z.string().max(1000).default("") }),
		result: budgetAccount,
		errors: ["budget.not_found"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.unfreeze",
		summary: "Allow charges to a frozen account again",
		roles: ["privacy_officer"],
		params: budgetUnfreezing,
		result: unfrozenAccount,
		errors: ["budget.not_found", "budget.reports_missing"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.missed",
		summary:
			"After a restore, show who has reported the jobs since the backup, and what was charged for them",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: recovery,
		service: "recovery",
		operation: "show",
	}),
	defineMethod({
		name: "budget.attribute",
		summary:
			"After a restore, attribute jobs that ran since the backup to the dataset that they read, or to the access token that submitted one",
		roles: ["privacy_officer"],
		params: attribution,
		result: recovery,
		errors: ["budget.not_found", "budget.analyst_not_found"],
		service: "recovery",
	}),
	defineMethod({
		name: "budget.expire",
		summary: "Set the time after which an account cannot be charged",
		roles: ["privacy_officer"],
		params: z.strictObject({ account, expiresAt: time }),
		result: budgetAccount,
		errors: ["budget.not_found"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.renew",
		summary:
			"Start a new period for an account; spending resets against its limits, but its lifetime total continues",
		roles: ["privacy_officer"],
		params: z.strictObject({ account }),
		result: budgetAccount,
		errors: ["budget.bad_place", "budget.exceeded", "budget.not_found"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.limit",
		summary: "Set or remove a limit on one analyst's spending from an account",
		roles: ["privacy_officer"],
		params: z.strictObject({
			account,
			analyst: analystName,
			epsilon: epsilon.optional().describe("The analyst's epsilon limit. Omit it to remove the limit"),
		}),
		result: budgetAccount,
		errors: ["budget.not_found"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.report",
		summary: "Total the charges of a period by dataset, job, mechanism and data partition",
		roles: everybody,
		params: budgetReportQuery,
		result: budgetReport,
		errors: ["budget.not_found"],
		timeoutMs: 120_000,
		service: "budgets",
	}),
	defineMethod({
		name: "budget.state",
		summary:
			"Get signed commitments to a dataset's budget, with the inputs for a proof that it is within its limit",
		roles: ["privacy_officer"],
		params: budgetStatementRequest,
		result: statedBudget,
		errors: ["budget.not_found", "budget.unprovable"],
		service: "budgets",
	}),
	defineMethod({
		name: "budget.clock",
		summary: "Show the time that budget renewals use, and whether the clock has jumped",
		roles: everybody,
		params: z.strictObject({}),
		result: budgetTime,
		service: "budgets",
	}),
	defineMethod({
		name: "budget.confirmClock",
		summary: "Confirm that the node's clock is correct after a jump",
		roles: ["privacy_officer"],
		params: z.strictObject({}),
		result: budgetTime,
		service: "budgets",
	}),
	defineMethod({
		name: "budget.audit",
		summary: "Replay the whole journal and compare the charges with the executed mechanisms",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: budgetAudit,
		service: "budgets",
	}),
] as const;

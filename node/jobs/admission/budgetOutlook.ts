/**
 * Estimates, before a job starts, what it would cost its dataset's privacy budget and which limit would block
 * it.
 */

import { isPeerId } from "#crypto/primitives/identity.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { Account } from "#src/privacy/budget/account.ts";
import { INCLUDES_UNATTRIBUTED } from "#src/privacy/budget/attribution.ts";
import type { Cost } from "#src/privacy/budget/balances.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { PlannedJob } from "#src/privacy/budget/plans.ts";
import type { AccountUnit } from "#src/privacy/budget/records.ts";
import { acceptsUnit, PERSONS_ONLY, type Protected, withUnit } from "#src/privacy/budget/units.ts";
import { MAX_ACCOUNT_EPSILON } from "#src/privacy/slack.ts";
import { accountsAbove } from "../../budget/accountPath.ts";
import { chargedTo } from "../../data/deliveries/selection.ts";
import type { Judgement } from "./judgement.ts";

interface Asked extends PlannedJob {
	/** ISO time. */
	readonly at: string;
	/** The other unfinished jobs that this organization has accepted. */
	readonly accepted?: readonly PlannedJob[] | undefined;
}

/** Returns the total cost of all rounds of a plan, in the unit of the job's guarantee. */
export function costsOf({ total }: Pick<JobPlan, "total">, protects: Protected | undefined): Cost[] {
	return withUnit(total, protects).map((cost) => ({ ...cost, extraDelta: cost.extraDelta ?? 0 }));
}

/** Returns what a job charges this organization, or undefined if nothing. */
export function plannedJob(
	{ jobId, spec, submitter, token, self }: Pick<Judgement, "jobId" | "spec" | "submitter" | "token" | "self">,
	plan: JobPlan,
	dataset: Parameters<typeof chargedTo>[0] = {},
): PlannedJob | undefined {
	const { promise, bringsRecords } = traitsOf(spec);
	if (plan.total.length === 0 || bringsRecords?.(self) === false) return undefined;
	return {
		jobId,
		dataset: spec.data.set,
		analyst: submitter,
		token,
		rounds: plan.rounds,
		costs: chargedTo(dataset, costsOf(plan, promise)),
	};
}

const ABOVE_STATED =
	". The job's cost per record is higher than its stated epsilon, which is per organization or per recipient. Lower privacy.epsilon";

const HOW_TO_RAISE =
	", or ask this organization's privacy officer to raise the limit with `althing budget set`";

interface BudgetRefusal {
	readonly code: string;
	/** Names the blocking limit and how much of it remains. */
	readonly reason: string;
}

/**
 * Returns why the budget does not allow a job, or undefined if it does.
 * @throws AlthingError `budget.not_found`, `privacy.unsupported_event`
 */
export function refusalByBudget(
	ledger: BudgetLedger,
	{ at, accepted = [], ...job }: Asked,
): BudgetRefusal | undefined {
	const { dataset, costs } = job;
	const path = accountsAbove(ledger, dataset);
	for (const account of path) {
		const { frozen, expiresAt } = account;
		const name = nameOf(account);
		if (frozen !== undefined)
			return { code: "budget.frozen", reason: `${name} is frozen${frozen === "" ? "" : `: ${frozen}`}` };
		if (expiresAt !== undefined && expiresAt <= at)
			return { code: "budget.expired", reason: `${name} expired at ${expiresAt}` };
		if (!costs.every((cost) => acceptsUnit(account, cost)))
			return { code: "budget.unit", reason: `${name} ${PERSONS_ONLY}` };
	}
	if (costs.length === 0) return undefined;
	if (ledger.plans.affords(dataset, costs, job)) return refusalByAccepted(ledger, accepted, job);

	const withoutSlack = costs.map((cost) => ({ ...cost, extraDelta: 0 }));
	if (costs.some(({ extraDelta }) => extraDelta > 0) && ledger.plans.affords(dataset, withoutSlack, job))
		return {
			code: "budget.exceeded",
			reason: `its steps would use up the part of delta that ${nameOf(path[0]!)} reserves for rare events. Train for fewer steps`,
		};
	const { deliveries } = costs[0]!;
	const byAnalyst = refusalByAnalyst(ledger, path, job);
	if (byAnalyst !== undefined) return byAnalyst;

	const left = path.map((account) => ({
		account,
		epsilon: ledger.totals.remaining(account.id, deliveries).epsilon,
	}));
	const scarcest = left.reduce((least, one) => (one.epsilon < least.epsilon ? one : least));
	const { limits } = scarcest.account;
	const includes = ledger.unattributed.length === 0 ? "" : `. ${INCLUDES_UNATTRIBUTED}`;
	const lower = costs[0]!.stated ? ABOVE_STATED : ". Use a smaller epsilon";
	const raise = limits.epsilon < MAX_ACCOUNT_EPSILON ? HOW_TO_RAISE : "";
	return {
		code: "budget.exceeded",
		reason: `this job would exceed ${nameOf(scarcest.account)}, which has epsilon ${figure(scarcest.epsilon)} left of ${limits.epsilon} at delta ${limits.delta}${lower}${raise}${includes}`,
	};
}

/**
 * Returns a refusal's reason, followed by the command that reopens the budget if it is frozen or expired. Only this
 * organization can run that command, so other members get the reason without it.
 */
export function addReopeningAdvice(
	{ code, reason }: BudgetRefusal,
	ledger: BudgetLedger,
	{ dataset, at }: Pick<Asked, "dataset" | "at">,
): string {
	if (code !== "budget.frozen" && code !== "budget.expired") return reason;
	const cause = reason.replace(/\.$/, "");
	for (const { id, frozen, expiresAt } of accountsAbove(ledger, dataset)) {
		if (frozen !== undefined)
			return `${cause}. Once the cause is resolved, a privacy officer can run \`althing budget unfreeze ${id}\``;
		if (expiresAt !== undefined && expiresAt <= at)
			return `${cause}. A privacy officer can set a later date with \`althing budget expire ${id} --at DATE\``;
	}
	return reason;
}

/** Names an analyst's limit if the job would fit without it. Other members read the reason, so it names no token. */
function refusalByAnalyst(
	ledger: BudgetLedger,
	path: readonly Account[],
	{ dataset, costs, analyst: submitter, token }: PlannedJob,
): BudgetRefusal | undefined {
	if (!ledger.plans.affords(dataset, costs)) return undefined;

	for (const analyst of token === undefined ? [submitter] : [token, submitter]) {
		const limited = path.find((account) => account.analysts.has(analyst));
		if (limited === undefined || ledger.plans.affords(dataset, costs, { analyst })) continue;
		const limit = limited.analysts.get(analyst)?.epsilonLimit;
		const spent = ledger.totals.analystEpsilon(limited.id, analyst, costs[0]?.deliveries);
		return {
			code: "budget.exceeded",
			reason: `its submitter may spend epsilon ${limit} of ${nameOf(limited)} at delta ${limited.limits.delta}, and ${figure(spent)} is already spent. The rest is not enough for this job`,
		};
	}
	return undefined;
}

/** Whether the budget of a dataset limits any access token. */
export function limitsTokens(ledger: BudgetLedger, dataset: string): boolean {
	return accountsAbove(ledger, dataset).some(({ analysts }) =>
		[...analysts.keys()].some((name) => !isPeerId(name)),
	);
}

/** Refuses a job that the budget cannot pay for beside the accepted ones. Other members read the reason, so it names none. */
export function refusalByAccepted(
	ledger: BudgetLedger,
	accepted: readonly PlannedJob[],
	job: PlannedJob,
): BudgetRefusal | undefined {
	if (accepted.length === 0 || ledger.plans.affordsAfter(accepted, job)) return undefined;
	return {
		code: "budget.exceeded",
		reason: `the privacy budget of dataset ${job.dataset} cannot pay for this job as well as the unfinished jobs that we have accepted. Abort one of them, or raise the limit`,
	};
}

interface BudgetOutlook {
	readonly epsilonBefore: number;
	readonly epsilonAfter: number;
	readonly epsilonLimit: number;
	readonly delta: number;
	/** The unit of the account's total. */
	readonly unit: AccountUnit;
}

/**
 * Returns the epsilon of the dataset's account before and after a job, under the account's composition rule.
 * Undefined if there is no account or no finite value. For a planned account this is an upper bound, because
 * the tight accountant is not used here.
 */
export function outlookOf(
	ledger: BudgetLedger,
	{ dataset, costs }: Pick<Asked, "dataset" | "costs">,
): BudgetOutlook | undefined {
	const account = ledger.account(dataset);
	if (account === undefined) return undefined;
	const { limits } = account;
	const epsilonAfter = ledger.plans.spentAfter(dataset, costs).epsilon;
	if (!Number.isFinite(epsilonAfter)) return undefined;
	return {
		unit: ledger.totals.datasetUnit(account.id),
		epsilonBefore: ledger.totals.spent(account.id, costs[0]?.deliveries).epsilon,
		epsilonAfter,
		epsilonLimit: limits.epsilon,
		delta: limits.delta,
	};
}

function nameOf({ kind, id }: Account): string {
	return `the privacy budget of ${kind === "dataset" ? `dataset ${id}` : `account ${id}`}`;
}

function figure(epsilon: number): string {
	return Number(epsilon.toPrecision(3)).toString();
}

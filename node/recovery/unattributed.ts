/** Lists the spending of missed jobs that counts against every budget it may belong to, and attributes it. */
import { AlthingError } from "../../crypto/error.ts";
import { isPeerId } from "../../crypto/primitives/identity.ts";
import { OWNER_TOKEN_NAME } from "../../src/audit/actor.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { readableColumns } from "../../src/data/derivation/compile.ts";
import { markJob, missedChargeId, type Unattributed } from "../../src/privacy/budget/attribution.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import type { CallContext } from "../api/call.ts";
import type { Attribution, RecognizedJob, RecoveryView } from "../api/data/recovery.ts";
import { personOf } from "../budget/budgetService.ts";
import type { Budgets } from "../budget/budgets.ts";
import type { Federation } from "../federation/federation.ts";
import { charterWithHash } from "../federation/storedChain.ts";
import { organizationOf } from "../jobs/runs/jobEvents.ts";
import { exposureOf } from "./missedJobFacts.ts";
import type { PricedJob } from "./missedJobs.ts";

/** @param chain names the submitters. Without it, they are shown by peer id. */
export function describeUnattributed(
	ledger: BudgetLedger,
	jobs: readonly PricedJob[],
	chain: Federation["chain"],
): Pick<RecoveryView, "unattributed" | "withoutToken"> {
	const recognize = (job: PricedJob) => recognizeJob(job, chain);
	const byName = Map.groupBy(ledger.unattributed, ({ dataset }) => dataset);
	const unattributed = Array.from(byName, ([dataset, marks]) => ({
		dataset,
		account: marks[0]!.account,
		reused: marks.every(({ jobId }) => jobId !== undefined),
		jobs: jobs
			.filter(({ jobId, spec }) => spec.data.set === dataset && ledger.isUnattributed(dataset, jobId))
			.map(recognize),
	}));

	const hasLimits = listLimitedTokens(ledger).length > 0;
	const withoutToken = jobs.filter(({ jobId }) => hasLimits && ledger.hasUnknownToken(jobId)).map(recognize);
	return {
		...(unattributed.length > 0 && { unattributed }),
		...(withoutToken.length > 0 && { withoutToken }),
	};
}

function recognizeJob(job: PricedJob, chain: Federation["chain"]): RecognizedJob {
	const { jobId: id, spec, proposal } = job;
	const { promise, columns } = traitsOf(spec);
	const schema = spec.data.description?.derivation?.from ?? spec.data.description;
	const charter = chain && charterWithHash(chain, proposal.charterHash);
	return {
		id,
		createdAt: proposal.createdAt,
		name: spec.name,
		submitter: charter === undefined ? proposal.submitter : organizationOf(charter, proposal.submitter),
		columns:
			schema === undefined ? [...(columns?.() ?? [])] : readableColumns(schema).map(({ name }) => name),
		epsilon: promise?.epsilon,
		delta: promise?.delta,
		exact: exposureOf(job).isExact,
	};
}

/** @throws AlthingError `budget.not_found`, `budget.analyst_not_found` */
export async function attributeSpending(
	budgets: Budgets,
	jobs: readonly PricedJob[],
	{ missed, to, token }: Attribution,
	context: CallContext,
): Promise<void> {
	const { ledger } = budgets;
	const by = personOf(context);
	if (token !== undefined) {
		const jobId = findJobWithoutToken(ledger, jobs, missed);
		requireToken(ledger, token);
		return budgets.recordSubmitter(jobId, token, by);
	}

	const open = ledger.unattributed.filter(({ dataset }) => dataset === missed);
	const marks = open.length === 0 && to !== undefined ? listAttributed(ledger, jobs, missed) : open;
	if (marks.length === 0)
		throw nothingToAttribute(`No spending on a dataset named ${missed} is unattributed.`);

	const account = to === undefined ? undefined : requireDatasetAccount(ledger, to);
	for (const spending of marks) await budgets.missed.attribute(spending, account ?? spending.account, by);
}

/**
 * Returns the spending on a name that a person, or a dataset that was added under it, has attributed already. A mistake
 * can then be corrected. The wrong account keeps its charges, because the correction may be the mistake.
 */
function listAttributed(ledger: BudgetLedger, jobs: readonly PricedJob[], dataset: string): Unattributed[] {
	return jobs.flatMap(({ jobId, spec, due }) => {
		if (spec.data.set !== dataset || due.split !== "unknown") return [];

		const first = missedChargeId(jobId, "0");
		const account = ledger.hasCharge(first) ? ledger.charge(first).dataset : ledger.account(dataset)?.id;
		return account === undefined ? [] : { mark: markJob(dataset, jobId), dataset, account, jobId };
	});
}

function requireDatasetAccount(ledger: BudgetLedger, name: string): string {
	const account = ledger.account(name);
	if (account?.kind === "dataset" && !ledger.isPlaceholder(account.id)) return account.id;
	throw new AlthingError(
		"budget.not_found",
		`No dataset named ${name} has been added here. \`althing data ls\` lists them. If the records are missing, add them first.`,
		{ account: name },
	);
}

function findJobWithoutToken(ledger: BudgetLedger, jobs: readonly PricedJob[], prefix: string): string {
	const [job, ...others] = jobs.filter(
		({ jobId }) => jobId.startsWith(prefix) && ledger.hasUnknownToken(jobId),
	);
	if (job === undefined) throw nothingToAttribute(`No missed job with the ID ${prefix} lacks its token.`);
	if (others.length > 0) throw nothingToAttribute(`The IDs of several missed jobs begin with ${prefix}.`);
	return job.jobId;
}

/** Tokens do not survive a restore, so a misspelled name can only be told from those that have a limit. */
function requireToken(ledger: BudgetLedger, token: string): void {
	const limited = listLimitedTokens(ledger);
	if (token === OWNER_TOKEN_NAME || limited.includes(token)) return;
	throw new AlthingError(
		"budget.analyst_not_found",
		`No token named ${token} has a limit. Name one that has (${limited.join(", ") || "none"}), or ${OWNER_TOKEN_NAME} if none of them submitted the job.`,
		{ analyst: token },
	);
}

function listLimitedTokens(ledger: BudgetLedger): string[] {
	const analysts = new Set(ledger.accounts().flatMap(({ analysts }) => [...analysts.keys()]));
	return [...analysts].filter((analyst) => !isPeerId(analyst));
}

function nothingToAttribute(reason: string): AlthingError {
	return new AlthingError(
		"budget.not_found",
		`${reason} \`althing budget missed\` lists what can be attributed.`,
	);
}

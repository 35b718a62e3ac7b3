/** Decides which budget account a dataset gets, from the records it shares with others and the operator's choice. */
import { AlthingError } from "#crypto/error.ts";
import { accountOf, type RegisteredDataset } from "../registered.ts";

/** A dataset, current or removed, that has some of the same records or persons. */
export interface Match {
	readonly dataset: string;
	readonly account: string;
	/** Set if it only may have them, because the new records lack its ids, or not all ids could be compared. */
	readonly isAlike?: true;
}

/** The operator's explicit choice of a budget, which overrides the one that the records suggest. */
export interface BudgetOverride {
	/** The dataset whose budget to use; the new dataset's own name for a separate budget. */
	readonly budgetOf?: string | undefined;
	/** The reason to record in the audit log. Required with `budgetOf`. */
	readonly reason?: string | undefined;
}

/** Looks up the latest registration under a name, removed or not. */
export type Lookup = (name: string) => RegisteredDataset | undefined;

/** @throws AlthingError `data.bad_budget_choice` */
export function requireValidOverride(
	name: string,
	{ budgetOf, reason }: BudgetOverride,
	lookup: Lookup,
): void {
	if ((budgetOf === undefined) !== (reason === undefined || reason.trim() === ""))
		throw badChoice("Give --budget-of and --reason together. The reason is written to the audit log.");
	if (budgetOf !== undefined && budgetOf !== name && lookup(budgetOf) === undefined)
		throw badChoice(
			`There has never been a dataset named ${budgetOf}. Check --budget-of against \`althing data ls\`.`,
		);
}

/**
 * @param twin a dataset with exactly the same records
 * @returns the account to use, or a dataset that has it; undefined for the account that the name has, or a new one
 * @throws AlthingError `data.several_budgets`: a charge goes to one account, so the records of the others could be
 *   spent twice; `data.bad_budget_choice`
 */
export function chooseBudget(
	name: string,
	{ matches, twin }: { readonly matches: readonly Match[]; readonly twin: RegisteredDataset | undefined },
	{ budgetOf }: BudgetOverride,
	lookup: Lookup,
): string | undefined {
	const before = lookup(name);
	if (budgetOf !== undefined) {
		const chosen = lookup(budgetOf);
		const isTwins = twin !== undefined && chosen !== undefined && accountOf(chosen) === accountOf(twin);
		const isEstimated = twin?.overlaps !== undefined || twin?.content === undefined;
		// The original got a new account only because it could not be compared.
		const mayJoin = isTwins || twin?.uncompared !== undefined;
		// An exact copy cannot be a false match, unless the original's account was chosen by an estimate.
		if (twin !== undefined && !isEstimated && (budgetOf === name || !mayJoin))
			throw badChoice(
				`Dataset ${name} has exactly the records of dataset ${twin.name}, so it must share that budget. Add it without --budget-of and --reason.`,
			);
		return budgetOf === name ? undefined : budgetOf;
	}
	const accounts = new Set([
		...matches.map(({ account }) => account),
		...(before ? [accountOf(before)] : []),
	]);
	if (accounts.size <= 1) {
		const [match] = matches;
		const latest = match && lookup(match.dataset);
		// The operator may have moved that dataset to another account since.
		return latest !== undefined && accountOf(latest) === match?.account ? latest.name : match?.account;
	}
	const others = matches.map(({ dataset }) => dataset);
	const isOwn = before !== undefined && !matches.some(({ account }) => account === accountOf(before));
	const overlap = matches.some(({ isAlike }) => isAlike) ? "may overlap" : "overlap";
	const conflict = isOwn
		? `The name ${name} keeps the budget it had before, but these records ${overlap} those of ${others.join(", ")}`
		: `The records of ${name} ${overlap} those of ${others.join(", ")}`;
	throw new AlthingError(
		"data.several_budgets",
		`${conflict}. That makes ${accounts.size} privacy budgets (${[...accounts].join(", ")}), and a dataset can be charged to only one. Nothing was registered. ${isOwn ? "Use another name" : "Register the parts separately"}, or choose one budget with \`althing data add ... --budget-of DATASET --reason TEXT\` and lower its limit by the amount that has been or will be spent from the other budgets. Only if it has no record or person of any of them, give it its own budget with \`--budget-of ${name} --reason TEXT\`. \`althing data describe\` drafts a schema for \`data add\`, and \`althing train --data ${name}\` trains on the result.`,
		{ datasets: others, accounts: [...accounts] },
	);
}

function badChoice(message: string): AlthingError {
	return new AlthingError("data.bad_budget_choice", message);
}

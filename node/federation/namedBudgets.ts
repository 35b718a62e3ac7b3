/** Adds the names of organizations, access tokens and jobs to privacy budget views. */

import { AlthingError } from "../../crypto/error.ts";
import { OWNER_TOKEN_NAME } from "../../src/audit/actor.ts";
import { ambiguity, membersNamed, type NamedMember } from "../../src/audit/memberNames.ts";
import type { CallContext } from "../api/call.ts";
import type {
	Budget,
	BudgetAccount,
	BudgetLimits,
	BudgetQuery,
	BudgetReport,
	BudgetReportQuery,
} from "../api/data/budget.ts";
import { accountsAbove } from "../budget/accountPath.ts";
import { LocalBudgetService, type LocalBudgetServiceOptions } from "../budget/budgetService.ts";
import { listMovedJobs } from "../budget/movedSpending.ts";

export interface KnownNames {
	/** Returns organizations by peer id, including former members. */
	readonly organizations: () => ReadonlyMap<string, string>;
	/** Returns the present members. */
	readonly roster?: () => readonly NamedMember[];
	/** Names of this node's access tokens. */
	readonly tokens: () => readonly string[];
}

export interface NamedBudgetsOptions extends LocalBudgetServiceOptions {
	/** If absent, accounts have no `exactResults`. */
	readonly jobs?: { datasetsWithExactResults(): readonly string[] };
}

export class NamedBudgets extends LocalBudgetService {
	readonly #names: KnownNames;
	readonly #parts: Pick<NamedBudgetsOptions, "budgets" | "store" | "jobs">;

	constructor(options: NamedBudgetsOptions, names: KnownNames) {
		super(options);
		this.#names = names;
		this.#parts = options;
	}

	override async show(params: BudgetQuery): Promise<Budget[]> {
		const organizations = this.#names.organizations();
		const budgets = await super.show(params);
		return budgets.map((budget) => ({
			...budget,
			analysts: budget.analysts.map((limited) => {
				const name = organizations.get(limited.analyst);
				return name === undefined ? limited : { ...limited, name };
			}),
		}));
	}

	override async set(limits: BudgetLimits, context: CallContext): Promise<Budget> {
		const budget = await super.set(limits, context);
		const unaffordableJobs = this.#parts.budgets.commitments.unaffordable(limits.dataset);
		return { ...budget, ...(unaffordableJobs.length > 0 && { unaffordableJobs }) };
	}

	/** @throws AlthingError `budget.analyst_not_found` for an unknown name, whose limit would have no effect */
	override async limit(
		params: { account: string; analyst: string; epsilon?: number | undefined },
		context: CallContext,
	): Promise<BudgetAccount> {
		const known = this.#parts.budgets.ledger.account(params.account)?.analysts.has(params.analyst) ?? false;
		// A limit can still be lifted after its analyst has left.
		const analyst = known ? params.analyst : this.#analystNamed(params.analyst);
		return super.limit({ ...params, analyst }, context);
	}

	override async report(params: BudgetReportQuery): Promise<BudgetReport> {
		const report = await super.report(params);
		const organizations = this.#names.organizations();
		const { budgets, store } = this.#parts;
		const analysts = new Map(budgets.ledger.history().map(({ jobId, analyst }) => [jobId, analyst]));
		const missed = new Map<string | undefined, string>();
		for await (const { job, facts } of store.audit.entries({ types: ["backup.job_missed"] }))
			missed.set(job, facts.name);
		const rows: BudgetReport["rows"] = [];
		for (const row of report.rows) {
			// The data directory's token names no person, so the organization says more.
			const token = budgets.ledger.tokenOf(row.job);
			const analyst = token === undefined || token === OWNER_TOKEN_NAME ? analysts.get(row.job) : token;
			const spender = analyst === undefined ? undefined : (organizations.get(analyst) ?? analyst);
			// A charge without a job has an id such as `query-...`.
			const purpose =
				(await store.jobs.get(row.job))?.name ?? missed.get(row.job) ?? /^[a-z]+(?=-)/.exec(row.job)?.[0];
			rows.push({
				...row,
				...(spender === undefined ? {} : { spender }),
				...(purpose === undefined ? {} : { purpose }),
			});
		}
		return { ...report, rows };
	}

	/** A job counts for its dataset's account, under any of the dataset's names, and for every account above it. */
	protected override completed<View extends BudgetAccount>(views: View[]): View[] {
		const { budgets, jobs } = this.#parts;
		if (jobs === undefined) return views;
		const counts = new Map<string, number>();
		for (const dataset of jobs.datasetsWithExactResults())
			for (const { id } of accountsAbove(budgets.ledger, dataset)) counts.set(id, (counts.get(id) ?? 0) + 1);
		return views.map((view) => {
			const { id = "" } = budgets.ledger.account(view.account) ?? {};
			return { ...view, exactResults: (counts.get(id) ?? 0) + listMovedJobs(budgets.ledger, id).length };
		});
	}

	#analystNamed(name: string): string {
		const { organizations, roster, tokens } = this.#names;
		const present = new Map(roster?.().map(({ peer, about }) => [peer, about]));
		// A limit belongs to a member's latest identity.
		const seats = [...organizations()].filter(([peer]) => this.#parts.budgets.ledger.seatOf(peer) === peer);
		const members = seats.map(([peer, organization]) => ({
			peer,
			organization,
			about: present.get(peer) ?? (roster && "former member"),
		}));
		const found = membersNamed(members, name);
		const [member] = found;
		const isToken = tokens().includes(name);
		if (member === undefined && isToken) return name;
		if (member !== undefined && found.length === 1 && (!isToken || member.peer === name)) return member.peer;
		const message =
			member === undefined
				? `"${name}" is neither a member of the federation nor an access token of this node. \`althing peers\` and \`althing token ls\` list them.`
				: `${ambiguity(name, found)}${isToken ? " An access token has this name too." : ""}`;
		throw new AlthingError("budget.analyst_not_found", message, { analyst: name });
	}
}

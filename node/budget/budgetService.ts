/** The budget service behind the admin RPC, which shows, changes and audits privacy budgets. */

import { AlthingError } from "../../crypto/error.ts";
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import type { Account } from "../../src/privacy/budget/account.ts";
import type { ChangeRecord } from "../../src/privacy/budget/changes.ts";
import { excessNotice } from "../../src/privacy/budget/excess.ts";
import type { LedgerEntry } from "../../src/privacy/budget/records.ts";
import type { CallContext } from "../api/call.ts";
import type {
	Budget,
	BudgetAccount,
	BudgetAudit,
	BudgetDelegation,
	BudgetLimits,
	BudgetOpening,
	BudgetQuery,
	BudgetReport,
	BudgetReportQuery,
	BudgetService,
	BudgetStatementRequest,
	BudgetTime,
	BudgetTransfer,
	StatedBudget,
	UnfrozenAccount,
} from "../api/data/budget.ts";
import type { Store } from "../store/index.ts";
import { accountView, budgetView } from "./accountView.ts";
import { LedgerAudits } from "./audits/ledgerAudits.ts";
import type { Budgets } from "./budgets.ts";
import { reportOf } from "./reporting.ts";
import { isFrozenByRestore, UNFREEZE_NOTICE } from "./restoreFreeze.ts";
import { statedBudget } from "./statedBudget.ts";

export interface LocalBudgetServiceOptions {
	readonly budgets: Budgets;
	readonly store: Store;
	/** This node's signing key. */
	readonly key: SigningKey;
	/** The audits that the node also runs by itself. By default, the service has its own. */
	readonly audits?: LedgerAudits;
}

export class LocalBudgetService implements BudgetService {
	readonly #options: LocalBudgetServiceOptions;
	#audits: LedgerAudits | undefined;

	constructor(options: LocalBudgetServiceOptions) {
		this.#options = options;
		this.#audits = options.audits;
	}

	async show({ dataset, chargesBefore }: BudgetQuery): Promise<Budget[]> {
		if (dataset !== undefined) return this.completed([await this.#detail(dataset, chargesBefore)]);
		const { ledger } = this.#options.budgets;
		const datasets = ledger.accounts().filter(({ kind }) => kind === "dataset");
		return this.completed(datasets.map(({ id }) => budgetView(ledger, id)));
	}

	async tree(): Promise<BudgetAccount[]> {
		const { ledger } = this.#options.budgets;
		// Hide the provisional account once all its datasets have moved elsewhere.
		const above = new Set(ledger.accounts().map(({ parent }) => parent));
		const accounts = ledger.accounts().filter(({ id, provisional }) => !provisional || above.has(id));
		const children = Map.groupBy(accounts, ({ parent }) => parent);
		const below = (parent: string | undefined): BudgetAccount[] =>
			(children.get(parent) ?? []).flatMap(({ id }) => [accountView(ledger, id), ...below(id)]);
		return this.completed(below(undefined));
	}

	async set({ dataset, epsilon, delta }: BudgetLimits, context: CallContext): Promise<Budget> {
		await this.#change(context, {
			type: "limits",
			account: dataset,
			epsilonLimit: epsilon,
			deltaLimit: delta ?? this.#require(dataset).limits.delta,
		});
		return this.completed([await this.#detail(dataset)])[0]!;
	}

	open(params: BudgetOpening, context: CallContext): Promise<BudgetAccount> {
		const { epsilon, delta, parent, expiresAt, renewEveryDays, ...rest } = params;
		return this.#change(context, {
			type: "open",
			...rest,
			epsilonLimit: epsilon,
			deltaLimit: delta,
			...(parent === undefined ? {} : { parent }),
			...(expiresAt === undefined ? {} : { expiresAt }),
			...(renewEveryDays === undefined ? {} : { renewEveryDays }),
		});
	}

	place(params: { account: string; parent: string }, context: CallContext): Promise<BudgetAccount> {
		return this.#change(context, { type: "place", ...params });
	}

	async delegate(params: BudgetDelegation, context: CallContext): Promise<BudgetAccount> {
		const { account, epsilon, delta = this.#require(account).limits.delta } = params;
		return this.#change(context, { type: "delegate", account, epsilon, delta });
	}

	async transfer(params: BudgetTransfer, context: CallContext): Promise<BudgetAccount[]> {
		const { budgets } = this.#options;
		for (const account of [params.from, params.to]) this.#require(account);
		await budgets.change({ type: "transfer", ...params }, personOf(context));
		return this.completed([params.from, params.to].map((account) => accountView(budgets.ledger, account)));
	}

	freeze(params: { account: string; reason: string }, context: CallContext): Promise<BudgetAccount> {
		return this.#change(context, { type: "freeze", ...params });
	}

	async unfreeze({ account }: { account: string }, context: CallContext): Promise<UnfrozenAccount> {
		const wasRestored = isFrozenByRestore(this.#options.budgets, this.#require(account).id);
		const unfrozen = await this.#change(context, { type: "unfreeze", account });
		return { ...unfrozen, ...(wasRestored && { notice: UNFREEZE_NOTICE }) };
	}

	expire(params: { account: string; expiresAt: string }, context: CallContext): Promise<BudgetAccount> {
		return this.#change(context, { type: "expire", ...params });
	}

	renew(params: { account: string }, context: CallContext): Promise<BudgetAccount> {
		return this.#change(context, { type: "renew", ...params });
	}

	limit(
		params: { account: string; analyst: string; epsilon?: number | undefined },
		context: CallContext,
	): Promise<BudgetAccount> {
		const { account, analyst, epsilon } = params;
		const limit = epsilon === undefined ? {} : { epsilonLimit: epsilon };
		return this.#change(context, { type: "analyst", account, analyst, ...limit });
	}

	async report(params: BudgetReportQuery): Promise<BudgetReport> {
		if (params.account !== undefined) this.#require(params.account);
		return reportOf(this.#options.budgets, this.#options.store, params);
	}

	async state(params: BudgetStatementRequest): Promise<StatedBudget> {
		this.#require(params.account);
		return statedBudget(this.#options.budgets.ledger, this.#options.key, params, new Date());
	}

	async clock(): Promise<BudgetTime> {
		return timeView(this.#options.budgets.time);
	}

	async confirmClock(context: CallContext): Promise<BudgetTime> {
		return timeView(await this.#options.budgets.confirmTime(personOf(context)));
	}

	async audit({ signal }: Pick<CallContext, "signal"> = new AbortController()): Promise<BudgetAudit> {
		const { budgets, store, key } = this.#options;
		this.#audits ??= new LedgerAudits({ budgets, store, self: key.peer });
		const { differences, overdrawn, uncheckedRefunds = 0, ...counted } = await this.#audits.auditAll(signal);

		const unchecked = `Refunds that cannot be checked: ${uncheckedRefunds}. They were made before the node was restored, and the restore did not keep the decisions of their rounds. To audit them, restore the same backup into another directory with this release.`;
		const notices = [...(uncheckedRefunds === 0 ? [] : [unchecked]), ...(await this.#excesses())];
		return {
			...counted,
			differences: [...differences],
			overdrawn: [...overdrawn],
			...(notices.length === 0 ? {} : { notices }),
		};
	}

	/** Every account that the service returns passes through here, so that a subclass can add what the ledger lacks. */
	protected completed<View extends BudgetAccount>(views: View[]): View[] {
		return views;
	}

	/** Returns a notice for each job that has cost more than its stated epsilon. */
	async #excesses(): Promise<string[]> {
		const { budgets, store } = this.#options;
		const notices: string[] = [];
		for (const [jobId, dataset] of budgets.ledger.totals.jobsThatMayExceed()) {
			const { epsilon, delta } = (await store.jobs.get(jobId))?.privacyParameters ?? {};
			if (typeof epsilon !== "number" || typeof delta !== "number") continue;
			const notice = excessNotice(await budgets.spentBy(dataset, jobId, { epsilon, delta }), epsilon);
			if (notice !== undefined) notices.push(`Job ${jobId}: ${notice}`);
		}
		return notices;
	}

	/** Returns an account with its tight epsilon and its history of changes. */
	async #detail(id: string, chargesBefore?: number): Promise<Budget> {
		this.#require(id);
		const { budgets } = this.#options;
		// Cache the tight accountant's results, which the view then uses.
		await budgets.answers(budgets.ledger.totals.periodQueries(id));
		return {
			...budgetView(budgets.ledger, id, chargesBefore),
			changes: budgets.changesOf(id).map(changeView),
		};
	}

	async #change(
		context: CallContext,
		change: ChangeRecord & { readonly account: string },
	): Promise<BudgetAccount> {
		if (change.type !== "open") this.#require(change.account);
		const { budgets } = this.#options;
		await budgets.change(change, personOf(context));
		return this.completed([accountView(budgets.ledger, change.account)])[0]!;
	}

	#require(account: string): Account {
		const { budgets } = this.#options;
		if (budgets.has(account)) return budgets.ledger.account(account) as Account;
		throw new AlthingError(
			"budget.not_found",
			`There is no privacy budget named ${account}. Run \`althing budget tree\` to list the budgets.`,
			{ account },
		);
	}
}

function timeView({ wallMs, trustedMs, hasJumped }: Budgets["time"]): BudgetTime {
	const text = (ms: number) => new Date(ms).toISOString();
	return { clock: text(wallMs), trusted: text(trustedMs), jumped: hasJumped };
}

function changeView({ at, by, record: { type, ...details } }: LedgerEntry) {
	return { at, by, change: `${type} ${JSON.stringify(details)}` };
}

/** Returns the author to record for a change: a person, or else the token's name and ID. */
export function personOf({ caller }: CallContext): string {
	return caller.person ?? `${caller.tokenName} (${caller.tokenId})`;
}

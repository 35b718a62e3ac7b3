/**
 * The privacy ledger, which tracks an organization's budgets across all of its jobs. The node consults it
 * when it accepts a job, and charges it before every release. Each node keeps its own ledger and trusts no
 * other.
 *
 * An *account* is a budget with limits on epsilon and delta. Accounts form a tree, in which datasets can
 * share a group's budget. A charge applies to one dataset, and must fit every account above it. Group
 * accounts compose their children sequentially, unless the children are declared disjoint. The limits of a
 * dataset that grows apply to each of its deliveries (deliveries.ts).
 *
 * By default, an account is a Rényi privacy filter (Feldman and Zrnic 2021), with the project's own extension
 * to several orders. Its limits hold even if jobs are chosen adaptively and interleaved (Haney et al. 2023),
 * provided that the limits are fixed in advance. The guarantee holds for each person with at most one record
 * per dataset or, if all charges are per person, for every person. README.md explains the composition.
 *
 * The ledger is held in memory, and replaying its journal entries in order rebuilds it. The caller must call
 * `prepareCharges`, write the returned entries durably, and only then release what they pay for. A crash
 * before the write releases nothing, and a crash after it can only waste the charge.
 *
 * A node that was restored from a backup must also count its *missed jobs*, which ran after the backup was
 * made. Until a person says which records such a job read, its spending is *unattributed*, and counts against
 * every budget that it may belong to (attribution.ts).
 */
import { AlthingError } from "#crypto/error.ts";
import { MAX_ACCOUNT_EPSILON } from "../slack.ts";
import { type Account, isExpired, periodEndsAt } from "./account.ts";
import { INCLUDES_UNATTRIBUTED, isMoved, UNKNOWN_TOKEN, type Unattributed } from "./attribution.ts";
import { Balances, type Cost, type SupposedCharge } from "./balances.ts";
import { type ChangeContext, type ChangeRecord, carryOut, requireAllowed } from "./changes.ts";
import {
	ChargeBook,
	type ChargeRequest,
	type ChargesState,
	type ChargeView,
	counts,
	viewOf,
} from "./charges.ts";
import { JobTotals } from "./jobTotals.ts";
import { outstanding } from "./outstanding.ts";
import { Plans } from "./plans.ts";
import {
	type ChargeRecord,
	type ChildrenRule,
	entryOf,
	type LedgerEntry,
	parseEntry,
	type Stamp,
} from "./records.ts";
import { PriceList } from "./spending.ts";
import type { TightQuery } from "./statement.ts";
import { Totals } from "./totals.ts";
import { AccountTree, type Registration, type TreeState } from "./tree.ts";
import { UnattributedCharges } from "./unattributedCharges.ts";
import { requireUnit } from "./units.ts";

/** A ledger as plain data for structured cloning. It preserves all sums exactly. */
export interface LedgerState {
	readonly tree: TreeState;
	readonly charges: ChargesState;
	readonly seenAt: string | undefined;
	/**
	 * The access token that submitted each job (`Balances.tokens`). Absent in snapshots of earlier releases.
	 */
	readonly tokens?: ReadonlyMap<string, string>;
}

/**
 * Decides which changes and charges are allowed, and applies them. It uses no clock, file or randomness, so a
 * replay gives the same ledger. Queries about epsilon go to `totals`, `plans` and `jobs`, which record
 * nothing.
 */
export class BudgetLedger {
	readonly #tree = new AccountTree();
	readonly #prices = new PriceList();
	readonly #unattributed: UnattributedCharges = new UnattributedCharges(this.#tree, () => this.#charges);
	readonly #balances: Balances = new Balances(
		this.#tree,
		this.#prices,
		this.#unattributed,
		() => this.#charges,
	);
	readonly #charges: ChargeBook = new ChargeBook(this.#prices, (charge, change) => {
		this.#balances.count(charge, change);
		if (isMoved(charge.record)) this.#recountGroups(this.#tree.upwards(charge.record.dataset));
		this.jobs.count(charge, change);
	});
	#seenAt: string | undefined;

	readonly totals = new Totals(this.#tree, this.#balances, this.#charges, this.#unattributed);
	readonly plans = new Plans(this.#tree, this.#balances, this.#charges, this.totals);
	readonly jobs: JobTotals = new JobTotals(this.#tree, this.#balances, this.#charges, this.#prices);
	/**
	 * The cached results of the *tight accountant*, which usually gives a smaller epsilon than the Rényi bound,
	 * but is slow and valid only for mechanisms that were planned in advance. Give it only proven upper bounds.
	 */
	readonly tight = this.#balances.tight;

	/**
	 * Rebuilds a ledger from journal entries.
	 * @throws AlthingError `budget.bad_record`, and the errors of {@link BudgetLedger.apply}
	 */
	static fromEntries(entries: Iterable<unknown>): BudgetLedger {
		const ledger = new BudgetLedger();
		for (const entry of entries) ledger.apply(parseEntry(entry));
		return ledger;
	}

	/**
	 * Restores a ledger from a snapshot, without replaying its entries.
	 * @param state a clone, or the state of a ledger that is no longer used
	 */
	static fromState({ tree, charges, seenAt, tokens }: LedgerState): BudgetLedger {
		const ledger = new BudgetLedger();
		ledger.#seenAt = seenAt;
		for (const [jobId, token] of tokens ?? []) ledger.#balances.tokens.set(jobId, token);
		ledger.#tree.restore(tree);
		ledger.#charges.restore(charges);
		// The sums of earlier releases count both a moved charge and its copy.
		if (ledger.#charges.hasMoved) ledger.#recountGroups(ledger.#tree.all());
		return ledger;
	}

	/** A live view of the state. Clone it before the ledger changes. */
	get state(): LedgerState {
		const { tokens } = this.#balances;
		return { tree: this.#tree.state, charges: this.#charges.state, seenAt: this.#seenAt, tokens };
	}

	/**
	 * The latest recorded reading of the clock by which budgets expire and renew, as an ISO time. It is
	 * recorded so that setting the clock back cannot reopen an expired account.
	 */
	get seenAt(): string | undefined {
		return this.#seenAt;
	}

	// --- changes ------------------------------------------------------------------------------

	/**
	 * Validates and applies a change to the accounts. Write the returned entry to the journal immediately. On
	 * error, nothing has changed.
	 * @throws AlthingError `budget.bad_record`, `budget.not_found`, `budget.account_exists`,
	 *   `budget.bad_place`, `budget.below_spent`, `budget.exceeded`, `budget.in_use`, `budget.bad_transfer`,
	 *   `budget.delegated`, `budget.too_large`
	 */
	prepareChange(change: ChangeRecord, stamp: Stamp): LedgerEntry {
		const begins = change.type === "open" || change.type === "renew";
		const entry = entryOf(stamp, begins ? { ...change, weights: "broad" } : change);
		requireAllowed(change, this.#context);
		this.apply(entry);
		return entry;
	}

	/**
	 * Returns the accounts at or above a dataset whose period has ended, from the root down. Renew them before
	 * charging.
	 */
	dueRenewals(dataset: string, now: string): readonly string[] {
		return this.#tree
			.upwards(dataset)
			.filter((account) => (periodEndsAt(account) ?? Number.POSITIVE_INFINITY) <= Date.parse(now))
			.map(({ id }) => id)
			.reverse();
	}

	/**
	 * Charges all requests or none. Returns the entries that must be durable before the contributions are sent.
	 *
	 * The charges count immediately, so two concurrent requests cannot both take the last of a budget. A charge
	 * that never reaches the journal has released nothing, and disappears when the process exits. While a
	 * charge counts, repeating it or adding another attempt under the same `chargeId` costs nothing.
	 * @param latest the ISO time against which expiry is checked
	 * @throws AlthingError `budget.exceeded` (with the details `account`, `spent`, `asked` and `limit`),
	 *   `budget.frozen`, `budget.expired`, `budget.unit`, `budget.not_found`, `budget.conflict` if the ID
	 *   belongs to another charge, `budget.dead_attempt` if the attempt was refunded, `budget.bad_record`,
	 *   `privacy.unsupported_event`
	 */
	prepareCharges(requests: readonly ChargeRequest[], stamp: Stamp, latest = stamp.at): LedgerEntry[] {
		return this.#prepareAll(requests, stamp, latest, []);
	}

	/**
	 * Counts a release that may already have happened, such as one of a missed job. No freeze, expiry or limit
	 * refuses it. Write the returned entry to the journal immediately.
	 * @param dealing identifies the train/test split that was read, if it may differ from the present one
	 * @throws AlthingError `budget.not_found`, `budget.conflict`, `budget.bad_record`,
	 *   `privacy.unsupported_event`
	 */
	preparePastCharge(request: ChargeRequest, stamp: Stamp, dealing?: string): LedgerEntry {
		const resolved = { ...this.#tree.resolve(request), ...(dealing !== undefined && { dealing }) };
		const entry = entryOf(stamp, { ...resolved, type: "charge" });
		this.#tree.pathOf(resolved.dataset, resolved.jobId);
		this.apply(entry);

		// The journal's format cannot represent infinity.
		const epsilonAfter = Math.min(this.totals.spent(resolved.dataset).epsilon, Number.MAX_VALUE);
		this.#charges.require(request.chargeId).epsilonAfter = epsilonAfter;
		return { ...entry, epsilonAfter };
	}

	/** Returns the part of a job's planned costs that its charges do not cover yet. */
	unpaid(jobId: string, costs: readonly Cost[]): Cost[] {
		return outstanding({ costs }, [...this.#charges.ofJob(jobId)].filter(counts)).costs;
	}

	/** Whether a charge was ever made under this ID. */
	hasCharge(chargeId: string): boolean {
		return this.#charges.get(chargeId) !== undefined;
	}

	/** Throws the errors that {@link prepareCharges} would throw, without charging anything. */
	checkCharges(requests: readonly ChargeRequest[], stamp: Stamp, latest = stamp.at): void {
		this.#requireChargeable(requests, latest);
		// Hypothetical charges are tried first, because removing them restores the floating-point sums bit for
		// bit. Retracting a real charge does not, so that path is taken only to produce the error.
		const fits = this.#balances.supposing(
			requests.map((request) => this.#tree.resolve(request)),
			() =>
				requests.every((request) =>
					this.#tree
						.pathOf(request.dataset, request.jobId)
						.every((account) => this.#balances.exceeded(account, this.#tree.resolve(request)) === undefined),
				),
		);
		if (fits) return;
		const undo: (() => void)[] = [];
		this.#prepareAll(requests, stamp, latest, undo);
		for (const step of undo.reverse()) step();
	}

	/**
	 * Calls `ask` as if a dataset's account had one more delivery account. The callback must be synchronous,
	 * and must charge nothing.
	 */
	supposingDelivery<T>(id: string, composes: ChildrenRule, ask: () => T): T {
		const account = this.#tree.require(id);
		const { deliveries } = account;
		account.deliveries = [...(deliveries ?? []), composes];
		try {
			return ask();
		} finally {
			account.deliveries = deliveries;
		}
	}

	#requireChargeable(requests: readonly ChargeRequest[], latest: string): void {
		for (const request of requests) {
			requireOpen(this.#tree.pathOf(request.dataset, request.jobId), latest);
			requireUnit(this.#tree.require(request.dataset), request);
		}
	}

	#prepareAll(
		requests: readonly ChargeRequest[],
		stamp: Stamp,
		latest: string,
		undo: (() => void)[],
	): LedgerEntry[] {
		try {
			this.#requireChargeable(requests, latest);
			return requests.map((request) => this.#prepareCharge(request, stamp, undo));
		} catch (error) {
			for (const step of undo.reverse()) step();
			throw error;
		}
	}

	#prepareCharge(request: ChargeRequest, stamp: Stamp, undo: (() => void)[]): LedgerEntry {
		const entry = entryOf(stamp, { ...this.#tree.resolve(request), type: "charge" });
		const record = entry.record as ChargeRecord;
		const path = this.#tree.pathOf(record.dataset, record.jobId);
		const known = this.#charges.get(record.chargeId);
		if (known?.dead.includes(record.attempt)) {
			throw new AlthingError(
				"budget.dead_attempt",
				`Attempt ${record.attempt} of round ${record.round + 1} of job ${record.jobId} was refunded and cannot be released. Use a new attempt.`,
				{ chargeId: record.chargeId, attempt: record.attempt },
			);
		}
		const isLive = known?.live.includes(record.attempt) ?? false;
		const isCounted = known !== undefined && counts(known);
		this.#charges.enter(record, stamp.at);
		if (!isLive) undo.push(() => this.#charges.retract(record));
		if (isCounted) return entry;
		this.#requireRoom(path, record);
		const epsilonAfter = this.totals.spent(record.dataset).epsilon;
		this.#charges.require(record.chargeId).epsilonAfter = epsilonAfter;
		return { ...entry, epsilonAfter };
	}

	/**
	 * Returns the slow computations of the tight accountant that {@link prepareCharges} would otherwise run
	 * inline. They arise for accounts whose jobs are planned in advance, if the Rényi bound refuses the
	 * requests. Pass the results to `tight.learn` and then call this again, because another charge may have
	 * intervened.
	 */
	tightQueries(requests: readonly SupposedCharge[]): TightQuery[] {
		return this.#balances.supposing(
			requests.map((request) => this.#tree.resolve(request)),
			() => {
				const paths = requests.flatMap(({ dataset, jobId }) => this.#tree.pathOf(dataset, jobId));
				return this.#balances.openQueries([...new Set(paths)]);
			},
		);
	}

	/**
	 * Returns the entry that refunds an attempt. The caller must know that the attempt was not released and
	 * never will be. A refunded attempt is *dead*, and the budget is restored once the charge has no live
	 * attempt left. Pass the entry to `apply`, and write it to the journal before any later entry.
	 * @throws AlthingError `budget.unknown_charge`, or `budget.final` for a final charge
	 */
	refund(chargeId: string, attempt: number, stamp: Stamp): LedgerEntry {
		const charge = this.#charges.require(chargeId);
		if (charge.final) {
			throw new AlthingError(
				"budget.final",
				`Charge ${chargeId} is final and cannot be refunded, because its round was released.`,
				{ chargeId },
			);
		}
		if (!charge.live.includes(attempt) && !charge.dead.includes(attempt)) {
			throw new AlthingError(
				"budget.unknown_charge",
				`Attempt ${attempt} of charge ${chargeId} was never charged.`,
				{ chargeId, attempt },
			);
		}
		return entryOf(stamp, { type: "refund", chargeId, attempt, proof: "dead" });
	}

	/**
	 * Returns the entry that makes a charge final once its round is certified. Like a refund, it takes effect
	 * only through `apply`.
	 * @throws AlthingError `budget.unknown_charge`
	 */
	finalise(chargeId: string, stamp: Stamp): LedgerEntry {
		this.#charges.require(chargeId);
		return entryOf(stamp, { type: "finalise", chargeId });
	}

	/**
	 * Applies a journal entry. Charges, refunds and finalizations are idempotent. Limits are not enforced,
	 * because the journal records what has already happened.
	 * @throws AlthingError `budget.conflict`, `budget.not_found` or `budget.unknown_charge` if the entry
	 *   contradicts the ledger
	 */
	apply({ at, record, epsilonAfter }: LedgerEntry): void {
		switch (record.type) {
			case "account":
				carryOut(modernChange(record, this.#tree), at, this.#context);
				return;
			case "charge":
				this.#charges.enter(record, at, epsilonAfter);
				return;
			case "refund":
				this.#charges.bury(record.chargeId, record.attempt);
				return;
			case "finalise":
				this.#charges.finalise(record.chargeId);
				return;
			case "time":
				this.#seenAt = record.seen;
				return;
			case "submit":
				this.#balances.tokens.set(record.jobId, record.token);
				// Only a missed job can have charges before its token is known. They must now be counted against that
				// token's limit.
				if (this.#charges.missed.some((charge) => charge.record.jobId === record.jobId))
					for (const account of this.#tree.all())
						if (account.analysts.size > 0) this.#context.recount(account);
				return;
			default:
				// The cached job sums depend on the train/test split.
				if (record.type === "register") this.jobs.clearCache();
				carryOut(record, at, this.#context);
		}
	}

	// --- records ------------------------------------------------------------------------------

	/** Returns the name of the access token that submitted a job on this node. */
	tokenOf(jobId: string): string | undefined {
		return this.hasUnknownToken(jobId) ? undefined : this.#balances.tokens.get(jobId);
	}

	/**
	 * Whether a missed job counts against every token's limit, because it is not known which token submitted
	 * it.
	 */
	hasUnknownToken(jobId: string): boolean {
		return this.#balances.tokens.get(jobId) === UNKNOWN_TOKEN;
	}

	/**
	 * The spending of missed jobs that counts against every dataset's budget, because it is not known which
	 * records they read.
	 */
	get unattributed(): readonly Unattributed[] {
		return this.#tree.unattributed;
	}

	/** Whether it is still unknown which records a missed job read under this dataset name. */
	isUnattributed(dataset: string, jobId: string): boolean {
		return this.unattributed.some((one) => one.dataset === dataset && (one.jobId ?? jobId) === jobId);
	}

	/** Whether an account only holds, or held, the charges of a dataset that the backup lacks. */
	isPlaceholder(account: string): boolean {
		return this.#tree.isPlaceholder(account);
	}

	/** Returns an account's charges for missed jobs, or for one of them, without their copies for later deliveries. */
	missedCharges(spending: Pick<Unattributed, "account" | "jobId">): ChargeView[] {
		return this.#unattributed.select(spending).map(viewOf);
	}

	/**
	 * Maps an earlier peer id of a member to its latest one, so that a limit on the member survives its
	 * restoration from a backup. An *analyst* is whoever a charge is made for: a job's submitter or an access
	 * token. Any other analyst is returned unchanged.
	 */
	seatOf(analyst: string): string {
		return this.#tree.seatOf(analyst);
	}

	/** Returns all accounts, sorted by name. */
	accounts(): readonly Account[] {
		return this.#tree.all();
	}

	/** @param id an account's name, or the name of a dataset that uses it */
	account(id: string): Account | undefined {
		return this.#tree.get(id);
	}

	/** Returns a dataset's account and train/test split, or undefined if it is not registered. */
	registration(dataset: string): Registration | undefined {
		return this.#tree.registrationOf(dataset);
	}

	/**
	 * Whether a charge was made to a dataset's present train/test split. One that names no split counts as such.
	 * @throws AlthingError `budget.unknown_charge`
	 */
	isOfPresentSplit(chargeId: string, dataset: string): boolean {
		const { dealing } = this.#charges.require(chargeId).record;
		return dealing === undefined || dealing === this.registration(dataset)?.dealing;
	}

	/** The registrations of all datasets, by name. */
	get registrations(): ReadonlyMap<string, Registration> {
		return this.#tree.registrations;
	}

	/** Returns the names of the datasets that use an account. */
	datasetsOf(account: string): readonly string[] {
		return this.#tree.datasetsOf(account);
	}

	/**
	 * Returns charges in the order of their first attempts.
	 * @param id a dataset, job or group account; omit it for all charges
	 */
	history(id?: string): readonly ChargeView[] {
		const asked = id === undefined ? undefined : this.#tree.get(id);
		const isBelow = (dataset: string) => asked !== undefined && this.#tree.upwards(dataset).includes(asked);
		const chosen = [...this.#charges.all()].filter(
			({ record }) => id === undefined || record.jobId === id || isBelow(record.dataset),
		);
		return chosen.map(viewOf);
	}

	/** Returns the account and the train/test split that a job first read, or undefined if it has no such charge. */
	registrationOfJob(jobId: string): Registration | undefined {
		const charge = [...this.#charges.all()].find(
			({ record }) => record.jobId === jobId && record.dealing !== undefined,
		);
		return charge && { account: charge.record.dataset, dealing: charge.record.dealing! };
	}

	/** Returns the charges for one round of a job. */
	chargesOf(jobId: string, round: number): readonly ChargeView[] {
		return this.#charges.ofRound(jobId, round).map(viewOf);
	}

	/** @throws AlthingError `budget.unknown_charge` if the ID was never charged */
	charge(chargeId: string): ChargeView {
		return viewOf(this.#charges.require(chargeId));
	}

	// --- internals ----------------------------------------------------------------------------

	get #context(): ChangeContext {
		return {
			tree: this.#tree,
			epsilonUnder: (account, limits) => this.#balances.state(account, limits).epsilon,
			isCharged: (account, during) => this.#balances.isCharged(account, during),
			nextCharge: this.#charges.nextPlace,
			recount: (account) => this.#balances.recount(account, this.#charges.all()),
		};
	}

	#recountGroups(accounts: readonly Account[]): void {
		for (const account of accounts)
			if (account.kind !== "dataset" && account.kind !== "job") this.#context.recount(account);
	}

	/**
	 * Checks every account on the path against its limits. The charge must already have been entered.
	 * @throws AlthingError `budget.exceeded`
	 */
	#requireRoom(path: readonly Account[], record: ChargeRecord): void {
		for (const account of path) {
			const excess = this.#balances.exceeded(account, record);
			if (excess === undefined) continue;
			const { limit, epsilon: after, analyst } = excess;
			const spent = this.#balances.without([this.#charges.require(record.chargeId)], () =>
				analyst === undefined
					? this.totals.spent(account.id, record.deliveries).epsilon
					: this.totals.analystEpsilon(account.id, analyst, record.deliveries),
			);
			const asked = after - spent;
			// Epsilon is infinite if the slack has used up its share of delta.
			const reason = Number.isFinite(asked)
				? `requested ${asked.toFixed(4)} more, limit ${limit.epsilon} at delta ${limit.delta}`
				: `limit ${limit.epsilon}, and the amount that mechanisms charge directly to delta no longer fits within delta ${limit.delta}`;
			const whose =
				analyst === undefined ? "The privacy budget" : `The limit of ${analyst} on the privacy budget`;
			const includes = this.#unattributed.isEmpty ? "" : ` ${INCLUDES_UNATTRIBUTED}.`;
			const isAtMost = analyst === undefined && account.limits.epsilon >= MAX_ACCOUNT_EPSILON;
			const remedy = isAtMost ? "No budget can be larger." : "A privacy officer can raise the limit.";
			throw new AlthingError(
				"budget.exceeded",
				`${whose} of ${account.kind === "dataset" ? "dataset" : account.kind} "${account.id}" does not allow this release: spent epsilon ${spent.toFixed(4)}, ${reason}. Nothing was released. ${remedy}${includes}`,
				{
					account: account.id,
					dataset: record.dataset,
					partition: record.partition,
					jobId: record.jobId,
					round: record.round,
					spent,
					...(Number.isFinite(asked) ? { asked } : {}),
					limit: limit.epsilon,
					delta: limit.delta,
					...(analyst === undefined ? {} : { analyst }),
				},
			);
		}
	}
}

function requireOpen(path: readonly Account[], now: string): void {
	for (const account of path) {
		if (account.frozen !== undefined) {
			throw new AlthingError(
				"budget.frozen",
				`The privacy budget "${account.id}" is frozen${account.frozen === "" ? "" : `: ${account.frozen}`}. Nothing was released. Once the cause is resolved, a privacy officer can run \`althing budget unfreeze ${account.id}\`.`,
				{ account: account.id },
			);
		}
		if (isExpired(account, now)) {
			throw new AlthingError(
				"budget.expired",
				`The privacy budget "${account.id}" expired at ${account.expiresAt}. Nothing was released.`,
				{ account: account.id, expiresAt: account.expiresAt },
			);
		}
	}
}

/** Converts a legacy `account` record, from before accounts formed a tree, to its current form. */
function modernChange(
	record: { readonly dataset: string; epsilonLimit: number; deltaLimit: number },
	tree: AccountTree,
): ChangeRecord {
	const { dataset: account, epsilonLimit, deltaLimit } = record;
	if (tree.get(account) !== undefined) return { type: "limits", account, epsilonLimit, deltaLimit };
	return {
		type: "open",
		account,
		kind: "dataset",
		epsilonLimit,
		deltaLimit,
		composition: "adaptive",
		children: "sequential",
	};
}

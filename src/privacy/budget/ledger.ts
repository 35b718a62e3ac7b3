/**
 * The privacy ledger: an organization's budgets, rebuilt from journal entries.
 *
 * Call `prepareCharges`, write the entries durably, and only then release what they pay for. A crash before
 * the write releases nothing, and a crash after it wastes the charge.
 *
 * A charge applies to one dataset and must fit every account above it. The guarantee holds for each person
 * with at most one record per dataset or, if all charges are per person, for every person. Group accounts compose
 * their children sequentially, unless the children are declared disjoint. The limits of a dataset that grows apply to
 * each of its deliveries (deliveries.ts).
 */
import { AlthingError } from "../../../crypto/error.ts";
import { type Account, isExpired, periodEndsAt } from "./account.ts";
import { type AccountUnits, unitsOf } from "./accountUnits.ts";
import { Balances, type Cost, largest, queriesOf, type SupposedCharge } from "./balances.ts";
import { type ChangeContext, type ChangeRecord, carryOut, requireAllowed } from "./changes.ts";
import {
	type Charge,
	ChargeBook,
	type ChargeRequest,
	type ChargesState,
	type ChargeView,
	counts,
	viewOf,
} from "./charges.ts";
import { deliveriesOf, isChargedTo } from "./deliveries.ts";
import { outstanding } from "./outstanding.ts";
import {
	type AccountUnit,
	type ChargeRecord,
	entryOf,
	type LedgerEntry,
	type Partition,
	parseEntry,
	type Stamp,
} from "./records.ts";
import { DatasetSpending, PriceList } from "./spending.ts";
import { adaptiveEpsilon, plannedEpsilon, type Stated, type TightQuery } from "./statement.ts";
import { AccountTree, type Registration, type TreeState } from "./tree.ts";
import { partitionsOf, requireUnit } from "./units.ts";

const MAXIMUM_JOB_SUMS = 256;

/** The (epsilon, delta)-DP guarantee of an account over its current period, in the unit that `units` returns. */
export interface Spent extends Stated {
	/** The delta at which epsilon is stated: the limit minus delegations, or 0 if nothing is spent. */
	readonly delta: number;
	/** The amount reserved for delegated accounts, in addition to `epsilon` and `delta`. */
	readonly delegated: { readonly epsilon: number; readonly delta: number };
}

/** A ledger as plain data for structured cloning. It preserves all sums exactly. */
export interface LedgerState {
	readonly tree: TreeState;
	readonly charges: ChargesState;
	readonly seenAt: string | undefined;
	/** See `Balances.tokens`. Absent in snapshots of earlier releases. */
	readonly tokens?: ReadonlyMap<string, string>;
}

/** A job with the cost of all its rounds. */
export interface PlannedJob {
	readonly jobId: string;
	readonly dataset: string;
	readonly analyst: string;
	/** The access token that submits it on this node. */
	readonly token?: string | undefined;
	readonly costs: readonly Cost[];
	readonly rounds?: number;
}

/** The ledger's state machine. It uses no clock, file or randomness. */
export class BudgetLedger {
	readonly #tree = new AccountTree();
	readonly #prices = new PriceList();
	readonly #balances = new Balances(this.#tree, this.#prices);
	readonly #charges = new ChargeBook(this.#prices, (charge, change) => {
		this.#balances.count(charge, change);
		const { dataset, jobId } = charge.record;
		const spending = this.#jobs.get(`${dataset}/${jobId}`);
		if (spending !== undefined) this.#countIn(spending, charge, change);
	});
	/** A cache of recently queried jobs' sums, by dataset and job. */
	readonly #jobs = new Map<string, DatasetSpending>();
	#seenAt: string | undefined;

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
		return ledger;
	}

	/** A live view of the state. Clone it before the ledger changes. */
	get state(): LedgerState {
		const { tokens } = this.#balances;
		return { tree: this.#tree.state, charges: this.#charges.state, seenAt: this.#seenAt, tokens };
	}

	/** The latest recorded reading of the budget clock, as an ISO time. */
	get seenAt(): string | undefined {
		return this.#seenAt;
	}

	// --- changes ------------------------------------------------------------------------------

	/**
	 * Validates and applies a change to the accounts. Write the returned entry to the journal immediately. On
	 * error, nothing has changed.
	 * @throws AlthingError `budget.bad_record`, `budget.not_found`, `budget.account_exists`,
	 *   `budget.bad_place`, `budget.below_spent`, `budget.exceeded`, `budget.in_use`, `budget.bad_transfer`,
	 *   `budget.delegated`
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
	 * Charges all requests or none, and returns the entries to write to the journal before the updates are
	 * sent.
	 *
	 * The charges count immediately, so two concurrent requests cannot both take the last of a budget. A charge
	 * that never reaches the journal has released nothing and is lost on exit. Repeating a (chargeId, attempt),
	 * or making another attempt to release the same update, costs nothing.
	 * @param latest the ISO time used to check for expiry
	 * @throws AlthingError `budget.exceeded` (with account, spent, asked and limit), `budget.frozen`,
	 *   `budget.expired`, `budget.unit`, `budget.not_found`, `budget.conflict` if the ID belongs to another charge,
	 *   `budget.dead_attempt`, `budget.bad_record`, `privacy.unsupported_event`
	 */
	prepareCharges(requests: readonly ChargeRequest[], stamp: Stamp, latest = stamp.at): LedgerEntry[] {
		return this.#prepareAll(requests, stamp, latest, []);
	}

	/** Throws the errors that {@link prepareCharges} would throw, without charging anything. */
	checkCharges(requests: readonly ChargeRequest[], stamp: Stamp, latest = stamp.at): void {
		this.#requireChargeable(requests, latest);
		// Hypothetical charges restore the sums bit for bit, whereas retracting a charge does not.
		const fits = this.#balances.supposing(requests.map(this.#registered), () =>
			requests.every((request) =>
				this.#tree
					.pathOf(request.dataset, request.jobId)
					.every((account) => this.#balances.exceeded(account, this.#registered(request)) === undefined),
			),
		);
		if (fits) return;
		const undo: (() => void)[] = [];
		this.#prepareAll(requests, stamp, latest, undo);
		for (const step of undo.reverse()) step();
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
		const entry = entryOf(stamp, { ...this.#registered(request), type: "charge" });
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
		const epsilonAfter = this.spent(record.dataset).epsilon;
		this.#charges.require(record.chargeId).epsilonAfter = epsilonAfter;
		return { ...entry, epsilonAfter };
	}

	/**
	 * Returns the slow queries that {@link prepareCharges} would otherwise run inline, for planned accounts
	 * whose RDP bound refuses the requests. Pass the results to `learn`, then call this again, because another
	 * charge may have intervened.
	 */
	tightQueries(requests: readonly SupposedCharge[]): TightQuery[] {
		return this.#balances.supposing(requests.map(this.#registered), () => {
			const paths = requests.flatMap(({ dataset, jobId }) => this.#tree.pathOf(dataset, jobId));
			return this.#balances.openQueries([...new Set(paths)]);
		});
	}

	/**
	 * Caches a result of the tight accountant.
	 * @param answer a proven upper bound
	 */
	learn(query: TightQuery, answer: Stated): void {
		this.#balances.tight.learn(query, answer);
	}

	/** Returns the result passed to {@link learn}, if it is still cached. */
	learned(query: TightQuery): Stated | undefined {
		return this.#balances.tight.known(query);
	}

	/**
	 * Returns the entry that refunds an attempt that was not released and never will be. The budget is restored
	 * once the charge has no live attempt. Pass the entry to `apply` after it is durable.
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
	 * Returns the entry that makes a charge final once its round is certified.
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
				carryOut(this.#modern(record), at, this.#context);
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
				return;
			default:
				// The cached job sums depend on the train/test split.
				if (record.type === "register") this.#jobs.clear();
				carryOut(record, at, this.#context);
		}
	}

	// --- queries ------------------------------------------------------------------------------

	/**
	 * Returns what an account has spent in its current period. For a dataset, that is the most of any delivery.
	 * @param deliveries considers only these delivery accounts of a dataset
	 * @throws AlthingError `budget.not_found`
	 */
	spent(id: string, deliveries?: readonly number[]): Spent {
		const account = this.#tree.require(id);
		const left = this.#tree.undelegated(account);
		const { epsilon, method } = this.#balances.state(account, left, { deliveries });
		const delegated = {
			epsilon: account.limits.epsilon - left.epsilon,
			delta: account.limits.delta - left.delta,
		};
		return { epsilon, delta: epsilon === 0 ? 0 : left.delta, method, delegated };
	}

	/**
	 * Returns the period's epsilon as if all parameters had been fixed in advance. Uses the RDP bound unless a
	 * tighter result is cached.
	 * @throws AlthingError `budget.not_found`
	 */
	epsilonIfPlanned(id: string): number {
		const account = this.#tree.require(id);
		const { delta } = account.limits;
		const queries = this.#balances.queries(account, delta);
		const losses = account.period.window.branches();
		return largest(
			losses.map((loss, i) => this.#balances.planned(plannedEpsilon(loss, delta), queries[i]).epsilon),
		);
	}

	/**
	 * Returns the limit minus what is spent and delegated, at least 0. Epsilon does not add linearly, so use
	 * `affords` to check a plan.
	 */
	remaining(
		id: string,
		deliveries?: readonly number[],
	): { readonly epsilon: number; readonly delta: number } {
		const account = this.#tree.require(id);
		const left = this.#tree.undelegated(account);
		const slack = largest(account.period.window.branches().map(({ slackDelta }) => slackDelta));
		return {
			epsilon: Math.max(0, left.epsilon - this.#balances.state(account, left, { deliveries }).epsilon),
			delta: Math.max(0, left.delta - slack),
		};
	}

	/**
	 * Whether a plan fits the dataset's account and all accounts above it, given what is spent. Used for job
	 * admission and what-if queries. Charges nothing.
	 * @param costs all of the same deliveries
	 * @param within `dataset` checks the dataset's own account alone
	 * @throws AlthingError `budget.not_found`, `privacy.unsupported_event`
	 */
	affords(
		dataset: string,
		costs: readonly Cost[],
		who: Partial<Pick<PlannedJob, "jobId" | "analyst" | "token">> = {},
		within: "all" | "dataset" = "all",
	): boolean {
		const { jobId = "", token = this.tokenOf(jobId) } = who;
		const analyst = { token, ...(who.analyst === undefined ? {} : { analyst: who.analyst }) };
		const supposed = costs.map((cost) => this.#registered({ ...cost, ...analyst, dataset, jobId }));
		const charged = { dataset: this.#tree.accountOf(dataset), ...analyst, deliveries: costs[0]?.deliveries };
		return this.#balances.supposing(supposed, () =>
			this.#tree
				.pathOf(dataset, jobId)
				.filter(({ kind }) => within === "all" || kind === within)
				.every((account) => this.#balances.exceeded(account, charged) === undefined),
		);
	}

	/**
	 * Whether a plan still fits once other jobs have run to their end. Charges nothing.
	 * @throws as {@link affords}
	 */
	affordsAfter(
		others: readonly PlannedJob[],
		{ dataset, costs, ...who }: PlannedJob,
		within: "all" | "dataset" = "all",
	): boolean {
		const rests = others.map(({ costs: whole, rounds = Infinity, ...job }) => ({
			job,
			...outstanding({ costs: whole, rounds }, [...this.#charges.ofJob(job.jobId)].filter(counts)),
		}));
		const supposed = rests.flatMap((rest) =>
			rest.costs.map((cost) => this.#registered({ ...cost, ...rest.job })),
		);
		if (!this.affords(dataset, costs, who, within)) return false;
		return this.#balances.without(
			rests.flatMap(({ unplanned }) => unplanned),
			() => this.#balances.supposing(supposed, () => this.affords(dataset, costs, who, within)),
		);
	}

	/**
	 * Returns what the deliveries of these costs would have spent after them. Charges nothing.
	 * @throws as {@link affords}
	 */
	spentAfter(dataset: string, costs: readonly Cost[]): Spent {
		return this.#balances.supposing(this.#supposed(dataset, costs), () =>
			this.spent(dataset, costs[0]?.deliveries),
		);
	}

	/**
	 * Returns the epsilon that the filter of a dataset's account would state if these costs were its only ones. Charges nothing.
	 * @throws as {@link affords}
	 */
	epsilonAlone(dataset: string, costs: readonly Cost[]): number {
		return this.#balances.epsilonAlone(this.#tree.require(dataset), this.#supposed(dataset, costs));
	}

	#supposed(dataset: string, costs: readonly Cost[]) {
		return costs.map((cost) => this.#registered({ ...cost, dataset, jobId: "" }));
	}

	/**
	 * Returns whom an account's total protects.
	 * @throws AlthingError `budget.not_found`
	 */
	units(id: string): AccountUnits {
		const account = this.#tree.require(id);
		return unitsOf(account, this.#tree, this.#charges.all(), (some) =>
			this.#balances.epsilonOf(account, some),
		);
	}

	/**
	 * Returns the `unit` of {@link units} for a dataset's account, without reading all charges.
	 * @throws AlthingError `budget.not_found`
	 */
	datasetUnit(dataset: string): AccountUnit {
		const { id, unit, period } = this.#tree.require(dataset);
		if (unit === undefined) return "record";
		return this.#charges.arePerPerson(id, period.firstCharge) ? "person" : "mixed";
	}

	/** Returns the name of the access token that submitted a job on this node. */
	tokenOf(jobId: string): string | undefined {
		return this.#balances.tokens.get(jobId);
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

	/** The registrations of all datasets, by name. */
	get registrations(): ReadonlyMap<string, Registration> {
		return this.#tree.registrations;
	}

	/** Returns the names of the datasets that use an account. */
	datasetsOf(account: string): readonly string[] {
		return this.#tree.datasetsOf(account);
	}

	/**
	 * Whether an account has any unrefunded charge, in any period.
	 * @throws AlthingError `budget.not_found`
	 */
	isCharged(id: string): boolean {
		return this.#balances.isCharged(this.#tree.require(id), "lifetime");
	}

	/** Returns the accounts that exceed their limits, which can happen if charges predate a limit. */
	overdrawn(): readonly string[] {
		return this.#tree
			.all()
			.filter((account) => this.#balances.exceeded(account) !== undefined)
			.map(({ id }) => id);
	}

	/**
	 * Returns the filter's epsilon for everything ever charged under an account. Renewal does not reset it.
	 * @throws AlthingError `budget.not_found`
	 */
	lifetimeEpsilon(id: string): number {
		return this.#balances.lifetimeEpsilon(this.#tree.require(id));
	}

	/**
	 * Returns the epsilon that an analyst has spent, or 0 if the analyst has no limit.
	 * @throws AlthingError `budget.not_found`
	 */
	analystEpsilon(id: string, analyst: string, deliveries?: readonly number[]): number {
		return this.#balances.analystEpsilon(this.#tree.require(id), analyst, deliveries);
	}

	/**
	 * Returns the tight accountant queries for a dataset's or job's current period, one per partition, as if
	 * its parameters had been fixed in advance. Group accounts have none.
	 * @throws AlthingError `budget.not_found`
	 */
	periodQueries(id: string, deliveries?: readonly number[]): readonly TightQuery[] {
		const account = this.#tree.require(id);
		return this.#balances.queries(account, account.limits.delta, deliveries);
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

	/**
	 * Returns the charges that count against a dataset's current period, once for each of their partitions. The
	 * partition is omitted if the train/test split has changed, because all charges then add up.
	 * @param delivery returns only the charges to this delivery account
	 * @throws AlthingError `budget.not_found`
	 */
	periodCharges(
		id: string,
		delivery?: number,
	): readonly { readonly charge: ChargeView; readonly part?: Partition }[] {
		const account = this.#tree.require(id);
		const counted = [...this.#charges.all()].filter(
			(charge) =>
				counts(charge) &&
				charge.record.dataset === account.id &&
				charge.place >= account.period.firstCharge &&
				(delivery === undefined || isChargedTo(charge.record, delivery)),
		);
		const sums = counted.flatMap(({ record }) => this.#tree.sumsOf(record));
		const views = counted.map(viewOf);
		const byPartition = views.flatMap((charge) => partitionsOf(charge).map((part) => ({ charge, part })));
		const hasSeveralSplits =
			new Set(sums.map(({ dealing }) => dealing)).size > 1 || sums.length > byPartition.length;
		return hasSeveralSplits ? views.map((charge) => ({ charge })) : byPartition;
	}

	/** Returns the charges for one round of a job. */
	chargesOf(jobId: string, round: number): readonly ChargeView[] {
		return this.#charges.ofRound(jobId, round).map(viewOf);
	}

	/** @throws AlthingError for an id that was never charged */
	charge(chargeId: string): ChargeView {
		return viewOf(this.#charges.require(chargeId));
	}

	/**
	 * Returns one job's epsilon for each partition of a dataset, as the job states it, over all periods. A signed job fixes its
	 * parameters before reading data, so non-adaptive accounting applies. Answering
	 * {@link BudgetLedger.jobQueries} first makes the result tight.
	 * @param filterEpsilon for an adaptive noise schedule, the epsilon of the filter that accounts for the
	 *   training set
	 * @param supposed further charges, which are not made
	 */
	jobSpent(
		dataset: string,
		jobId: string,
		delta: number,
		filterEpsilon?: number,
		supposed: readonly ChargeRequest[] = [],
	): Readonly<Record<Partition, Stated>> {
		const spending = this.#spendingOfJob(dataset, jobId, supposed);
		const queries = queriesOf(spending, delta);
		const stated = spending.parts.map((loss, i) =>
			this.#balances.planned(plannedEpsilon(loss, delta), queries[i]),
		);
		const nothing = { epsilon: 0, method: "rdp" };
		// If the split changed during the job, both partitions share one loss.
		const [train = nothing, heldOut = train] = stated;
		if (filterEpsilon === undefined) return { train, heldOut };
		const loss = spending.parts[0];
		const chosen = loss === undefined ? 0 : adaptiveEpsilon(loss, { epsilon: filterEpsilon, delta });
		return { train: { epsilon: chosen, method: "rdp-filter" }, heldOut };
	}

	/**
	 * Returns the unanswered tight accountant queries for {@link BudgetLedger.jobSpent}. Pass the results to
	 * `learn`.
	 * @param statedEpsilon the job's stated epsilon, which enables a faster method for per-round queries
	 */
	jobQueries(
		dataset: string,
		jobId: string,
		delta: number,
		statedEpsilon?: number,
		supposed: readonly ChargeRequest[] = [],
	): readonly TightQuery[] {
		const open = queriesOf(this.#spendingOfJob(dataset, jobId, supposed), delta).filter(
			(query) => query.delta > 0 && this.#balances.tight.known(query) === undefined,
		);
		if (statedEpsilon === undefined) return open;
		const limits = this.#tree.pathOf(dataset, jobId).map(({ limits }) => limits.epsilon);
		return open.map((query) => ({ ...query, epsilonLimit: Math.min(statedEpsilon, ...limits) }));
	}

	// --- internals ----------------------------------------------------------------------------

	/** Converts a legacy `account` record, from before accounts formed a tree, to its current form. */
	#modern(record: { readonly dataset: string; epsilonLimit: number; deltaLimit: number }): ChangeRecord {
		const { dataset: account, epsilonLimit, deltaLimit } = record;
		if (this.#tree.get(account) !== undefined) return { type: "limits", account, epsilonLimit, deltaLimit };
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

	get #context(): ChangeContext {
		return {
			tree: this.#tree,
			epsilonUnder: (account, limits) => this.#balances.state(account, limits).epsilon,
			isCharged: (account, during) => this.#balances.isCharged(account, during),
			nextCharge: this.#charges.nextPlace,
			recount: (account) => this.#balances.recount(account, this.#charges.all()),
		};
	}

	#requireRoom(path: readonly Account[], record: ChargeRecord): void {
		for (const account of path) {
			const excess = this.#balances.exceeded(account, record);
			if (excess === undefined) continue;
			const { limit, epsilon: after, analyst } = excess;
			const spent = this.#balances.without([this.#charges.require(record.chargeId)], () =>
				analyst === undefined
					? this.spent(account.id, record.deliveries).epsilon
					: this.analystEpsilon(account.id, analyst, record.deliveries),
			);
			const asked = after - spent;
			// Epsilon is infinite if the slack has used up its share of delta.
			const reason = Number.isFinite(asked)
				? `requested ${asked.toFixed(4)} more, limit ${limit.epsilon} at delta ${limit.delta}`
				: `limit ${limit.epsilon}, and the amount that mechanisms charge directly to delta no longer fits delta ${limit.delta}`;
			const whose =
				analyst === undefined ? "The privacy budget" : `The limit of ${analyst} on the privacy budget`;
			throw new AlthingError(
				"budget.exceeded",
				`${whose} of ${account.kind === "dataset" ? "dataset" : account.kind} "${account.id}" does not allow this release: spent epsilon ${spent.toFixed(4)}, ${reason}. Nothing was released. A privacy officer can raise the limit.`,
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

	/**
	 * Resolves a request's dataset to its account and its delivery accounts, and adds the current train/test split.
	 * @throws AlthingError `budget.not_found`
	 */
	readonly #registered = <Request extends Pick<ChargeRequest, "dataset" | "deliveries">>({
		deliveries: named,
		...request
	}: Request) => {
		const { account = request.dataset, dealing } = this.#tree.registrationOf(request.dataset) ?? {};
		const all = deliveriesOf(this.#tree.require(account));
		const deliveries = named ?? all;
		if (deliveries.some((delivery) => delivery > all.length))
			throw new AlthingError("budget.not_found", `Budget "${account}" has no such delivery account.`, {
				account,
			});
		return {
			...request,
			dataset: account,
			...(dealing === undefined ? {} : { dealing }),
			...(all.length > 1 && { deliveries }),
		};
	};

	#countIn(
		spending: DatasetSpending,
		{ record, priced }: Pick<Charge, "record" | "priced">,
		change: "add" | "remove",
	): void {
		const cost = record.stated === undefined ? priced : this.#prices.price(record.stated, record.extraDelta);
		for (const { partition, dealing } of this.#tree.sumsOf(record))
			spending[change](partition, cost, dealing);
	}

	#spendingOfJob(name: string, jobId: string, supposed: readonly ChargeRequest[]): DatasetSpending {
		const dataset = this.#tree.accountOf(name);
		const key = `${dataset}/${jobId}`;
		const known = this.#jobs.get(key);
		if (known !== undefined && supposed.length === 0) return known;

		const spending = new DatasetSpending();
		for (const charge of this.#charges.ofJob(jobId)) {
			if (counts(charge) && charge.record.dataset === dataset) this.#countIn(spending, charge, "add");
		}
		for (const request of supposed) {
			const record = { ...this.#registered(request), type: "charge" } as ChargeRecord;
			this.#countIn(spending, { record, priced: this.#prices.price(record.event, record.extraDelta) }, "add");
		}
		if (supposed.length > 0) return spending;

		if (this.#jobs.size >= MAXIMUM_JOB_SUMS) this.#jobs.delete(this.#jobs.keys().next().value ?? "");
		this.#jobs.set(key, spending);
		return spending;
	}
}

function requireOpen(path: readonly Account[], now: string): void {
	for (const account of path) {
		if (account.frozen !== undefined) {
			throw new AlthingError(
				"budget.frozen",
				`The privacy budget "${account.id}" is frozen${account.frozen === "" ? "" : `: ${account.frozen}`}. Nothing was released.`,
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

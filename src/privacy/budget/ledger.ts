/**
 * The privacy budgets of an organization, rebuilt from a journal of records.
 *
 * Order of use: `prepareCharges` (refuses, or holds the charges at once), journal the entries
 * durably, and only then let what they pay for leave. A crash before the journal write releases
 * nothing; a crash after it wastes the charge. Nothing spends without a record.
 *
 * A charge is for the records of one data set and has to fit every account above it. What is
 * stated holds for each person whose records are, in each data set, a single one; accounts above
 * compose their children's events sequentially unless these are declared disjoint.
 */
import { AlthingError } from "../../../crypto/error.ts";
import { type Account, isExpired, periodEndsAt } from "./account.ts";
import { Balances, type Cost, largest, questionsOf, type SupposedCharge } from "./balances.ts";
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
import {
	type ChargeRecord,
	entryOf,
	type LedgerEntry,
	type Partition,
	parseEntry,
	type Stamp,
} from "./records.ts";
import { DatasetSpending, PriceList } from "./spending.ts";
import { adaptiveEpsilon, plannedEpsilon, type Stated, type TightQuestion } from "./statement.ts";
import { AccountTree, type Registration, type TreeState } from "./tree.ts";

const MAXIMUM_JOB_SUMS = 256;

/** (epsilon, delta)-DP holds for every person below an account, for the charges of its present period. */
export interface Spent extends Stated {
	/** What epsilon is stated at: the limit less what is delegated; 0 while nothing was charged. */
	readonly delta: number;
	/** Set aside for delegated accounts below, beside `epsilon` and `delta`. */
	readonly delegated: { readonly epsilon: number; readonly delta: number };
}

/** A ledger as plain data, for the structured clone algorithm: sums are in it to the last bit. */
export interface LedgerState {
	readonly tree: TreeState;
	readonly charges: ChargesState;
	readonly seenAt: string | undefined;
}

/** Durable budget accounting; holds no clock, file or randomness. */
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
	/** Sums of the jobs last asked about, by data set and job. */
	readonly #jobs = new Map<string, DatasetSpending>();
	#seenAt: string | undefined;

	/** The ledger that journal entries describe. @throws AlthingError `budget.bad_record`, and as {@link BudgetLedger.apply} */
	static fromEntries(entries: Iterable<unknown>): BudgetLedger {
		const ledger = new BudgetLedger();
		for (const entry of entries) ledger.apply(parseEntry(entry));
		return ledger;
	}

	/**
	 * The ledger that had this state, without the work of applying its entries again.
	 * @param state a clone, or that of a ledger which is not used any more
	 */
	static fromState({ tree, charges, seenAt }: LedgerState): BudgetLedger {
		const ledger = new BudgetLedger();
		ledger.#seenAt = seenAt;
		ledger.#tree.restore(tree);
		ledger.#charges.restore(charges);
		return ledger;
	}

	/** It changes with the ledger: to be cloned at once. */
	get state(): LedgerState {
		return { tree: this.#tree.state, charges: this.#charges.state, seenAt: this.#seenAt };
	}

	/** The latest time by which budgets were renewed, ISO, as far as it was written down. */
	get seenAt(): string | undefined {
		return this.#seenAt;
	}

	// --- changes ------------------------------------------------------------------------------

	/**
	 * Checks a change of accounts and carries it out; the entry is to be journalled at once.
	 * @throws AlthingError `budget.bad_record`, `budget.not_found`, `budget.account_exists`,
	 *   `budget.bad_place`, `budget.below_spent`, `budget.exceeded`, `budget.in_use`,
	 *   `budget.bad_transfer`, `budget.delegated`; nothing has changed then
	 */
	prepareChange(change: ChangeRecord, stamp: Stamp): LedgerEntry {
		const begins = change.type === "open" || change.type === "renew";
		const entry = entryOf(stamp, begins ? { ...change, weights: "broad" } : change);
		requireAllowed(change, this.#context);
		this.apply(entry);
		return entry;
	}

	/** Accounts above a data set, itself included, whose period has ended: to be renewed before a charge, the widest first. */
	dueRenewals(dataset: string, now: string): readonly string[] {
		return this.#tree
			.upwards(dataset)
			.filter((account) => (periodEndsAt(account) ?? Number.POSITIVE_INFINITY) <= Date.parse(now))
			.map(({ id }) => id)
			.reverse();
	}

	/**
	 * The entries to journal before the updates leave: for all of the requests, or none. They count
	 * from this call on, so that two charges under way cannot both take the last of the budget;
	 * one that never reaches the journal is forgotten with the process, having released nothing.
	 *
	 * The same (chargeId, attempt) again gives the same record and costs nothing more, as does a
	 * further attempt at releasing the same update.
	 * @param latest ISO time that decides whether an account has expired
	 * @throws AlthingError `budget.exceeded` (account, spent, asked, limit), `budget.frozen`,
	 *   `budget.expired`, `budget.not_found`, `budget.conflict` when the id stands for another
	 *   charge, `budget.dead_attempt`, `budget.bad_record`, `privacy.unsupported_event`
	 */
	prepareCharges(requests: readonly ChargeRequest[], stamp: Stamp, latest = stamp.at): LedgerEntry[] {
		return this.#prepareAll(requests, stamp, latest, []);
	}

	/** Refuses what {@link prepareCharges} would refuse, with the same errors. Charges nothing. */
	checkCharges(requests: readonly ChargeRequest[], stamp: Stamp, latest = stamp.at): void {
		for (const { dataset, jobId } of requests) requireOpen(this.#tree.pathOf(dataset, jobId), latest);
		// Supposing leaves the sums as they are to the last bit, which taking a charge back does not.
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

	#prepareAll(
		requests: readonly ChargeRequest[],
		stamp: Stamp,
		latest: string,
		undo: (() => void)[],
	): LedgerEntry[] {
		try {
			for (const { dataset, jobId } of requests) requireOpen(this.#tree.pathOf(dataset, jobId), latest);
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
				`Attempt ${record.attempt} of round ${record.round} of job ${record.jobId} is proven dead and refunded; release it under a new attempt.`,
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
	 * Questions whose answers would spare {@link prepareCharges} tens of milliseconds: planned
	 * accounts whose Renyi bound does not let the requests pass. Answer them with `learn` and ask
	 * again, for another charge may have come between.
	 */
	tightQuestions(requests: readonly SupposedCharge[]): TightQuestion[] {
		return this.#balances.supposing(requests.map(this.#registered), () => {
			const paths = requests.flatMap(({ dataset, jobId }) => this.#tree.pathOf(dataset, jobId));
			return this.#balances.openQuestions([...new Set(paths)]);
		});
	}

	/** @param answer a proven upper bound */
	learn(question: TightQuestion, answer: Stated): void {
		this.#balances.tight.learn(question, answer);
	}

	/** What {@link learn} was told, while it is remembered. */
	learned(question: TightQuestion): Stated | undefined {
		return this.#balances.tight.known(question);
	}

	/**
	 * The entry that takes an attempt back, since nothing of it was released or ever will
	 * be. The charge itself is returned when no attempt at it is left alive. It takes
	 * effect through `apply`, after it is durable.
	 * @throws AlthingError `budget.unknown_charge`, or `budget.final` after finalisation
	 */
	refund(chargeId: string, attempt: number, stamp: Stamp): LedgerEntry {
		const charge = this.#charges.require(chargeId);
		if (charge.final) {
			throw new AlthingError(
				"budget.final",
				`Charge ${chargeId} is final: its round was released and is never refunded.`,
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

	/** The entry that makes a charge final: its round was certified. @throws AlthingError `budget.unknown_charge` */
	finalise(chargeId: string, stamp: Stamp): LedgerEntry {
		this.#charges.require(chargeId);
		return entryOf(stamp, { type: "finalise", chargeId });
	}

	/**
	 * Take a journalled entry into account; a charge, refund or finalisation again changes nothing.
	 * Limits are not enforced here: what the journal says was charged was charged.
	 * @throws AlthingError `budget.conflict`, `budget.not_found`, `budget.unknown_charge` for an
	 *   entry that contradicts the ledger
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
			default:
				// Sums of jobs depend on how records were dealt.
				if (record.type === "register") this.#jobs.clear();
				carryOut(record, at, this.#context);
		}
	}

	// --- what is asked of it ------------------------------------------------------------------

	/** What the account has spent in its present period. @throws AlthingError `budget.not_found` */
	spent(id: string): Spent {
		const account = this.#tree.require(id);
		const left = this.#tree.undelegated(account);
		const { epsilon, method } = this.#balances.state(account, left);
		const delegated = {
			epsilon: account.limits.epsilon - left.epsilon,
			delta: account.limits.delta - left.delta,
		};
		return { epsilon, delta: epsilon === 0 ? 0 : left.delta, method, delegated };
	}

	/**
	 * What the period's charges would have cost had all parameters been fixed in advance, by what is known without
	 * asking the tight accountant. @throws AlthingError `budget.not_found`
	 */
	epsilonIfPlanned(id: string): number {
		const account = this.#tree.require(id);
		const { delta } = account.limits;
		const questions = this.#balances.questions(account, delta);
		const losses = account.period.window.branches();
		return largest(
			losses.map((loss, i) => this.#balances.planned(plannedEpsilon(loss, delta), questions[i]).epsilon),
		);
	}

	/** Limit less what is spent and delegated, never negative. Epsilon does not compose by addition: a plan is checked with `affords`. */
	remaining(id: string): { readonly epsilon: number; readonly delta: number } {
		const account = this.#tree.require(id);
		const left = this.#tree.undelegated(account);
		const slack = largest(account.period.window.branches().map(({ slackDelta }) => slackDelta));
		return {
			epsilon: Math.max(0, left.epsilon - this.#balances.state(account, left).epsilon),
			delta: Math.max(0, left.delta - slack),
		};
	}

	/**
	 * Whether a whole plan would fit beside what is spent, in the data set's account and in every
	 * one above: for accepting a job before its first round, and for what-if questions. Charges nothing.
	 * @throws AlthingError `budget.not_found`, `privacy.unsupported_event`
	 */
	affords(dataset: string, costs: readonly Cost[], who: { jobId?: string; analyst?: string } = {}): boolean {
		const { jobId = "" } = who;
		const analyst = who.analyst === undefined ? {} : { analyst: who.analyst };
		const supposed = costs.map((cost) => this.#registered({ ...cost, ...analyst, dataset, jobId }));
		const charged = { dataset: this.#tree.accountOf(dataset), ...analyst };
		return this.#balances.supposing(supposed, () =>
			this.#tree
				.pathOf(dataset, jobId)
				.every((account) => this.#balances.exceeded(account, charged) === undefined),
		);
	}

	/** What a data set's account would state after these costs. Charges nothing. @throws as {@link affords} */
	spentAfter(dataset: string, costs: readonly Cost[]): Spent {
		const supposed = costs.map((cost) => this.#registered({ ...cost, dataset, jobId: "" }));
		return this.#balances.supposing(supposed, () => this.spent(dataset));
	}

	/** All accounts by name. */
	accounts(): readonly Account[] {
		return this.#tree.all();
	}

	/** @param id an account's, or the name of a data set whose records have it */
	account(id: string): Account | undefined {
		return this.#tree.get(id);
	}

	/** Whose budget a data set's records have, and how they are dealt to its parts; undefined before anybody said. */
	registration(dataset: string): Registration | undefined {
		return this.#tree.registrationOf(dataset);
	}

	/** Of all data sets, by name. */
	get registrations(): ReadonlyMap<string, Registration> {
		return this.#tree.registrations;
	}

	/** Names of the data sets whose records have an account. */
	datasetsOf(account: string): readonly string[] {
		return this.#tree.datasetsOf(account);
	}

	/** Whether anything was ever charged to an account and not taken back. @throws AlthingError `budget.not_found` */
	isCharged(id: string): boolean {
		return this.#balances.isCharged(this.#tree.require(id), "lifetime");
	}

	/** Accounts whose limits are exceeded, as can come of a limit that did not exist when it was charged. */
	overdrawn(): readonly string[] {
		return this.#tree
			.all()
			.filter((account) => this.#balances.exceeded(account) !== undefined)
			.map(({ id }) => id);
	}

	/** Epsilon of all that was ever charged below, by the filter: what no renewal resets. @throws AlthingError `budget.not_found` */
	lifetimeEpsilon(id: string): number {
		return this.#balances.lifetimeEpsilon(this.#tree.require(id));
	}

	/** What an analyst has spent of a limit of their own; 0 without one. @throws AlthingError `budget.not_found` */
	analystEpsilon(id: string, analyst: string): number {
		return this.#balances.analystEpsilon(this.#tree.require(id), analyst);
	}

	/**
	 * What the period of a data set or job has cost if its parameters were fixed in advance:
	 * questions for the tight accountant, one for each partition; none for other accounts.
	 * @throws AlthingError `budget.not_found`
	 */
	periodQuestions(id: string): readonly TightQuestion[] {
		const account = this.#tree.require(id);
		return this.#balances.questions(account, account.limits.delta);
	}

	/** Charges in the order in which they were first made. @param id of a data set, a job or any account above; all without it */
	history(id?: string): readonly ChargeView[] {
		const asked = id === undefined ? undefined : this.#tree.get(id);
		const isBelow = (dataset: string) => asked !== undefined && this.#tree.upwards(dataset).includes(asked);
		const chosen = [...this.#charges.all()].filter(
			({ record }) => id === undefined || record.jobId === id || isBelow(record.dataset),
		);
		return chosen.map(viewOf);
	}

	/**
	 * Charges that count against a data set's limits in its present period, each with the part of the records that it is
	 * for; without one where records may have changed their part meanwhile, so that all charges add up.
	 * @throws AlthingError `budget.not_found`
	 */
	periodCharges(id: string): readonly { readonly charge: ChargeView; readonly part?: Partition }[] {
		const account = this.#tree.require(id);
		const counted = [...this.#charges.all()].filter(
			(charge) =>
				counts(charge) && charge.record.dataset === account.id && charge.place >= account.period.firstCharge,
		);
		const sums = counted.flatMap(({ record }) =>
			this.#tree.sumsOf(record.dataset, record.partition, record.dealing),
		);
		const isDealtAnew = new Set(sums.map(({ dealing }) => dealing)).size > 1 || sums.length > counted.length;
		return counted.map((charge) => ({
			charge: viewOf(charge),
			...(isDealtAnew ? {} : { part: charge.record.partition }),
		}));
	}

	/** Charges of one round of a job. */
	chargesOf(jobId: string, round: number): readonly ChargeView[] {
		return this.#charges.ofRound(jobId, round).map(viewOf);
	}

	/** @throws AlthingError for an id that was never charged */
	charge(chargeId: string): ChargeView {
		return viewOf(this.#charges.require(chargeId));
	}

	/**
	 * Epsilon of one job alone, over all periods, for the records of each part of one data set. A
	 * signed job's parameters are fixed before its data is touched, so planned composition is right
	 * for it. Answers to {@link BudgetLedger.jobQuestions} make it tight.
	 * @param filterEpsilon given where the updates' noise was chosen from what earlier rounds released:
	 *   the epsilon of the filter that training records are stated by
	 */
	jobSpent(
		dataset: string,
		jobId: string,
		delta: number,
		filterEpsilon?: number,
	): Readonly<Record<Partition, Stated>> {
		const spending = this.#spendingOfJob(dataset, jobId);
		const questions = questionsOf(spending, delta);
		const stated = spending.parts.map((loss, i) =>
			this.#balances.planned(plannedEpsilon(loss, delta), questions[i]),
		);
		const nothing = { epsilon: 0, method: "rdp" };
		// Records that were dealt anew in the middle of the job have one loss, whichever their part.
		const [train = nothing, heldOut = train] = stated;
		if (filterEpsilon === undefined) return { train, heldOut };
		const loss = spending.parts[0];
		const chosen = loss === undefined ? 0 : adaptiveEpsilon(loss, { epsilon: filterEpsilon, delta });
		return { train: { epsilon: chosen, method: "rdp-filter" }, heldOut };
	}

	/**
	 * What a tight accountant is asked for {@link BudgetLedger.jobSpent}; answers are given by `learn`.
	 * @param promisedEpsilon of a job that asks after every round, which makes the answers quicker
	 */
	jobQuestions(
		dataset: string,
		jobId: string,
		delta: number,
		promisedEpsilon?: number,
	): readonly TightQuestion[] {
		const open = questionsOf(this.#spendingOfJob(dataset, jobId), delta).filter(
			(question) => question.delta > 0 && this.#balances.tight.known(question) === undefined,
		);
		if (promisedEpsilon === undefined) return open;
		const limits = this.#tree.pathOf(dataset, jobId).map(({ limits }) => limits.epsilon);
		return open.map((question) => ({ ...question, epsilonLimit: Math.min(promisedEpsilon, ...limits) }));
	}

	// --- inside -------------------------------------------------------------------------------

	/** The record of a time before accounts formed a tree, as it would be written today. */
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
			const spent = this.#balances.without(this.#charges.require(record.chargeId), () =>
				analyst === undefined ? this.spent(account.id).epsilon : this.analystEpsilon(account.id, analyst),
			);
			const asked = after - spent;
			// No finite epsilon: the deltas beside the curves have used up what is kept for them.
			const reason = Number.isFinite(asked)
				? `asked ${asked.toFixed(4)} more, limit ${limit.epsilon} at delta ${limit.delta}`
				: `limit ${limit.epsilon}, and what mechanisms charge to delta directly no longer fits delta ${limit.delta}`;
			const whose =
				analyst === undefined ? "The privacy budget" : `The limit of ${analyst} on the privacy budget`;
			throw new AlthingError(
				"budget.exceeded",
				`${whose} of ${account.kind === "dataset" ? "data set" : account.kind} "${account.id}" does not allow round ${record.round} of job ${record.jobId}: spent epsilon ${spent.toFixed(4)}, ${reason}. Nothing was released. Raise the limit or end the job.`,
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

	/** A request with the account that the data set's records have, and how these are dealt at present. */
	readonly #registered = <Request extends { readonly dataset: string }>(request: Request) => {
		const { account = request.dataset, dealing } = this.#tree.registrationOf(request.dataset) ?? {};
		return { ...request, dataset: account, ...(dealing === undefined ? {} : { dealing }) };
	};

	#countIn(spending: DatasetSpending, { record, priced }: Charge, change: "add" | "remove"): void {
		for (const { partition, dealing } of this.#tree.sumsOf(record.dataset, record.partition, record.dealing))
			spending[change](partition, priced, dealing);
	}

	#spendingOfJob(name: string, jobId: string): DatasetSpending {
		const dataset = this.#tree.accountOf(name);
		const key = `${dataset}/${jobId}`;
		const known = this.#jobs.get(key);
		if (known !== undefined) return known;
		const spending = new DatasetSpending();
		if (this.#jobs.size >= MAXIMUM_JOB_SUMS) this.#jobs.delete(this.#jobs.keys().next().value ?? "");
		this.#jobs.set(key, spending);
		for (const charge of this.#charges.ofJob(jobId)) {
			if (counts(charge) && charge.record.dataset === dataset) this.#countIn(spending, charge, "add");
		}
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

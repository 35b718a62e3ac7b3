/** What each account has spent and has left, and whom that total protects. */
import type { Account } from "./account.ts";
import { type AccountUnits, unitsOf } from "./accountUnits.ts";
import { type Balances, largest } from "./balances.ts";
import { type Charge, type ChargeBook, type ChargeView, counts, viewOf } from "./charges.ts";
import { isChargedTo } from "./deliveries.ts";
import { mayExceed } from "./excess.ts";
import type { AccountUnit, Partition } from "./records.ts";
import { isStanding } from "./settlement.ts";
import { plannedEpsilon, type Stated, type TightQuery } from "./statement.ts";
import type { AccountTree } from "./tree.ts";
import type { UnattributedCharges } from "./unattributedCharges.ts";
import { partitionsOf } from "./units.ts";

/** The (epsilon, delta)-DP guarantee of an account over its current period, in the unit that `units` returns. */
export interface Spent extends Stated {
	/** The delta at which epsilon is stated: the limit minus delegations, or 0 if nothing is spent. */
	readonly delta: number;
	/** The amount reserved for delegated accounts, in addition to `epsilon` and `delta`. */
	readonly delegated: { readonly epsilon: number; readonly delta: number };
}

export class Totals {
	readonly #tree: AccountTree;
	readonly #balances: Balances;
	readonly #charges: ChargeBook;
	readonly #unattributed: UnattributedCharges;

	constructor(tree: AccountTree, balances: Balances, charges: ChargeBook, unattributed: UnattributedCharges) {
		this.#unattributed = unattributed;
		this.#tree = tree;
		this.#balances = balances;
		this.#charges = charges;
	}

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
	 * Returns the limit minus what is spent and delegated, at least 0. Epsilon does not add linearly, so use
	 * `plans.affords` to check a plan.
	 */
	remaining(
		id: string,
		deliveries?: readonly number[],
	): { readonly epsilon: number; readonly delta: number } {
		const account = this.#tree.require(id);
		const left = this.#tree.undelegated(account);
		const losses = this.#balances.listLosses(account, account.period.window, { deliveries });
		const slack = largest(losses.map(({ slackDelta }) => slackDelta));
		return {
			epsilon: Math.max(0, left.epsilon - this.#balances.state(account, left, { deliveries }).epsilon),
			delta: Math.max(0, left.delta - slack),
		};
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
		const losses = this.#balances.listLosses(account, account.period.window);
		return largest(
			losses.map((loss, i) => this.#balances.planned(plannedEpsilon(loss, delta), queries[i]).epsilon),
		);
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
	 * Whether an account has any unrefunded charge, in any period.
	 * @throws AlthingError `budget.not_found`
	 */
	isCharged(id: string): boolean {
		return this.#balances.isCharged(this.#tree.require(id), "lifetime");
	}

	/**
	 * Returns the accounts that exceed their limits, which can happen if charges predate a limit. Spending that was allowed
	 * until an upgrade lowered the limit does not count.
	 */
	overdrawn(): readonly string[] {
		const isOverdrawn = (account: Account) =>
			this.#balances.exceeded(account, {}, account.period.spentBeforeLowering) !== undefined;
		return this.#tree.all().flatMap((account) => (isOverdrawn(account) ? account.id : []));
	}

	/**
	 * Returns some of the charges under an account, in the order of their first attempts, and how many it has in all.
	 * @param before the number of charges up to the last one to return
	 * @throws AlthingError `budget.not_found`
	 */
	latestCharges(id: string, limit: number, before = Infinity): { charges: ChargeView[]; count: number } {
		const account = this.#tree.require(id);
		const below = new Map<string, boolean>();
		const own: Charge[] = [];
		for (const charge of this.#charges.all()) {
			const { dataset, jobId } = charge.record;
			if (!below.has(dataset)) below.set(dataset, this.#tree.upwards(dataset).includes(account));
			if (jobId === id || below.get(dataset)) own.push(charge);
		}

		const end = Math.min(before, own.length);
		return { charges: own.slice(Math.max(0, end - limit), end).map(viewOf), count: own.length };
	}

	/** Returns the dataset of each job that may have cost more than its plan, by job ID. */
	jobsThatMayExceed(): Map<string, string> {
		const jobs = new Map<string, string>();
		for (const charge of this.#charges.all()) {
			const { jobId, dataset } = charge.record;
			// A view of each of a long history's charges would hold up the event loop.
			const isPlain = charge.final && !isStanding(charge.record);
			if (!isPlain && !jobs.has(jobId) && mayExceed([viewOf(charge)])) jobs.set(jobId, dataset);
		}
		return jobs;
	}

	/**
	 * Returns whom an account's total protects.
	 * @throws AlthingError `budget.not_found`
	 */
	units(id: string): AccountUnits {
		const account = this.#tree.require(id);
		return unitsOf(account, this.#tree, this.#withUnattributed(account), (some) =>
			this.#balances.epsilonOf(account, some),
		);
	}

	/**
	 * Returns the `unit` of {@link units} for a dataset's account, without reading all charges.
	 * @throws AlthingError `budget.not_found`
	 */
	datasetUnit(dataset: string): AccountUnit {
		const account = this.#tree.require(dataset);
		const { id, unit, period } = account;
		if (unit === undefined) return "record";

		const mayBePerRecord = this.#unattributed
			.listCopies(account)
			.some(({ record, place }) => record.unit !== "person" && place >= period.firstCharge);
		return !mayBePerRecord && this.#charges.arePerPerson(id, period.firstCharge) ? "person" : "mixed";
	}

	/** Yields all charges, and then the unattributed ones as a dataset's account counts them. */
	*#withUnattributed(account: Account): Generator<Charge> {
		yield* this.#charges.all();
		yield* this.#unattributed.listCopies(account);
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
		const counted = [...this.#withUnattributed(account)].filter(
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
}

/** What one job has cost a dataset, as the job states it. No limit is enforced with these totals. */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { type Balances, queriesOf } from "./balances.ts";
import { type Charge, type ChargeBook, type ChargeRequest, counts, isFree } from "./charges.ts";
import { type ChargeRecord, PARTITIONS, type Partition } from "./records.ts";
import { DatasetSpending, type PriceList } from "./spending.ts";
import { adaptiveEpsilon, plannedEpsilon, type Stated, type TightQuery } from "./statement.ts";
import type { AccountTree } from "./tree.ts";

const MAXIMUM_JOB_SUMS = 256;

export class JobTotals {
	readonly #tree: AccountTree;
	readonly #balances: Balances;
	readonly #charges: ChargeBook;
	readonly #prices: PriceList;
	/** Recently queried jobs' sums, by dataset and job. */
	readonly #cache = new BoundedMap<string, DatasetSpending>(MAXIMUM_JOB_SUMS);

	constructor(tree: AccountTree, balances: Balances, charges: ChargeBook, prices: PriceList) {
		this.#tree = tree;
		this.#balances = balances;
		this.#charges = charges;
		this.#prices = prices;
	}

	/**
	 * Returns one job's epsilon for each partition of a dataset, as the job states it, over all periods. A signed job fixes its
	 * parameters before reading data, so non-adaptive accounting applies. Answering
	 * {@link queries} first makes the result tight.
	 * @param filterEpsilon for an adaptive noise schedule, the epsilon of the filter that accounts for the
	 *   training set
	 * @param supposed further charges, which are not made
	 * @param lastRound leaves out the charges of later rounds
	 */
	spent(
		dataset: string,
		jobId: string,
		delta: number,
		filterEpsilon?: number,
		supposed: readonly ChargeRequest[] = [],
		lastRound = Infinity,
	): Readonly<Record<Partition, Stated>> {
		const spending = this.#spendingOfJob(dataset, jobId, supposed, lastRound);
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
	 * Returns the unanswered tight accountant queries for {@link spent}. Pass the results to
	 * the ledger's `tight.learn`.
	 * @param statedEpsilon the job's stated epsilon, which enables a faster method for per-round queries
	 */
	queries(
		dataset: string,
		jobId: string,
		delta: number,
		statedEpsilon?: number,
		lastRound = Infinity,
	): readonly TightQuery[] {
		const open = queriesOf(this.#spendingOfJob(dataset, jobId, [], lastRound), delta).filter(
			(query) => query.delta > 0 && this.#balances.tight.known(query) === undefined,
		);
		if (statedEpsilon === undefined) return open;
		const limits = this.#tree.pathOf(dataset, jobId).map(({ limits }) => limits.epsilon);
		return open.map((query) => ({ ...query, epsilonLimit: Math.min(statedEpsilon, ...limits) }));
	}

	/**
	 * Returns the spending of several jobs or local releases together, over all periods. Charges to different accounts
	 * add up as those of different splits do, because a person may be in both datasets.
	 * @param jobs each without the charges after its `lastRound`
	 * @returns undefined if one of them has no charge
	 */
	sumLosses(
		jobs: readonly { readonly jobId: string; readonly lastRound?: number | undefined }[],
	): DatasetSpending | undefined {
		const spending = new DatasetSpending();
		for (const { jobId, lastRound = Infinity } of jobs) {
			const charges = this.#countedCharges(jobId).filter(({ record }) => record.round <= lastRound);
			if (charges.length === 0) return undefined;

			for (const charge of charges)
				for (const { partition, dealing = "" } of this.#tree.sumsOf(charge.record))
					spending.add(partition, this.#statedPrice(charge), `${charge.record.dataset}/${dealing}`);
		}
		return spending;
	}

	/** Returns the account and the ISO time of a job's first charge that counts. */
	firstCharge(jobId: string): { readonly account: string; readonly at: string } | undefined {
		const [first] = this.#countedCharges(jobId);
		return first && { account: first.record.dataset, at: first.at };
	}

	/** Returns a job's charges that count. */
	listCharges(jobId: string): ChargeRecord[] {
		return this.#countedCharges(jobId).map(({ record }) => record);
	}

	/** Returns how often a job of one round counts, and at least 1. Releases up to 0.4.0 charged it again after a restart. */
	timesCharged(jobId: string): number {
		const charges = this.#countedCharges(jobId).filter(({ record }) => !isFree(record));
		const times = PARTITIONS.map((one) => charges.filter(({ record }) => record.partition === one).length);
		return Math.max(1, ...times);
	}

	/** Keeps the cached sums current when a charge starts or stops counting. */
	count(charge: Charge, change: "add" | "remove"): void {
		const { dataset, jobId } = charge.record;
		const spending = this.#cache.get(`${dataset}/${jobId}`);
		if (spending !== undefined) this.#countIn(spending, charge, change);
	}

	clearCache(): void {
		this.#cache.clear();
	}

	#countIn(
		spending: DatasetSpending,
		{ record, priced }: Pick<Charge, "record" | "priced">,
		change: "add" | "remove",
	): void {
		const cost = this.#statedPrice({ record, priced });
		for (const { partition, dealing } of this.#tree.sumsOf(record))
			spending[change](partition, cost, dealing);
	}

	#statedPrice({ record, priced }: Pick<Charge, "record" | "priced">): Charge["priced"] {
		return record.stated === undefined ? priced : this.#prices.price(record.stated, record.extraDelta);
	}

	#countedCharges(jobId: string): Charge[] {
		return [...this.#charges.ofJob(jobId)].filter(counts);
	}

	#spendingOfJob(
		name: string,
		jobId: string,
		supposed: readonly ChargeRequest[],
		lastRound: number,
	): DatasetSpending {
		const dataset = this.#tree.accountOf(name);
		const key = `${dataset}/${jobId}`;
		const known = this.#cache.get(key);
		const isCurrent = supposed.length === 0 && lastRound === Infinity;
		if (known !== undefined && isCurrent) return known;

		const spending = new DatasetSpending();
		for (const charge of this.#charges.ofJob(jobId)) {
			const { record } = charge;
			if (counts(charge) && record.dataset === dataset && record.round <= lastRound)
				this.#countIn(spending, charge, "add");
		}
		for (const request of supposed) {
			const record = { ...this.#tree.resolve(request), type: "charge" } as ChargeRecord;
			this.#countIn(spending, { record, priced: this.#prices.price(record.event, record.extraDelta) }, "add");
		}
		if (!isCurrent) return spending;

		this.#cache.set(key, spending);
		return spending;
	}
}

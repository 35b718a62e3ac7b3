/**
 * The delivery accounts of a dataset that grows. They are numbered from 1, and each has the limits of the dataset's
 * account. Every record belongs to one of them, which every charge that reads the record names.
 */
import type { PrivacyEvent } from "../accounting/events.ts";
import { type Loss, LossSum } from "./loss.ts";
import type { ChildrenRule, Partition } from "./records.ts";
import { DatasetSpending, type PricedEvent, type SpendingState } from "./spending.ts";

/** The account of a dataset that has never grown, and of a charge that names none. */
export const FIRST_DELIVERY: readonly number[] = [1];

/** How each delivery account from the second on composes with those before it. */
export type DeliveryRules = readonly ChildrenRule[];

/** Returns the numbers of all delivery accounts of a dataset's account. */
export function deliveriesOf({
	deliveries = [],
}: {
	readonly deliveries?: DeliveryRules | undefined;
}): number[] {
	return Array.from({ length: 1 + deliveries.length }, (_, i) => i + 1);
}

/** Returns the newest delivery account, by which the outlook of a dataset is judged. Older ones are meant to run out. */
export function newestDelivery(account: Parameters<typeof deliveriesOf>[0]): [number] {
	return [deliveriesOf(account).length];
}

/** Whether a charge counts toward a delivery account. */
export function isChargedTo(
	{ deliveries = FIRST_DELIVERY }: { readonly deliveries?: readonly number[] | undefined },
	delivery: number,
): boolean {
	return deliveries.includes(delivery);
}

/** Alternative losses, exactly one of which applies to each record, with the composed event of each. */
export interface Branches {
	readonly parts: readonly Loss[];
	readonly events: readonly PrivacyEvent[];
}

export interface DeliveriesState extends SpendingState {
	/** The accounts after the first. */
	readonly later?: readonly SpendingState[];
}

/**
 * The spending of a dataset's account, by delivery. Accounts that have had the same charges share one sum until a charge
 * names only some of them, so a job that reads thousands of deliveries has one sum.
 */
export class DeliverySpending {
	#accounts: DatasetSpending[];
	/** How many accounts have each sum. Those that a {@link fork} has borrowed are absent. */
	readonly #holders = new Map<DatasetSpending, number>();

	/** @param from the initial state, which is copied; defaults to empty */
	constructor(from?: DeliveriesState) {
		this.#accounts = mapOnce([from, ...(from?.later ?? [])], (state) => new DatasetSpending(state));
		for (const spending of this.#accounts)
			this.#holders.set(spending, (this.#holders.get(spending) ?? 0) + 1);
	}

	/** A live view of the state as plain data. */
	get state(): DeliveriesState {
		const [first, ...later] = mapOnce(this.#accounts, ({ state }) => state);
		return later.length === 0 ? first! : { ...first!, later };
	}

	/** Returns a copy that borrows each sum until it changes it. The original must not change while the copy is used. */
	fork(): DeliverySpending {
		const copy = new DeliverySpending();
		copy.#accounts = [...this.#accounts];
		return copy;
	}

	/** @returns the increase of the envelope, or undefined if it must be recomputed */
	add(
		partition: Partition,
		priced: PricedEvent,
		dealing?: string,
		deliveries = FIRST_DELIVERY,
	): LossSum | undefined {
		const missing = deliveries.reduce((last, one) => Math.max(last, one), 0) - this.#accounts.length;
		if (missing > 0) {
			const empty = new DatasetSpending();
			this.#accounts = this.#accounts.concat(Array(missing).fill(empty));
			this.#holders.set(empty, missing);
		}

		const growth = new LossSum();
		for (const spending of this.#setApart(deliveries)) spending.add(partition, priced, dealing, growth);
		return this.#accounts.length === 1 ? growth : undefined;
	}

	remove(partition: Partition, priced: PricedEvent, dealing?: string, deliveries = FIRST_DELIVERY): void {
		const charged = deliveries.filter((delivery) => delivery <= this.#accounts.length);
		for (const spending of this.#setApart(charged)) spending.remove(partition, priced, dealing);
	}

	/** Returns the distinct sums of these accounts, after copying each that another account or the original has too. */
	#setApart(deliveries: readonly number[]): DatasetSpending[] {
		const bySum = Map.groupBy(deliveries, (delivery) => this.#accounts[delivery - 1]!);
		return Array.from(bySum, ([shared, named]) => {
			const holders = this.#holders.get(shared);
			if (holders === named.length) return shared;

			const own = new DatasetSpending(shared.state);
			if (holders !== undefined) this.#holders.set(shared, holders - named.length);
			this.#holders.set(own, named.length);
			for (const delivery of named) this.#accounts[delivery - 1] = own;
			return own;
		});
	}

	/** @param deliveries defaults to all */
	branches(deliveries?: readonly number[]): Branches {
		const chosen = deliveries?.flatMap((delivery) => this.#accounts[delivery - 1] ?? []) ?? this.#accounts;
		return {
			parts: mapOnce(chosen, ({ parts }) => parts).flat(),
			get events() {
				return mapOnce(chosen, ({ events }) => events).flat();
			},
		};
	}

	/** Returns the bound that parent accounts compose. No person of a disjoint delivery is in an earlier one. */
	envelope(rules: DeliveryRules): Loss {
		const [first, ...later] = mapOnce(this.#accounts, ({ envelope }) => envelope);
		if (later.length === 0) return first!;
		const [bound, growth] = [new LossSum(first), new LossSum()];
		for (const [i, envelope] of later.entries()) {
			if (rules[i] !== "disjoint") bound.add(envelope);
			// The bound already covers the account before this one.
			else if (envelope !== later[i - 1]) bound.raise(envelope, growth);
		}
		return bound;
	}
}

/** Maps a list, and computes one result for each run of the same item. */
function mapOnce<Item, Result>(items: readonly Item[], resultOf: (item: Item) => Result): Result[] {
	let result: Result;
	return items.map((item, i) => {
		if (i === 0 || item !== items[i - 1]) result = resultOf(item);
		return result;
	});
}

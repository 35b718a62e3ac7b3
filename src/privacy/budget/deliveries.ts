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

/** The spending of a dataset's account, by delivery. */
export class DeliverySpending {
	readonly #accounts: DatasetSpending[];

	/** @param from the initial state, which is copied; defaults to empty */
	constructor(from?: DeliveriesState) {
		this.#accounts = [from, ...(from?.later ?? [])].map((state) => new DatasetSpending(state));
	}

	/** A live view of the state as plain data. */
	get state(): DeliveriesState {
		const [first, ...later] = this.#accounts.map(({ state }) => state);
		return later.length === 0 ? first! : { ...first!, later };
	}

	/** @returns the increase of the envelope, or undefined if it must be recomputed */
	add(
		partition: Partition,
		priced: PricedEvent,
		dealing?: string,
		deliveries = FIRST_DELIVERY,
	): LossSum | undefined {
		const growth = new LossSum();
		for (const delivery of deliveries) {
			while (this.#accounts.length < delivery) this.#accounts.push(new DatasetSpending());
			this.#accounts[delivery - 1]!.add(partition, priced, dealing, growth);
		}
		return this.#accounts.length === 1 ? growth : undefined;
	}

	remove(partition: Partition, priced: PricedEvent, dealing?: string, deliveries = FIRST_DELIVERY): void {
		for (const delivery of deliveries) this.#accounts[delivery - 1]?.remove(partition, priced, dealing);
	}

	/** @param deliveries defaults to all */
	branches(deliveries?: readonly number[]): Branches {
		const chosen = deliveries?.flatMap((delivery) => this.#accounts[delivery - 1] ?? []) ?? this.#accounts;
		return {
			parts: chosen.flatMap(({ parts }) => parts),
			get events() {
				return chosen.flatMap(({ events }) => events);
			},
		};
	}

	/** Returns the bound that parent accounts compose. No person of a disjoint delivery is in an earlier one. */
	envelope(rules: DeliveryRules): Loss {
		const [first, ...later] = this.#accounts;
		if (later.length === 0) return first!.envelope;
		const bound = new LossSum(first!.envelope);
		for (const [i, { envelope }] of later.entries()) {
			if (rules[i] === "disjoint") bound.raise(envelope, new LossSum());
			else bound.add(envelope);
		}
		return bound;
	}
}

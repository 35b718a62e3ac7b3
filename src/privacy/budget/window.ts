/**
 * The charges under one account over a span of time, per dataset and summed up the tree. The sums are cached,
 * so the cost of a charge does not grow with the history.
 */

import { type DeliveriesState, type DeliveryRules, DeliverySpending } from "./deliveries.ts";
import { type Loss, LossSum } from "./loss.ts";
import type { ChildrenRule, Partition } from "./records.ts";
import type { PricedEvent } from "./spending.ts";

/** The part of the account tree that composition depends on. */
export interface TreeShape {
	/**
	 * Returns an account's children. A dataset has none here, because its jobs' charges are already its own.
	 */
	childrenOf(account: string): readonly string[];
	parentOf(account: string): string | undefined;
	ruleOf(account: string): ChildrenRule;
	deliveryRulesOf(dataset: string): DeliveryRules;
}

export interface WindowState {
	/** The account at the window's root. */
	readonly top: string;
	readonly datasets: ReadonlyMap<string, DeliveriesState>;
	readonly sums: ReadonlyMap<string, Loss>;
}

export class Window {
	readonly #top: string;
	readonly #shape: TreeShape;
	readonly #datasets: Map<string, DeliverySpending>;
	/** A bound on the loss of any record under each group. A missing entry must be recomputed. */
	readonly #sums: Map<string, LossSum>;

	/**
	 * @param top a dataset or group account
	 * @param from the initial state, which is copied; defaults to empty
	 */
	constructor(top: string, shape: TreeShape, from?: WindowState) {
		this.#top = top;
		this.#shape = shape;
		const { datasets = [], sums = [] } = from ?? {};
		this.#datasets = new Map([...datasets].map(([id, spending]) => [id, new DeliverySpending(spending)]));
		this.#sums = new Map([...sums].map(([id, sum]) => [id, new LossSum(sum)]));
	}

	/** A live view of the state as plain data. */
	get state(): WindowState {
		const datasets = new Map([...this.#datasets].map(([id, spending]) => [id, spending.state]));
		return { top: this.#top, datasets, sums: this.#sums };
	}

	add(
		dataset: string,
		partition: Partition,
		priced: PricedEvent,
		dealing?: string,
		deliveries?: readonly number[],
	): void {
		const spending = this.#datasets.getOrInsertComputed(dataset, () => new DeliverySpending());
		let growth = spending.add(partition, priced, dealing, deliveries);
		if (growth === undefined) {
			this.#invalidateAbove(dataset);
			return;
		}
		let below = this.#sumOf(dataset);
		for (const group of this.#groupsAbove(dataset)) {
			const sum = this.#sums.get(group);
			// If this sum must be recomputed, so must all sums above it.
			if (sum === undefined) return;
			if (this.#shape.ruleOf(group) === "sequential") sum.add(growth);
			else {
				const raised = new LossSum();
				sum.raise(below, raised);
				growth = raised;
			}
			below = sum;
		}
	}

	remove(
		dataset: string,
		partition: Partition,
		priced: PricedEvent,
		dealing?: string,
		deliveries?: readonly number[],
	): void {
		this.#datasets.get(dataset)?.remove(partition, priced, dealing, deliveries);
		this.#invalidateAbove(dataset);
	}

	#invalidateAbove(dataset: string): void {
		for (const group of this.#groupsAbove(dataset)) this.#sums.delete(group);
	}

	/**
	 * Saves the sums that a charge to a dataset can change. Undoing a charge with `remove` would sum in a
	 * different order, and the last bits of epsilon would then reveal which what-if queries were made.
	 * @returns a function that restores the sums. Several must be called in reverse order
	 */
	remember(dataset: string): () => void {
		const spending = this.#datasets.get(dataset);
		if (spending !== undefined) this.#datasets.set(dataset, spending.fork());
		const sums = this.#groupsAbove(dataset).map((group) => {
			const sum = this.#sums.get(group);
			return [group, sum && new LossSum(sum)] as const;
		});
		return () => {
			restore(this.#datasets, dataset, spending);
			for (const [group, sum] of sums) restore(this.#sums, group, sum);
		};
	}

	/** Invalidates all cached sums after the tree has changed. */
	invalidateSums(): void {
		this.#sums.clear();
	}

	spendingOf(dataset: string): DeliverySpending | undefined {
		return this.#datasets.get(dataset);
	}

	/**
	 * Returns the alternative losses, exactly one of which applies to each person. The account's epsilon is
	 * their maximum.
	 * @param through returns only the branches that a charge to this dataset affects
	 */
	branches(through?: string): readonly Loss[] {
		return this.#branchesOf(this.#top, through);
	}

	#branchesOf(account: string, through: string | undefined): readonly Loss[] {
		const spending = this.#datasets.get(account);
		if (spending !== undefined) {
			const addsUp = account !== this.#top && this.#shape.deliveryRulesOf(account).includes("sequential");
			return addsUp ? [this.#sumOf(account)] : spending.branches().parts;
		}
		if (this.#shape.ruleOf(account) === "sequential") return [this.#sumOf(account)];
		const children = this.#shape.childrenOf(account);
		const changed =
			through === undefined ? children : children.filter((child) => this.#isAbove(child, through));
		return changed.flatMap((child) => this.#branchesOf(child, through));
	}

	/** Returns a bound on the loss of any person under an account. */
	#sumOf(account: string): Loss {
		const spending = this.#datasets.get(account);
		if (spending !== undefined) return spending.envelope(this.#shape.deliveryRulesOf(account));
		const known = this.#sums.get(account);
		if (known !== undefined) return known;
		const sum = new LossSum();
		const isSequential = this.#shape.ruleOf(account) === "sequential";
		for (const child of this.#shape.childrenOf(account)) {
			if (isSequential) sum.add(this.#sumOf(child));
			else sum.raise(this.#sumOf(child), new LossSum());
		}
		this.#sums.set(account, sum);
		return sum;
	}

	#groupsAbove(dataset: string): string[] {
		const groups: string[] = [];
		for (let account = dataset; account !== this.#top;) {
			const parent = this.#shape.parentOf(account);
			if (parent === undefined) break;
			groups.push(parent);
			account = parent;
		}
		return groups;
	}

	#isAbove(account: string, dataset: string): boolean {
		return account === dataset || this.#groupsAbove(dataset).includes(account);
	}
}

function restore<T>(map: Map<string, T>, key: string, value: T | undefined): void {
	if (value === undefined) map.delete(key);
	else map.set(key, value);
}

/**
 * A queue that shares a server fairly among groups, whatever the size of their items: start-time fair
 * queueing (Goyal, Vin and Cheng, SIGCOMM 1996), where an item's cost is known only after it has been served.
 * Each group has a tag that records its usage. The smallest tag is served next, and the virtual clock is the
 * tag served last.
 *
 * With one server, the first item of a group that is within its share waits for at most one item of each
 * other group. Two continuously backlogged groups differ in usage by at most the costliest item of each. An
 * idle group accumulates no credit.
 */

/** The initial cost estimate, and the minimum cost of an item, so that equal groups take turns. */
const MIN_COST = 1;
/** The weight of the latest cost in the estimate of the next. */
const SMOOTHING = 0.25;

interface Group<T> {
	readonly waiting: T[];
	/** The tag of the group's next item, on the virtual clock. */
	used: number;
	/** The estimated cost of the next item. */
	expected: number;
	/** The number of items being served, whose cost is not known yet. */
	inService: number;
}

export interface Served<T> {
	readonly group: string;
	readonly item: T;
	/** Reports the item's actual cost. Later calls are ignored. */
	readonly settle: (cost: number) => void;
}

export class FairQueue<T> {
	/** Ordered by when each group began to wait or was last served. */
	readonly #groups = new Map<string, Group<T>>();
	#length = 0;
	#clock = 0;

	get length(): number {
		return this.#length;
	}

	/** Returns the number of waiting items in a group. */
	waiting(group: string): number {
		return this.#groups.get(group)?.waiting.length ?? 0;
	}

	push(name: string, item: T): void {
		const known = this.#groups.get(name);
		const group = known ?? { waiting: [], used: this.#clock, expected: MIN_COST, inService: 0 };
		if (group.waiting.length === 0) {
			group.used = Math.max(group.used, this.#clock);
			this.#toTheBack(name, group);
		}
		group.waiting.push(item);
		this.#length += 1;
	}

	/** Takes the oldest item of the group with the lowest usage, or returns undefined if the queue is empty. */
	shift(): Served<T> | undefined {
		let name: string | undefined;
		let next: Group<T> | undefined;
		for (const [candidate, group] of this.#groups) {
			if (group.waiting.length === 0 || (next !== undefined && next.used <= group.used)) continue;
			name = candidate;
			next = group;
		}
		const item = next?.waiting.shift();
		if (name === undefined || next === undefined || item === undefined) return undefined;
		this.#length -= 1;
		this.#clock = Math.max(this.#clock, next.used);
		const charged = next.expected;
		next.used += charged;
		next.inService += 1;
		this.#toTheBack(name, next);
		return { group: name, item, settle: this.#settlement(name, next, charged) };
	}

	/** Removes an item. Returns false if it is not waiting. */
	remove(name: string, item: T): boolean {
		const group = this.#groups.get(name);
		const at = group?.waiting.indexOf(item) ?? -1;
		if (group === undefined || at < 0) return false;
		group.waiting.splice(at, 1);
		this.#length -= 1;
		this.#forgetIfSettled(name, group);
		return true;
	}

	#settlement(name: string, group: Group<T>, charged: number): (cost: number) => void {
		let settled = false;
		return (cost) => {
			if (settled) return;
			settled = true;
			const known = Math.max(MIN_COST, cost);
			group.inService -= 1;
			group.expected += SMOOTHING * (known - group.expected);
			// Never below the virtual clock, or a group could accumulate credit when there are several servers.
			group.used = Math.max(group.used + known - charged, this.#clock);
			this.#forgetIfSettled(name, group);
		};
	}

	/** Moves a group behind the others with the same tag. */
	#toTheBack(name: string, group: Group<T>): void {
		this.#groups.delete(name);
		this.#groups.set(name, group);
	}

	/** Drops idle groups whose tag the clock has reached, since they would restart from the clock anyway. */
	#forgetIfSettled(name: string, group: Group<T>): void {
		if (group.waiting.length > 0 || group.inService > 0) return;
		for (const [other, { waiting, inService, used }] of this.#groups)
			if (waiting.length === 0 && inService === 0 && used <= this.#clock) this.#groups.delete(other);
		// With no group active, past usage does not matter.
		if (this.#length === 0 && [...this.#groups.values()].every(({ inService }) => inService === 0))
			this.#groups.clear();
		else if (group.used <= this.#clock) this.#groups.delete(name);
	}
}

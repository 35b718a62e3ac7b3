/** The paths of a simulated network: the condition of each direct link, and the links that a third member carries. */
import type { PeerId } from "../../crypto/primitives/identity.ts";

/** The condition of a direct link. It holds in both directions, because a connection needs both. */
export interface LinkCondition {
	/** A `stalled` link delivers nothing, but neither end has noticed yet. Its packets arrive if it opens again. */
	readonly state: "open" | "stalled" | "down";
	/** Added to the network's latency, in each direction. */
	readonly latencyMs?: number | undefined;
	readonly bytesPerSecond?: number | undefined;
}

export interface Detour {
	readonly pair: readonly [from: PeerId, to: PeerId];
	readonly via: PeerId;
	sizeBytes: number;
}

export function namePair(a: string, b: string): string {
	return a < b ? `${a}|${b}` : `${b}|${a}`;
}

export class Routes {
	readonly #findDirect: (a: PeerId, b: PeerId) => LinkCondition;
	readonly #detours = new Map<string, Detour>();
	/** A pair whose link is closed, in order to open it on another path. */
	#switching: string | undefined;

	constructor(findDirect: (a: PeerId, b: PeerId) => LinkCondition) {
		this.#findDirect = findDirect;
	}

	/** Returns the direct links that a packet crosses, or undefined if the pair has no link. */
	findLegs(a: PeerId, b: PeerId): LinkCondition[] | undefined {
		if (this.#switching !== undefined && this.#switching === namePair(a, b)) return undefined;
		const via = this.findDetour(a, b)?.via;
		if (via === undefined) {
			const direct = this.#findDirect(a, b);
			return direct.state === "down" ? undefined : [direct];
		}
		const [first, second] = [this.findLegs(a, via), this.findLegs(via, b)];
		return first && second && [...first, ...second];
	}

	findDetour(a: PeerId, b: PeerId): Detour | undefined {
		return this.#detours.size === 0 ? undefined : this.#detours.get(namePair(a, b));
	}

	listDetours(): Detour[] {
		return [...this.#detours.values()];
	}

	/** Closes a pair's link, and calls `whileClosed`. The link then opens through `via` if it can, or else directly. */
	reroute(from: PeerId, to: PeerId, via: PeerId | undefined, whileClosed: () => void): void {
		const name = namePair(from, to);
		this.#switching = name;
		whileClosed();
		this.#detours.delete(name);
		if (via !== undefined && this.findLegs(from, via) && this.findLegs(via, to))
			this.#detours.set(name, { pair: [from, to], via, sizeBytes: 0 });
		this.#switching = undefined;
	}

	/** Forgets the detours that have lost a leg. Returns whether there were any. */
	dropBroken(): boolean {
		const broken = this.listDetours().filter(({ pair }) => this.findLegs(...pair) === undefined);
		for (const { pair } of broken) this.#detours.delete(namePair(...pair));
		return broken.length > 0;
	}
}

/**
 * The paths between sites, and when the nodes notice a fault on them. The times follow node/network/libp2p: a silent link
 * is closed by its heartbeat, and a lost one is dialed again with a growing pause.
 */
import { DEFAULT_LIMITS } from "#node/network/libp2p/options.ts";
import { type LinkCondition, namePair } from "#testnet/simulate/routes.ts";
import type { System } from "../system/process.ts";

/** A firewall either rejects packets, which the sender learns at once, or drops them. */
export type Cut = "refuse" | "drop";

/** A ping follows this much silence, and the link closes when the ping has had as long. */
const SILENT_MS = { least: DEFAULT_LIMITS.silenceMs, most: 2 * DEFAULT_LIMITS.silenceMs };
const FIRST_REDIAL_MS = 150;

interface Named {
	readonly name: string;
}

interface Wire {
	/** By sender. */
	readonly cuts: Map<string, Cut>;
	speed: Omit<LinkCondition, "state">;
	condition: LinkCondition;
	/** The fault that the pending change of state follows from. */
	fault: Cut | undefined;
	downAtMs: number;
	cancelChange(): void;
	stopFlapping(): void;
}

export class Wires {
	readonly #system: System;
	readonly #onChange: () => void;
	readonly #wires = new Map<string, Wire>();
	readonly #sites = new Set<string>();
	/** The sites that are paused or without power. */
	readonly #silent = new Set<string>();

	constructor(system: System, onChange: () => void) {
		this.#system = system;
		this.#onChange = onChange;
	}

	/**
	 * Cuts the path between two sites until it is mended. The link is lost either way, because a connection needs both
	 * directions.
	 * @param options.isOneWay cuts only the packets from `a` to `b`
	 */
	cut(a: Named, b: Named, { how = "drop", isOneWay = false }: { how?: Cut; isOneWay?: boolean } = {}): void {
		const { cuts } = this.#find(a.name, b.name);
		for (const { name } of isOneWay ? [a] : [a, b]) cuts.set(name, how);
		this.#follow(a.name, b.name);
	}

	/** Cuts every path between two groups. */
	partition(these: readonly Named[], those: readonly Named[], how: Cut = "drop"): void {
		for (const a of these) for (const b of those) this.cut(a, b, { how });
	}

	/** Cuts a path now, and then opens and cuts it in turn until it is mended. */
	flap(a: Named, b: Named, times: { downMs: number; upMs: number; how?: Cut }): void {
		const wire = this.#find(a.name, b.name);
		const { scheduler } = this.#system;
		wire.stopFlapping();
		this.cut(a, b, times);
		wire.stopFlapping = scheduler.after(times.downMs, () => {
			wire.cuts.clear();
			this.#follow(a.name, b.name);
			wire.stopFlapping = scheduler.after(times.upMs, () => this.flap(a, b, times));
		});
	}

	slow(a: Named, b: Named, speed: Omit<LinkCondition, "state">): void {
		const wire = this.#find(a.name, b.name);
		wire.speed = speed;
		this.#set(wire, wire.condition.state);
	}

	/** Ends the cuts, flapping and slowness of a path. The nodes link again at their next dial. */
	mend(a: Named, b: Named): void {
		const wire = this.#find(a.name, b.name);
		wire.stopFlapping();
		wire.cuts.clear();
		this.slow(a, b, {});
		this.#follow(a.name, b.name);
	}

	mendAll(): void {
		for (const a of this.#sites) for (const b of this.#sites) if (a < b) this.mend({ name: a }, { name: b });
	}

	/** Returns what keeps packets from passing between two sites now, whether or not the nodes have noticed. */
	findFault(a: Named, b: Named): Cut | undefined {
		const cuts = [...this.#find(a.name, b.name).cuts.values()];
		if (cuts.includes("refuse")) return "refuse";
		return cuts.length > 0 || this.#silent.has(a.name) || this.#silent.has(b.name) ? "drop" : undefined;
	}

	/** Returns the direct link as the nodes experience it. */
	findLink(a: Named, b: Named): LinkCondition {
		return this.#find(a.name, b.name).condition;
	}

	/** Dials without waiting for the pause to end. */
	dialNow(a: Named, b: Named): void {
		const wire = this.#find(a.name, b.name);
		if (wire.fault !== undefined || wire.condition.state === "open") return;
		wire.cancelChange();
		this.#set(wire, "open");
	}

	/** Makes a site drop all packets, or answer again. It then finds its lost links closed, and dials at once. */
	setSilent(site: Named, isSilent: boolean): void {
		this.#sites.add(site.name);
		if (isSilent) this.#silent.add(site.name);
		else this.#silent.delete(site.name);
		for (const other of this.#sites) if (other !== site.name) this.#follow(site.name, other);
		if (!isSilent) this.dialAll(site);
	}

	/** A node that starts dials all others. */
	dialAll(site: Named): void {
		for (const name of this.#sites) if (name !== site.name) this.dialNow(site, { name });
	}

	#follow(a: string, b: string): void {
		const { scheduler, random } = this.#system;
		const wire = this.#find(a, b);
		const fault = this.findFault({ name: a }, { name: b });
		if (fault === wire.fault) return;
		wire.fault = fault;
		wire.cancelChange();
		const changeLater = (delayMs: number, state: LinkCondition["state"]) => {
			wire.cancelChange = scheduler.after(delayMs, () => this.#set(wire, state));
		};

		if (wire.condition.state === "down") {
			const pauseMs = Math.min(DEFAULT_LIMITS.redialCapMs, FIRST_REDIAL_MS + scheduler.nowMs - wire.downAtMs);
			if (fault === undefined) changeLater(pauseMs * random.uniform(), "open");
		} else if (fault === "drop") {
			this.#set(wire, "stalled");
			changeLater(SILENT_MS.least + (SILENT_MS.most - SILENT_MS.least) * random.uniform(), "down");
		} else {
			this.#set(wire, fault === undefined ? "open" : "down");
		}
	}

	#set(wire: Wire, state: LinkCondition["state"]): void {
		if (state === "down" && wire.condition.state !== "down") wire.downAtMs = this.#system.scheduler.nowMs;
		wire.condition = { ...wire.speed, state };
		this.#onChange();
	}

	#find(a: string, b: string): Wire {
		const name = namePair(a, b);
		let wire = this.#wires.get(name);
		if (wire === undefined) {
			wire = {
				cuts: new Map(),
				speed: {},
				condition: { state: "open" },
				fault: undefined,
				downAtMs: 0,
				cancelChange() {},
				stopFlapping() {},
			};
			this.#wires.set(name, wire);
			this.#sites.add(a).add(b);
		}
		return wire;
	}
}

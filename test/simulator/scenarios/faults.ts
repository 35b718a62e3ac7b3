/** Injects and repairs faults, and restarts nodes as a service manager and an operator would. */
import { statSync } from "node:fs";
import { join, relative, sep } from "node:path";
import type { Simulation, Site } from "../runtime/index.ts";
import type { FaultRecord, History } from "./history.ts";
import type { Fault } from "./scenario.ts";

const RESTART_MS = 5000;
const FILL_MS = 1000;
const MAXIMUM_RESTARTS = 5;
/** The faults that keep a node from running. */
const DOWNING: readonly Fault["kind"][] = ["kill", "stop", "pause", "powerCut", "loseDisk"];

interface Holding {
	/** What the fault occupies. A second fault of the same part is skipped, so that each can be undone alone. */
	readonly parts: readonly string[];
	undo(): unknown;
}

export class Faults {
	readonly #simulation: Simulation;
	readonly #history: History;
	readonly #count: (name: string) => void;
	readonly #holding = new Map<FaultRecord, Holding>();
	readonly #starts = new Map<Site, Promise<void>>();

	constructor(simulation: Simulation, history: History, count: (name: string) => void) {
		this.#simulation = simulation;
		this.#history = history;
		this.#count = count;
	}

	/** Restarts the site's node when it fails, a few times at most. */
	supervise(site: Site): void {
		let restarts = 0;
		site.onExit = (exit) => {
			if (typeof exit !== "number" || exit === 0) return;
			this.#count(`exit/${exit}`);
			if (restarts++ < MAXIMUM_RESTARTS) this.#simulation.after(RESTART_MS, () => this.start(site));
		};
	}

	/** Starts the site's node, unless a fault keeps it down. A failure shows in its `exits`. */
	async start(site: Site): Promise<void> {
		if (site.isRunning || this.list(site, [...DOWNING, "ioError"]).length > 0) return;
		const starting = site.start().catch((error) => this.#count(`error/${error.code ?? "start_interrupted"}`));
		this.#starts.set(site, starting);
		await starting;
	}

	/** Resolves once no node is starting, except a paused one. */
	async awaitStarts(): Promise<void> {
		for (const [site, starting] of this.#starts) if (!site.isPaused) await starting;
	}

	/** Returns the faults of these kinds that hold at a site. */
	list(site: Site, kinds: readonly Fault["kind"][] = DOWNING): FaultRecord[] {
		const { sites } = this.#simulation;
		return [...this.#holding.keys()].filter(
			({ step }) => sites[step.site] === site && kinds.includes(step.kind),
		);
	}

	/** Returns undefined if the fault cannot occur now. */
	inject(step: Fault): FaultRecord | undefined {
		const site = this.#simulation.sites[step.site];
		if (site === undefined) return undefined;
		const links = this.#listLinks(step, site);
		const parts = links.map((pair) =>
			pair
				.map(({ name }) => name)
				.sort()
				.join(),
		);
		if (links.length === 0 && step.kind !== "flipBit")
			parts.push(`${site.name} ${DOWNING.includes(step.kind) ? "node" : step.kind}`);
		if ([...this.#holding.values()].some((held) => held.parts.some((part) => parts.includes(part))))
			return undefined;
		if (DOWNING.includes(step.kind) && step.kind !== "loseDisk" && !site.isRunning) return undefined;

		const record: FaultRecord = { step, atMs: this.#simulation.nowMs };
		const undo = this.#apply(record, site, links);
		if (undo === undefined) return undefined;
		this.#holding.set(record, { parts, undo });
		this.#history.faults.push(record);
		return record;
	}

	async repair(record: FaultRecord): Promise<void> {
		const held = this.#holding.get(record);
		if (held === undefined) return;
		await held.undo();
		this.#holding.delete(record);
		record.endedAtMs = this.#simulation.nowMs;
		const { kind, site } = record.step;
		if ([...DOWNING, "ioError", "fullDisk"].includes(kind)) await this.start(this.#simulation.sites[site]!);
	}

	#fillDisk({ disk }: Site, freeBytes: number, keepsFilling: boolean): () => void {
		const enlarge = assign(disk, "capacityBytes", disk.usedBytes + freeBytes);
		let cancel = () => {};
		const fill = () => {
			disk.capacityBytes = Math.min(disk.capacityBytes, disk.usedBytes + freeBytes);
			cancel = this.#simulation.after(FILL_MS, fill);
		};
		if (keepsFilling) fill();
		return () => {
			cancel();
			enlarge();
		};
	}

	#listLinks(step: Fault, site: Site): [Site, Site][] {
		const { sites } = this.#simulation;
		if ("other" in step) return [[site, sites[step.other]!]];
		if (step.kind !== "partition") return [];
		const inside = sites.filter((_, index) => index === step.site || step.others.includes(index));
		const outside = sites.filter((other) => !inside.includes(other));
		return inside.flatMap((a) => outside.map((b): [Site, Site] => [a, b]));
	}

	/** Returns the function that undoes the fault. */
	#apply(record: FaultRecord, site: Site, links: readonly [Site, Site][]): (() => unknown) | undefined {
		const { step } = record;
		const { network } = this.#simulation;
		switch (step.kind) {
			case "kill":
				site.kill();
				return () => {};
			case "powerCut":
				site.crash(step.unsynced);
				return () => {};
			case "loseDisk":
				site.loseDisk();
				return () => {};
			case "stop": {
				const stopped = site.stop();
				return () => stopped;
			}
			case "pause":
				site.pause();
				return () => site.resume();
			case "slowSite":
				return assign(site, "contributionMs", step.contributionMs);
			case "clock":
				return assign(site, "clockOffsetMs", step.offsetMs);
			case "fullDisk":
				site.disk.foreignBytes = step.isLarge ? 2 ** 36 : 0;
				return this.#fillDisk(site, step.freeBytes, step.keepsFilling === true);
			case "ioError":
				return assign(site.disk, "failingWrites", Number.POSITIVE_INFINITY);
			case "flipBit": {
				const path = chooseStoredFile(site, step.position);
				if (path === undefined) return undefined;
				site.disk.flipBit(path);
				record.file = relative(site.dataDirectory, path);
				return () => {};
			}
			default:
				for (const [a, b] of links) {
					if (step.kind === "flap")
						network.flap(a, b, { downMs: step.downMs, upMs: step.upMs, how: "refuse" });
					else if (step.kind === "slowLink") network.slow(a, b, { latencyMs: step.latencyMs });
					else network.cut(a, b, step);
				}
				return () => {
					for (const [a, b] of links) network.mend(a, b);
				};
		}
	}
}

/** Returns a function that brings the former value back. */
function assign<Target, Key extends keyof Target>(target: Target, key: Key, value: Target[Key]): () => void {
	const former = target[key];
	target[key] = value;
	return () => {
		target[key] = former;
	};
}

/** Each entry of the store is equally likely, so that the many blobs do not hide the journal. */
function chooseStoredFile(site: Site, position: number): string | undefined {
	const store = join(site.dataDirectory, "store") + sep;
	const files = site.disk
		.listFiles()
		.filter((path) => path.startsWith(store) && !path.endsWith(".reserve") && statSync(path).size > 0);
	const groups = [...Map.groupBy(files, (path) => path.slice(store.length).split(sep)[0]).values()];
	const scaled = position * groups.length;
	const group = groups[Math.floor(scaled)];
	return group?.[Math.floor((scaled % 1) * group.length)];
}

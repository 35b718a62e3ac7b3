/** The truth about machines and links, which the scenario decides and the nodes can only infer. */
import type { RpcClient } from "#node/rpc/client.ts";
import type { Site } from "../../runtime/index.ts";
import type { ActionRecord, FaultRecord, Run } from "../../scenarios/history.ts";
import type { Action, Fault } from "../../scenarios/scenario.ts";

type Method = Parameters<RpcClient["call"]>[0];
type Params<Name extends Method> = Parameters<typeof Site.prototype.call<Name>>[1];

export function isUp(site: Site): boolean {
	return site.isRunning && !site.isPaused;
}

/** Resolves with a node's answer, or with undefined if it is down or refuses. */
export async function ask<Name extends Method>(site: Site, method: Name, params: Params<Name>) {
	return isUp(site) ? site.call(method, params).catch(() => undefined) : undefined;
}

export function listNames(sites: readonly (Site | undefined)[]): string {
	return sites.map((site) => site?.name ?? "an unknown peer").join(", ") || "nobody";
}

export class World {
	readonly #run: Run;

	constructor(run: Run) {
		this.#run = run;
	}

	get sites(): Site[] {
		return this.#run.simulation.sites.filter(({ peer }) => peer !== "");
	}

	/** Returns the faults of these kinds that were injected at a site, whether or not they still hold. */
	listFaults(site: Site, ...kinds: Fault["kind"][]): FaultRecord[] {
		const index = this.#run.findIndex(site);
		return this.#run.history.faults.filter(({ step }) => step.site === index && kinds.includes(step.kind));
	}

	listHolding(site: Site, ...kinds: Fault["kind"][]): FaultRecord[] {
		return this.listFaults(site, ...kinds).filter(({ endedAtMs }) => endedAtMs === undefined);
	}

	/** Returns the actions of these kinds that may have taken effect, at one site or at any. */
	listActions(site: Site | undefined, ...kinds: Action["kind"][]): ActionRecord[] {
		return this.#run.history.actions.filter(
			({ step, outcome }) =>
				outcome !== "skipped" &&
				kinds.includes(step.kind) &&
				(site === undefined || ("site" in step && step.site === this.#run.findIndex(site))),
		);
	}

	/** Whether a site's disk may be refusing writes or returning wrong bytes. */
	hasBadDisk(site: Site): boolean {
		return this.listHolding(site, "fullDisk", "ioError", "flipBit").length > 0;
	}

	/** Whether `disk free` may have run at a site, as a step or as a remedy. */
	mayHaveFreed(site: Site): boolean {
		return this.listActions(site, "freeDisk").length + this.listFaults(site, "fullDisk").length > 0;
	}

	/** Whether somebody has tried to take a site's seat in the federation away. */
	mayHaveLeft(site: Site): boolean {
		const index = this.#run.findIndex(site);
		return this.listActions(undefined, "leave", "remove").some(({ step }) =>
			step.kind === "remove" ? step.other === index : "site" in step && step.site === index,
		);
	}

	/** Returns the faults of the path between two sites that still hold. */
	listLinkFaults(a: Site, b: Site): FaultRecord[] {
		const ends = [this.#run.findIndex(a), this.#run.findIndex(b)];
		return this.#run.history.faults.filter(({ step, endedAtMs }) => {
			if (endedAtMs !== undefined) return false;
			if (step.kind === "cut" || step.kind === "flap")
				return ends.includes(step.site) && ends.includes(step.other);
			if (step.kind !== "partition") return false;
			return ends.filter((end) => end === step.site || step.others.includes(end)).length === 1;
		});
	}

	isFlapping(a: Site, b: Site): boolean {
		return this.listLinkFaults(a, b).some(({ step }) => step.kind === "flap");
	}

	/** Whether packets pass directly between two sites, and will go on doing so. */
	isLinked(a: Site, b: Site): boolean {
		const isWhole = this.#run.simulation.network.findFault(a, b) === undefined && !this.isFlapping(a, b);
		return isUp(a) && isUp(b) && isWhole;
	}

	/** Whether two sites can talk directly, or through one of the members. */
	canReach(a: Site, b: Site, members: readonly Site[]): boolean {
		if (a === b) return isUp(a);
		const isCarrier = (via: Site) => via !== a && via !== b && this.isLinked(a, via) && this.isLinked(via, b);
		return this.isLinked(a, b) || members.some(isCarrier);
	}

	/** Whether some `size` of the candidates, including `site`, can all reach each other. */
	hasGroup(site: Site, size: number, candidates: readonly Site[], members: readonly Site[]): boolean {
		const canGrow = (group: readonly Site[], rest: readonly Site[]): boolean =>
			group.length >= size ||
			rest.some(
				(next, index) =>
					group.every((one) => this.canReach(one, next, members)) &&
					canGrow([...group, next], rest.slice(index + 1)),
			);
		const others = candidates.filter((one) => one !== site);
		return candidates.includes(site) && canGrow([site], others);
	}

	/** Whether a restore or a lost disk has erased, by design, what a site had at some time. */
	isErased(site: Site, atMs: number): boolean {
		const index = this.#run.findIndex(site);
		const restores = this.#run.history.backups.flatMap((backup) =>
			backup.site === index ? backup.restores.map((restore) => ({ ...restore, backup })) : [],
		);
		const losses = [
			...this.listFaults(site, "loseDisk"),
			...restores.filter(({ isRestored }) => !isRestored),
		];
		return (
			restores.some((restore) => restore.atMs >= atMs && restore.backup.atMs <= atMs) ||
			losses.some(
				(loss) => loss.atMs >= atMs && !restores.some((one) => one.isRestored && one.atMs >= loss.atMs),
			)
		);
	}

	/** Returns the file that a dataset's name stood for at a site, or undefined if the history does not settle that. */
	findFile(site: Site, name: string, atMs: number): string | undefined {
		const index = this.#run.findIndex(site);
		const named = this.#run.history.datasets.filter((one) => one.name === name);
		if (named.length === 0) return "patients.csv";

		const own = named.filter((one) => one.site === index && one.atMs <= atMs);
		const files = new Set(own.map(({ file }) => file));
		return (
			own.findLast(({ isAcknowledged }) => isAcknowledged)?.file ??
			(files.size === 1 ? own[0]?.file : undefined)
		);
	}
}

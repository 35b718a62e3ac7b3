/** Remembers the results, charges and charters that nodes have shown, so that a later loss or difference is noticed. */
import type { Site } from "../../runtime/index.ts";
import type { Witness } from "./witness.ts";
import { ask } from "./world.ts";

/** A node is looked at this long after a job has advanced. */
const DELAY_MS = 1500;

/** A fact that a node has shown. Its value must be the same wherever and whenever it is shown. */
export interface Sighting {
	readonly site: Site;
	readonly kind: "result" | "model" | "sum" | "charge" | "charter";
	readonly subject: string;
	readonly value: string;
	readonly job?: string;
	readonly atMs: number;
}

/** A warning says why a member is missing as far as each node knows, so only its code must agree. */
function omitWording(key: string, value: unknown): unknown {
	return key === "warnings" && Array.isArray(value) ? value.map((warning) => warning.code ?? warning) : value;
}

export class Sightings {
	/** The first of each, by site, kind, subject and value. */
	readonly all = new Map<string, Sighting>();
	readonly #witness: Witness;
	readonly #shown = new Set<string>();

	constructor(witness: Witness) {
		this.#witness = witness;
		let isDue = false;
		witness.traffic.onAdvance = () => {
			if (isDue) return;
			isDue = true;
			witness.run.simulation.after(DELAY_MS, async () => {
				isDue = false;
				await Promise.all(witness.world.sites.map((site) => this.look(site, false)));
			});
		};
	}

	/** @param isWhole whether to read everything, instead of only the jobs that have completed since the last look */
	async look(site: Site, isWhole: boolean): Promise<Sighting[]> {
		const found: Omit<Sighting, "site" | "atMs">[] = [];
		const { jobs = [] } = (await ask(site, "job.list", {})) ?? {};
		const completed = jobs.filter(
			({ id, state }) => state === "completed" && (isWhole || !this.#shown.has(site.name + id)),
		);
		if (completed.length === 0 && !isWhole) return [];

		for (const { id: job } of completed) {
			this.#shown.add(site.name + job);
			const detail = await ask(site, "job.show", { job });
			if (detail === undefined) continue;
			found.push({ kind: "result", job, subject: job, value: "completed" });
			if (detail.answer)
				found.push({
					kind: "result",
					job,
					subject: `${job} answer`,
					value: JSON.stringify(detail.answer, omitWording),
				});
			for (const { round, survivors } of detail.history)
				found.push({
					kind: "sum",
					job,
					subject: `${job} round ${round + 1}`,
					value: survivors.toSorted().join(),
				});
		}
		for (const { job, round, hash, evaluatedRounds } of (await ask(site, "model.list", {}))?.models ?? []) {
			if (!completed.some(({ id }) => id === job)) continue;
			const subject = `${job} round ${round}`;
			found.push({ kind: "model", job, subject, value: hash });
			if (evaluatedRounds === round)
				found.push({ kind: "model", job, subject: `${subject} with its evaluation`, value: hash });
		}
		for (const { charges } of (await ask(site, "budget.show", {}))?.budgets ?? [])
			for (const { job, round, partition, state } of charges)
				if (state !== "refunded" && (isWhole || state === "released"))
					found.push({ kind: "charge", subject: `${job} round ${round} ${partition}`, value: "paid" });
		const charter = await ask(site, "federation.show", {});
		if (charter?.standing === "member")
			found.push({
				kind: "charter",
				subject: `version ${charter.charterVersion}`,
				value: charter.charterHash,
			});

		const sightings = found.map((fact) => ({ ...fact, site, atMs: this.#witness.run.simulation.nowMs }));
		for (const one of sightings) {
			const key = [site.name, one.kind, one.subject, one.value].join();
			if (!this.all.has(key)) this.all.set(key, one);
		}
		return sightings;
	}
}

/** Privacy: the true cost of what left each node is within its ledger's figure and its limit, for each source file. */
import { basename } from "node:path";
import type { Budget } from "#node/api/data/budget.ts";
import type { Site } from "../runtime/index.ts";
import type { Check, Violation } from "../scenarios/history.ts";
import { computeEpsilon } from "./accountant.ts";
import { findWitness, nameJob, type Witness } from "./observe/witness.ts";
import { ask } from "./observe/world.ts";
import { DEFAULT_LIMIT_EPSILON } from "./outlook.ts";
import { listReleases, type Release } from "./releases.ts";

const DEFAULT_LIMIT_DELTA = 1e-5;

export const privacy: Check = {
	name: "privacy",
	attach(run) {
		const witness = findWitness(run);
		return async () => {
			const violations: Violation[] = [];
			// A ledger that is read later can only hold more.
			for (const [site, ofSite] of Map.groupBy(listReleases(witness), ({ site }) => site))
				for (const [file, releases] of Map.groupBy(ofSite, ({ file }) => file)) {
					violations.push(...findExcess(witness, releases));
					for (const budget of await listOpenBudgets(site, file))
						violations.push(...compareWithLedger(witness, releases, budget));
				}
			return violations;
		};
	},
};

function computeCost(releases: readonly Release[], delta: number): number {
	return computeEpsilon(Math.sqrt(releases.reduce((sum, { squaredMu }) => sum + squaredMu, 0)), delta);
}

/** Returns the unfrozen budgets through which a job could spend more of a file. */
async function listOpenBudgets(site: Site, file: string): Promise<Budget[]> {
	const budgets = new Map<string, Budget>();
	for (const { name, path } of (await ask(site, "data.list", {}))?.datasets ?? []) {
		if (basename(path ?? "") !== file) continue;
		const [budget] = (await ask(site, "budget.show", { dataset: name }))?.budgets ?? [];
		if (budget && budget.frozen === undefined && budget.frozenBy === undefined)
			budgets.set(budget.account, budget);
	}
	return [...budgets.values()];
}

function compareWithLedger({ world }: Witness, releases: readonly Release[], budget: Budget): Violation[] {
	const { site, file } = releases[0]!;
	const violations: Violation[] = [];
	const [cost, stated = Infinity] = [computeCost(releases, budget.delta), budget.epsilonSpent];
	if (cost > stated) {
		const message = `${file} at ${site.name} has cost epsilon ${cost.toFixed(3)}, but the budget ${budget.account} says ${stated.toFixed(3)}.`;
		violations.push({ code: "privacy.ledger_too_low", message });
	}
	if (budget.olderCharges !== undefined) return violations;

	// The ledger's figure is not tight, so it could hide a missing round. A restore charges whole jobs instead.
	const kept = releases.filter(({ atMs }) => !world.isErased(site, atMs));
	for (const sent of Map.groupBy(kept, ({ job, round }) => `${job} ${round}`).values()) {
		const { job, round } = sent[0]!;
		const charges = budget.charges.filter(
			(one) => one.job === job && one.round === round && one.state !== "refunded",
		);
		const paid = Math.max(
			0,
			...[...Map.groupBy(charges, ({ partition }) => partition).values()].map(({ length }) => length),
		);
		if (paid >= sent.length) continue;
		const message = `${site.name} released ${sent.length} contributions to round ${round + 1} of ${nameJob(job)}, but the budget ${budget.account} has ${paid} charges for it.`;
		violations.push({ code: "privacy.unpaid_release", message });
	}
	return violations;
}

function findExcess(witness: Witness, releases: readonly Release[]): Violation[] {
	for (const [index, release] of releases.entries()) {
		const [cost, limit] = [
			computeCost(releases.slice(0, index + 1), DEFAULT_LIMIT_DELTA),
			findLimit(witness, release),
		];
		if (cost <= limit) continue;
		const { site, file, job } = release;
		const message = `With ${nameJob(job)}, ${file} at ${site.name} has cost epsilon ${cost.toFixed(3)}, above its limit of ${limit}.`;
		return [{ code: "privacy.limit_exceeded", message }];
	}
	return [];
}

/** Returns the highest limit that can have been in force, given what was acknowledged and what a restore took back. */
function findLimit({ run, world }: Witness, { site, file, atMs }: Release): number {
	const index = run.findIndex(site);
	const limits = run.history.limits.filter(
		(one) => one.site === index && one.file === file && one.atMs <= atMs,
	);
	const certain = limits.findLast((one) => !world.isErased(site, one.atMs));
	const doubtful = world.listActions(site, "limit").flatMap(({ step, atMs: triedAtMs }) => {
		const isLater = triedAtMs > (certain?.atMs ?? -1) && triedAtMs <= atMs;
		return step.kind === "limit" && isLater ? step.epsilon : [];
	});
	return Math.max(certain?.epsilon ?? DEFAULT_LIMIT_EPSILON, ...doubtful);
}

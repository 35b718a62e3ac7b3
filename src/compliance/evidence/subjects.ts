/**
 * Resolves a scope to its jobs and datasets. The node, its configuration and its attestations are in every
 * scope.
 */
import type { Scope } from "../assessment.ts";
import type { Activity } from "./activity.ts";
import type { Evidence } from "./evidence.ts";

export interface Subjects {
	/** The activities that used records in the period. */
	readonly activities: readonly Activity[];
	/**
	 * The datasets that they used. Unless the scope is a job or federation, also those that were only
	 * registered.
	 */
	readonly datasets: readonly string[];
	/** Whether an item that names this job and dataset is in scope. */
	includes(job: string | undefined, dataset: string | undefined): boolean;
}

export function subjectsOf(log: Evidence, { job, account, federation }: Scope): Subjects {
	const accounts = account === undefined ? undefined : withAllBelow(log, account);
	const includes: Subjects["includes"] = (id, dataset) => {
		const activity = log.activities.get(id ?? "");
		return (
			(job === undefined || id?.startsWith(job) === true) &&
			(accounts === undefined || accounts.has(dataset ?? activity?.dataset ?? "")) &&
			(federation === undefined || activity?.proposed?.facts.federationId === federation)
		);
	};
	const activities = [...log.activities.values()].filter(
		({ id, dataset, worked }) => worked !== undefined && includes(id, dataset),
	);
	const held = log.all("data.added").filter(({ index, dataset }) => {
		const removed = log.all("data.removed", dataset).find((later) => later.index > index);
		return includes(undefined, dataset) && (removed === undefined || !log.isBeforePeriod(removed));
	});
	const datasets = new Set([...activities, ...held].flatMap(({ dataset }) => dataset ?? []));
	return { activities, datasets: [...datasets].sort(), includes };
}

/**
 * Returns an account, its descendants at the end of the period, and the datasets that spend from any of them.
 */
function withAllBelow(log: Evidence, account: string): ReadonlySet<string> {
	const parents = new Map<string, string>();
	for (const { dataset, facts } of log.all("budget.changed")) {
		const { account: child = dataset, parent } = facts.details;
		if (typeof child === "string" && typeof parent === "string") parents.set(child, parent);
	}
	for (const { dataset, facts } of log.all("data.added"))
		if (dataset !== undefined && dataset !== facts.account) parents.set(dataset, facts.account);
	const children = Map.groupBy(parents.keys(), (child) => parents.get(child));
	const found = new Set([account]);
	for (const parent of found) for (const child of children.get(parent) ?? []) found.add(child);
	return found;
}

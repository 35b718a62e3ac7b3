/** Summarizes charges for budget reports, by dataset, job, mechanism and partition. */
import type { PrivacyEvent } from "../accounting/events.ts";
import type { ChargeView } from "./charges.ts";
import type { Partition, PrivacyUnit } from "./records.ts";
import { DatasetSpending, PriceList } from "./spending.ts";
import type { TightQuery } from "./statement.ts";

export interface ReportFilter {
	/** A name such as `gaussian`: see {@link mechanismOf}. */
	readonly mechanism?: string | undefined;
	/** The time range as ISO times, including `since` and excluding `until`. */
	readonly since?: string | undefined;
	readonly until?: string | undefined;
}

export interface ReportRow {
	readonly dataset: string;
	readonly jobId: string;
	readonly mechanism: string;
	readonly partition: Partition;
	readonly unit: PrivacyUnit;
	readonly charges: number;
	readonly released: number;
	readonly held: number;
	readonly refunded: number;
	readonly firstAt: string;
	readonly lastAt: string;
	/** The delta at which the dataset's epsilon is stated. */
	readonly delta: number;
	/** The tight accountant query for this row's unrefunded charges. */
	readonly tightQuery: TightQuery | undefined;
}

/**
 * Returns an event's name in reports: its innermost mechanism, prefixed with `sampled` if it was subsampled.
 */
export function mechanismOf(event: PrivacyEvent): string {
	switch (event.kind) {
		case "poissonSampled":
			return `sampled ${mechanismOf(event.event)}`;
		case "binomialGaussian":
			return "sampled gaussian";
		case "selfComposed":
			return mechanismOf(event.event);
		case "composed":
			return [...new Set(event.events.map(mechanismOf))].join(" + ") || "nothing";
		case "repeatAndSelect":
			return `best of ${mechanismOf(event.event)}`;
		default:
			return event.kind;
	}
}

/** Whether a charge matches a report filter. */
export function passes(charge: ChargeView, { mechanism, since, until }: ReportFilter): boolean {
	const at = Date.parse(charge.at);
	return (
		(mechanism === undefined ||
			mechanismOf(charge.event).split(" ").includes(mechanism) ||
			mechanismOf(charge.event) === mechanism) &&
		(since === undefined || at >= Date.parse(since)) &&
		(until === undefined || at < Date.parse(until))
	);
}

/**
 * Groups charges by dataset, job, mechanism and partition, in order of first charge.
 * @param deltaOf returns the delta at which a dataset's epsilon is stated
 */
export function reportRows(
	charges: readonly ChargeView[],
	filter: ReportFilter,
	deltaOf: (dataset: string) => number,
): ReportRow[] {
	const groups = new Map<string, ChargeView[]>();
	for (const charge of charges) {
		if (!passes(charge, filter)) continue;
		const key = [charge.dataset, charge.jobId, mechanismOf(charge.event), charge.partition].join("\u0000");
		groups.getOrInsert(key, []).push(charge);
	}
	const prices = new PriceList();
	return [...groups.values()].map((group) => rowOf(group, deltaOf, prices));
}

function rowOf(
	group: readonly ChargeView[],
	deltaOf: (dataset: string) => number,
	prices: PriceList,
): ReportRow {
	const first = group[0] as ChargeView;
	const { dataset, jobId, partition } = first;
	const spending = new DatasetSpending();
	const inState = (state: ChargeView["state"]) => group.filter((charge) => charge.state === state).length;
	for (const { state, event, extraDelta } of group)
		if (state !== "refunded") spending.add(partition, prices.price(event, extraDelta));
	const part = partition === "train" ? 0 : 1;
	const event = spending.events[part] as PrivacyEvent;
	const delta = deltaOf(dataset) - (spending.parts[part]?.slackDelta ?? 0);
	const times = group.map(({ at }) => at).sort();
	return {
		dataset,
		jobId,
		mechanism: mechanismOf(first.event),
		partition,
		unit: first.unit ?? "record",
		charges: group.length,
		released: inState("released"),
		held: inState("held"),
		refunded: inState("refunded"),
		firstAt: times[0] ?? first.at,
		lastAt: times.at(-1) ?? first.at,
		delta: deltaOf(dataset),
		tightQuery: delta > 0 && group.length > inState("refunded") ? { event, delta } : undefined,
	};
}

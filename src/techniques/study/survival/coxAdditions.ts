/** The checks and the guards of the keys `times`, `competing` and `splitAt` of a Cox model. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Design, Frame } from "../formula/types.ts";
import { countUnitsWhere, isSmall } from "../regression/smallCounts.ts";
import type { CompetingEvents } from "./competingEvents.ts";
import { coxFindings } from "./findings.ts";
import { countByPeriod, namePeriods, type Split } from "./splitFollowUp.ts";
import type { CoxSpec } from "./survivalKeys.ts";
import { isBeyond } from "./timeGrid.ts";

export const EXACT_KEYS = ["times", "competing", "splitAt", "splitTerms", "revealTimes", "ties"] as const;

/** The parts of a `CoxModel` that the guards read. It has at most one of `split` and `competing`. */
interface Additions {
	readonly spec: CoxSpec;
	readonly setting: { readonly smallestCell: number };
	readonly split: Split | undefined;
	readonly competing: CompetingEvents | undefined;
}

/** @throws AlthingError `job.invalid` */
export function checkAdditions(spec: CoxSpec & { readonly impute?: unknown }, design: Design): void {
	const uses = {
		"`weights`": spec.weights !== undefined,
		"`ridge`": Boolean(spec.ridge),
		"`impute`": Boolean(spec.impute),
		"`step`": spec.step !== undefined,
		"`times`": spec.times !== undefined,
		"`splitAt`": spec.splitAt !== undefined,
		"`proportionalHazardsTest`": Boolean(spec.proportionalHazardsTest),
		"`errors: model`": spec.errors === "model",
		"`ties: breslow`": spec.ties === "breslow",
		"cluster()": design.errorClusters !== undefined,
		"Surv(start, stop, event)": design.start !== undefined,
	};
	const refuseBeside = (key: (typeof EXACT_KEYS)[number], others: readonly (keyof typeof uses)[]) => {
		const other = others.find((one) => uses[one]);
		if (spec[key] !== undefined && other !== undefined)
			throw refuseJob(`\`${key}\` cannot be combined with ${other}. Remove one of the two.`);
	};
	const always = ["`impute`", "`step`"] as const;
	refuseBeside("times", [...always, "`weights`", "`ridge`", "`ties: breslow`", "cluster()"]);
	refuseBeside("splitAt", [...always, "`times`", "`proportionalHazardsTest`"]);
	refuseBeside("competing", [...always, "`times`", "`splitAt`", "`proportionalHazardsTest`"]);
	refuseBeside("competing", ["`errors: model`", "Surv(start, stop, event)"]);
	if (spec.competing !== undefined && spec.baseline === "common" && !spec.revealTimes)
		throw refuseJob(
			"A Fine-Gray model with `baseline: common` reveals the time of every event. Set `revealTimes: true` to allow that, or remove `baseline` to stratify the model by organization.",
		);
	if (spec.splitTerms !== undefined && spec.splitAt === undefined)
		throw refuseJob(
			"`splitTerms` needs the times at which the terms change. Add them, as in `splitAt: [365]`.",
		);

	const end = Math.min(design.time!.bounds[1], spec.horizon ?? Number.POSITIVE_INFINITY);
	const refuseLate = (key: string, late: number | undefined) => {
		if (late === undefined) return;
		throw refuseJob(
			`\`${key}\` lists ${late}, but follow-up ends at ${end}. Give it in the unit of the time column, or raise the horizon or the column's upper bound.`,
		);
	};
	refuseLate(
		"times",
		spec.times?.find((time) => isBeyond(time, end)),
	);
	refuseLate(
		"splitAt",
		spec.splitAt?.find((time) => time >= end),
	);
}

/** Returns the length of {@link countAdditions}. */
export function countFurther({ split, competing }: Additions): number {
	return split ? split.times.length + 2 : Number(competing !== undefined);
}

/** Returns one participant's counts for {@link guardAdditions}. */
export function countAdditions(
	{ spec, split, competing }: Additions,
	frame: Frame,
	table: StudyTable,
): number[] {
	const isInTime = (row: number) => !isBeyond(frame.time[row]!, spec.horizon);
	if (split)
		return countByPeriod({ ...frame, y: frame.y.map((event, row) => (isInTime(row) ? event : 0)) }, split);
	if (competing === undefined) return [];

	const isCompeting = competing.values(table);
	return [countUnitsWhere(frame, (row) => isInTime(row) && isCompeting[frame.sourceRows[row]!] === 1)];
}

/**
 * Returns the warnings, and for a split model the number of records, which is less than that of its frames' rows.
 * @throws AlthingError `study.disclosive`
 */
export function guardAdditions(
	{ setting: { smallestCell }, split, competing }: Additions,
	totals: Float64Array,
): { readonly records?: number; readonly warnings: readonly Finding[] } {
	if (split) {
		const index = totals.subarray(1).findIndex((units) => units < smallestCell);
		if (index < 0) return { records: totals[0]!, warnings: [] };
		throw coxFindings.refuse("study.disclosive/few_in_period", {
			period: namePeriods(split)[index]!,
			index,
			smallestCell,
		});
	}
	if (competing === undefined) return { warnings: [] };

	if (isSmall(totals[0]!, smallestCell))
		throw coxFindings.refuse("study.disclosive/few_competing", { smallestCell });
	return { warnings: totals[0] === 0 ? [coxFindings.create("study.no_competing_events")] : [] };
}

/** Events per person-time in groups: a regression's guards, and then one sum. */
import { sumOf } from "#src/statistics/sumOf.ts";
import {
	countGroups,
	countUnitsByGroup,
	describeCohort,
	type EventGroup,
	findGroup,
	type GroupedEvents,
	hasSmallGroup,
} from "../cells/counts.ts";
import { cellFindings } from "../cells/findings.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { Estimate } from "../contract/answer.ts";
import { pastGuards } from "../contract/composition.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import type { Design, Frame } from "../formula/types.ts";
import { type Guarded, guard, guardLength, MAX_GUARD_SUMS } from "../regression/guards.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import type { Partition } from "../regression/smallCounts.ts";
import { placeOfDigit, roundedAt } from "../rounding.ts";
import { compareRates, type Exposed, estimateRate, NO_ESTIMATE } from "./poisson.ts";

export interface RateGroup extends EventGroup {
	readonly personTime: number;
	readonly rate: Estimate;
	/** The rate divided by the first group's, with the exact test that they are equal. The first group has neither. */
	readonly ratio?: Estimate;
	readonly pValue?: number | null;
}

export interface EventRates extends GroupedEvents<RateGroup> {
	readonly kind: "event_rates";
	/** Rates are events per this much person-time. */
	readonly per: number;
	/** These two are of all groups together. */
	readonly personTime: number;
	readonly rate: Estimate;
}

/** The records, the events, the person-time, and the units with and without an event. */
const VALUES_PER_GROUP = 5;

/** Counts the outcomes that are not counts, and the negative times. */
const FAULTS = {
	length: 2,
	local: ({ y, offset }: Frame) => [
		y.filter((events) => !(Number.isInteger(events) && events >= 0)).length,
		offset.filter((time) => time < 0).length,
	],
};

/** @param design its offset is the person-time */
export function estimateEventRates(
	{ formula, per = 1 }: { readonly formula: string; readonly per?: number | undefined },
	design: Design,
	setting: StudySetting,
): ExactAnalysis<EventRates> {
	const groupCount = countGroups(design);
	return {
		maxSums: MAX_GUARD_SUMS + 1,
		maxLength: Math.max(guardLength(design, FAULTS.length + groupCount), 2 * VALUES_PER_GROUP * groupCount),
		*steps() {
			const partitions = groupCount > 1 ? [partitionFollowed(design)] : [];
			const guarded = yield* guard({ design, setting, partitions, extra: FAULTS });
			const [notCounts, negativeTimes] = guarded.extra;
			if (notCounts) throw cellFindings.refuse("study.outcome/not_counts", { outcome: design.response.name });
			if (negativeTimes)
				throw cellFindings.refuse("study.outcome/negative_person_time", { personTime: design.offset!.name });

			const { records, events, times, units } = yield* pastGuards(sumByGroup(guarded));
			const { names, ...cohort } = describeCohort(guarded, formula, setting);
			// A column of counts can hold only 0 and 1.
			const isBinary = events.every((count, g) => count <= records[g]!);
			const isHidden = hasSmallGroup(units, isBinary, setting);
			const exposed = names.map((_, g): Exposed => ({ events: events[g]!, time: times[g]! / per }));

			const groups = names.map(
				(group, g): RateGroup => ({
					group,
					records: records[g]!,
					events: isHidden ? null : events[g]!,
					personTime: times[g]!,
					rate: isHidden ? NO_ESTIMATE : estimateRate(exposed[g]!),
					...(g > 0 &&
						(isHidden ? { ratio: NO_ESTIMATE, pValue: null } : compareRates(exposed[g]!, exposed[0]!))),
				}),
			);
			const rate = estimateRate({ events: sumOf(events), time: sumOf(times) / per });
			return {
				kind: "event_rates",
				...cohort,
				per,
				events: sumOf(events),
				personTime: sumOf(times),
				rate,
				groups,
			};
		},
	};
}

/** A group's person-time is the total of those units only that have any. */
function partitionFollowed(design: Design): Partition {
	const personTime = design.offset!.name;
	return {
		subject: personTime,
		parts: countGroups(design),
		partOf: (frame, row) => (frame.offset[row] === 0 ? -1 : findGroup(frame, row)),
		refuse: (smallestCell) =>
			cellFindings.refuse("study.disclosive/few_followed", { personTime, smallestCell }),
	};
}

function* sumByGroup(
	guarded: Guarded,
): Steps<ExactSum, { records: number[]; events: number[]; times: number[]; units: Float64Array }> {
	const { records, response, offset, organizations } = guarded;
	const groups = countGroups(guarded.design);
	const local = (table: StudyTable) => {
		const frame = guarded.frameOf(table);
		const sums = new Float64Array(VALUES_PER_GROUP * groups);
		for (let row = 0; row < frame.rows; row++) {
			const group = findGroup(frame, row);
			sums[group]! += 1;
			sums[groups + group]! += frame.y[row]!;
			sums[2 * groups + group]! += frame.offset[row]!;
		}
		sums.set(countUnitsByGroup(frame, groups), 3 * groups);
		return sums;
	};

	// No value is negative, so no group's sum exceeds the total.
	const means = [1, response.mean || 1, offset.mean || 1, 1, 1];
	const span = Float64Array.from(means.flatMap((mean) => Array(groups).fill(2 * mean * records)));
	const sum = { name: "rates", length: span.length, span, local };
	const { total, rounding } = yield* preciseSum(sum, organizations);

	const slice = (part: number) => [...total.subarray(part * groups, (part + 1) * groups)];
	const place = placeOfDigit(rounding * span[2 * groups]!, 1) + 1;
	return {
		records: slice(0).map(Math.round),
		events: slice(1).map((count) => Math.abs(Math.round(count))),
		times: slice(2).map((time) => Math.abs(roundedAt(time, place))),
		units: total.subarray(3 * groups).map(Math.round),
	};
}

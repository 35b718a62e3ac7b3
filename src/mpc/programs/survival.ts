/**
 * Kaplan-Meier curves over the records of all sites, and for two groups the log-rank test.
 *
 * Sites share how many records end in each interval, by event or without. With d events among the n that are still
 * observed, the curve is the product of 1 - d / n up to each time (Kaplan and Meier 1958). Numbers at risk and of events
 * are not opened, but the curves are, to a thousandth: below about a thousand records, their steps reveal these numbers.
 */
import { z } from "zod";
import { normalTail } from "../../privacy/accounting/pld/normal.ts";
import { cellOf, numberOf, type QueryRecords, rowFilter } from "../../queries/records.ts";
import { clamp } from "../../queries/siteVector.ts";
import { categoricalSchema, columnName } from "../../queries/spec.ts";
import { countInputs, sumOfCounts } from "../arithmetic/bounds.ts";
import { isAtLeast, nearest } from "../arithmetic/comparison.ts";
import { overRoots, quotient } from "../arithmetic/division.ts";
import { Numbers } from "../arithmetic/numbers.ts";
import { prefixProducts, prefixSums } from "../arithmetic/prefixes.ts";
import type { Program } from "../program.ts";
import { type Revealed, ROUNDING_TRACE } from "../revealed.ts";
import type { StageCircuit } from "../stageCircuit.ts";
import { noisedCurves } from "./noisedSurvival.ts";
import { groupKeys } from "./recordGroups.ts";

const MOST_INTERVALS = 512;

const schema = z
	.strictObject({
		name: z.literal("survival"),
		time: columnName.describe("column with the time until the event, or until the record was last observed"),
		until: z.number().positive().describe("last time that is looked at; records go on beyond it"),
		step: z.number().positive().default(1).describe("length of an interval: times are told to it"),
		event: z
			.strictObject({ column: columnName, equals: z.union([z.string().min(1).max(200), z.number()]) })
			.describe("what says that the event has happened; all other records were still without it"),
		by: categoricalSchema.optional().describe("a curve for each; two are compared by the log-rank test"),
		...groupKeys,
		maximumRecordsPerSite: groupKeys.maximumRecordsPerSite.default(100_000),
	})
	.refine(({ until, step }) => until / step < MOST_INTERVALS, `at most ${MOST_INTERVALS} intervals`);
export type SurvivalChoice = z.infer<typeof schema>;

const WORKING_BITS = 20;
const CURVE_BITS = 10;
const TEST_BITS = 20;
/** Squares of sums that a root is taken of. */
const SQUARE_BITS = 61;
/** Noise is added to whole numbers: so many stand for one record. */
const UNITS = 1024;

export const survival: Program<SurvivalChoice> = {
	name: "survival",
	summary: "Kaplan-Meier curves, and the log-rank test between two groups",
	schema,
	field: "p127",
	stages: (choice) => [
		(circuit) => {
			const length = groupsOf(choice).length * 2 * intervalsOf(choice);
			if (circuit.isPrivate) {
				const ends = circuit.combine([[circuit.sumOfInputs("ends", length), BigInt(UNITS)]]);
				circuit.output("ends", circuit.noised("ends", ends, UNITS));
			} else openCurves(circuit, choice, sumOfCounts(circuit, "ends", length, choice.maximumRecordsPerSite));
		},
	],
	inputs: (choice, records) => countInputs("ends", siteEnds(choice, records)),
	revealed,
	result(choice, { outputs, deviation }) {
		const groups = groupsOf(choice);
		const intervals = intervalsOf(choice);
		const { ends, curves = [], logRank, enough } = outputs;
		const survivalAt =
			ends === undefined
				? curves.map((value) => (value === 0n ? null : toThousandths(Number(value) / 2 ** CURVE_BITS - 1)))
				: noisedCurves(
						Float64Array.from(ends, (end) => Number(end) / UNITS),
						intervals,
						deviation("ends") / UNITS,
					);
		const result = {
			curve: Array.from({ length: intervals }, (_, interval) => ({
				time: interval * choice.step,
				...Object.fromEntries(groups.map((name, group) => [name, survivalAt[group * intervals + interval]])),
			})),
			...(ends === undefined ? { fewerRecordsThan: choice.minimumRecords } : {}),
		};
		if (logRank === undefined) return result;
		return { ...result, logRank: enough?.[0] === 1n ? testOf(Number(logRank[0]) / 2 ** TEST_BITS) : null };
	},
};

function revealed(choice: SurvivalChoice, isPrivate: boolean): Revealed[] {
	const { time, by, minimumRecords } = choice;
	const groups = by === undefined ? "" : `, for each group of ${by.column}`;
	if (isPrivate)
		return [
			{
				id: "result",
				what: `the numbers of events and of censored records in each interval of ${time}${groups}`,
			},
		];
	const logRank = {
		id: "log_rank",
		what: "the log-rank statistic and its sign, over all intervals",
		minimumRecords,
	};
	return [
		{
			id: "result",
			what: `the Kaplan-Meier curve over ${time}${groups}; its steps can reveal the numbers at risk and the interval of an individual event`,
			minimumRecords,
		},
		...(groupsOf(choice).length === 2 ? [logRank] : []),
		{
			id: "threshold_reached",
			what: `in which intervals at least ${minimumRecords} records are at risk${groups}`,
		},
		ROUNDING_TRACE,
	];
}

const toThousandths = (value: number) => Math.round(1000 * value) / 1000;

/** From z / sqrt(z^2 + 1), which has bounds whatever the data: the statistic on 1 degree of freedom, and its chance. */
function testOf(share: number): { readonly chiSquare: number; readonly pValue: number } {
	const chiSquare = share ** 2 / (1 - share ** 2);
	return { chiSquare, pValue: 2 * normalTail(Math.sqrt(chiSquare)) };
}

/**
 * Rounds: four comparisons, one after another, and some 20.
 * @param ends by group, event or not, and interval; any sum of them is in their range
 */
function openCurves(circuit: StageCircuit, choice: SurvivalChoice, ends: Numbers): void {
	const { minimumRecords } = choice;
	const [groups, intervals] = [groupsOf(choice).length, intervalsOf(choice)];
	const each = Array.from({ length: groups * intervals }, (_, place) => place);
	const ended = (event: 0 | 1) =>
		ends.at(each.map((place) => place + (Math.floor(place / intervals) + event) * intervals));
	const events = ended(0);
	// From the last interval back.
	const backwards = each.map((place) => place - 2 * (place % intervals) + intervals - 1);
	const atRisk = prefixSums(events.plus(ended(1)).at(backwards), intervals)
		.at(backwards)
		.within(0, Number(ends.range.largest));

	const surviving = quotient(events, atRisk, WORKING_BITS, 1).negated().plus(1);
	const curves = prefixProducts(surviving, intervals);
	const shown = isAtLeast(atRisk, [BigInt(minimumRecords)]);
	// One more than the curve: 0 says that it is hidden.
	circuit.output("curves", nearest(curves.plus(1).times(shown), CURVE_BITS).vector);
	if (groups === 2) openLogRank(circuit, events, atRisk, minimumRecords);
}

/**
 * The log-rank test (Mantel 1966): how far the first group's events are from those expected, sum d n1 / n over all
 * intervals, in standard deviations, the root of the sum of d (n1 / n) (1 - n1 / n) (n - d) / (n - 1).
 */
function openLogRank(circuit: StageCircuit, events: Numbers, atRisk: Numbers, minimumRecords: number): void {
	const intervals = events.length / 2;
	const [ownEvents, otherEvents] = [events.slice(0, intervals), events.slice(intervals)];
	const [ownAtRisk, otherAtRisk] = [atRisk.slice(0, intervals), atRisk.slice(intervals)];
	const most = Number(atRisk.range.largest);
	const allEvents = ownEvents.plus(otherEvents).within(0, most);
	const allAtRisk = ownAtRisk.plus(otherAtRisk).within(0, most);
	const others = allAtRisk.minus(isAtLeast(allAtRisk, [1n])).within(0, most);

	const share = quotient(ownAtRisk, allAtRisk, WORKING_BITS, 1);
	// At most 1 where there are events; without events it may be 2, and does not count.
	const correction = quotient(allAtRisk.minus(allEvents), others, WORKING_BITS, 2);
	const spread = share
		.times(share.negated().plus(1), WORKING_BITS, 1)
		.times(correction, WORKING_BITS, 2)
		.times(allEvents)
		.sum()
		.within(-most, most);
	const surplus = ownEvents.minus(share.times(allEvents)).sum().within(-most, most);

	const bits = Math.min(WORKING_BITS, Math.floor(SQUARE_BITS / 2 - Math.log2(2 * most)));
	const rounded = surplus.withFraction(bits);
	// Rounding can leave a variance of 0 below 0, and a root of a negative number overflows its masks.
	const variance = spread.withFraction(2 * bits);
	const squares = rounded
		.times(rounded, 2 * bits)
		.plus(variance.times(isAtLeast(variance, [0n]), 2 * bits))
		.within(0, 2 * most ** 2);
	const enough = isAtLeast(Numbers.join([ownAtRisk.at([0]), otherAtRisk.at([0])]), [BigInt(minimumRecords)]);
	const both = enough.at([0]).times(enough.at([1]));
	circuit.output("enough", both.vector);
	circuit.output("logRank", overRoots(rounded, squares, [[0]], TEST_BITS).times(both).vector);
}

function siteEnds(choice: SurvivalChoice, records: QueryRecords): Float64Array {
	const intervals = intervalsOf(choice);
	const ends = new Float64Array(groupsOf(choice).length * 2 * intervals);
	const meets = rowFilter(records, choice.where, [choice.time, choice.event.column]);
	const time = numberOf(records, choice.time);
	const happened = rowFilter(records, [choice.event]);
	const group = choice.by === undefined ? () => 0 : cellOf(records, choice.by);
	for (let row = 0; row < records.dataset.rows; row++) {
		if (!meets(row) || group(row) < 0) continue;
		// A time that a file gives as 0.7 is a little less here.
		const interval = Math.floor(clamp(time(row), [0, choice.until + choice.step]) / choice.step + 1e-5);
		const isEvent = interval < intervals && happened(row);
		ends[(2 * group(row) + (isEvent ? 0 : 1)) * intervals + Math.min(interval, intervals - 1)]! += 1;
	}
	return ends;
}

function groupsOf({ by }: SurvivalChoice): readonly string[] {
	return by === undefined ? ["survival"] : by.categories.map((category) => `${by.column} = ${category}`);
}

/** Those that begin from 0 to `until`. */
function intervalsOf({ until, step }: SurvivalChoice): number {
	return Math.floor(until / step) + 1;
}

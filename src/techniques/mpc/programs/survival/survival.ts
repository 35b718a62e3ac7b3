/**
 * Kaplan-Meier curves over all organizations' records, with the log-rank test for two groups.
 *
 * Organizations share their numbers of events and censorings in each interval. With d events among n records
 * at risk, the curve is the running product of 1 - d / n (Kaplan and Meier 1958). Only the curves are opened,
 * to a thousandth. Below about a thousand records, their steps reveal d and n.
 */
import { type AnswerWarning, warningsField } from "#src/jobs/results/answerWarnings.ts";
import { normalTail } from "#src/statistics/normal.ts";
import { countInputs } from "../../arithmetic/bounds.ts";
import { indices } from "../../arithmetic/matrices.ts";
import type { Opened, Program } from "../../program.ts";
import { type Revealed, ROUNDING_TRACE } from "../../revealed.ts";
import type { Spread } from "../common/noiseSpread.ts";
import { capOf } from "../common/recordGroups.ts";
import { noisedCurves } from "./noisedSurvival.ts";
import { CURVE_BITS, MAX_AMBIGUITY, openCurves, surplusBits, TEST_BITS } from "./survivalCircuit.ts";
import { gridOf, groupsOf, localEnds } from "./survivalGrid.ts";
import { type SurvivalChoice, survivalSchema } from "./survivalKeys.ts";
import {
	ambiguousOrder,
	COARSE_STEPS,
	COARSE_TEST,
	fallsSteeply,
	ONE_STEP_EARLY,
	tiedTest,
	unknownMedians,
} from "./survivalWarnings.ts";

/** Noise is added to integers, so one record counts as this many units. */
const UNITS = 1024;
/** With fewer bits, the log-rank test of a small subset loses its second digit. */
const MIN_SURPLUS_BITS = 5;

export const survival: Program<SurvivalChoice> = {
	name: "survival",
	summary: "Kaplan-Meier curves, and the log-rank test between two groups",
	schema: survivalSchema,
	field: "p127",
	write: (circuit, choice) => {
		if (!circuit.isPrivate) return openCurves(circuit, choice);
		const length = groupsOf(choice).length * 2 * gridOf(choice, true).cells;
		const ends = circuit.combine([[circuit.sumOfInputs("ends", length), BigInt(UNITS)]]);
		circuit.output("noisedEnds", circuit.noised("ends", ends, UNITS));
	},
	inputs: (choice, records, names) => {
		if (names.includes("ends")) return { ends: localEnds(choice, records, true).ends };
		const { ends, lastEnds } = localEnds(choice, records, false);
		return { ...countInputs("fineEnds", ends), ...countInputs("lastEnds", lastEnds, "persons") };
	},
	revealed,
	result(choice, opened) {
		// Earlier versions stored `ends` and `curves`.
		const { noisedEnds, ends, survival: exact, curves } = opened.outputs;
		const counts = noisedEnds ?? ends;
		const { warnings, ...result } =
			counts === undefined
				? exactResult(choice, opened, (exact ?? curves)!)
				: noisedResult(choice, opened, counts);
		return { ...result, ...warningsField([...warnings, (ends ?? curves) !== undefined && ONE_STEP_EARLY]) };
	},
};

type Draft = Readonly<Record<string, unknown>> & { readonly warnings: readonly (AnswerWarning | false)[] };

function exactResult(
	choice: SurvivalChoice,
	{ outputs, contributors }: Opened,
	curves: readonly bigint[],
): Draft {
	const { logRankShare, logRank, enough, isAmbiguous } = outputs;
	const values = curves.map((value) =>
		value === 0n
			? null
			: Math.round(1000 * Math.max(0, Math.min(1, Number(value) / 2 ** CURVE_BITS - 1))) / 1000,
	);
	const share = logRankShare ? Number(logRankShare[0]) / 2 ** TEST_BITS : Number(logRank?.[0]) / 2 ** 20;
	const isTested = enough?.[0] === 1n;
	const { parts } = gridOf(choice, false);
	const width = Number((choice.step / parts).toPrecision(3));
	const { warnings, ...table } = curveTable(choice, values);
	return {
		...table,
		fewerRecordsThan: choice.minimumRecords,
		...(enough === undefined ? {} : { logRank: isTested ? testOf(share) : null }),
		warnings: [
			...warnings,
			isAmbiguous?.[0] === 1n && ambiguousOrder(width),
			isTested && fallsSteeply(values, values.length / 2, parts) && tiedTest(width),
			isTested && surplusBits(contributors * capOf(choice)) < MIN_SURPLUS_BITS && COARSE_TEST,
		],
	};
}

function noisedResult(choice: SurvivalChoice, { deviation }: Opened, ends: readonly bigint[]): Draft {
	const counts = Float64Array.from(ends, (end) => Number(end) / UNITS);
	const intervals = ends.length / groupsOf(choice).length / 2;
	const { values, isAmbiguous } = noisedCurves(counts, intervals, deviation("ends") / UNITS);
	const table = curveTable(choice, values);
	return { ...table, warnings: [...table.warnings, isAmbiguous && COARSE_STEPS] };
}

/**
 * The curves by time, and for each the first time at which it is at most 1/2; null if it shows no such time.
 * @param values by group and time
 */
function curveTable(choice: SurvivalChoice, values: readonly (number | Spread | null)[]): Draft {
	const groups = groupsOf(choice);
	const times = indices(values.length / groups.length).map((point) =>
		Number((point * choice.step).toPrecision(15)),
	);
	const byGroup = (of: (first: number) => unknown) =>
		Object.fromEntries(groups.map((name, group) => [name, of(group * times.length)]));
	const isHalved = (at: (typeof values)[number]) => ((typeof at === "number" ? at : at?.value) ?? 1) <= 0.5;
	const medianOf = (first: number) => times.find((_, point) => isHalved(values[first + point]!)) ?? null;
	const isCut = (first: number) => medianOf(first) === null && values[first + times.length - 1] === null;
	return {
		curve: times.map((time, point) => ({ time, ...byGroup((first) => values[first + point]) })),
		median: byGroup(medianOf),
		warnings: [unknownMedians(groups.filter((_, group) => isCut(group * times.length)))],
	};
}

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
		what: "the log-rank statistic and its sign, over all intervals, or that there are no events to compare",
		minimumRecords,
	};
	return [
		{
			id: "result",
			what: `the Kaplan-Meier curve over ${time}${groups}; its steps can reveal the numbers at risk and the interval of an individual event`,
			minimumRecords,
		},
		{
			id: "coarse_steps",
			what: `whether the order of events and censorings at nearby times could change a curve by ${MAX_AMBIGUITY}`,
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

/** The statistic on 1 degree of freedom and its p-value, from z / sqrt(z^2 + 1), which is bounded whatever the data. */
function testOf(share: number): { readonly chiSquare: number; readonly pValue: number } {
	const chiSquare = share ** 2 / Math.max(2 ** -TEST_BITS, 1 - share ** 2);
	return { chiSquare, pValue: 2 * normalTail(Math.sqrt(chiSquare)) };
}

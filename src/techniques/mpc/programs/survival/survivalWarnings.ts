/** The warnings of survival curves and the log-rank test. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { aboutColumns } from "../common/resultWarnings.ts";
import { MAX_AMBIGUITY } from "./survivalCircuit.ts";

/**
 * The maximum share of those at risk whose events may fall into one cell. That many ties move z by about
 * 0.06.
 */
const MAX_TIED_SHARE = 0.2;
/**
 * The smallest drop in a curve that counts. It keeps the last few records of a curve from triggering the
 * warning.
 */
const MIN_FALL = 0.1;

/**
 * Whether a curve falls so much within one step that many events must share a cell.
 * @param values by group and time, with `points` times for each group
 * @param parts cells in one step
 */
export function fallsSteeply(values: readonly (number | null)[], points: number, parts: number): boolean {
	const leastLeft = (1 - MAX_TIED_SHARE) ** parts;
	return values.some((value, index) => {
		const before = index % points === 0 ? 0 : (values[index - 1] ?? 0);
		return value !== null && before - value > MIN_FALL && value <= before * leastLeft;
	});
}

export function tiedTest(width: number): AnswerWarning {
	return {
		code: "survival.coarse_test",
		message: `Times were rounded up to multiples of ${width}, and many events fell into one interval. The log-rank test counts them as tied. Use a smaller step and until, unless all times are such multiples.`,
	};
}

/** A median of null would otherwise be read as "not reached". */
export function unknownMedians(groups: readonly string[]): AnswerWarning | false {
	return aboutColumns(
		"survival.few_at_risk",
		groups,
		(names) =>
			`The median is unknown for these curves: ${names}. Too few records were at risk to show them to the end, so they may reach 0.5 where they are withheld. If a curve is withheld from the start, check the spelling of its category.`,
	);
}

export function ambiguousOrder(width: number): AnswerWarning {
	return {
		code: "survival.coarse_steps",
		message: `Times were rounded up to multiples of ${width}, and many records were censored in the same interval as events. The curve may be too high by ${MAX_AMBIGUITY} or more. Use a smaller step.`,
	};
}

export const COARSE_STEPS: AnswerWarning = {
	code: "survival.coarse_steps",
	message:
		"Times were grouped into steps with many events. If records were censored between the times shown, the curve may be off by more than its standard error. Use a smaller step, unless all times are multiples of it.",
};

export const COARSE_TEST: AnswerWarning = {
	code: "survival.coarse_test",
	message:
		"The computation was sized for so many records that the log-rank test is imprecise unless there are thousands of events. Lower program.maximumRecordsPerSite, or register a smaller dataset.",
};

export const ONE_STEP_EARLY: AnswerWarning = {
	code: "mpc.earlier_version",
	message:
		"An earlier version computed this result and rounded times down. Unless all times are multiples of the step, the curve is up to one step early. Submit the job again.",
};

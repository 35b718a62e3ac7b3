/** Both ends of the rounds that measure the models. The test set and the left-out sites share these rounds. */
import { float64FromBytes, float64ToBytes } from "../../../learning/littleEndian.ts";
import type { SplineAnswer, Unmeasured } from "../validation/answer.ts";
import { measureLeftOut } from "../validation/leftOut.ts";
import { type Measuring, measureTestSet, type OwnSum, type TestSetting } from "../validation/measuring.ts";
import type { OwnSite } from "../validation/ownSite.ts";
import type { JobStateIn, Tally } from "./jobState.ts";
import {
	countElements,
	createWords,
	cutParts,
	decodeTotals,
	encodeValues,
	MAX_WIDENINGS,
	widenSum,
} from "./ringSums.ts";

type Testing = JobStateIn<"testing">;
type Unsized = Omit<Testing, "length">;

export const EMPTY_TALLY: Tally = { widenings: 0, totals: [] };
const TALLIES = ["test", "leftOut"] as const;
const OVERFLOW: Unmeasured = { refused: "overflow" };

/** Returns the state with the length of its next round, or the job's last state if no sum is left. */
export function settleTests(setting: TestSetting, state: Unsized): Testing | JobStateIn<"done"> {
	const { sums, answer } = replayTests(setting, state);
	const length = sums.reduce((total, { sum }) => total + countElements(sum.length), 0);
	if (length > 0) return { ...state, length };

	const { tested, final } = state;
	return { phase: "done", length: countElements(0), tested, final, answer: JSON.stringify(answer) };
}

export function contributeToTests(setting: TestSetting, state: Testing, own: OwnSite): Uint32Array {
	const words = createWords(state.length);
	const take = cutParts(words);
	for (const { sum } of replayTests(setting, state).sums)
		take(countElements(sum.length)).set(encodeValues(sum, sum.compute(own), setting.participants));
	return words;
}

export function applyToTests(setting: TestSetting, state: Testing, words: Uint32Array) {
	const take = cutParts(words);
	const next = { ...state };
	for (const { name, sum } of replayTests(setting, state).sums) {
		const totals = decodeTotals(sum, take(countElements(sum.length)), setting.participants);
		const tally = state[name];
		next[name] =
			totals === undefined
				? { ...tally, widenings: tally.widenings + 1 }
				: { widenings: 0, totals: [...tally.totals, float64ToBytes(totals)] };
	}
	return settleTests(setting, next);
}

/** Returns the sums of the next round, and the answer, which is complete once there are none. */
function replayTests(setting: TestSetting, state: Unsized) {
	const sites = setting.sites.map((site) => ({ site, withheld: "unmeasured" as const }));
	const steps = {
		test: replay(measureTestSet(setting, state.tested), state.test, OVERFLOW),
		leftOut: replay(measureLeftOut(setting, state), state.leftOut, { pooled: OVERFLOW, sites }),
	};
	const sums = TALLIES.flatMap((name) => {
		const { sum } = steps[name];
		return sum === undefined ? [] : [{ name, sum }];
	});
	const { rows: records, persons } = state.size;
	const answer: SplineAnswer = {
		fitted: { records, ...(setting.hasPersons && { persons }) },
		test: steps.test.result!,
		...(steps.leftOut.result && { leftOut: steps.leftOut.result }),
	};
	return { sums, answer };
}

/** @param overflowed the result if the next sum has exceeded its widest range. The training does not fail for that. */
function replay<Result>(
	steps: Measuring<Result>,
	{ totals, widenings }: Tally,
	overflowed: Result,
): { sum?: OwnSum; result?: Result } {
	if (widenings > MAX_WIDENINGS) return { result: overflowed };
	let step = steps.next();
	for (const taken of totals) step = steps.next(float64FromBytes(taken));
	return step.done ? { result: step.value } : { sum: widenSum(step.value, widenings) };
}

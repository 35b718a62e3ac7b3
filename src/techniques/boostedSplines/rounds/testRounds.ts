/** Both ends of the rounds that measure the models. The test set and the left-out sites share these rounds. */
import { encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { float64ToBytes } from "#src/learning/littleEndian.ts";
import type { SplineAnswer, Unmeasured } from "../validation/answer.ts";
import { measureLeftOut } from "../validation/leftOut.ts";
import { measureTestSet, type TestSetting } from "../validation/measuring.ts";
import type { OwnSite } from "../validation/ownSite.ts";
import type { JobStateIn, Tally } from "./jobState.ts";
import { Replay } from "./replay.ts";
import { countElements, createWords, cutParts, decodeTotals, encodeValues } from "./ringSums.ts";

type Testing = JobStateIn<"testing">;
type Unsized = Omit<Testing, "length">;

export const EMPTY_TALLY: Tally = { widenings: 0, totals: [] };
const TALLIES = ["test", "leftOut"] as const;
const OVERFLOW: Unmeasured = { refused: "overflow" };

export class TestRounds {
	readonly #setting: TestSetting;
	/** The measurements so far, and the models that they measure. */
	#kept: { readonly models: Uint8Array; readonly replays: Replays } | undefined;

	constructor(setting: TestSetting) {
		this.#setting = setting;
	}

	/** Returns the state with the length of its next round, or the job's last state if no sum is left. */
	settle(state: Unsized): Testing | JobStateIn<"done"> {
		const { sums, answer } = this.#replay(state);
		const length = sums.reduce((total, { sum }) => total + countElements(sum.length), 0);
		if (length > 0) return { ...state, length };

		const { tested, final } = state;
		return { phase: "done", length: countElements(0), tested, final, answer: JSON.stringify(answer) };
	}

	contribute(state: Testing, own: OwnSite): Uint32Array {
		const words = createWords(state.length);
		const take = cutParts(words);
		for (const { sum } of this.#replay(state).sums)
			take(countElements(sum.length)).set(encodeValues(sum, sum.compute(own), this.#setting.participants));
		return words;
	}

	apply(state: Testing, words: Uint32Array): Testing | JobStateIn<"done"> {
		const take = cutParts(words);
		const next = { ...state };
		for (const { name, sum } of this.#replay(state).sums) {
			const totals = decodeTotals(sum, take(countElements(sum.length)), this.#setting.participants);
			const tally = state[name];
			next[name] =
				totals === undefined
					? { ...tally, widenings: tally.widenings + 1 }
					: { widenings: 0, totals: [...tally.totals, float64ToBytes(totals)] };
		}
		return this.settle(next);
	}

	/** Returns the sums of the next round, and the answer, which is complete once there are none. */
	#replay(state: Unsized) {
		const { test, leftOut } = this.#openReplays(state);
		const sites = this.#setting.sites.map((site) => ({ site, withheld: "unmeasured" as const }));
		const steps = {
			test: test.follow(state.test, OVERFLOW),
			leftOut: leftOut.follow(state.leftOut, { pooled: OVERFLOW, sites }),
		};
		const sums = TALLIES.flatMap((name) => {
			const { sum } = steps[name];
			return sum === undefined ? [] : [{ name, sum }];
		});
		const { rows: records, persons } = state.size;
		const answer: SplineAnswer = {
			fitted: { records, ...(this.#setting.hasPersons && { persons }) },
			...(this.#setting.hasPersons && { weights: "rows" }),
			test: steps.test.result!,
			...(steps.leftOut.result && { leftOut: steps.leftOut.result }),
		};
		return { sums, answer };
	}

	#openReplays({ tested, final, folds }: Unsized): Replays {
		const models = encodeCanonical([tested, final, folds]);
		if (this.#kept === undefined || !equalBytes(this.#kept.models, models)) {
			const test = new Replay(() => measureTestSet(this.#setting, tested));
			const leftOut = new Replay(() => measureLeftOut(this.#setting, { final, folds }));
			this.#kept = { models, replays: { test, leftOut } };
		}
		return this.#kept.replays;
	}
}

interface Replays {
	readonly test: Replay<SplineAnswer["test"]>;
	readonly leftOut: Replay<SplineAnswer["leftOut"]>;
}

/** Exhaustive searches of the Spin model. docs/explanation/model-checking.md states their bounds and sizes. */
import { describe, expect, test } from "vitest";
import { FAST, full, NO_SUM, WEAKENED_RULES } from "./harness/model.ts";
import { type Bounds, HAS_SPIN, IS_LARGE, replay, search, TIMEOUT_MS } from "./harness/spin.ts";
import { FOUR, WEAKENINGS } from "./harness/weakenings.ts";

const THREE = { ...FOUR, members: 3 };
const SEVEN = { members: 7, tolerated: 2, corrupt: 2, sessionSize: 5 };
const FIRST = [FAST, full(0)];
const EACH = [FAST, full(0), full(1)];

/** Witnesses of bounds.pml. Without them, a property could hold because nothing happens. */
const OPENED = ["decidedLast", "openedBeforeDecision"];
const CONTESTED = [...OPENED, "decidedAmongRivals", "decidedTwice", "otherSumAfterSeed", "skippedSumOpened"];
const REFUNDED = [...CONTESTED, "refundAfterSeed"];
const PAID = [...OPENED, "fallbackOnOneCharge", "maskedAfterRestart"];
const ALL = [...REFUNDED, ...PAID, "refundedInput"];

type Case = readonly [name: string, bounds: Bounds, witnesses: readonly string[]];
const CALM = { isStepwise: true, calmsDown: true, iterations: 2, sessions: FIRST };

const CASES: readonly Case[] = [
	["a whole round", { ...FOUR, iterations: 2, sessions: EACH, hasInputs: true }, ALL],
	[
		"a fixed set",
		{ ...THREE, iterations: 2, sessions: EACH, hasInputs: true, sharesCharge: true },
		[...PAID, "refundedInput"],
	],
	["three iterations", { ...FOUR, iterations: 3, sessions: [FAST, full(1)] }, REFUNDED],
	[
		"two proposals of each session",
		{ ...FOUR, iterations: 2, sessions: [FAST, FAST, full(0), full(0)] },
		CONTESTED,
	],
	[
		"five members, all in the fast session",
		{ ...FOUR, members: 5, sessionSize: 5, iterations: 2, sessions: EACH },
		REFUNDED,
	],
	["seven members", { ...SEVEN, iterations: 2, sessions: [...EACH, NO_SUM] }, REFUNDED],
	[
		"one iteration without reductions",
		{ ...FOUR, iterations: 1, sessions: FIRST, hasInputs: true, isStepwise: true },
		PAID,
	],
	[
		"two iterations without reductions",
		{ ...FOUR, iterations: 2, sessions: [FAST, full(1)], isStepwise: true },
		REFUNDED,
	],
	["termination", { ...FOUR, ...CALM }, ["cameToRest"]],
];

const LARGE_CASES: readonly Case[] = [
	[
		"a fixed set of seven",
		{ ...SEVEN, iterations: 2, sessions: EACH, hasInputs: true, sharesCharge: true },
		ALL,
	],
	["three iterations among seven", { ...SEVEN, iterations: 3, sessions: EACH }, REFUNDED],
	[
		"seven members without reductions",
		{ ...SEVEN, iterations: 2, sessions: [FAST, full(1)], isStepwise: true },
		REFUNDED,
	],
	["termination among seven", { ...SEVEN, ...CALM }, ["cameToRest"]],
];

describe.skipIf(!HAS_SPIN)("the model", { tags: "slow", timeout: TIMEOUT_MS }, () => {
	test.each(IS_LARGE ? [...CASES, ...LARGE_CASES] : CASES)(
		"keeps every property: %s",
		async (name, bounds, expected) => {
			const { violated, counterexample, witnesses, states } = await search(bounds);
			console.info(`${name}: ${states} states`);

			expect(violated, counterexample.join("\n")).toBeUndefined();
			expect(witnesses).toEqual(expect.arrayContaining([...expected]));
		},
	);

	test.each(WEAKENED_RULES)("has a counterexample with %s, which needs it", async (weakened) => {
		const bounds = WEAKENINGS[weakened as keyof typeof WEAKENINGS];
		const { violated, counterexample: steps } = await search({ ...bounds, weakened });
		expect(violated).toBe(bounds.property);

		const traces = [bounds, { ...bounds, weakened }].map((settings) => ({ name: weakened, settings, steps }));
		const rejections = await replay(traces);
		expect(rejections.map(({ reason }) => reason === "guard")).toEqual([true, false]);
	});

	test("decides two values with one cheater too many", async () => {
		expect((await search({ ...WEAKENINGS.SMALL_QUORUM, corrupt: 2 })).violated).toBe("ONE_VALUE");
	});

	test("does not terminate if one of three members is silent", async () => {
		expect((await search({ ...THREE, ...CALM })).violated).toBe("TERMINATES");
	});

	test("fails a search that is cut short", async () => {
		await expect(search({ ...WEAKENINGS.SMALL_QUORUM, maxDepth: 8 })).rejects.toThrow("did not complete");
	});
});

import { describe, expect, it } from "vitest";
import {
	type Account,
	balancesOf,
	changeText,
	courseOf,
	endText,
	expensesOf,
} from "../../web/pages/budgets/balances.ts";

const NOW_MS = Date.parse("2026-06-01T00:00:00Z");
const day = (days: number) => new Date(NOW_MS + days * 86_400_000).toISOString();
const period = { number: 0, startedAt: day(-10) };

describe("the standing of a data set below a unit below a clinic", () => {
	it.each<[Partial<Account>, Partial<Account>, Partial<Account>, string]>([
		[{}, {}, {}, "open set"],
		[{}, {}, { epsilonRemaining: 2 }, "low set"],
		[{ epsilonRemaining: 0.01 }, {}, { epsilonRemaining: 2 }, "used_up clinic"],
		[{}, { expiresAt: day(-1) }, {}, "expired unit"],
		[{}, { expiresAt: day(1) }, {}, "open set"],
		[{}, { epsilonRemaining: 0 }, { delegated: true }, "open set"],
		[{}, { epsilonRemaining: 0, children: "disjoint" }, {}, "open set"],
		[{}, { frozen: "" }, { delegated: true }, "frozen unit"],
		[{}, {}, { epsilonRemaining: 0, period: { ...period, endsAt: day(-1) } }, "open set"],
	])("with %j, %j, %j is %s", (clinic, unit, set, expected) => {
		const accounts = [
			{ account: "clinic", ...clinic },
			{ account: "unit", parent: "clinic", ...unit },
			{ account: "set", parent: "unit", ...set },
		].map((one) => ({ epsilon: 10, epsilonRemaining: 10, period, ...one }) as Account);
		const { standing, limitedBy } = balancesOf(accounts, [], NOW_MS)[2]!;
		expect(`${standing} ${limitedBy}`).toBe(expected);
	});
});

it("tells a budget's end roughly, unless it is renewed first", () => {
	const ends = [undefined, day(-1), day(40), day(1100), day(9000)];
	expect(ends.map((exhaustedAt) => endText({ exhaustedAt, period }, NOW_MS))).toEqual([
		undefined,
		"any day now",
		"in 40 days",
		"in 3 years",
		"in over 10 years",
	]);
	expect(endText({ exhaustedAt: day(40), period: { ...period, endsAt: day(5) } }, NOW_MS)).toBe(
		"not before it renews",
	);
	const shared = { exhaustedAt: day(40), exhaustedIn: "clinic", period: { ...period, endsAt: day(5) } };
	expect(endText(shared, NOW_MS)).toBe("in 40 days");
});

it("puts a job's rows on one line, adds no epsilons, and never takes an unproven one for zero", () => {
	const rows = [
		{ job: "a", partition: "train", epsilon: 1, lastAt: day(-3) },
		{ job: "a", partition: "train", epsilon: 2, lastAt: day(-3) },
		{ job: "b", partition: "heldOut", lastAt: day(-1) },
	];
	expect(expensesOf(rows as never)).toMatchObject([
		{ job: "b", epsilons: { train: [], heldOut: [Number.POSITIVE_INFINITY] } },
		{ job: "a", epsilons: { train: [1, 2], heldOut: [] } },
	]);
});

it("draws the present period without refunds, one point for each time", () => {
	const charges = [
		{ at: day(-20), epsilonAfter: 9 },
		{ at: day(-1), epsilonAfter: 5, state: "refunded" },
		{ at: day(0), epsilonAfter: 1 },
		{ at: day(0), epsilonAfter: 2 },
	];
	expect([...courseOf({ charges, period } as never)]).toEqual([[NOW_MS, 2]]);
});

it("puts a change in words", () => {
	expect(changeText('open {"account":"a","epsilonLimit":3,"weights":"broad"}')).toBe(
		"Open a · epsilon limit 3",
	);
});

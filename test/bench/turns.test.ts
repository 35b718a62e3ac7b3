import { expect, it } from "vitest";
import { inTurns } from "../../bench/peers/turns.ts";

it("lets two systems alternate, and takes the median of each", async () => {
	const times = [9, 20, 1, 30, 2, 10];
	const measure = (system: string) => async () => ({ system, figures: { ms: times.shift()! } });
	expect(await inTurns(measure("a"), measure("b"))).toEqual([
		{ system: "a", figures: { ms: 2 } },
		{ system: "b", figures: { ms: 20 } },
	]);
});

it("hides no failure behind the turns that went well", async () => {
	const well = { system: "a", figures: { ms: 1 } };
	const failed = { system: "a", figures: {}, failure: "error" };
	const outcomes = [well, well, failed, well, well, well];
	const next = async () => outcomes.shift()!;
	expect(await inTurns(next, next)).toEqual([failed, well]);
});

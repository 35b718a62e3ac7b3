import { expect, it } from "vitest";
import { labelPhase } from "#src/techniques/training/additive/labelScale.ts";
import { batchOf, drawsOf, fitted, jobOf, numbers } from "./fitting.ts";

const BOUND = 8192;

/** Returns the scale, in the label's unit, that skewed labels get if their top quantile has been estimated as `top`. */
function measureScale(top?: number): number {
	const job = jobOf(numbers(1, [-5, 5]), { column: "y", kind: "number", bounds: [0, BOUND] });
	const { normal } = drawsOf(3);
	const rows = Array.from({ length: 4000 }, () => [normal(), 80 * Math.exp(0.7 * normal())]);
	const lastRound = job.schedule.label - 1;
	const state = fitted(job, batchOf(job, rows), { isVoid: (round) => round > lastRound }).states.at(-1)!;

	const quantiles = top === undefined ? state.quantiles : state.quantiles.with(-1, (2 * top) / BOUND - 1);
	return (labelPhase.end!(job.terms, { ...state, quantiles }, job.spec).label!.scale * BOUND) / 2;
}

it("limits a quantile that noise has sent far beyond the labels", () => {
	// The labels' standard deviation is 81.
	expect(measureScale(4000)).toBeGreaterThan(50);
	expect(measureScale(4000)).toBeLessThan(160);
});

it("uses a quantile that the labels reach", () => {
	expect(measureScale(290)).toBeGreaterThan(measureScale(200));
});

it("keeps a spread if a stray quantile is the only one above a common label", () => {
	const job = jobOf(numbers(1, [-5, 5]), { column: "y", kind: "number", bounds: [0, 1000] });
	const { normal } = drawsOf(3);
	const rows = Array.from({ length: 300 }, normal).map((x) => [x, x > 0.67 ? 100 : 10]);
	const isVoid = (round: number) => round >= job.schedule.label;
	const { label } = fitted(job, batchOf(job, rows), { seed: 68, isVoid }).additive;

	// The labels' standard deviation is 39.
	expect((label.scale * 1000) / 2).toBeGreaterThan(10);
});

it("fails where it would predict a constant, but not for a weak model or for frequent costs", () => {
	const job = jobOf(numbers(1, [-5, 5]), { column: "y", kind: "number", bounds: [0, 20_000] });
	const { normal, uniform } = drawsOf(3);
	const train = (drawLabel: () => number) => () => {
		const rows = Array.from({ length: 2000 }, () => [normal(), drawLabel()]);
		fitted(job, batchOf(job, rows));
	};
	const drawCost = (share: number) => () => Number(uniform() < share) * Math.exp(8 + 0.5 * normal());

	const failure = expect.objectContaining({ code: "training.constant_label" });
	expect(train(() => 7)).toThrow(failure);
	expect(train(drawCost(0.005))).toThrow(failure);
	expect(train(drawCost(0.3))).not.toThrow();
	expect(train(() => 120 + 10 * normal())).not.toThrow();
});

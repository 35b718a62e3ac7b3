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

import { expect, it } from "vitest";
import { composedEpsilon, stepSpectrum } from "#src/privacy/accounting/pld/stepSpectrum.ts";

const SPACING = 0.05;
const LOG_TAIL = -40;
const STEP = {
	index: Float64Array.of(-2, 0, 1, 7),
	mass: Float64Array.of(0.3, 0.4, 0.28, 0.02),
	infinity: 0,
};
const spectrum = stepSpectrum(STEP, SPACING, 64, LOG_TAIL)!;

/** By adding up the steps one at a time. */
function deltaAt(count: number, epsilon: number): number {
	let masses = new Map([[0, 1]]);
	for (let done = 0; done < count; done++) {
		const next = new Map<number, number>();
		for (const [at, mass] of masses) {
			for (const [k, by] of STEP.index.entries())
				next.set(at + by, (next.get(at + by) ?? 0) + mass * STEP.mass[k]!);
		}
		masses = next;
	}
	return [...masses].reduce(
		(sum, [at, mass]) => sum + mass * Math.max(0, -Math.expm1(epsilon - at * SPACING)),
		0,
	);
}

it.each([1, 2, 9, 64].flatMap((count) => [1e-3, 1e-6, 1e-9].map((delta) => [count, delta] as const)))(
	"finds the least epsilon of %i steps at delta %d",
	(count, delta) => {
		const epsilon = composedEpsilon(spectrum, count, delta, 0)!;
		expect(deltaAt(count, epsilon)).toBeLessThanOrEqual(delta);
		expect(deltaAt(count, epsilon)).toBeGreaterThan(delta * 0.999);
	},
);

it("answers no less than it is asked to", () => {
	const epsilon = composedEpsilon(spectrum, 9, 1e-6, 0)!;
	expect(composedEpsilon(spectrum, 9, 1e-6, epsilon - 0.001)).toBeCloseTo(epsilon, 9);
	for (const least of [epsilon + 1e-4, epsilon + 1, 1000])
		expect(composedEpsilon(spectrum, 9, 1e-6, least)).toBe(least);
	expect(composedEpsilon(spectrum, 9, 0.9, 0)).toBe(0);
});

it("has no answer where infinite losses use delta up, and no spectrum on too wide a window", () => {
	const leaking = stepSpectrum({ ...STEP, infinity: 1e-6 }, SPACING, 64, LOG_TAIL)!;
	expect(composedEpsilon(leaking, 2, 1e-6, 0)).toBeUndefined();
	expect(stepSpectrum(STEP, SPACING, 1e9, LOG_TAIL)).toBeUndefined();
});

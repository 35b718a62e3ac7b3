/** A loop's conversions by block give the same bits as plain loops. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { applyLoopRound, loopContribution } from "#src/techniques/training/ownLoop/loopRound.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { flowerJob } from "./flowerSites.ts";

const spec = flowerJob();
const plan = planTraining(spec, { participants: 3, corruption: 0, minimumSurvivors: 3 });
const halfUnit = fc.integer({ min: -9, max: 9 }).map((halves) => halves / 2 ** 25);
const change = fc.oneof(halfUnit, fc.float({ min: -100, max: 100, noNaN: true }));

it("encodes and applies an update that is longer than a block", async () => {
	const weights = fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 100_000 }));
	await fc.assert(
		fc.property(fc.array(change, { minLength: 1 }), weights, async (some, weight) => {
			const delta = new Float32Array(2 ** 14 + 3).map((_, i) => some[i % some.length]!);
			const parameters = delta.toReversed();
			const units = [weight, ...Array.from(delta, (value) => weight * value)].map(
				(value) => Math.round(value * 2 ** 24) + 0,
			);

			const sum = await loopContribution({ spec, plan }, 0, parameters, {
				evaluate: async () => undefined,
				train: async () => ({ weight, delta, metrics: new Map() }),
			});
			const update = sum.subarray(-2 * units.length);
			expect(
				Buffer.compare(Buffer.copyBytesFrom(update), Buffer.copyBytesFrom(BigInt64Array.from(units, BigInt))),
			).toBe(0);

			const expected = parameters.map((value, i) => value - -units[i + 1]! / units[0]!);
			const { state: after } = applyLoopRound(
				{ spec, plan },
				{ parameters, optimizer: { step: 0, velocity: new Float32Array() } },
				{ round: 0, sum },
			);
			expect(Buffer.compare(Buffer.copyBytesFrom(after.parameters), Buffer.copyBytesFrom(expected))).toBe(0);
		}),
		{ numRuns: 15 },
	);
});

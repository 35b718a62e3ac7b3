import { expect, it } from "vitest";
import { preciseSigmoid, sigmoidRange } from "#src/techniques/mpc/arithmetic/preciseSigmoid.ts";
import { run } from "./running.ts";

it.each([192, 1536])(
	"is within 1e-6 of the sigmoid for scores up to %i, and within 1e-7 in the tails",
	(range) => {
		expect(sigmoidRange(range)).toBe(range);
		const near = Array.from({ length: 161 }, (_, i) => i / 4 - 20);
		const scores = [
			...near,
			...Array.from({ length: 41 }, (_, i) => Math.round(1.01 * range * (i / 20 - 1))),
		];
		const largest = BigInt(2 * range) << 16n;
		const given = {
			values: scores.map((z) => BigInt(z * 2 ** 16)),
			range: { least: -largest, largest },
			fraction: 16,
		};
		const { numbers } = run([given], (z) => preciseSigmoid(z, range));
		for (const [i, z] of scores.entries())
			expect(Math.abs(numbers[i]! - 1 / (1 + Math.exp(-z))), `at ${z}`).toBeLessThan(z < -5 ? 1e-7 : 1e-6);
	},
);

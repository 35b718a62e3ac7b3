import { expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { calibrateNoiseMultiplier } from "#src/privacy/accounting/calibration.ts";
import { RdpFilter } from "#src/privacy/accounting/filter.ts";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import { commonDummies, drawDummies, eventOf, planCountNoise } from "#src/techniques/psi/countNoise.ts";

const context = new Uint8Array(32).fill(7);

it("has as many keys in common as it says, never more or fewer than agreed", async () => {
	const noise = { sigma: 3, reach: 4, extraDelta: 1e-8 };
	const public_ = new Set(commonDummies(context, 1, noise).map(toHex));
	expect(public_.size).toBe(8);
	const numbers = new Set<number>();
	for (let draw = 0; draw < 100; draw++) {
		const { hashes, common } = await drawDummies(context, 1, noise);
		expect(hashes).toHaveLength(8);
		expect(hashes.filter((hash) => public_.has(toHex(hash)))).toHaveLength(common);
		numbers.add(common);
	}
	expect(Math.min(...numbers)).toBeGreaterThanOrEqual(0);
	expect(Math.max(...numbers)).toBeLessThanOrEqual(8);
	expect(numbers.size).toBeGreaterThan(4);
	expect(commonDummies(context, 0, noise).some((hash) => public_.has(toHex(hash)))).toBe(false);
});

it("keeps the promise, draws beyond its reach included", () => {
	const { sigma, reach, extraDelta } = planCountNoise({ epsilon: 1, delta: 1e-6 });
	expect(pldEpsilon(eventOf(sigma), 1e-6 - extraDelta).upper).toBeLessThanOrEqual(1);
	expect(2 * Math.exp(-(reach ** 2) / (2 * sigma ** 2)) * Math.exp(24)).toBeLessThan(extraDelta);
	expect(reach).toBeLessThan(12 * sigma);
	const wider = planCountNoise({ epsilon: 1, delta: 1e-6 }, 20);
	expect(wider.sigma / sigma).toBeCloseTo(20, 0);
	expect(pldEpsilon(eventOf(wider.sigma, 20), 1e-6 - extraDelta).upper).toBeLessThanOrEqual(1);
});

it("leaves a budget of the default size room for thousands of numbers", () => {
	const { extraDelta } = planCountNoise({ epsilon: 1, delta: 1e-6 });
	const { slackLimit } = new RdpFilter({ epsilonLimit: 10, deltaLimit: 1e-5 });
	expect(2000 * extraDelta).toBeLessThan(slackLimit);
});

it("calibrates a count at the smallest epsilon", () => {
	const continuous = calibrateNoiseMultiplier({
		epsilon: 0.01,
		delta: 0.99e-6,
		samplingProbability: 1,
		steps: 1,
	});
	expect(planCountNoise({ epsilon: 0.01, delta: 1e-6 }).sigma / continuous).toBeCloseTo(1, 2);
});

it("refuses a sum with too much noise to account for", { tags: "slow" }, () => {
	expect(() => planCountNoise({ epsilon: 0.01, delta: 1e-15 }, 100)).toThrow("lower results.value.steps");
});

it("refuses a delta whose tail underflows", () => {
	expect(planCountNoise({ epsilon: 100, delta: 1e-250 }).reach).toBeLessThan(100);
	expect(() => planCountNoise({ epsilon: 100, delta: 1e-300 })).toThrow("Raise privacy.delta");
});

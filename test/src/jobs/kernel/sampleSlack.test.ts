/** A job's own delta covers the refusal of oversized samples. */
import { expect, it, onTestFinished } from "vitest";
import { requireDeltaRoom } from "#node/jobs/admission/resourceLimits.ts";
import { maxSampleSize } from "#src/jobs/kernel/recordReach.ts";
import { sampleSlack } from "#src/jobs/kernel/sampleSlack.ts";
import { judge, spec } from "#test/node/jobs/judging.ts";
import { openSite, planJob, tableOf } from "./site.ts";

/** Returns the chance that the other units fill the sample exactly, and that the last one is drawn too. */
function exactSlack(batch: number, rate: number): number {
	const [others, size] = [Math.floor(batch / rate) - 1, Math.floor(maxSampleSize(batch))];
	let log = (size + 1) * Math.log(rate) + (others - size) * Math.log1p(-rate);
	for (let i = 0; i < size; i++) log += Math.log((others - i) / (i + 1));
	return Math.exp(log);
}

it.each([
	[1, 1e-4],
	[64, 0.01],
	[1000, 0.5],
	[8192, 0.1],
	[200_000, 0.03],
])("bounds the exact chance closely, for a batch of %d at rate %d", (batch, rate) => {
	const ratio = sampleSlack(batch, rate) / exactSlack(batch, rate);
	expect(ratio).toBeGreaterThan(1);
	expect(ratio).toBeLessThan(1.5);
});

it("is zero exactly if all units fit", () => {
	expect([1, 100 / 239.5].map((rate) => sampleSlack(100, rate))).toEqual([0, 0]);
	expect(sampleSlack(100, 100 / 241)).toBeGreaterThan(0);
});

it("is below 1e-19 for any batch and rate", () => {
	let largest = 0;
	for (let batch = 1; batch < 1e12; batch *= 1.3)
		for (let rate = 1; rate > 1e-9; rate /= 1.3) largest = Math.max(largest, sampleSlack(batch, rate));
	expect(largest).toBeLessThan(1e-19);
});

it("lets a job with delta 1e-12 in", async () => {
	const job = spec({ privacy: { delta: 1e-12 }, training: { rounds: 100 } });
	expect(await judge({ spec: job })).toEqual({ decision: "accept" });
});

/** Plans a job whose rounds' slack is this share of its delta. */
function planWithShare(share: number, rounds: number) {
	const delta = (rounds * sampleSlack(8000, 0.1)) / share;
	return planJob({ privacy: { delta }, training: { rounds, expectedBatch: 8000, optimizer: "sgd" } });
}

it("admits a job up to a hundredth of its delta, and still plans a stored one above that", () => {
	const [below, above] = [planWithShare(0.0099, 2), planWithShare(0.0101, 2)];
	expect(() => requireDeltaRoom(below.spec, below.plan)).not.toThrow();
	expect(() => requireDeltaRoom(above.spec, above.plan)).toThrow("cannot be guaranteed");
});

it("admits a job whose sampler error only just passes planning", () => {
	const values = 50 * planJob({}).planned.length * 4;
	const epsilon = Math.log(1e-8 / (values * 2 ** -100));
	const { spec, plan } = planJob({ privacy: { epsilon: epsilon - 1e-6 } });

	expect(() => requireDeltaRoom(spec, plan)).not.toThrow();
	expect(() => planJob({ privacy: { epsilon: epsilon + 1e-6 } })).toThrow("cannot be guaranteed");
});

it("holds adaptive noise to the smaller reserve of its filter", () => {
	const admit = (share: number) => {
		const epsilon = Math.log((share * 1e-6) / (50 * 2 ** -78));
		const { spec, plan } = planJob({
			privacy: { epsilon, noiseSchedule: "adaptive", noiseRatio: 0.5 },
			training: { evaluateEveryRounds: 1 },
			robustness: { mode: "norm_bound", clientMomentum: 0 },
		});
		requireDeltaRoom(spec, plan);
	};
	expect(() => admit(1 / 1030)).not.toThrow();
	expect(() => admit(1 / 1020)).toThrow("cannot be guaranteed");
});

it("counts every local step", () => {
	const { plan } = planJob({ privacy: { mechanism: "site_gaussian" }, training: { localBatch: 8000 } });
	expect(plan.ownSlack! / sampleSlack(8000, 0.1)).toBeCloseTo(50 * 10, 0);
});

it("stops a job that was admitted without the check", async () => {
	const site = await openSite(planWithShare(0.021, 2), { train: tableOf(40), heldOut: tableOf(10) });
	onTestFinished(site.close);

	await site.release(0);
	await expect(site.release(1)).rejects.toThrow("delta that it states");
});

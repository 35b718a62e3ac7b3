import { describe, expect, it } from "vitest";
import { gaussian, type PrivacyEvent, poissonSampled, selfComposed } from "#src/privacy/accounting/events.ts";
import { withUnit } from "#src/privacy/budget/units.ts";
import { effectiveNoiseMultiplier } from "#src/privacy/integerNoise.ts";
import { requireCovered, withSlack } from "#src/privacy/kernel/coverage.ts";
import type { Draw, GaussianMechanism, Setting } from "#src/privacy/kernel/draws.ts";
import { laplaceEvent, Noise } from "#src/privacy/kernel/noise.ts";
import { Receipt } from "#src/privacy/kernel/release.ts";
import { seal } from "#src/privacy/kernel/sealing.ts";
import type { SplitShare } from "#src/privacy/noiseShares.ts";

const MECHANISM = { name: "sum", reads: ["train"], sigma: 4000, sensitivity: 1000 } as const;
/** Slightly below 4, because the noise is discrete. */
const Z = effectiveNoiseMultiplier(MECHANISM);
const PRIVATE: Setting = { promise: { epsilon: 1 } };

function drawn(changes: Partial<GaussianMechanism> = {}, runs = 1): Draw[] {
	const noise = new Noise();
	const mechanism = { ...MECHANISM, ...changes };
	for (let run = 0; run < runs; run++) noise.add(new Int32Array(3), mechanism);
	return noise.draws;
}

const costOf = (event: PrivacyEvent) => ({ partition: "train", event, extraDelta: 0 }) as const;

function covers(event: PrivacyEvent, draws: readonly Draw[], setting = PRIVATE): boolean {
	try {
		requireCovered(draws, withUnit([costOf(event)], setting.promise), setting);
		return true;
	} catch (error) {
		expect(error).toMatchObject({ code: "privacy.unpaid" });
		return false;
	}
}

/** Whether `event(z)` covers the draws at this z and at no larger one. */
function expectPrice(
	z: number,
	event: (z: number) => PrivacyEvent,
	draws: readonly Draw[],
	setting?: Setting,
) {
	expect([z, 1.000001 * z].map((one) => covers(event(one), draws, setting))).toEqual([true, false]);
}

describe("a charge", () => {
	// Spec: CHG-2
	it("covers Gaussian noise up to its multiplier", () => expectPrice(Z, gaussian, drawn()));

	it("covers several draws together", () => expectPrice(Z / 2, gaussian, [...drawn({}, 3), ...drawn()]));

	// Spec: ADV-5, CHG-2
	it("counts only the honest shares", () => {
		const setting = { ...PRIVATE, shares: { honest: 4, contributors: 9 } };
		expectPrice(Z, gaussian, drawn({ isShare: true, sigma: 2000 }), setting);
		expectPrice(Z, gaussian, drawn(), setting);
	});

	it("takes amplification only from a sample that was drawn", () => {
		const sampled = (z: number) => poissonSampled(0.1, gaussian(z));
		expectPrice(Z, sampled, drawn({ samplingRate: 0.1 }));
		expect(covers(sampled(Z), drawn({ samplingRate: 0.11 }))).toBe(false);
		expect(covers(sampled(Z), drawn())).toBe(false);
	});

	it("pays for each sampled step", () => {
		const steps = selfComposed(poissonSampled(0.1, gaussian(Z)), 5);
		expect([5, 6].map((runs) => covers(steps, drawn({ samplingRate: 0.1 }, runs)))).toEqual([true, false]);
	});

	it("covers a person at all of their participants", () => {
		const setting = { promise: { epsilon: 1, person: { sitesPerPerson: 3, rowsPerPerson: 1 } } };
		expectPrice(Z / 3, gaussian, drawn({ isShare: true }), setting as Setting);
	});

	// Spec: CHG-2
	it("pays for the partition that was read", () => {
		expect(covers(gaussian(Z), drawn({ reads: ["heldOut"] }))).toBe(false);
		expect(covers(gaussian(Z), drawn({ reads: ["train", "heldOut"] }))).toBe(false);
	});

	it("covers Laplace noise only with its own event", () => {
		const noise = new Noise();
		const mechanism = { ...MECHANISM, scale: 10, sensitivity: 1, touched: 2 };
		noise.addLaplace(new Float64Array(2), mechanism);
		expect(covers(laplaceEvent(mechanism), noise.draws)).toBe(true);
		expect(covers(laplaceEvent({ ...mechanism, touched: 1 }), noise.draws)).toBe(false);
	});

	// Spec: CHG-2
	it("covers no exact value of a private job", () => {
		for (const draws of [[], [...drawn(), { kind: "exact" }]] as Draw[][]) {
			expect(covers(gaussian(1), draws)).toBe(false);
			expect(covers(gaussian(1), draws, { promise: undefined })).toBe(true);
		}
	});

	// Spec: CHG-2
	it("is raised to the slack of its noise, and never lowered", () => {
		const slackOf = (extraDelta: number) =>
			withSlack([{ ...costOf(gaussian(Z)), extraDelta }], drawn(), PRIVATE)[0]!.extraDelta;
		expect(slackOf(0)).toBeGreaterThan(0);
		expect(slackOf(1e-9)).toBe(1e-9);
	});
});

describe("a split share", () => {
	const SHARED = { ...PRIVATE, shares: { honest: 3, contributors: 5, known: 1 } };
	const SET = { members: 5, tolerated: 1 };
	const RING = { scale: 1, coordinateBound: 1, modulusBits: 24 } as const;

	/** By default, four first parts or three whole shares make a sigma of at least 4000. */
	function split(changes: Partial<SplitShare> = {}): Draw[] {
		const share = { set: SET, sigmaFast: 2000, sigmaTopUp: 2000, ...changes };
		const mechanism = { ...MECHANISM, isShare: true, sigma: share.sigmaFast };
		const [noise, vector] = [new Noise(), new Uint32Array(3)];
		noise.encode(new Float64Array(3), RING, mechanism, vector);
		noise.topUp(vector, RING.modulusBits, mechanism, share);
		return noise.draws;
	}

	// Spec: FAST-11
	it("costs what its fast sum does, if that has less noise", () => expectPrice(Z, gaussian, split(), SHARED));

	// Spec: FAST-11
	it("costs what its full sum does, if that has less noise", () => {
		const sigma = 4000 / Math.sqrt(6);
		const shares = { ...SHARED.shares, contributors: 20 };
		const draws = split({ set: { ...SET, members: 20 }, sigmaFast: sigma, sigmaTopUp: sigma });
		expectPrice(Z, gaussian, draws, { ...PRIVATE, shares });
	});

	// Spec: FAST-11
	it.each([
		["tolerates too few cheaters", { ...SET, tolerated: 0 }, SHARED],
		["has more members than the job", { ...SET, members: 6 }, SHARED],
		["is in a job with sums of two", SET, { ...PRIVATE, shares: { ...SHARED.shares, honest: 1 } }],
		["is in a setting without known shares", SET, { ...PRIVATE, shares: { honest: 3, contributors: 5 } }],
	])("counts only its own noise if the set %s", (_, set, setting) => {
		const alone = effectiveNoiseMultiplier({ ...MECHANISM, sigma: 2000 });
		expectPrice(alone, gaussian, split({ set }), setting);
	});

	// Spec: FAST-11
	it("has the slack of both draws", () => {
		const slackOf = (draws: readonly Draw[]) => {
			const coarse = draws.map((draw) => ({ ...draw, samplerDistance: 2 ** -80 }));
			return withSlack([costOf(gaussian(Z))], coarse, SHARED)[0]!.extraDelta;
		};
		expect(slackOf(split()) / slackOf(drawn({ isShare: true, sigma: 2000 }))).toBeCloseTo(2, 6);
		expect(slackOf(split({ sigmaTopUp: 2 }))).toBeGreaterThan(slackOf(split()));
	});

	it("needs a first draw", () => {
		const share = { set: SET, sigmaFast: 4000, sigmaTopUp: 4000 };
		expect(() => new Noise().topUp(new Uint32Array(3), 24, MECHANISM, share)).toThrow("drawn once");
	});
});

// Spec: CHG-1
it("a receipt releases one value", () => {
	const receipt = new Receipt([costOf(gaussian(Z))]);
	expect(receipt.release(seal(7, drawn()), PRIVATE)).toBe(7);
	expect(() => receipt.release(seal(8, drawn()), PRIVATE)).toThrow("already been used");
});

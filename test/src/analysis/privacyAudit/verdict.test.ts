/** Verdicts on simulated scores of a Gaussian mechanism that has exactly the claimed privacy. */
import { describe, expect, it } from "vitest";
import { judgeScores } from "#src/analysis/privacyAudit/verdict.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { normalQuantile } from "#src/statistics/normal.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { gaussianMu } from "./gaussianTradeoff.ts";

const MU = gaussianMu(2, 1e-6);
const CLAIM = { event: gaussian(1 / MU), delta: 1e-6 };
const DESIGN = { significance: 0.01, areIndependent: true, sampledShare: 1 };

function simulate(canaries: number, noise = 1) {
	const random = seededRandomForTests(3);
	const included = Array.from({ length: canaries }, (_, i) => i % 4 < 2);
	const scores = Float64Array.from(
		included,
		(isMember) => (isMember ? MU : -MU) / 2 + noise * normalQuantile(random()),
	);
	return { included, scores, thresholds: [0] };
}

describe("an audit's verdict", () => {
	it("passes a true claim", () => {
		expect(judgeScores(simulate(400), CLAIM, DESIGN)).toMatchObject({ violated: false, inconclusive: false });
	});

	it.each([
		[3, true],
		[20, true],
		[28, false],
	])("on %i canaries is inconclusive exactly if missing noise would pass", (canaries, inconclusive) => {
		expect(judgeScores(simulate(canaries), CLAIM, DESIGN).inconclusive).toBe(inconclusive);
		expect(judgeScores(simulate(canaries, 0), CLAIM, DESIGN).violated).toBe(!inconclusive);
	});

	it("is inconclusive if hardly any canary is sampled", () => {
		expect(judgeScores(simulate(400), CLAIM, { ...DESIGN, sampledShare: 0.01 }).inconclusive).toBe(true);
	});

	it("states the epsilon of an attack without mistakes", () => {
		// The Clopper-Pearson bound for 200 of 200, at a sixteenth of the significance.
		const rate = (0.01 / 16) ** (1 / 200);
		const { ceiling } = judgeScores(simulate(400), CLAIM, DESIGN);
		expect(ceiling.epsilonLower).toBeCloseTo(Math.log(rate / (1 - rate)), 4);
	});

	it("has no Gaussian ceiling for canaries that interact", () => {
		const { ceiling } = judgeScores(simulate(400), CLAIM, { ...DESIGN, areIndependent: false });
		expect(ceiling).toEqual({ epsilonLower: ceiling.oneRunEpsilon, oneRunEpsilon: expect.any(Number) });
	});

	it("finds a threshold when most scores are equal", () => {
		const included = Array.from({ length: 800 }, (_, i) => i < 400);
		const scores = Float64Array.from(included, (_, i) => Number(i < 200));
		expect(judgeScores({ included, scores }, CLAIM, DESIGN).independent.refutesClaim).toBe(true);
	});
});

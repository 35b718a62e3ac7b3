/** Quorums and thresholds against their definitions: each is safe, and the next smaller one is not. */
import { describe, expect, it } from "vitest";
import { minSafeSurvivors } from "../../crypto/aggregation/limits.ts";
import { quorum, quorumOfAll } from "../../protocols/decision/electorate.ts";
import { corruptionOf, minimumSurvivorsOf } from "../../protocols/federation/index.ts";
import { confirmationsFor, thresholdOf } from "../../protocols/threshold/plan.ts";
import { largestNoiseMultiplier, planNoiseShares } from "../../src/privacy/noiseShares.ts";
import { committeeSize } from "../../src/techniques/mpc/committee.ts";
import { requireBreakdown } from "../../src/techniques/training/robustness/breakdown.ts";
import { requireSafeCohort } from "../../src/techniques/training/selection/cohort.ts";
import { charter, organizations } from "../node/jobs/judging.ts";
import { above, below } from "./edges.ts";

const members = (count: number, prefix = "m") => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
const code = (code: string) => expect.objectContaining({ code });

describe("a quorum", () => {
	it("is the smallest size at which any two share an honest member", () => {
		for (let n = 1; n <= 64; n++) {
			for (let corruption = 0; corruption < n; corruption++) {
				const electorate = { members: members(n), corruption };
				const q = quorum(electorate);
				expect([2 * q - n > corruption, 2 * (q - 1) - n > corruption]).toEqual([true, false]);
				const isQuorum = quorumOfAll(electorate);
				expect([isQuorum(new Set(members(q))), isQuorum(new Set(members(q - 1)))]).toEqual([true, false]);
			}
			for (const corruption of [-1, n])
				expect(() => quorum({ members: members(n), corruption })).toThrow(code("decision.electorate"));
		}
	});
});

describe("a charter", () => {
	const among = (n: number, rules = {}) => charter(rules, organizations(n));

	it("assumes one more corrupt member at each multiple of five, by default", () => {
		expect([4, 5, 9, 10, 99, 100].map((n) => corruptionOf(among(n)))).toEqual([0, 1, 1, 2, 19, 20]);
		expect(corruptionOf(among(100, { assumedCorruptFraction: 0.29 }))).toBe(29);
	});

	it("rounds its fraction of survivors up, and never goes below a safe sum", () => {
		expect([99, 100, 101].map((n) => minimumSurvivorsOf(among(n), n))).toEqual([80, 80, 81]);
		expect(minimumSurvivorsOf(among(100), 45)).toBe(40);
	});

	it("keeps the key's threshold above the corrupt members and within the honest ones", () => {
		const threshold = (wanted: number) => thresholdOf(among(40, { thresholdKey: { threshold: wanted } }));
		expect([8, 9, 10, 31, 32, 33].map(threshold)).toEqual([9, 9, 10, 31, 32, 32]);
		for (let n = 3; n <= 40; n++) {
			const one = among(n);
			expect(confirmationsFor(one) - corruptionOf(one)).toBeGreaterThanOrEqual(thresholdOf(one));
			expect(confirmationsFor(one)).toBeLessThanOrEqual(n - corruptionOf(one));
		}
	});
});

describe("secure aggregation", () => {
	it("opens a sum with two honest inputs, and at least as many honest as corrupt ones", () => {
		expect([0, 1, 2, 3, 20].map(minSafeSurvivors)).toEqual([2, 3, 4, 6, 40]);
		const cohort = (contributors: number, minimumSurvivors: number) => () =>
			requireSafeCohort({ contributors, minimumSurvivors, corruption: 20 });
		expect(cohort(40, 40)).not.toThrow();
		expect(cohort(39, 39)).toThrow(/ask for 40 or more/);
		expect(cohort(40, 41)).toThrow(/41 must remain after dropouts/);
		expect(cohort(40, 39)).toThrow(/at least 40 must remain after dropouts/);
	});

	it("suggests assuming fewer corrupt members only if any are assumed", () => {
		const alone = (corruption: number) => () =>
			requireSafeCohort({ contributors: 1, minimumSurvivors: 1, corruption });
		expect(alone(0)).toThrow(/or add participants\.$/);
		expect(alone(1)).toThrow(/assumedCorruptFraction/);
	});

	const request = { noiseMultiplier: 1, minimumSurvivors: 40, knownShares: 39, maximumContributors: 40 };

	it("needs one share of the noise that nobody else knows", () => {
		const sized = (changes: object) => () => largestNoiseMultiplier({ ...request, length: 10, ...changes });
		expect(sized({})).not.toThrow();
		expect(sized({ knownShares: 40 })).toThrow(code("privacy.no_honest_noise"));
		expect(sized({ maximumContributors: 39 })).toThrow(code("privacy.bad_noise_plan"));
	});

	it("needs noise shares with a standard deviation of 4 integer units", () => {
		const planned = (sensitivity: number) => planNoiseShares({ ...request, sensitivity });
		const rounding = planned(100).sigmaLocal ** 2 - 100 ** 2;
		const edge = Math.sqrt(4 ** 2 - rounding);
		expect(planned(above(edge)).sigmaLocal).toBeCloseTo(4, 6);
		expect(() => planned(below(edge))).toThrow(code("privacy.noise_too_fine"));
	});
});

it.each([
	["coordinate_median", 41],
	["trimmed_mean", 41],
	["krum", 43],
	["multi_krum", 43],
	["bulyan", 83],
	["geometric_median", 41],
	["centered_clipping", 41],
	["norm_clipping", 41],
	["spectral", 62],
	["nearest_neighbours", 41],
] as const)("%s tolerates 20 Byzantine updates among %i, and not among fewer", (rule, vectors) => {
	expect(() => requireBreakdown(rule, vectors, 20)).not.toThrow();
	expect(() => requireBreakdown(rule, vectors - 1, 20)).toThrow(code("robustness.too_many_attackers"));
	expect(() => requireBreakdown(rule, vectors, 0)).not.toThrow();
	expect(() => requireBreakdown(rule, vectors, -1)).toThrow(code("robustness.bad_argument"));
});

describe("an MPC committee", () => {
	it("is the smallest with an honest majority in every draw, from seven parties on", () => {
		expect([2, 3, 4, 20].map((corruption) => committeeSize(100, corruption))).toEqual([7, 7, 9, 41]);
	});

	it("needs an honest majority of all participants", () => {
		expect(committeeSize(41, 20)).toBe(41);
		expect(() => committeeSize(40, 20)).toThrow(code("job.too_many_corrupt"));
	});
});

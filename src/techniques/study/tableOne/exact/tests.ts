/** Tests of whether groups differ, as R's t.test, aov, chisq.test and fisher.test compute them by default. */
import { fTail, studentTail } from "#src/statistics/distributions.ts";
import { computeFisherTest } from "#src/statistics/fisher.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { HypothesisTest, TableTest } from "../../contract/answer.ts";
import { TEST_NAMES } from "../../contract/testNames.ts";
import { chiSquaredTest } from "../../survival/curves.ts";
import { type Moments, pooledMoments } from "./moments.ts";

/** This name is certified. */
const FISHER = "Fisher's exact test";

function welchTest(one: Moments, other: Moments): HypothesisTest {
	const [a, b] = [one.variance / one.count, other.variance / other.count];
	const statistic = (one.mean - other.mean) / Math.sqrt(a + b);
	const degrees = (a + b) ** 2 / (a ** 2 / (one.count - 1) + b ** 2 / (other.count - 1));
	const pValue = 2 * studentTail(Math.abs(statistic), degrees);
	return { name: TEST_NAMES.welch, statistic, degreesOfFreedom: [degrees], pValue };
}

function anova(groups: readonly Moments[]): HypothesisTest {
	const all = pooledMoments(groups);
	const degrees = [groups.length - 1, all.count - groups.length] as const;
	const between = sumOf(groups.map(({ count, mean }) => count * (mean - all.mean) ** 2)) / degrees[0];
	const within = sumOf(groups.map(({ count, variance }) => (count - 1) * variance)) / degrees[1];
	const statistic = between / within;
	return {
		name: TEST_NAMES.anova,
		statistic,
		degreesOfFreedom: degrees,
		pValue: fTail(statistic, ...degrees),
	};
}

/** Returns undefined for fewer than two groups, or if every group is constant. */
export function testOfMeans(groups: readonly Moments[]): HypothesisTest | undefined {
	if (groups.length < 2 || groups.every(({ variance }) => variance === 0)) return undefined;
	return groups.length === 2 ? welchTest(groups[0]!, groups[1]!) : anova(groups);
}

/**
 * Returns Pearson's test over the levels that occur, with Yates's correction in a 2 × 2 table. Returns undefined for
 * fewer than two groups or levels.
 * @param counts by group and level, without empty groups
 */
export function testOfCounts(
	counts: readonly (readonly number[])[],
): { test: HypothesisTest; leastExpected: number } | undefined {
	const byLevel = (counts[0] ?? []).map((_, level) => sumOf(counts.map((group) => group[level]!)));
	const levels = [...byLevel.keys()].filter((level) => byLevel[level]! > 0);
	if (counts.length < 2 || levels.length < 2) return undefined;
	const degrees = (counts.length - 1) * (levels.length - 1);
	const correction = degrees === 1 ? 0.5 : 0;
	let [statistic, leastExpected] = [0, Infinity];
	for (const group of counts)
		for (const level of levels) {
			const expected = (sumOf(group) * byLevel[level]!) / sumOf(byLevel);
			statistic += Math.max(0, Math.abs(group[level]! - expected) - correction) ** 2 / expected;
			leastExpected = Math.min(leastExpected, expected);
		}
	const name = correction > 0 ? TEST_NAMES.chiSquaredCorrected : TEST_NAMES.chiSquaredUncorrected;
	return { test: chiSquaredTest(name, statistic, degrees), leastExpected };
}

/**
 * Returns Fisher's test over the groups and levels that occur, or undefined for fewer than two of either.
 * @param counts by group and level
 */
export function testCountsExactly(
	counts: readonly (readonly number[])[],
): HypothesisTest | "too large" | undefined {
	const occurring = counts
		.filter((own) => sumOf(own) > 0)
		.map((own) => own.filter((_, level) => counts.some((group) => group[level]! > 0)));
	if (occurring.length < 2 || occurring[0]!.length < 2) return undefined;

	const test = computeFisherTest(occurring);
	if (test === undefined) return "too large";
	return { name: FISHER, statistic: test.probability, degreesOfFreedom: [], pValue: test.pValue };
}

/** Returns the fields of a row that compare its groups. */
export function comparison(standardizedDifference: number | undefined, test: TableTest | undefined) {
	return { ...(standardizedDifference !== undefined && { standardizedDifference }), ...(test && { test }) };
}

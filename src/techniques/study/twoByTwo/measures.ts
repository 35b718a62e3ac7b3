import { exp } from "#src/statistics/elementary.ts";
import { normalQuantile } from "#src/statistics/normal.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Estimate, HypothesisTest } from "../contract/answer.ts";
import { chiSquaredTest } from "../survival/curves.ts";

/** The exposed with and without the event, and then the reference group with and without it. Neither group is empty. */
export type Fourfold = readonly [a: number, b: number, c: number, d: number];

/** These names are certified. */
const COCHRAN_MANTEL_HAENSZEL = "Cochran-Mantel-Haenszel test";
const BRESLOW_DAY = "Breslow-Day-Tarone test";

const NONE: Estimate = { estimate: null, lower: null, upper: null };

/** @param variance of the ratio's logarithm */
function describeRatio(ratio: number, variance: number): Estimate {
	if (!Number.isFinite(ratio)) return NONE;
	if (!(ratio > 0 && variance > 0)) return { ...NONE, estimate: ratio };
	const factor = exp(normalQuantile(0.975) * Math.sqrt(variance));
	return { estimate: ratio, lower: ratio / factor, upper: ratio * factor };
}

/** The intervals are Wald's for the difference, those of Katz and others (1978) for the risk ratio, and Woolf's (1955). */
export function measureCrude([a, b, c, d]: Fourfold) {
	const [risk, reference] = [a / (a + b), c / (c + d)];
	const variance = (risk * (1 - risk)) / (a + b) + (reference * (1 - reference)) / (c + d);
	const [estimate, margin] = [risk - reference, normalQuantile(0.975) * Math.sqrt(variance)];
	return {
		riskDifference:
			variance > 0 ? { estimate, lower: estimate - margin, upper: estimate + margin } : { ...NONE, estimate },
		riskRatio: describeRatio(risk / reference, 1 / a - 1 / (a + b) + 1 / c - 1 / (c + d)),
		oddsRatio: describeRatio((a * d) / (b * c), 1 / a + 1 / b + 1 / c + 1 / d),
	};
}

function hasBothOutcomes([a, b, c, d]: Fourfold): boolean {
	return a + c > 0 && b + d > 0;
}

/**
 * Returns the common odds ratio of Mantel and Haenszel (1959), with the variance of Robins, Breslow and Greenland (1986).
 * A stratum in which all records have the same outcome adds nothing, and no degree of freedom.
 */
export function poolStrata(strata: readonly Fourfold[]): {
	oddsRatio: Estimate;
	test?: HypothesisTest;
	homogeneity?: HypothesisTest;
} {
	const tables = strata.filter(hasBothOutcomes);
	if (tables.length === 0) return { oddsRatio: NONE };

	const terms = tables.map(([a, b, c, d]) => {
		const n = a + b + c + d;
		return { r: (a * d) / n, s: (b * c) / n, p: (a + d) / n, q: (b + c) / n };
	});
	const sum = (term: (one: (typeof terms)[number]) => number) => sumOf(terms.map(term));
	const [r, s] = [sum((one) => one.r), sum((one) => one.s)];
	const variance =
		sum((one) => one.p * one.r) / (2 * r * r) +
		sum((one) => one.p * one.s + one.q * one.r) / (2 * r * s) +
		sum((one) => one.q * one.s) / (2 * s * s);
	return {
		oddsRatio: describeRatio(r / s, variance),
		test: testAssociation(tables, r - s),
		...(tables.length > 1 && r * s > 0 && { homogeneity: testHomogeneity(tables, r / s) }),
	};
}

/**
 * The continuity correction applies unless it is greater than the excess.
 * @param excess the events of the exposed, less their expectation
 */
function testAssociation(tables: readonly Fourfold[], excess: number): HypothesisTest {
	const variances = tables.map(([a, b, c, d]) => {
		const n = a + b + c + d;
		return ((a + b) * (c + d) * (a + c) * (b + d)) / (n * n * (n - 1));
	});
	const corrected = Math.abs(excess) < 0.5 ? excess : Math.abs(excess) - 0.5;
	return chiSquaredTest(COCHRAN_MANTEL_HAENSZEL, (corrected * corrected) / sumOf(variances), 1);
}

/** Breslow and Day (1980, equation 4.30), corrected as by Tarone (1985). */
function testHomogeneity(tables: readonly Fourfold[], oddsRatio: number): HypothesisTest {
	const residuals = tables.map(([a, b, c, d]) => {
		// Moving x records from a and d to b and c keeps the margins. This x gives the table the common odds ratio.
		const [linear, constant] = [a + d + oddsRatio * (b + c), a * d - oddsRatio * b * c];
		const x = (2 * constant) / (linear + Math.sqrt(linear * linear - 4 * (1 - oddsRatio) * constant));
		return { x, variance: 1 / (1 / (a - x) + 1 / (b + x) + 1 / (c + x) + 1 / (d - x)) };
	});
	const total = sumOf(residuals.map(({ x }) => x));
	const statistic =
		sumOf(residuals.map(({ x, variance }) => (x * x) / variance)) -
		(total * total) / sumOf(residuals.map(({ variance }) => variance));
	return chiSquaredTest(BRESLOW_DAY, Math.max(0, statistic), tables.length - 1);
}

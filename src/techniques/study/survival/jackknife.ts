/**
 * Weighted Kaplan-Meier curves and Aalen-Johansen estimates, with the infinitesimal jackknife's variance as in R's
 * `survfit`. A record's influence depends only on its group, cell, exit and weight, so sums of squared weights suffice.
 */
import { addOuterProduct, packedLength, unpackUpper } from "#src/statistics/matrices.ts";
import type { Curve, Estimate, HypothesisTest, SurvivalCurve } from "../contract/answer.ts";
import { TEST_NAMES } from "../contract/testNames.ts";
import { computeInterval, type IntervalScale, medianOf, scoreTest } from "./curves.ts";
import type { ByExit, GroupExits } from "./exitCounts.ts";

type TimeOf = (cell: number) => number;
type Estimator = (survival: number, incidence: number, variance: number) => Estimate;

/** Returns the total at risk just before each cell's time, and a last 0. */
export function totalsAtRisk(exits: ByExit): Float64Array {
	const atRisk = new Float64Array(exits[0]!.length + 1);
	for (let cell = atRisk.length - 2; cell >= 0; cell--)
		atRisk[cell] = exits.reduce((sum, exit) => sum + exit[cell]!, atRisk[cell + 1]!);
	return atRisk;
}

export function weightedCurve(exits: GroupExits, timeOf: TimeOf, scale: IntervalScale): SurvivalCurve {
	const curve = jackknifed(exits, 0, timeOf, (survival, _, variance) =>
		computeInterval(survival, variance / (survival * survival), scale),
	);
	return { ...curve, median: medianOf(curve.points) };
}

/** Returns the probability of an event of one cause by each time. Like survival at 0, certainty has no interval. */
export function incidenceCurve(
	exits: GroupExits,
	cause: number,
	timeOf: TimeOf,
	scale: IntervalScale,
): Curve {
	return jackknifed(exits, cause, timeOf, (survival, incidence, variance) => {
		if (incidence === 0) return { estimate: 0, lower: 0, upper: 0 };
		if (survival === 0 && incidence > 1 - 1e-10) return { estimate: 1, lower: null, upper: null };
		return computeInterval(incidence, variance / (incidence * incidence), scale);
	});
}

/**
 * The derivative of the incidence F(t) by a record's weight is a − F(t) b, where a and b stay as they are once the record
 * has left, and are the same for all who have not. With one cause, survival has the same variance.
 */
function jackknifed(exits: GroupExits, cause: number, timeOf: TimeOf, estimateOf: Estimator): Curve {
	const { counts, weights, squaredWeights } = exits;
	const [rows, weightAtRisk, squaresAtRisk] = [
		totalsAtRisk(counts),
		totalsAtRisk(weights),
		totalsAtRisk(squaredWeights),
	];
	const censoring = counts.length - 1;
	const points: Curve["points"][number][] = [];
	// The sums of weight² × a², a b and b² over those who have left.
	const left = new Float64Array(3);
	let [survival, incidence, a, b] = [1, 0, 0, 0];
	for (const [cell, events] of counts[cause]!.entries()) {
		if (rows[cell] === rows[cell + 1]) continue;

		const atRisk = weightAtRisk[cell]!;
		const survivors = weightAtRisk[cell + 1]! + weights[censoring]![cell]!;
		const failed = weights.reduce((sum, exit, at) => (at === censoring ? sum : sum + exit[cell]!), 0);
		const [own, any] = [survival / atRisk, survivors > 0 ? 1 / survivors : 0];
		incidence += own * weights[cause]![cell]!;
		survival *= survivors / atRisk;
		a -= (own * weights[cause]![cell]! + incidence * any * failed) / atRisk;
		b -= (any * failed) / atRisk;

		for (const [exit, squares] of squaredWeights.entries()) {
			const jump = exit === censoring ? 0 : any;
			const influence = Float64Array.of(a + incidence * jump + (exit === cause ? own : 0), b + jump);
			addOuterProduct(left, influence, squares[cell]!);
		}
		const staying = squaresAtRisk[cell + 1]! * (a - incidence * b) ** 2;
		const variance = staying + left[0]! - incidence * (2 * left[1]! - incidence * left[2]!);
		const estimate = estimateOf(survival, incidence, Math.max(0, variance));
		points.push({
			time: timeOf(cell),
			atRisk: rows[cell]!,
			events,
			censored: counts[censoring]![cell]!,
			...estimate,
		});
	}
	const events = points.reduce((sum, point) => sum + point.events, 0);
	return { group: exits.group, records: rows[0]!, events, points };
}

/**
 * Returns the log-rank test of weighted records with a robust variance. It is the robust score test of a Cox model of the
 * groups, with Breslow's ties (Lin and Wei, 1989).
 * @param strata the same groups in each
 */
export function weightedLogRank(
	strata: readonly (readonly GroupExits[])[],
	scores?: Float64Array,
): HypothesisTest | undefined {
	const k = strata[0]!.length;
	const [excess, scatter] = [new Float64Array(k), new Float64Array(packedLength(k))];
	for (const groups of strata) addWeightedScores(groups, excess, scatter);
	return scoreTest(TEST_NAMES.weightedLogRank, scores ?? excess, unpackUpper(scatter));
}

function addWeightedScores(groups: readonly GroupExits[], excess: Float64Array, scatter: Float64Array): void {
	const k = groups.length;
	const risks = groups.map(({ weights }) => totalsAtRisk(weights));
	// By group: the part of a member's score residual that is due to the time at risk.
	const expected = groups.map(() => new Float64Array(k));
	for (const cell of groups[0]!.counts[0]!.keys()) {
		const atRisk = risks.reduce((sum, risk) => sum + risk[cell]!, 0);
		const hazard = groups.reduce((sum, { weights }) => sum + weights[0]![cell]!, 0) / atRisk;
		for (const [g, { weights, squaredWeights }] of groups.entries()) {
			const [dying, censored] = [squaredWeights[0]![cell]!, squaredWeights[1]![cell]!];
			if (!(hazard > 0) && censored === 0) continue;

			const centered = excess.map((_, h) => Number(g === h) - risks[h]![cell]! / atRisk);
			for (const [h, value] of centered.entries()) {
				expected[g]![h]! += hazard * value;
				excess[h]! += weights[0]![cell]! * value;
			}
			if (censored > 0) addOuterProduct(scatter, expected[g]!, censored);
			if (dying > 0)
				addOuterProduct(
					scatter,
					centered.map((value, h) => value - expected[g]![h]!),
					dying,
				);
		}
	}
}

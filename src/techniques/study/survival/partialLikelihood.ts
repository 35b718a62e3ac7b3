/**
 * One participant's part of Cox's partial likelihood and its derivatives, in O(n p²). They are taken in the coordinates
 * z = x × basis of Newton's method.
 */
import { exp } from "../../../statistics/elementary.ts";
import { addOuterProduct, multiply, packedLength } from "../../../statistics/matrices.ts";
import { type Baseline, type CellTotals, efronBaseline } from "./efron.ts";
import type { RiskSets } from "./riskSets.ts";

/** One participant's rows under given coefficients. */
export interface Risks {
	readonly sets: RiskSets;
	/** Row-major, with p values per row. */
	readonly z: Float64Array;
	/** By row: the linear predictor, on its cell's scale. */
	readonly logRisk: Float64Array;
	/** As {@link CellTotals.sums}, over this participant's rows. */
	readonly sums: Float64Array;
}

/** Returns each row's linear predictor, with its offset. */
export function predictorsOf({ p, x, offset }: RiskSets, beta: Float64Array): Float64Array {
	const predictor = offset.slice();
	for (let row = 0; row < predictor.length; row++)
		for (let j = 0; j < p; j++) predictor[row]! += x[row * p + j]! * beta[j]!;
	return predictor;
}

/** @param basis p × p, row-major */
export function risksOf(sets: RiskSets, logRisk: Float64Array, basis: Float64Array): Risks {
	const { p, x, weight, group } = sets;
	const z = multiply(x, basis, p);
	const sums = new Float64Array(2 * sets.events.length * (p + 1));
	for (let row = 0; row < logRisk.length; row++) {
		const [risk, at] = [weight[row]! * exp(logRisk[row]!), group[row]! * (p + 1)];
		sums[at]! += risk;
		for (let j = 0; j < p; j++) sums[at + 1 + j]! += risk * z[row * p + j]!;
	}
	return { sets, z, logRisk, sums };
}

/**
 * Returns the risks and totals of a participant that has its own baseline hazards. Each cell measures risks against the
 * largest in its risk set, so that no coefficients make a sum overflow or vanish.
 */
export function ownRisks(sets: RiskSets, beta: Float64Array, basis: Float64Array): [Risks, CellTotals] {
	const { groupStarts, strataStarts, events, eventWeight } = sets;
	const logRisk = predictorsOf(sets, beta);
	const carry = new Float64Array(events.length);
	for (let stratum = 0; stratum + 1 < strataStarts.length; stratum++)
		for (
			let cell = strataStarts[stratum + 1]! - 1, later = -Infinity;
			cell >= strataStarts[stratum]!;
			cell--
		) {
			const [start, end] = [groupStarts[2 * cell]!, groupStarts[2 * cell + 2]!];
			let largest = later;
			for (let row = start; row < end; row++) largest = Math.max(largest, logRisk[row]!);
			for (let row = start; row < end; row++) logRisk[row]! -= largest;
			carry[cell] = exp(later - largest);
			later = largest;
		}
	const risks = risksOf(sets, logRisk, basis);
	return [risks, { sums: risks.sums, events, eventWeight, carry }];
}

function eventsLogRisk({ sets, logRisk }: Risks): number {
	return logRisk.reduce(
		(sum, own, row) => (sets.group[row]! % 2 === 0 ? sum + sets.weight[row]! * own : sum),
		0,
	);
}

/** Returns the log partial likelihood of this participant's events. */
export function logLikelihoodOf(risks: Risks, totals: CellTotals): number {
	return eventsLogRisk(risks) - efronBaseline(totals, risks.sets.eventWeight, risks.sets.p).logRisk;
}

/** Returns this participant's terms of the log partial likelihood, the score and the packed information. */
export function derivativesOf(
	risks: Risks,
	totals: CellTotals,
): { logLikelihood: number; score: Float64Array; information: Float64Array } {
	const { z, logRisk } = risks;
	const { p, weight, group, eventWeight } = risks.sets;
	const [score, information] = [new Float64Array(p), new Float64Array(packedLength(p))];
	const baseline = efronBaseline(totals, eventWeight, p, (mean, own) =>
		addOuterProduct(information, mean, -own),
	);
	for (let row = 0; row < logRisk.length; row++) {
		const own = group[row]!;
		addOuterProduct(
			information,
			z.subarray(row * p, (row + 1) * p),
			weight[row]! * exp(logRisk[row]!) * baseline.hazard[own]!,
		);
		if (own % 2 === 1) continue;
		for (let j = 0; j < p; j++)
			score[j]! += weight[row]! * (z[row * p + j]! - baseline.means[(own / 2) * p + j]!);
	}
	return { logLikelihood: eventsLogRisk(risks) - baseline.logRisk, score, information };
}

/** Adds a row's weighted score residual to the p values of `scores` from `start`. */
function addResidual(
	risks: Risks,
	baseline: Baseline,
	row: number,
	scores: Float64Array,
	start: number,
): void {
	const { p, weight, group } = risks.sets;
	const [own, risk] = [group[row]!, exp(risks.logRisk[row]!)];
	for (let j = 0; j < p; j++) {
		const z = risks.z[row * p + j]!;
		const observed = own % 2 === 0 ? z - baseline.means[(own / 2) * p + j]! : 0;
		const expected = risk * (z * baseline.hazard[own]! - baseline.drift[own * p + j]!);
		scores[start + j]! += weight[row]! * (observed - expected);
	}
}

/** Returns the packed sum of the squares of the units' score residuals: the middle of Lin and Wei's (1989) sandwich. */
export function scoreScatterOf(risks: Risks, totals: CellTotals): Float64Array {
	const { p, unit, units, eventWeight } = risks.sets;
	const baseline = efronBaseline(totals, eventWeight, p);
	const [scores, scatter] = [new Float64Array(units * p), new Float64Array(packedLength(p))];
	for (const [row, own] of unit.entries()) addResidual(risks, baseline, row, scores, own * p);
	for (let own = 0; own < units; own++) addOuterProduct(scatter, scores.subarray(own * p, (own + 1) * p), 1);
	return scatter;
}

/**
 * One participant's part of Cox's partial likelihood and its derivatives, in O(n p²). They are taken in the coordinates
 * z = x × basis of Newton's method.
 */
import { exp } from "#src/statistics/elementary.ts";
import { addOuterProduct, multiply, packedLength } from "#src/statistics/matrices.ts";
import type { StudyTable } from "../contract/table.ts";
import { type Baseline, type CellTotals, efronBaseline } from "./efron.ts";
import type { RiskRows, RiskSets } from "./riskSets.ts";

/** One participant's rows under given coefficients. */
export interface Risks<Rows extends RiskRows = RiskRows> {
	readonly sets: Rows;
	/** Row-major, with p values per row. */
	readonly z: Float64Array;
	/** By row: the linear predictor, on its cell's scale. */
	readonly logRisk: Float64Array;
}

/** What scans have found about a participant's risk sets under given coefficients. */
export interface StreamedRisks {
	readonly p: number;
	readonly totals: CellTotals;
	/** By cell: the weight of this participant's events. */
	readonly ownWeight: Float64Array;
	risksIn(block: StudyTable): Risks;
}

/** Returns each row's linear predictor, with its offset. */
export function predictorsOf({ p, x, offset }: RiskRows, beta: Float64Array): Float64Array {
	const predictor = offset.slice();
	for (let row = 0; row < predictor.length; row++)
		for (let j = 0; j < p; j++) predictor[row]! += x[row * p + j]! * beta[j]!;
	return predictor;
}

/** @param basis p × p, row-major */
export function risksOf<Rows extends RiskRows>(
	sets: Rows,
	logRisk: Float64Array,
	basis: Float64Array,
): Risks<Rows> {
	return { sets, z: multiply(sets.x, basis, sets.p), logRisk };
}

/** Returns these rows' part of {@link CellTotals.sums}. */
export function groupSums({ sets, z, logRisk }: Risks<RiskSets>): Float64Array {
	const { p, weight, group } = sets;
	const sums = new Float64Array(2 * sets.events.length * (p + 1));
	for (let row = 0; row < logRisk.length; row++) {
		const [risk, at] = [weight[row]! * exp(logRisk[row]!), group[row]! * (p + 1)];
		sums[at]! += risk;
		for (let j = 0; j < p; j++) sums[at + 1 + j]! += risk * z[row * p + j]!;
	}
	return sums;
}

/**
 * Returns the risks and totals of a participant that has its own baseline hazards. Each cell measures risks against the
 * largest in its risk set, so that no coefficients make a sum overflow or vanish.
 */
export function ownRisks(
	sets: RiskSets,
	beta: Float64Array,
	basis: Float64Array,
): [Risks<RiskSets>, CellTotals] {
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
	return [risks, { sums: groupSums(risks), events, eventWeight, carry, times: sets.times }];
}

/** Returns the rows' term of the log partial likelihood. */
export function eventsLogRisk({ sets, logRisk }: Risks): number {
	return logRisk.reduce(
		(sum, own, row) => (sets.group[row]! % 2 === 0 ? sum + sets.weight[row]! * own : sum),
		0,
	);
}

/**
 * Returns the baseline, and what the risk sets of this participant's events add to {@link rowTerms}.
 * @param ownWeight by cell, the weight of this participant's events
 */
export function riskSetTerms(
	totals: CellTotals,
	ownWeight: Float64Array,
	p: number,
): { baseline: Baseline; terms: Float64Array } {
	const terms = new Float64Array(1 + p + packedLength(p));
	const baseline = efronBaseline(totals, ownWeight, p, (mean, own) =>
		addOuterProduct(terms, mean, -own, 1 + p),
	);
	terms[0] = -baseline.logRisk;
	return { baseline, terms };
}

/** Returns the rows' terms of the log partial likelihood, the score and the packed information, one after the other. */
export function rowTerms(risks: Risks, baseline: Baseline): Float64Array {
	const { z, logRisk } = risks;
	const { p, weight, group } = risks.sets;
	const terms = new Float64Array(1 + p + packedLength(p));
	const [score, information] = [terms.subarray(1, 1 + p), terms.subarray(1 + p)];
	terms[0] = eventsLogRisk(risks);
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
	return terms;
}

/** Adds a row's weighted score residual to the p values of `scores` from `start`. */
export function addResidual(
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
export function scoreScatterOf(risks: Risks, baseline: Baseline): Float64Array {
	const { p, unit, units } = risks.sets;
	const [scores, scatter] = [new Float64Array(units * p), new Float64Array(packedLength(p))];
	for (const [row, own] of unit.entries()) addResidual(risks, baseline, row, scores, own * p);
	for (let own = 0; own < units; own++) addOuterProduct(scatter, scores.subarray(own * p, (own + 1) * p), 1);
	return scatter;
}

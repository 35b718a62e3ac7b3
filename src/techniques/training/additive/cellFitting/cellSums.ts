/**
 * A round that sums the clipped residuals and the curvatures of rows by cell, as a round of DP-EBM does (Nori et al. 2021).
 * The groups divide a row's norm.
 */
import type { SparseRows } from "#src/jobs/kernel/statistic.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { UnitMeans } from "../../automatic/measuring.ts";
import type { AdditiveState, PhaseRound } from "../additiveState.ts";
import type { Group } from "../cells/groups.ts";
import { createLocator } from "../cells/locator.ts";
import { clippingNormOf } from "../descent.ts";
import { normOf, scorerOf } from "../scorer.ts";
import type { Terms } from "../terms.ts";

/** The most values in a round of cells. It bounds the length of every round's sum. */
export const MAX_CELL_VALUES = 16_384;
/** The norm of a clipped residual. The curvature gets what a row's residual leaves. */
const RESIDUAL_UNIT = 0.93;
const MAX_CURVATURE_FACTOR = 4;
/** Each round of a group counts this much more than the one before, where the first counts 1. */
const RECENCY = 0.5;

/** A group, and its part of a row's norm. The parts' squares add up to 1. */
export interface Summed {
	readonly group: Group;
	readonly part: number;
}

/** Returns the most cells that one round can sum. */
export function cellsInRound({ outputs }: Terms): number {
	return Math.floor(MAX_CELL_VALUES / Math.max(4, outputs + 1));
}

/** Each cell has a residual for each output, and then its curvature. */
export function sumLength({ outputs }: Terms, summed: readonly Summed[]): number {
	return summed.reduce((length, { group }) => length + group.curvatures.length * (outputs + 1), 0);
}

/** Returns the norm at which a row's residual is clipped. The descent clips a typical row there too. */
export function residualBound(terms: Terms, state: AdditiveState): number {
	return clippingNormOf(terms, state, 1);
}

/** Returns the factor on the curvatures. They are small if the event is rare, or a class, which its intercepts show. */
function curvatureFactor({ label, outputs }: Terms, { average, bias, survival }: AdditiveState): number {
	if (survival !== undefined) return Math.min(MAX_CURVATURE_FACTOR, 1 + 0.1 / sumOf(survival.eventShares));
	if (label !== undefined) return 1;
	const intercepts = average.slice(-outputs).sort();
	const lead = bias * (intercepts.at(-1)! - intercepts.at(-2)!);
	return Math.min(MAX_CURVATURE_FACTOR, 1 + (lead * lead) / 4);
}

export function cellWriter({ terms, state }: PhaseRound, summed: readonly Summed[]): SparseRows {
	const { outputs, task } = terms;
	const { residuals, curvatures, locator, score } = scorerOf(terms, state, state.average);
	const [bound, factor] = [residualBound(terms, state), curvatureFactor(terms, state)];
	const groups = summed.map(({ group }) => group);
	const kept = state.cells?.kept ?? [];
	const isKept = groups.length === kept.length && groups.every((group, i) => group === kept[i]);
	const { groups: owners, cells, parts, locate } = isKept ? locator : createLocator(terms, groups);
	const shares = Float64Array.from(owners, (owner) => summed[owner]!.part);
	const values = new Float64Array(outputs + 1);

	return {
		addTerms(row, vector) {
			score(row);
			const norm = normOf(residuals);
			const scale = RESIDUAL_UNIT / Math.max(bound, norm);
			for (let k = 0; k < outputs; k++) values[k] = scale * residuals[k]!;
			let curvature = 1;
			if (task === "classes") curvature = curvatureOf(residuals, row.label);
			else if (task === "survival") curvature = sumOf(curvatures);
			values[outputs] = Math.min(Math.sqrt(1 - scale * norm * scale * norm), factor * curvature);

			if (!isKept) locate(row);
			for (let i = 0; i < cells.length; i++) {
				const at = cells[i]! * (outputs + 1);
				const part = shares[i]! * parts[i]!;
				for (let k = 0; k <= outputs; k++) vector.add(at + k, part * values[k]!);
			}
		},
	};
}

/** Returns the softmax's curvature for two classes, and for more about its largest. */
function curvatureOf(residuals: Float64Array, label: number): number {
	let squares = 0;
	for (let k = 0; k < residuals.length; k++) {
		const risk = residuals[k]! + +(k === label);
		squares += risk * risk;
	}
	return (1 - squares) / Math.min(2, residuals.length - 1);
}

/** Adds a round's means to each group's. Later rounds count more, because the rest of the model has settled by then. */
export function withSums(
	{ terms, state, spec }: PhaseRound,
	summed: readonly Summed[],
	means: UnitMeans,
): Group[] {
	const { outputs } = terms;
	const samplingRate = ("samplingRate" in spec.privacy && spec.privacy.samplingRate) || 1;
	let start = 0;
	return summed.map(({ group, part }) => {
		const own = means.values.subarray(start, start + group.curvatures.length * (outputs + 1));
		start += own.length;

		const weight = part * part * (1 + RECENCY * group.rounds);
		const total = group.total + weight;
		const [old, now] = [group.total / total, weight / total];
		const ofResidual = (now * residualBound(terms, state)) / (RESIDUAL_UNIT * part);
		const ofCurvature = now / (curvatureFactor(terms, state) * part);
		const pooled = (before: number, noise: number) => old * old * before + noise * noise;
		// All rounds sample the same records, so only the error of sampling averages out.
		const ofRecords = samplingRate / means.examples;
		const ofSample = Math.max(0, group.samplingNoise - ofRecords);
		return {
			...group,
			meanWeights: group.meanWeights.map((mean, at) => old * mean + now * group.weights[at]!),
			residuals: group.residuals.map(
				(mean, at) => old * mean + ofResidual * own[at + Math.floor(at / outputs)]!,
			),
			curvatures: group.curvatures.map(
				(mean, cell) => old * mean + ofCurvature * own[cell * (outputs + 1) + outputs]!,
			),
			total,
			residualNoise: pooled(group.residualNoise, ofResidual * means.noise),
			curvatureNoise: pooled(group.curvatureNoise, ofCurvature * means.noise),
			samplingNoise: ofRecords + pooled(ofSample, now * Math.sqrt((1 - samplingRate) / means.examples)),
			rounds: group.rounds + 1,
		};
	});
}

/**
 * Derives a survival model's quality from a tally, with 95 % intervals for the noise and the sampling error. The figures are
 * certified, so only + - × / and square roots are used.
 */
import { sumOf } from "../../statistics/sumOf.ts";
import type { NoisySums } from "../measures/quality/scoreHistogram.ts";
import { type Estimated, estimated, withinUnit, Z_95 } from "../measures/shares.ts";
import { estimateConcordance } from "./binnedConcordance.ts";
import type { SurvivalGrid, SurvivalTally } from "./survivalTally.ts";

/** A figure is absent if the test set has too few events for it, or too few beside the noise. */
export interface SurvivalQuality {
	readonly records: number;
	readonly concordance: Estimated | undefined;
	/** The mean predicted risk by the grid's horizon, and the risk that was observed. */
	readonly predictedRisk: Estimated | undefined;
	readonly observedRisk: Estimated | undefined;
}

/** @param noiseVariance the variance of the noise in each released sum, in records squared */
export function estimateSurvivalQuality(
	tally: SurvivalTally,
	grid: SurvivalGrid,
	noiseVariance: number,
): SurvivalQuality {
	const risks = tally.read("risks", noiseVariance);
	const [yes = 0, no = 0, between = 0] = risks.sums;
	const lifeTable = tally.read("lifeTable", noiseVariance);
	const hasHorizon = grid.horizon > 0;
	return {
		records: sumOf(lifeTable.sums),
		concordance: estimateConcordance(
			tally.read("pairs", noiseVariance),
			tally.read("ties", noiseVariance),
			grid,
		),
		predictedRisk: hasHorizon
			? estimated({ yes, no, between, noiseVariance: risks.noiseVariance })
			: undefined,
		observedRisk: hasHorizon ? estimateRisk(lifeTable) : undefined,
	};
}

/** Estimates the risk by the end of a life table, with the actuarial method and Greenwood's variance. */
function estimateRisk({ sums, noiseVariance }: NoisySums): Estimated | undefined {
	const survivors = sums.at(-1)!;
	if (!(survivors > Z_95 * Math.sqrt(noiseVariance))) return undefined;

	let atRisk = sumOf(sums);
	// `influence` is what one more record that outlives the intervals so far adds to the logarithm of the survival.
	let [survival, influence, sampling, noise] = [1, 0, 0, 0];
	for (let row = 1; row < sums.length; row += 2) {
		const events = sums[row]!;
		atRisk -= sums[row - 1]!;
		const left = atRisk - events;
		if (!(left > 0 && atRisk > 0)) return undefined;

		const ofEvent = influence - 1 / atRisk;
		survival *= left / atRisk;
		influence += 1 / left - 1 / atRisk;
		sampling += events / (atRisk * left);
		noise += noiseVariance * (ofEvent * ofEvent + influence * influence);
		atRisk = left;
	}
	// As in Wilson's interval, the centre moves inward, so that a test set with few events does not look certain.
	const pull = (Z_95 * Z_95) / (2 * (sumOf(sums) + Z_95 * Z_95));
	const risk = 1 - survival;
	const centre = risk + pull * (1 - 2 * risk);
	const reach = Math.sqrt(Z_95 * Z_95 * survival * survival * (Math.max(0, sampling) + noise) + pull * pull);
	return withinUnit(risk, centre - reach, centre + reach);
}

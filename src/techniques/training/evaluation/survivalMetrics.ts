/** Converts the summed tally of a survival model to a round's metrics. They are certified, as those of qualityMetrics.ts are. */
import type { SurvivalGrid, SurvivalTally } from "#src/learning/survival/survivalTally.ts";
import { estimateSurvivalQuality } from "#src/learning/survival/tallyQuality.ts";
import type { RoundMetrics } from "./metrics.ts";
import { keepFinite, withBounds } from "./qualityMetrics.ts";

/** @param noiseVariance the variance of the noise in each released sum, in records squared */
export function buildSurvivalMetrics(
	tally: SurvivalTally,
	grid: SurvivalGrid,
	noiseVariance: number,
	isByPerson = false,
): RoundMetrics {
	const quality = estimateSurvivalQuality(tally, grid, noiseVariance);
	const { records, concordance, predictedRisk, observedRisk } = quality;
	if (!(records > 0)) return noiseVariance > 0 ? { tooNoisy: 1 } : {};

	return keepFinite({
		records: Math.round(records),
		...withBounds("concordance", concordance),
		...(predictedRisk &&
			observedRisk && {
				riskHorizon: grid.horizon,
				...withBounds("predicted", predictedRisk),
				...withBounds("rate", observedRisk),
			}),
		coversSampling: 1,
		...(isByPerson && { countsPersons: 1 }),
	});
}

/** Releases a quality tally with the noise of a final evaluation at epsilon 2, and returns what users see. */
import { evaluationView } from "#node/models/evaluationView.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Predictions } from "#src/learning/measures/predictions.ts";
import { type QualityShape, QualityTally } from "#src/learning/measures/quality/qualityTally.ts";
import { mapTotals } from "#src/privacy/kernel/encodeCells.ts";
import { qualityMetrics } from "#src/techniques/training/evaluation/qualityMetrics.ts";

export let random = seededRandomForTests(52);
/** Lets a test draw the same numbers whichever tests ran before it. */
export function reseed(): void {
	random = seededRandomForTests(52);
}
export const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
export const sigmoid = (logOdds: number) => 1 / (1 + Math.exp(-logOdds));
export const mean = (values: readonly number[]) =>
	values.reduce((sum, value) => sum + value, 0) / values.length;

export function drawn(classes: number, rows: number, draw: () => [output: number | number[], label: number]) {
	const records = Array.from({ length: rows }, draw);
	return {
		classes,
		outputs: records.flatMap(([output]) => output),
		labels: records.map(([, label]) => label),
	};
}

type Options = Partial<QualityShape> & { multiplier?: number; centre?: number };

export function shown(
	predictions: Predictions,
	{ multiplier = 2.2, width = 1, centre = 0, ...more }: Options = {},
) {
	const tally = new QualityTally({ classes: predictions.classes, width, ...more }, 2 ** 18);
	tally.add({ predictions, centre });
	const deviation = multiplier * Math.sqrt(tally.squaredNorm);
	if (deviation > 0)
		tally.sums.set(
			mapTotals({ layout: tally.layout(), totals: tally.sums }).map((sum) => sum + deviation * normal()),
		);
	return evaluationView(qualityMetrics(tally, deviation ** 2, 1, centre));
}

/** Passes a model's predictions on the test set to the kernel, for the quality tally. */
import { widthOf } from "#src/learning/measures/predictions.ts";
import { type QualityShape, QualityTally } from "#src/learning/measures/quality/qualityTally.ts";
import { type SurvivalGrid, SurvivalTally } from "#src/learning/survival/survivalTally.ts";
import type { CellRule } from "#src/privacy/kernel/cells.ts";
import { type CellSummer, sumCells } from "#src/privacy/kernel/sumCells.ts";
import { STEPS } from "../evaluation/exactEvaluation.ts";

type Field = "outputs" | "labels";

/** @param centre as in `QualityRecords`, or the grid of a survival model, whose outputs are its scores */
export function startQualitySum(
	shape: QualityShape,
	centre: number | SurvivalGrid,
	isByPerson: boolean,
): CellSummer<Field> {
	return sumCells<Field>(
		buildRule(shape, centre, isByPerson),
		{ outputs: widthOf(shape), labels: 1 },
		{ reads: ["heldOut"], isByPerson },
	);
}

function buildRule(shape: QualityShape, centre: number | SurvivalGrid, isByPerson: boolean): CellRule<Field> {
	const { classes, survival } = shape;
	if (survival !== undefined) {
		const [tally, grid] = [new SurvivalTally(survival, STEPS), centre as SurvivalGrid];
		return {
			layout: tally.layout(),
			open: (unit, add) => tally.openUnit({ predictions: { classes, ...unit }, grid }, add, isByPerson),
		};
	}
	const tally = new QualityTally(shape, STEPS);
	return {
		layout: tally.layout(),
		open: (unit, add) =>
			tally.openUnit({ predictions: { classes, ...unit }, centre: centre as number }, add, isByPerson),
	};
}

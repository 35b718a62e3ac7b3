/**
 * The last sum of a job: the quality tally of the model that was fitted without the test set.
 *
 * A regression's tally measures errors in units of a public width. The schema's bounds cannot supply it, because they may be
 * far too wide or exclude some labels. It is a multiple of the label's deviation, and grows if an error exceeds it.
 */
import type { DatasetSchema } from "../../../data/schema.ts";
import type { QualityShape } from "../../../learning/measures/quality/qualityTally.ts";
import { buildSurvivalForm } from "../../../learning/survival/survivalForm.ts";
import { buildSurvivalGrid, SurvivalTally } from "../../../learning/survival/survivalTally.ts";
import { VALUE_STEPS } from "../../../privacy/kernel/cells.ts";
import { describeEdition } from "../../training/evaluation/editionShape.ts";
import { MAX_TEST_RECORDS } from "../../training/evaluation/exactEvaluation.ts";
import { createTally } from "../../training/evaluation/finalEvaluation.ts";
import { qualityMetrics } from "../../training/evaluation/qualityMetrics.ts";
import { buildSurvivalMetrics } from "../../training/evaluation/survivalMetrics.ts";
import { startQualitySum } from "../../training/quality/qualitySum.ts";
import type { FitSum } from "../fit/contract.ts";
import { decodeModel } from "../model/encoding.ts";
import { predict } from "../model/model.ts";
import type { TestingState } from "./jobState.ts";
import type { TestRecords } from "./siteData.ts";

/** The tally resolves sizes from 2^-20 of its width, and so errors from a thousandth of a deviation. */
const WIDTH_IN_DEVIATIONS = 1024;
/** With this span, the ring's grid is the tally's own, so the totals are exact. It is room for four billion records. */
const TALLY_SPAN = MAX_TEST_RECORDS / 8;

export interface TestStep {
	readonly sum: FitSum;
	/** Returns NaN if a record lies beyond the range, which makes the round repeat with a wider one. */
	computeValues(records: TestRecords): Float64Array;
	deriveMetrics(totals: Float64Array): Readonly<Record<string, number>>;
}

/** Returns the number of values in the test's sum. */
export function countTestValues(schema: DatasetSchema): number {
	return createTally(buildShape(schema, 0, 1)).sums.length;
}

/** @param widening the factor by which a regression's width has grown */
export function buildTestStep(schema: DatasetSchema, state: TestingState, widening: number): TestStep {
	const centre = state.label.mean;
	const width = WIDTH_IN_DEVIATIONS * widening * state.label.deviation;
	const shape = buildShape(schema, centre, width);
	const length = countTestValues(schema);
	const model = decodeModel(state.tested);
	const { label } = schema;
	const grid =
		label.kind === "survival" ? buildSurvivalGrid(buildSurvivalForm(label, model.baseline!)) : undefined;
	return {
		sum: { name: "test", length, span: TALLY_SPAN },
		computeValues({ features, labels, personStarts }) {
			const outputs = predict(model, features);
			const isWithin = (value: number, row: number) =>
				Math.abs(value - centre) <= width / 2 && Math.abs(outputs[row]! - centre) <= width / 2;
			if (label.kind === "number" && !labels.every(isWithin))
				return new Float64Array(length).fill(Number.NaN);

			const tally = startQualitySum(shape, grid ?? centre, personStarts !== undefined);
			tally.add({ rows: labels.length, personStarts, fields: { outputs, labels } });
			return tally.result().totals.map((total) => total / VALUE_STEPS);
		},
		deriveMetrics(totals) {
			const tally = createTally(shape);
			tally.sums.set(totals);
			if (tally instanceof SurvivalTally)
				return { ...buildSurvivalMetrics(tally, grid!, 0, shape.isByPerson) };
			// The loss of a regression is then its mean squared error, in the square of the label's unit.
			return { ...qualityMetrics(tally, 0, 1, centre) };
		},
	};
}

function buildShape(description: DatasetSchema, centre: number, width: number): QualityShape {
	const { label } = description;
	const edition = describeEdition({ edition: 5, data: { description }, privacy: { mechanism: "none" } });
	if (label.kind === "class") return { ...edition, classes: label.classes.length, width: 1 };
	if (label.kind === "survival") return { ...edition, classes: 0, width: 1, survival: "exact" };
	return { ...edition, classes: 0, width, lowestLabel: centre - width / 2 };
}

import { inUnitOf } from "#src/jobs/kernel/samples.ts";
import { unitOf } from "#src/learning/formats/describedRecords.ts";
import { widthOf } from "#src/learning/measures/predictions.ts";
import type { SurvivalGrid } from "#src/learning/survival/survivalTally.ts";
import type { Trainer } from "#src/learning/trainer.ts";
import { misuse } from "#src/privacy/kernel/custody.ts";
import type { CellSum } from "#src/privacy/kernel/sumCells.ts";
import { planSurvivalGrid } from "../additive/survival/survivalModel.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { LocalData } from "../local/localData.ts";
import type { LocalState } from "../local/localState.ts";
import { globalModels, modelHere } from "../local/localSteps.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { type GlobalState, withNetwork } from "../release/globalState.ts";
import { networkOutputs, PREDICTED_ROWS, type Predict } from "./networkOutputs.ts";
import { startQualitySum } from "./qualitySum.ts";
import { typicalInputs } from "./typicalInputs.ts";

interface PlannedJob {
	readonly spec: ResolvedJobSpec;
	readonly plan: TrainingPlan;
}

/**
 * Returns the exact sums over the test set, for the model as this participant uses it. They never leave the node.
 * @throws AlthingError `learning.*`
 */
export async function networkTally(
	site: PlannedJob & { readonly data: LocalData; readonly trainer: Trainer },
	state: GlobalState,
	own: LocalState,
): Promise<CellSum> {
	const { spec, plan, trainer } = site;
	const shape = plan.final!.quality!;
	const { train, heldOut } = inUnitOf(spec, site.data);
	const shared = globalModels(plan, withNetwork(plan, state))[0]!;
	// Only a personal model may depend on the training set.
	const parameters =
		spec.personalization === undefined
			? shared
			: (await modelHere({ spec, plan, train, trainer }, spec.training.rounds, state, own)).parameters;
	const common = networkOutputs(spec, trainer, shared);
	const centre = await centreOf(publicCentre(spec, state), common);

	const predict = networkOutputs(spec, trainer, parameters);
	const [{ inputs }, width] = [plan.model, widthOf(shape)];
	if (heldOut.features.length !== heldOut.rows * inputs)
		throw misuse("the model does not fit the records' columns");
	const features = new Float32Array(PREDICTED_ROWS * inputs);
	const outputs = new Float64Array((heldOut.rows + PREDICTED_ROWS) * width);
	for (let first = 0; first <= heldOut.rows; first += PREDICTED_ROWS) {
		features.fill(0).set(heldOut.features.subarray(first * inputs, (first + PREDICTED_ROWS) * inputs));
		const predicted = await predict(features);
		if (predicted.length !== PREDICTED_ROWS * width)
			throw misuse("a quality tally has other classes than the model");
		outputs.set(predicted, first * width);
	}

	const { factor, offset } = unitOf(spec.data.description) ?? { factor: 1, offset: 0 };
	const labels = Float64Array.from(
		heldOut.labels.subarray(0, heldOut.rows),
		(label) => factor * label + offset,
	);
	const sum = startQualitySum(shape, centre, shape.isByPerson === true);
	sum.add({ rows: heldOut.rows, personStarts: heldOut.personStarts, fields: { outputs, labels } });
	return sum.result();
}

/**
 * A public guess of a regression's mean label, or a typical record's inputs, for which the network makes the guess. A
 * survival model has the bins of its tally instead.
 */
export type Centre = number | Float32Array | SurvivalGrid;

export async function centreOf(centre: Centre, predict: Predict): Promise<number | SurvivalGrid> {
	return centre instanceof Float32Array ? (await predict(centre))[0]! : centre;
}

export function publicCentre(spec: ResolvedJobSpec, state: GlobalState): Centre {
	const { description } = spec.data;
	if (description.label.kind === "survival") return planSurvivalGrid(description, state.additive!);
	const unit = unitOf(description);
	if (unit === undefined) return 0;
	const { label, values } = typicalInputs(description, state);
	if (label !== undefined) return unit.factor * label + unit.offset;
	// Inputs that are not scaled may be tokens, which are whole numbers.
	return description.features.scale === "none" ? values.map(Math.round) : values;
}

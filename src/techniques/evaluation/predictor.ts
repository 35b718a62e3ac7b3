import { AlthingError } from "#crypto/error.ts";
import type { DescribedRecords } from "../../learning/formats/describedRecords.ts";
import type { SurvivalForm } from "../../learning/survival/survivalForm.ts";
import { createTrainer } from "../../learning/trainer.ts";
import { clampAll } from "../../statistics/clamp.ts";
import { findSurvivalForm } from "../boostedSplines/formats/onnx.ts";
import type { ResolvedSplineJob } from "../boostedSplines/job/splineJob.ts";
import { decodeModel } from "../boostedSplines/model/encoding.ts";
import { predict as predictWithSplines } from "../boostedSplines/model/model.ts";
import { readModels } from "../boostedSplines/rounds/jobState.ts";
import { choosePredictionBackend } from "../training/job/backendChoice.ts";
import type { ResolvedJobSpec } from "../training/job/jobSpec.ts";
import { modelOf } from "../training/plan/plan.ts";
import { networkOutputs } from "../training/quality/networkOutputs.ts";
import type { ResolvedTreeJob } from "../trees/job/treeJob.ts";
import { predict } from "../trees/model/treeModel.ts";
import { modelIn } from "../trees/state/treeState.ts";

/** Computes the outputs of a {@link Predictor} from a row-major [rows, columns] matrix of codes. */
interface CodePredictor {
	run(codes: Float64Array): Float64Array;
	readonly form?: SurvivalForm | undefined;
}

/** Boosted splines have two fits: the `final` one that predicts and is exported, and one that left out the test set. */
type Fit = "final" | "tested";

/** For each family that stores its model as an encoded state, the function that decodes it. */
const READERS = {
	trees(state: Uint8Array, spec: ResolvedTreeJob): CodePredictor {
		const trees = modelIn(state, spec);
		return { run: (codes) => predict(trees, codes) };
	},
	boosted_splines(state: Uint8Array, spec: ResolvedSplineJob, fit: Fit): CodePredictor {
		const splines = decodeModel(readModels(state)[fit]);
		return {
			run: (codes) => predictWithSplines(splines, codes),
			form: findSurvivalForm(splines, spec.data.description),
		};
	},
};

type Readers = typeof READERS;

export type EncodedModel = {
	[Family in keyof Readers]: {
		readonly family: Family;
		readonly spec: Parameters<Readers[Family]>[1];
		readonly state: Uint8Array;
	};
}[keyof Readers];

/** A model as plain data for a worker thread: a network's parameters or an encoded state. */
export type PortableModel = Pick<DescribedRecords, "clampedTo"> &
	(
		| { readonly spec: ResolvedJobSpec; readonly parameters: Float32Array; readonly form?: SurvivalForm }
		| EncodedModel
	);

/** Whether a model was fitted to the labels as they are, so that it also predicts beyond the schema's bounds. */
export function ignoresBounds(model: PortableModel): boolean {
	return "state" in model && model.family === "boosted_splines";
}

export interface Predictor {
	/** For a survival model, what turns its outputs into risks. */
	readonly form?: SurvivalForm | undefined;
	/** @returns outputs laid out as in `Predictions`, with values in the label's unit */
	outputs(records: { readonly codes: Float64Array; readonly features: Float32Array }): Promise<Float64Array>;
	dispose(): Promise<void>;
}

/** @throws AlthingError `training.bad_state`, `learning.*` */
export async function predictorOf(portable: PortableModel, fit: Fit = "tested"): Promise<Predictor> {
	if ("state" in portable) {
		const { run, form } = READERS[portable.family](portable.state, portable.spec as never, fit);
		return {
			form,
			outputs: async ({ codes }) => clampAll(run(codes), portable.clampedTo),
			dispose: async () => {},
		};
	}
	const { spec, parameters, form } = portable;
	const trainer = await createTrainer({ model: modelOf(spec), backend: choosePredictionBackend(spec) });
	const outputs = networkOutputs(spec, trainer, parameters, portable);
	return { form, outputs: ({ features }) => outputs(features), dispose: () => trainer.dispose() };
}

/** Only exact metrics may fail like this. In a job, the error would tell of a record. */
export function notFinite(): AlthingError {
	return new AlthingError(
		"model.not_finite",
		"The model's output is not finite for some records, which means that training diverged. Train it again with a lower learning rate.",
	);
}

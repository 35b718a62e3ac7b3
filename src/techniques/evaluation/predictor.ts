/** A common prediction interface for trained neural networks and tree models. */
import { unitOf } from "../../learning/formats/describedRecords.ts";
import { type Model, outputUnits } from "../../learning/model.ts";
import { createTrainer } from "../../learning/trainer.ts";
import type { ResolvedJobSpec } from "../training/job/jobSpec.ts";
import { modelOf } from "../training/plan/plan.ts";
import type { ResolvedTreeJob } from "../trees/job/treeJob.ts";
import { predict } from "../trees/model/treeModel.ts";
import { modelIn } from "../trees/state/treeState.ts";

/** A model as plain data for a worker thread: a network's parameters or an encoded tree state. */
export type PortableModel =
	| { readonly spec: ResolvedJobSpec; readonly parameters: Float32Array }
	| { readonly spec: ResolvedTreeJob; readonly state: Uint8Array };

export interface Predictor {
	/** @returns outputs laid out as in `Predictions`, with values in the label's unit */
	outputs(records: { readonly codes: Float64Array; readonly features: Float32Array }): Promise<Float64Array>;
	dispose(): Promise<void>;
}

/** @throws AlthingError `training.bad_state`, `learning.*` */
export async function predictorOf(portable: PortableModel): Promise<Predictor> {
	if ("state" in portable) {
		const trees = modelIn(portable.state, portable.spec);
		return { outputs: async ({ codes }) => predict(trees, codes), dispose: async () => {} };
	}
	const model = modelOf(portable.spec);
	const { factor, offset } = unitOf(portable.spec.data.description) ?? { factor: 1, offset: 0 };
	const trainer = await createTrainer({ model });
	return {
		outputs: async ({ features }) => {
			const all = await trainer.predict(portable.parameters, features);
			const outputs = measuredOutputs(model, all);
			return Float64Array.from(outputs, (value) => factor * value + offset);
		},
		dispose: () => trainer.dispose(),
	};
}

/**
 * Converts a network's outputs to the layout of `Predictions`, which keeps only the second of two classes.
 */
export function measuredOutputs(model: Model, outputs: Float32Array): Float32Array {
	return outputUnits(model) === 2 ? outputs.filter((_, i) => i % 2 === 1) : outputs;
}

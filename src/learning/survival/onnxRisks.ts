/** The last nodes of an exported survival model, which turn its score into risks. */
import type { OnnxValue } from "../engine/onnxProtobuf.ts";
import { type DescribedRecords, SURVIVAL_KEY } from "../formats/describedRecords.ts";
import { exportOnnx } from "../formats/onnx/onnx.ts";
import type { OnnxWriter } from "../formats/onnx/onnxWriter.ts";
import type { TrainedModel } from "../formats/trainedModel.ts";
import {
	chooseHorizons,
	interpolateHazard,
	MAX_SCORE,
	nameRisks,
	type SurvivalForm,
} from "./survivalForm.ts";

export interface RiskRequest {
	readonly form: SurvivalForm;
	/** By default, those of {@link chooseHorizons}. */
	readonly horizons?: readonly number[] | undefined;
}

/**
 * Writes the nodes from a score to the output `risks`, which is float32 [batch, horizons].
 * @param score the name of a float32 [batch, 1] value. NaN gives risks that are NaN
 * @param inputs the graph's inputs, whose names the output must avoid
 * @returns the graph's output, and metadata that replaces the entries of `recordMetadata` with the same keys
 * @throws AlthingError `model.bad_horizon`
 */
export function writeRisks(
	writer: OnnxWriter,
	score: string,
	request: RiskRequest,
	inputs: readonly Pick<OnnxValue, "name">[],
): { readonly output: OnnxValue; readonly metadata: Record<string, string> } {
	const { baseline } = request.form;
	const horizons = chooseHorizons(request.form, request.horizons);
	const name = inputs.some((input) => input.name === "risks") ? "risks (model)" : "risks";

	const limited = writer.emit("Min", [score, writer.floats([MAX_SCORE])]);
	// Runtimes differ in how they clamp NaN.
	const clamped = writer.emit("Where", [writer.emit("IsNaN", [score]), score, limited]);
	const negated = writer.floats(horizons.map((horizon) => -interpolateHazard(baseline, horizon)));
	const survival = writer.emit("Exp", [writer.emit("Mul", [writer.emit("Exp", [clamped]), negated])]);
	writer.emit("Sub", [writer.floats([1]), survival], {}, name);
	return { output: { name, shape: ["batch", horizons.length] }, metadata: buildRiskMetadata(request) };
}

/** Exports a network that computes a survival model's score. @throws AlthingError as `exportOnnx`, `model.bad_horizon` */
export function exportSurvivalNetwork(
	trained: TrainedModel,
	records: DescribedRecords,
	request: RiskRequest,
): Uint8Array {
	return exportOnnx(trained, records, (writer, score, inputs) => writeRisks(writer, score, request, inputs));
}

/** Returns the metadata that names a survival model's outputs, and from which risks at other horizons can be computed. */
function buildRiskMetadata({ form, horizons: asked }: RiskRequest): Record<string, string> {
	const horizons = chooseHorizons(form, asked);
	const { time, event, baseline } = form;
	const stated = { times: [...baseline.times], cumulative: [...baseline.cumulative] };
	return {
		"althing.outputs": JSON.stringify(nameRisks(form, horizons)),
		[SURVIVAL_KEY]: JSON.stringify({ time, event, horizons, baseline: stated }),
	};
}

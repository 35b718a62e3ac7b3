/** Model file formats. Kept apart from the schemas so that the CLI starts without loading them. */
import { AlthingError } from "#crypto/error.ts";

export const modelFormats = ["onnx", "tfjs", "safetensors", "xgboost"] as const;
export const networkFormats = ["onnx", "tfjs", "safetensors"] as const;
/** The other formats of a network hold only its layers, which give a survival model's score and no risk. */
export const survivalFormats = ["onnx"] as const;
export const treeFormats = ["onnx", "xgboost"] as const;
/** The formats of the default model without noise. */
export const splineFormats = ["onnx"] as const;

/**
 * Returns `format` if it is one of `fitting`.
 * @throws AlthingError `model.wrong_format`
 */
export function fittingFormat<Format extends string>(format: string, fitting: readonly Format[]): Format {
	const found = fitting.find((known) => known === format);
	if (found !== undefined) return found;
	const holds =
		format === "xgboost" ? "explainable boosting and boosted trees" : "neural networks and regressions";
	const choice = fitting.length === 1 ? `Use ${fitting[0]}` : `Choose one of: ${fitting.join(", ")}`;
	throw new AlthingError(
		"model.wrong_format",
		`The format ${format} is for ${holds}, and cannot represent this model. ${choice}.`,
		{ format },
	);
}

/** File formats of models, apart from the schemas so that the command line starts without them. */
import { AlthingError } from "../../../crypto/error.ts";

export const modelFormats = ["onnx", "tfjs", "safetensors", "xgboost"] as const;
export const networkFormats = ["onnx", "tfjs", "safetensors"] as const;
export const treeFormats = ["onnx", "xgboost"] as const;

/** @throws AlthingError `model.wrong_format` unless the format is one of those that fit a model */
export function fittingFormat<Format extends string>(format: string, fitting: readonly Format[]): Format {
	const found = fitting.find((known) => known === format);
	if (found !== undefined) return found;
	const holds = format === "xgboost" ? "explainable boosting and boosted trees" : "networks and regressions";
	throw new AlthingError(
		"model.wrong_format",
		`The format ${format} is for ${holds}, and this model is neither. Choose one of: ${fitting.join(", ")}.`,
		{ format },
	);
}

/** The files that make an exported ONNX model an MLflow model, and the texts of its registered version. */
import { readFile } from "node:fs/promises";
import { stringify } from "yaml";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { graphColumns } from "#src/learning/formats/onnx/onnxRecords.ts";
import type { ModelDetail } from "../../api/jobs/models.ts";
import { locateShipped } from "../../installation.ts";

/** The model's folder within a run's artifacts. */
export const MODEL_FOLDER = "model";
/**
 * Python loads a module once for all models in a process, so a loader with different behavior needs a
 * different name.
 */
const LOADER = "althing_onnx_v2";
const PYTHON_VERSION = "3.14";
const REQUIREMENTS = ["mlflow", "numpy", "onnxruntime>=1.18", "pandas"];
/** MLflow's database column holds 5,000 characters. */
const LONGEST_DESCRIPTION = 4900;

/** Returns the files that accompany model.onnx. */
export async function packageFiles(
	model: ModelDetail,
	runId: string,
): Promise<{ name: string; bytes: Uint8Array }[]> {
	const manifest = {
		artifact_path: MODEL_FOLDER,
		run_id: runId,
		flavors: {
			onnx: { data: "model.onnx", providers: ["CPUExecutionProvider"] },
			// MLflow's own loader for ONNX passes columns without their second axis, and flattens the classes.
			python_function: {
				loader_module: LOADER,
				code: "code",
				data: "model.onnx",
				env: { conda: "conda.yaml", virtualenv: "python_env.yaml" },
				python_version: PYTHON_VERSION,
			},
		},
		signature: signatureOf(datasetSchemaShape.parse(model.records)),
	};
	// Python reads YAML 1.1, where more words need quotation marks.
	const yaml = (value: object) => stringify(value, { version: "1.1", lineWidth: 0 });
	const texts = {
		MLmodel: yaml(manifest),
		"requirements.txt": `${REQUIREMENTS.join("\n")}\n`,
		"python_env.yaml": yaml({
			python: PYTHON_VERSION,
			build_dependencies: ["pip"],
			dependencies: ["-r requirements.txt"],
		}),
		"conda.yaml": yaml({
			name: "althing-model",
			channels: ["conda-forge"],
			dependencies: [`python=${PYTHON_VERSION}`, "pip", { pip: REQUIREMENTS }],
		}),
		[`code/${LOADER}.py`]: await readFile(locateShipped(`configs/mlflow/${LOADER}.py`), "utf8"),
	};
	return Object.entries(texts).map(([name, text]) => ({ name, bytes: Buffer.from(text) }));
}

/**
 * Inputs have type `any`, because MLflow would reject an integer column for `double`. The loader checks the
 * cells.
 */
function signatureOf(schema: DatasetSchema): { inputs: string | null; outputs: string } {
	const [features, label] = [graphColumns(schema), schema.label];
	const column = (type: string, name: string) => ({ type, name, required: true });
	const outputs =
		label.kind === "class"
			? [
					column("string", label.column),
					...label.classes.map((name) => column("double", `probability of ${name}`)),
				]
			: [column("double", label.kind === "number" ? label.column : "value")];
	return {
		inputs:
			"columns" in features ? JSON.stringify(features.columns.map(({ name }) => column("any", name))) : null,
		outputs: JSON.stringify(outputs),
	};
}

/** A shortened card must still say what its model reveals. */
const KEPT_LONGEST = /^## (Summary|Privacy spent|Limitations)\n/;

/** Returns the model card, dropping its longest sections until it fits. Those on privacy are the last to go. */
export function versionDescription(card: string): string {
	if (card.length <= LONGEST_DESCRIPTION) return card;
	const sections = card.split(/^(?=## )/m);
	const kept = new Set(sections);
	const rank = (section: string) => Number(KEPT_LONGEST.test(section));
	// The first part is the title.
	for (const next of sections.slice(1).sort((a, b) => rank(a) - rank(b) || b.length - a.length))
		if ([...kept].join("").length > LONGEST_DESCRIPTION) kept.delete(next);
	return `${[...kept].join("")}\nThe whole card is \`${MODEL_FOLDER}/model-card.md\` in the source run.\n`;
}

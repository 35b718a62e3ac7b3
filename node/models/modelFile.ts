/** Reads a trained model from a file in any of the export formats. */

import { readFile, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { AlthingError, messageOf } from "../../crypto/error.ts";
import type { DerivationKeys } from "../../src/data/features/derivationKeys.ts";
import { jobKeysIn } from "../../src/learning/formats/derivationJson.ts";
import { hasRehearsalMark } from "../../src/learning/formats/describedRecords.ts";
import { importLayersModel, weightFilesOf } from "../../src/learning/formats/layersModelImport.ts";
import { derivationInOnnx, importOnnx } from "../../src/learning/formats/onnx/onnx.ts";
import { importSafetensors } from "../../src/learning/formats/safetensors.ts";
import type { TrainedModel } from "../../src/learning/formats/trainedModel.ts";
import { explainHiddenPath } from "../lifecycle/hiddenPaths.ts";
import { MAX_JOB_PAYLOAD_BYTES } from "../network/port.ts";

/** The allowance for headers and graphs, in addition to the weights. */
const BESIDE_WEIGHTS_BYTES = 4 * 2 ** 20;

export interface ModelInFile extends TrainedModel {
	/** The cohort and columns of the job that trained it, if the file states them. */
	readonly data?: DerivationKeys | undefined;
	/** Whether the file is marked as trained with a schema that the testnet inferred. */
	readonly isRehearsed?: boolean;
}

/**
 * Imports a model file.
 * @param path an `.onnx` or `.safetensors` file, or the `model.json` of a TensorFlow.js LayersModel with its
 *   weights in the same folder
 * @param largestBytes the maximum size of the weights
 * @throws AlthingError `model.unreadable`, which never quotes the file's content; `learning.invalid_onnx`,
 *   `learning.invalid_safetensors`, `learning.invalid_layers_model`, `learning.invalid_model`,
 *   `learning.not_finite`
 */
export async function readModelFile(path: string, largestBytes: number): Promise<ModelInFile> {
	if (path.endsWith(".onnx")) {
		const bytes = await bytesOf(path, largestBytes);
		return { ...importOnnx(bytes), data: jobKeysIn(derivationInOnnx(bytes)) };
	}
	if (path.endsWith(".safetensors")) return importSafetensors(await bytesOf(path, largestBytes));
	if (path.endsWith(".xgboost.json"))
		throw unreadable(path, "it contains trees, and a job can continue only from a network");
	if (path.endsWith(".json")) {
		const modelJson = new TextDecoder().decode(await bytesOf(path, 0));
		const parts: Uint8Array[] = [];
		let left = largestBytes;
		for (const name of weightFilesOf(modelJson)) {
			const part = await bytesOf(join(dirname(path), name), left);
			parts.push(part);
			left -= part.length;
		}
		const trained = importLayersModel({ modelJson, weights: Buffer.concat(parts) });
		const metadata = JSON.parse(modelJson).userDefinedMetadata;
		return { ...trained, data: jobKeysIn(metadata?.derivation), isRehearsed: hasRehearsalMark(metadata) };
	}
	throw unreadable(path, "it must be an .onnx file, a .safetensors file, or the model.json of a LayersModel");
}

async function bytesOf(path: string, largestBytes: number): Promise<Uint8Array> {
	try {
		const found = await stat(path);
		if (!found.isFile()) throw new Error("it is not a regular file");
		if (found.size > Math.max(0, largestBytes) + BESIDE_WEIGHTS_BYTES)
			throw new Error(
				`it has ${found.size} bytes, but other members accept at most ${largestBytes}${largestBytes < MAX_JOB_PAYLOAD_BYTES ? " (network.limits.maximumPayloadMiB)" : ""}`,
			);
		return await readFile(path);
	} catch (cause) {
		throw unreadable(path, messageOf(cause));
	}
}

function unreadable(path: string, why: string): AlthingError {
	const message = `The model ${path} cannot be read: ${why}. ${explainHiddenPath(path) ?? ""}`.trimEnd();
	return new AlthingError("model.unreadable", message, { path });
}

/** Exports a network in one format, together with its model card. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { releaseBuffer } from "#crypto/encoding/releaseMemory.ts";
import { hasCode } from "#crypto/error.ts";
import { hashInTurns } from "#crypto/primitives/hash.ts";
import type { DescribedRecords } from "#src/learning/formats/describedRecords.ts";
import { exportLayersModel } from "#src/learning/formats/layersModel.ts";
import { createModelCard, type ModelCardFacts } from "#src/learning/formats/modelCard.ts";
import { exportOnnx } from "#src/learning/formats/onnx/onnx.ts";
import {
	type PeftAdapter,
	writeAdapterConfig,
	writeAdapterModel,
} from "#src/learning/formats/peftAdapter.ts";
import { recordsJson } from "#src/learning/formats/recordsJson.ts";
import { exportSafetensors } from "#src/learning/formats/safetensors.ts";
import type { TrainedModel } from "#src/learning/formats/trainedModel.ts";
import { exportSurvivalNetwork, type RiskRequest } from "#src/learning/survival/onnxRisks.ts";
import { networkFormats, survivalFormats } from "../../api/jobs/modelFormats.ts";
import type { ModelArtifact } from "../../api/jobs/models.ts";
import { collectGarbageIfLarge } from "../../workers/collectGarbage.ts";
import { BINARY, cardFiles, hashesOf, textFile } from "../exportedFiles.ts";
import { writeCard } from "../report/sections.ts";
import { describeNetwork } from "./description.ts";

type NetworkFormat = (typeof networkFormats)[number];

/** What only some kinds of model have. */
interface Extras {
	/** For a survival model, which has only the format ONNX. */
	readonly risks?: RiskRequest | undefined;
	/** For a trainer's PEFT model. */
	readonly adapter?: PeftAdapter | undefined;
}

/**
 * Exports a network. The main file comes first, and the card follows as Markdown and JSON.
 * @param records the input schema; the exported files accept raw records
 * @param cardOf returns the card's facts, given the hashes of the exported files
 * @throws AlthingError from the exporters, mainly `learning.not_finite`
 */
export function artifactsOf(
	trained: TrainedModel,
	format: NetworkFormat,
	records: DescribedRecords,
	cardOf: (files: Record<string, string>) => ModelCardFacts,
	extras: Extras = {},
): ModelArtifact[] {
	const files = modelFiles(trained, format, records, extras);
	const card = createModelCard(trained, cardOf(hashesOf(files)));
	return [...files, ...cardFiles(card, writeCard(describeNetwork(card)))];
}

/**
 * Errors that mean a format cannot represent the model: it lacks a layer type, or only the trainers know the
 * architecture.
 */
const WITHOUT_FILE = ["learning.unsupported_layer", "learning.computed_elsewhere"];

/**
 * Returns the hex SHA-256 of each file in every format that the model supports, by file name.
 * @throws AlthingError as {@link artifactsOf}
 */
export async function fileHashesOf(
	trained: TrainedModel,
	records: DescribedRecords,
	extras: Extras = {},
): Promise<Record<string, string>> {
	const hashes: Record<string, string> = {};
	for (const format of extras.risks ? survivalFormats : networkFormats) {
		try {
			for (const { name, bytes } of modelFiles(trained, format, records, extras)) {
				// An exporter may have rearranged all weights.
				collectGarbageIfLarge();
				hashes[name] = toHex(await hashInTurns(bytes));
				// A large file has a buffer of its own. Small ones may share a pool.
				if (bytes.length > Buffer.poolSize) releaseBuffer(bytes);
			}
		} catch (error) {
			if (!WITHOUT_FILE.some((code) => hasCode(error, code))) throw error;
		}
		// Large models take a while, so yield to the event loop.
		await new Promise((resolve) => setImmediate(resolve));
	}
	return hashes;
}

function modelFiles(
	trained: TrainedModel,
	format: NetworkFormat,
	records: DescribedRecords,
	{ risks, adapter }: Extras,
): ModelArtifact[] {
	switch (format) {
		case "onnx":
			return [
				{
					name: "model.onnx",
					mediaType: BINARY,
					bytes: risks ? exportSurvivalNetwork(trained, records, risks) : exportOnnx(trained, records),
				},
			];
		case "safetensors":
			return [
				{ name: "model.safetensors", mediaType: BINARY, bytes: exportSafetensors(trained, records) },
				textFile(
					"records.json",
					"application/json",
					`${JSON.stringify(recordsJson(trained.model, records), null, "\t")}\n`,
				),
				...(adapter === undefined ? [] : adapterFiles(trained, adapter, records)),
			];
		case "tfjs": {
			const { modelJson, weights } = exportLayersModel(trained, records);
			return [
				textFile("model.json", "application/json", modelJson),
				{ name: "weights.bin", mediaType: BINARY, bytes: weights },
			];
		}
	}
}

function adapterFiles(
	trained: TrainedModel,
	adapter: PeftAdapter,
	records: DescribedRecords,
): ModelArtifact[] {
	return [
		textFile("adapter_config.json", "application/json", writeAdapterConfig(adapter)),
		{
			name: "adapter_model.safetensors",
			mediaType: BINARY,
			bytes: writeAdapterModel(trained, adapter, records),
		},
	];
}

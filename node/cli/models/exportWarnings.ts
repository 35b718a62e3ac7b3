/**
 * Warnings for exported files that would predict differently from `althing model predict`, or differ from the signed
 * files.
 */
import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { columnsOf, hasRichColumns } from "#src/data/features/featureColumns.ts";
import { withMissingCodes } from "#src/data/formats/statedFormats.ts";
import { entriesOf, type Mapping } from "#src/data/mapping/keys.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import { needsDerivation } from "#src/learning/formats/derivationJson.ts";
import { offsetsOf } from "#src/learning/formats/describedRecords.ts";
import type { ModelDetail, ModelFormat } from "../../api/jobs/models.ts";
import { convertsFile } from "../../models/inputFormats.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { printable } from "../common/text.ts";
import type { WrittenFile } from "./modelExport.ts";
import { datasetOf } from "./predictionFormats.ts";

/** @param signedFiles the written files that the federation's signature should cover */
export async function exportWarnings(
	node: RpcClient,
	job: string,
	format: ModelFormat,
	signedFiles: readonly WrittenFile[],
): Promise<string[]> {
	const shown = await node.call("model.show", { job });
	const schema = datasetSchemaShape.parse(shown.records);
	return [
		...(await fileWarningsOf(node, shown.job)),
		...derivationWarnings(schema, format, shown.job),
		...(await localFormatWarnings(node, shown, schema)),
		...(format === "tfjs" ? float32Warnings(schema) : []),
		...signedFiles.flatMap((file) => signatureWarnings(file, shown.signature?.statement ?? "")),
	].map(printable);
}

/** Returns how this organization's file differs from the others', if the members measured theirs together. */
async function fileWarningsOf(node: RpcClient, job: string): Promise<string[]> {
	return (await datasetOf(node, job))?.fileWarnings ?? [];
}

const APPLIED_BY = {
	safetensors: 'althing_node.derivation.read_derivation("records.json").network_inputs(frame)',
	tfjs: 'althing_node.derivation.read_derivation("model.json").tfjs_inputs(frame)',
	xgboost: "althing_node.xgboost.features(booster, frame)",
} as const;

function derivationWarnings(schema: DatasetSchema, format: ModelFormat, job: string): string[] {
	const warnings: string[] = [];
	const where = schema.derivation?.where;
	if (where !== undefined)
		warnings.push(
			`The model was trained on rows where ${where}. The exported model also returns predictions for other rows.`,
		);
	if (format === "tfjs" && hasRichColumns(schema.features))
		warnings.push(
			`TensorFlow.js cannot encode timestamps, codes or logarithms, so the model takes encoded inputs. The encoding rules are in its metadata. Export as onnx, or compute them in Python with ${APPLIED_BY.tfjs}`,
		);
	if (format !== "onnx" && needsDerivation(schema))
		warnings.push(
			`The ${format} format includes the definitions of the job's derived columns, but cannot compute them. Export as onnx, or compute them first: in Python with ${APPLIED_BY[format]}, or with althing model inputs ${job.slice(0, 12)} FILE --derived`,
		);
	return warnings;
}

/** An export is identical at every organization, so it cannot reflect one organization's file formats. */
async function localFormatWarnings(
	node: RpcClient,
	{ job, versionWarning }: ModelDetail,
	schema: DatasetSchema,
): Promise<string[]> {
	const { formats, stated, mapped, mapping } = (await datasetOf(node, job)) ?? {};
	const advice = `Convert such a file first: althing model inputs ${job.slice(0, 12)} FILE`;
	const entries = [...entriesOf((mapping ?? {}) as Mapping)];
	const absent = entries.flatMap(([name, entry]) => (entry.absent ? name : []));
	// A factor of 1 only records that the unit is right.
	const converts = entries.some(([, entry]) => !entry.absent && !isDeepStrictEqual(entry, { factor: 1 }));
	const lacking =
		absent.length === 0
			? []
			: [
					`The exported model also expects ${shortList(absent, 10)}, which this organization's file lacks. Pass missing values for those inputs.`,
				];
	if (convertsFile({ mapped, mapping }) && (converts || mapping === undefined))
		return [
			`The export takes the schema's names, units and codes, not those of this organization's file. ${advice}`,
		];
	const known = formats ?? [stated ?? {}, ...Object.values(stated?.formats ?? {})];
	const hasOwnCodes =
		!isDeepStrictEqual(withMissingCodes(schema, stated ?? {}), schema) ||
		("count" in schema.features && known.some(({ missingValues = [] }) => missingValues.length > 0));
	// A model that this organization has trained alone holds them (node/models/usage.ts).
	const mayHoldCodes = versionWarning === undefined && entries.length === 0 && "columns" in schema.features;
	const lacksCodes =
		hasOwnCodes && !(mayHoldCodes && (await node.call("job.show", { job })).participants.length === 1);
	if (!lacksCodes && !known.some(({ decimal }) => decimal === "comma")) return lacking;
	return [
		...lacking,
		`The export does not handle the decimal commas or missing-value codes of this organization's file. ${advice}`,
	];
}

function float32Warnings(schema: DatasetSchema): string[] {
	if (hasRichColumns(schema.features)) return [];
	const offsets = offsetsOf(schema);
	const names = columnsOf(schema.features).flatMap(({ name }, i) => (offsets[i] === 0 ? [] : [name]));
	if (names.length === 0) return [];
	return [
		`TensorFlow.js computes in float32, which is too coarse for the bounds of ${names.join(", ")}, so the exported model's predictions differ from the node's. Export as onnx.`,
	];
}

function signatureWarnings({ path, sha256 }: WrittenFile, statement: string): string[] {
	const name = basename(path);
	const signed = statement.split("\n").find((line) => line.endsWith(`  ${name}`));
	if (signed === undefined || signed.startsWith(sha256)) return [];
	return [
		`The federation signed ${name} in the form that an earlier release wrote, so its checksum in signed.txt differs. The signed hash of the parameters still applies.`,
	];
}

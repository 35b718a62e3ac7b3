/**
 * Reads and writes weights in the safetensors format (https://huggingface.co/docs/safetensors): an 8-byte
 * little-endian header length, a JSON header with each tensor's type, shape and byte range, then the data.
 * The header's metadata holds the model description, so the file is self-contained.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { parseJson } from "../../json.ts";
import { float32AsBytes, float32FromBytes } from "../littleEndian.ts";
import { type ParameterSlot, parameterCount, parameterLayout, parseModel } from "../model.ts";
import { type DescribedRecords, hasRehearsalMark, rehearsalMark } from "./describedRecords.ts";
import { requireTrainedModel, type TrainedModel } from "./trainedModel.ts";

const MAX_HEADER_BYTES = 1 << 20;

const headerSchema = z.object({ __metadata__: z.looseObject({ model: z.string() }) }).catchall(
	z.strictObject({
		dtype: z.literal("F32"),
		shape: z.array(z.int().min(0)),
		data_offsets: z.tuple([z.int().min(0), z.int().min(0)]),
	}),
);

/** The bytes of a `.safetensors` file. @throws AlthingError as {@link requireTrainedModel}. */
export function exportSafetensors(trained: TrainedModel, records?: DescribedRecords): Uint8Array {
	const { model, parameters } = requireTrainedModel(trained);
	const metadata = { format: "althing", model: JSON.stringify(model), ...rehearsalMark(records) };
	return writeSafetensors(parameterLayout(model), parameters, metadata);
}

/** Writes the given parts of `parameters` as tensors, in this order. */
export function writeSafetensors(
	slots: readonly Pick<ParameterSlot, "name" | "shape" | "offset" | "length">[],
	parameters: Float32Array,
	metadata: object,
): Uint8Array {
	let dataBytes = 0;
	const tensors = slots.map(({ name, shape, length }) => {
		const start = dataBytes;
		dataBytes += 4 * length;
		return [name, { dtype: "F32", shape, data_offsets: [start, dataBytes] }] as const;
	});
	const header = new TextEncoder().encode(
		JSON.stringify({ __metadata__: metadata, ...Object.fromEntries(tensors) }),
	);
	// Padded with spaces so that the data starts at a multiple of 8, as the format recommends.
	const headerBytes = Math.ceil(header.length / 8) * 8;
	const file = new Uint8Array(8 + headerBytes + dataBytes).fill(0x20, 8, 8 + headerBytes);
	new DataView(file.buffer).setBigUint64(0, BigInt(headerBytes), true);
	file.set(header, 8);
	let at = 8 + headerBytes;
	for (const { offset, length } of slots) {
		file.set(float32AsBytes(parameters.subarray(offset, offset + length)), at);
		at += 4 * length;
	}
	return file;
}

/**
 * Reads a file written by {@link exportSafetensors}, even if another program has saved it again.
 * @throws AlthingError `learning.invalid_safetensors`, `learning.invalid_model`, `learning.not_finite`.
 */
export function importSafetensors(file: Uint8Array): TrainedModel & { readonly isRehearsed?: true } {
	if (file.length < 8) throw invalid("it is shorter than its header");
	const headerBytes = Number(new DataView(file.buffer, file.byteOffset, 8).getBigUint64(0, true));
	if (headerBytes > MAX_HEADER_BYTES || 8 + headerBytes > file.length) {
		throw invalid(`its header claims ${headerBytes} bytes`);
	}
	const json = readHeaderJson(new TextDecoder().decode(file.subarray(8, 8 + headerBytes)));
	const header = headerSchema.safeParse(json);
	if (!header.success)
		throw invalid(`its header is not that of an Althing model (${header.error.issues[0]?.message})`);
	const { __metadata__: metadata, ...tensors } = header.data;
	const model = parseModel(readHeaderJson(metadata.model));
	const data = file.subarray(8 + headerBytes);
	const layout = parameterLayout(model);
	if (data.length !== 4 * parameterCount(model) || Object.keys(tensors).length !== layout.length) {
		throw invalid("its tensors do not match the model in its metadata");
	}
	const parameters = new Float32Array(parameterCount(model));
	for (const { name, shape, offset, length } of layout) {
		const tensor = Object.hasOwn(tensors, name) ? tensors[name] : undefined;
		const [start = 0, end = 0] = tensor?.data_offsets ?? [];
		const fits =
			tensor?.shape.length === shape.length && shape.every((size, axis) => tensor.shape[axis] === size);
		if (!fits || end - start !== 4 * length || end > data.length)
			throw invalid(`tensor ${name} is missing or has the wrong shape`);
		parameters.set(float32FromBytes(data.subarray(start, end)), offset);
	}
	return {
		...requireTrainedModel({ model, parameters }),
		...(hasRehearsalMark(metadata) && { isRehearsed: true }),
	};
}

function readHeaderJson(text: string): unknown {
	return parseJson(text, (cause) => invalid("its header is not JSON", cause));
}

function invalid(problem: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"learning.invalid_safetensors",
		`The safetensors file cannot be read: ${problem}.`,
		{},
		{ cause },
	);
}

/**
 * The message format between node and trainer: a safetensors file (https://huggingface.co/docs/safetensors)
 * with raw arrays as tensors, and all other fields as JSON strings in its metadata.
 */

import { z } from "zod";
import { parseJson } from "#src/json.ts";
import { AlthingError } from "../../crypto/error.ts";
import { sizeOf } from "../../src/learning/shapes.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";

export const MAX_HEADER_BYTES = 2 ** 22;
const headerSchema = z.object({ __metadata__: z.record(z.string(), z.string()).default({}) }).catchall(
	z.strictObject({
		dtype: z.enum(["F32", "U32"]),
		shape: z.array(z.int().min(0)),
		data_offsets: z.tuple([z.int().min(0), z.int().min(0)]),
	}),
);

/** Encodes a message in pieces, so that large arrays are not copied. */
export function packMessage({ facts, arrays }: TrainerMessage): Uint8Array[] {
	let at = 0;
	const tensors = Object.entries(arrays).map(([name, values]) => {
		const entry = {
			dtype: values instanceof Float32Array ? "F32" : "U32",
			shape: [values.length],
			data_offsets: [at, at + values.byteLength],
		};
		at += values.byteLength;
		return [name, entry];
	});
	const texts = Object.entries(facts).map(([name, fact]) => [name, JSON.stringify(fact)]);
	const header = JSON.stringify({ __metadata__: Object.fromEntries(texts), ...Object.fromEntries(tensors) });
	const text = Buffer.from(header);
	const padded = Buffer.concat([text, Buffer.alloc(-text.length & 7, " ")]);
	const size = Buffer.alloc(8);
	size.writeBigUInt64LE(BigInt(padded.length));
	const data = Object.values(arrays).map(
		({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength),
	);
	return [size, padded, ...data];
}

/**
 * Decodes a message. The returned arrays are views of `body`.
 * @throws AlthingError `trainer.bad_message`
 */
export function unpackMessage(body: Uint8Array): TrainerMessage {
	if (body.length < 8) throw badMessage("it is shorter than its header");
	const view = Buffer.from(body.buffer, body.byteOffset, body.length);
	const dataAt = 8 + Number(view.readBigUInt64LE());
	if (dataAt > Math.min(body.length, MAX_HEADER_BYTES)) throw badMessage("its header is too long");
	const header = headerSchema.safeParse(jsonOf(view.toString("utf8", 8, dataAt)));
	if (!header.success) throw badMessage(`its header is not valid (${header.error.issues[0]?.message})`);
	const { __metadata__: texts, ...tensors } = header.data;
	// Unaligned arrays are copied, so a small message could otherwise name the same bytes until memory runs out.
	const arrayBytes = Object.values(tensors).reduce((sum, { shape }) => sum + 4 * sizeOf(shape), 0);
	if (dataAt + arrayBytes > body.length) throw badMessage("its arrays overlap or are truncated");

	const arrays = Object.entries(tensors).map(
		([
			name,
			{
				dtype,
				shape,
				data_offsets: [from, to],
			},
		]) => {
			const length = sizeOf(shape);
			if (to - from !== 4 * length || dataAt + to > body.length)
				throw badMessage(`array ${name} is truncated`);
			const data = body.subarray(dataAt + from, dataAt + to);
			// Avoid a copy if the array is aligned, as it is from our SDK. Other clients may not align it.
			const { buffer, byteOffset } = data.byteOffset % 4 === 0 ? data : data.slice();
			const ArrayType = dtype === "F32" ? Float32Array : Uint32Array;
			return [name, new ArrayType(buffer as ArrayBuffer, byteOffset, length)];
		},
	);
	const facts = Object.entries(texts).map(([name, text]) => [name, jsonOf(text)]);
	return { facts: Object.fromEntries(facts), arrays: Object.fromEntries(arrays) };
}

function jsonOf(text: string): unknown {
	return parseJson(text, (cause) => badMessage("it contains invalid JSON", cause));
}

function badMessage(why: string, cause?: unknown): AlthingError {
	return new AlthingError("trainer.bad_message", `Invalid trainer message: ${why}.`, {}, { cause });
}

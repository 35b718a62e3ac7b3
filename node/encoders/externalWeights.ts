/**
 * Handles tensors that an ONNX model keeps in other files (https://onnx.ai/onnx/repo-docs/ExternalData.html). ONNX Runtime
 * would read them from the working directory, where no hash covers them.
 *
 * This works on the protobuf wire format, so that all fields that it does not know stay as they are.
 */
import protobuf from "protobufjs/minimal.js";

/** The most bytes of a model with its weights. Protobuf messages end at 2 GiB. */
const MAX_MODEL_BYTES = 2 ** 31 - 1;

type Container = "model" | "training" | "function" | "graph" | "node" | "attribute" | "sparse";

/** Every way from a model to a TensorProto, by the field numbers of onnx.proto. */
const NESTED: Readonly<Record<Container, Readonly<Record<number, Container | "tensor">>>> = {
	model: { 7: "graph", 20: "training", 25: "function" },
	training: { 1: "graph", 2: "graph" },
	function: { 7: "node", 11: "attribute" },
	graph: { 1: "node", 5: "tensor", 15: "sparse" },
	node: { 5: "attribute" },
	attribute: { 5: "tensor", 6: "graph", 10: "tensor", 11: "graph", 22: "sparse", 23: "sparse" },
	sparse: { 1: "tensor", 2: "tensor" },
};
const TENSOR = { rawData: 9, externalData: 13, dataLocation: 14 };
const WIRE = { varint: 0, delimited: 2 };
/** Protobuf's own limit. */
const MAX_DEPTH = 100;

interface Field {
	readonly id: number;
	/** Its place in the message, with its tag. */
	readonly start: number;
	readonly end: number;
	readonly content?: Uint8Array;
	readonly value?: number;
}

/** Where a tensor's bytes are. `location` is a path from the model's folder. */
interface Reference {
	readonly location: string;
	readonly offset: number;
	readonly sizeBytes: number | undefined;
}

/** Returns the files in which a model keeps weights. @throws Error if it is malformed */
export function weightFilesOf(model: Uint8Array): string[] {
	// ONNX Runtime's own format is no protobuf, and holds all of its weights.
	if (Buffer.from(model.subarray(4, 8)).toString("latin1") === "ORTM") return [];

	const locations = new Set<string>();
	rewrite(model, "model", 0, ({ location }) => {
		locations.add(location);
		return new Uint8Array();
	});
	return [...locations];
}

/**
 * Returns the model as one file. One that has no external weights stays the same, byte for byte.
 * @param read returns a file by its path from the model's folder
 * @throws Error if the model is malformed or too large, or if its weights are missing or outside its folder
 */
export async function withWeightsInside(
	model: Buffer,
	read: (location: string) => Promise<Buffer | undefined>,
): Promise<Buffer> {
	const files = new Map<string, Buffer>();
	for (const location of weightFilesOf(model)) {
		// The model's author chose this path, which must not reach the operator's other files or another URL.
		if (/[\\%?#\p{Cc}]/u.test(location) || location.split("/").some((part) => part === "" || part === ".."))
			throw new Error("Its weights are outside its folder. Export it again, with the weights beside it.");
		const file = await read(location);
		if (file === undefined)
			throw new Error(`Its weights are in ${location}, which is missing. Put that file beside the model.`);
		files.set(location, file);
	}
	if (files.size === 0) return model;

	let totalBytes = model.length;
	const parts = rewrite(model, "model", 0, ({ location, offset, sizeBytes }) => {
		const file = files.get(location) as Buffer;
		const end = sizeBytes === undefined ? file.length : offset + sizeBytes;
		if (!(offset <= end && end <= file.length))
			throw new Error(`Its ${location} is shorter than the model says. Copy that file again.`);
		totalBytes += end - offset;
		if (totalBytes > MAX_MODEL_BYTES) throw new Error("It has 2 GiB or more. Choose a smaller encoder.");
		return file.subarray(offset, end);
	});
	return Buffer.concat(parts ?? [model]);
}

/** Returns the parts of a message whose tensors hold their own bytes, or undefined if all of them already do. */
function rewrite(
	message: Uint8Array,
	kind: Container | "tensor",
	depth: number,
	load: (reference: Reference) => Uint8Array,
): Uint8Array[] | undefined {
	if (depth > MAX_DEPTH) throw malformed();
	if (kind === "tensor") return rewriteTensor(message, load);

	return replaceFields(message, ({ id, content }) => {
		const inner = NESTED[kind][id];
		const parts = inner && content && rewrite(content, inner, depth + 1, load);
		return parts && delimited(id, parts);
	});
}

function rewriteTensor(
	message: Uint8Array,
	load: (reference: Reference) => Uint8Array,
): Uint8Array[] | undefined {
	let isExternal = false;
	const entries = new Map<string, string>();
	const kept = replaceFields(message, ({ id, content, value }) => {
		// Protobuf merges a repeated message, so any mention counts, and not only the last.
		isExternal ||= id === TENSOR.dataLocation && value === 1;
		if (id === TENSOR.externalData && content) entries.set(textIn(content, 1), textIn(content, 2));
		return Object.values(TENSOR).includes(id) ? [] : undefined;
	});
	if (!isExternal) return undefined;

	const [offset, sizeBytes] = [entries.get("offset"), entries.get("length")].map((text) => {
		if (text !== undefined && !/^\d+$/.test(text)) throw malformed();
		return text === undefined ? undefined : Number(text);
	});
	const bytes = load({ location: entries.get("location") ?? "", offset: offset ?? 0, sizeBytes });

	return [...kept!, ...delimited(TENSOR.rawData, [bytes])];
}

function textIn(message: Uint8Array, id: number): string {
	let last: Uint8Array | undefined;
	for (const field of fieldsOf(message)) if (field.id === id) last = field.content;
	return Buffer.from(last ?? []).toString();
}

/** Returns the parts of a message with some fields replaced, or undefined if none is. The others take no memory. */
function replaceFields(
	message: Uint8Array,
	replace: (field: Field) => Uint8Array[] | undefined,
): Uint8Array[] | undefined {
	const parts: Uint8Array[][] = [];
	let from = 0;
	for (const field of fieldsOf(message)) {
		const replacement = replace(field);
		if (replacement === undefined) continue;
		parts.push([message.subarray(from, field.start)], replacement);
		from = field.end;
	}
	return from === 0 ? undefined : [...parts.flat(), message.subarray(from)];
}

function* fieldsOf(message: Uint8Array): Generator<Field> {
	const reader = protobuf.Reader.create(message);
	while (reader.pos < reader.len) {
		const field = readField(reader);
		// No field has this number. A download that broke off can leave a file of zeros.
		if (field.id === 0) throw malformed();
		yield field;
	}
}

function readField(reader: protobuf.Reader): Field {
	const start = reader.pos;
	try {
		const tag = reader.uint32();
		const [id, type] = [tag >>> 3, tag & 7];
		if (type === WIRE.delimited) return { id, start, content: reader.bytes(), end: reader.pos };
		if (type === WIRE.varint) return { id, start, value: reader.int32(), end: reader.pos };
		return { id, start, end: reader.skipType(type).pos };
	} catch (cause) {
		throw malformed(cause);
	}
}

function delimited(id: number, parts: readonly Uint8Array[]): Uint8Array[] {
	const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
	const head = protobuf.Writer.create()
		.uint32((id << 3) | WIRE.delimited)
		.uint32(sizeBytes);
	return [head.finish(), ...parts];
}

function malformed(cause?: unknown): Error {
	return new Error("Its model is not a valid ONNX file. Download or export it again.", { cause });
}

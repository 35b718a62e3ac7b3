/**
 * The part of the ONNX file format (onnx.proto) that Althing writes and reads: float32, float64, int64 and text
 * tensors, nodes with scalar attributes and lists of them.
 * Shared by the compiled step graphs and by model export and import.
 */
import protobuf from "protobufjs/light.js";
import { AlthingError } from "#crypto/error.ts";
import { float32AsBytes, float32FromBytes } from "../littleEndian.ts";

/** TensorProto.DataType. */
export const FLOAT = 1;
export const INT64 = 7;
export const TEXT = 8;
export const DOUBLE = 11;
/** The operator set of graphs without string inputs, chosen so that older runtimes can load them. */
export const OPERATOR_SET = 17;
/** The first operator set that can split strings. */
export const TEXT_OPERATOR_SET = 20;
/**
 * The domain of operators on classes and strings, supported by every runtime that loads scikit-learn models.
 */
export const CLASSIC_DOMAIN = "ai.onnx.ml";
/** ONNX Runtime's own operators, used in training graphs. An exported model has them only to hash texts. */
export const RUNTIME_DOMAIN = "com.microsoft";
export const BLOCKED_DOMAIN = "com.microsoft.nchwc";
const OTHER_OPERATOR_SETS = [
	{ domain: CLASSIC_DOMAIN, version: 2 },
	{ domain: RUNTIME_DOMAIN, version: 1 },
	{ domain: BLOCKED_DOMAIN, version: 1 },
];

export interface OnnxTensor {
	readonly name: string;
	readonly dims: readonly number[];
	readonly dataType: number;
	/** Little-endian elements. */
	readonly rawData: Uint8Array;
	/** UTF-8 strings, used instead of raw data. */
	readonly stringData?: readonly Uint8Array[];
}

interface OnnxAttribute {
	readonly name: string;
	/** AttributeProto.AttributeType: 1 float, 2 integer, 3 string, 6 floats, 7 integers, 8 strings. */
	readonly type: number;
	readonly f?: number;
	readonly i?: number;
	readonly s?: Uint8Array;
	readonly floats?: readonly number[];
	readonly ints?: readonly number[];
	readonly strings?: readonly Uint8Array[];
}

export interface OnnxNode {
	readonly opType: string;
	readonly input: readonly string[];
	readonly output: readonly string[];
	readonly attribute: readonly OnnxAttribute[];
	/** The operator's domain. Defaults to the ONNX standard domain. */
	readonly domain?: string;
	/** The node's name, which runtimes quote in their errors. */
	readonly name?: string;
}

/** A named graph input or output; a string dimension is symbolic. */
export interface OnnxValue {
	readonly name: string;
	/** TensorProto.DataType; {@link FLOAT} by default. */
	readonly type?: number;
	readonly shape: readonly (number | string)[];
}

export interface OnnxGraph {
	readonly name: string;
	readonly nodes: readonly OnnxNode[];
	readonly initializers: readonly OnnxTensor[];
	readonly inputs: readonly OnnxValue[];
	readonly outputs: readonly OnnxValue[];
	/** Free text by name (ModelProto.metadata_props). */
	readonly metadata?: Readonly<Record<string, string>>;
	/** {@link OPERATOR_SET} by default. */
	readonly operatorSet?: number;
}

const repeated = "repeated";
const root = protobuf.Root.fromJSON({
	nested: {
		Attribute: {
			fields: {
				name: { type: "string", id: 1 },
				f: { type: "float", id: 2 },
				i: { type: "int64", id: 3 },
				s: { type: "bytes", id: 4 },
				floats: { rule: repeated, type: "float", id: 7 },
				ints: { rule: repeated, type: "int64", id: 8 },
				strings: { rule: repeated, type: "bytes", id: 9 },
				type: { type: "int32", id: 20 },
			},
		},
		Node: {
			fields: {
				input: { rule: repeated, type: "string", id: 1 },
				output: { rule: repeated, type: "string", id: 2 },
				name: { type: "string", id: 3 },
				opType: { type: "string", id: 4 },
				attribute: { rule: repeated, type: "Attribute", id: 5 },
				domain: { type: "string", id: 7 },
			},
		},
		Tensor: {
			fields: {
				dims: { rule: repeated, type: "int64", id: 1 },
				dataType: { type: "int32", id: 2 },
				stringData: { rule: repeated, type: "bytes", id: 6 },
				name: { type: "string", id: 8 },
				rawData: { type: "bytes", id: 9 },
			},
		},
		Dimension: {
			fields: { dimValue: { type: "int64", id: 1 }, dimParam: { type: "string", id: 2 } },
		},
		Shape: { fields: { dim: { rule: repeated, type: "Dimension", id: 1 } } },
		TensorType: { fields: { elemType: { type: "int32", id: 1 }, shape: { type: "Shape", id: 2 } } },
		Type: { fields: { tensorType: { type: "TensorType", id: 1 } } },
		ValueInfo: { fields: { name: { type: "string", id: 1 }, type: { type: "Type", id: 2 } } },
		Graph: {
			fields: {
				node: { rule: repeated, type: "Node", id: 1 },
				name: { type: "string", id: 2 },
				initializer: { rule: repeated, type: "Tensor", id: 5 },
				input: { rule: repeated, type: "ValueInfo", id: 11 },
				output: { rule: repeated, type: "ValueInfo", id: 12 },
			},
		},
		OperatorSet: { fields: { domain: { type: "string", id: 1 }, version: { type: "int64", id: 2 } } },
		Property: { fields: { key: { type: "string", id: 1 }, value: { type: "string", id: 2 } } },
		Model: {
			fields: {
				irVersion: { type: "int64", id: 1 },
				producerName: { type: "string", id: 2 },
				graph: { type: "Graph", id: 7 },
				opsetImport: { rule: repeated, type: "OperatorSet", id: 8 },
				metadataProps: { rule: repeated, type: "Property", id: 14 },
			},
		},
	},
});
const modelType = root.lookupType("Model");

/** A float32 tensor constant. It shares memory with `values`, which must not change until the graph is encoded. */
export function floatTensor(name: string, dims: readonly number[], values: Float32Array): OnnxTensor {
	return { name, dims, dataType: FLOAT, rawData: float32AsBytes(values) };
}

/** Returns a one-dimensional int64 constant, the form in which axes are passed. */
export function integerTensor(name: string, values: readonly number[]): OnnxTensor {
	const rawData = new Uint8Array(values.length * 8);
	const view = new DataView(rawData.buffer);
	values.forEach((value, i) => {
		view.setBigInt64(8 * i, BigInt(value), true);
	});
	return { name, dims: [values.length], dataType: INT64, rawData };
}

/** A one-dimensional float64 constant. */
export function doubleTensor(name: string, values: readonly number[]): OnnxTensor {
	const rawData = new Uint8Array(values.length * 8);
	const view = new DataView(rawData.buffer);
	for (const [i, value] of values.entries()) view.setFloat64(8 * i, value, true);
	return { name, dims: [values.length], dataType: DOUBLE, rawData };
}

/** Returns a one-dimensional string constant. */
export function textTensor(name: string, values: readonly string[]): OnnxTensor {
	const stringData = values.map((value) => new TextEncoder().encode(value));
	return { name, dims: [values.length], dataType: TEXT, rawData: new Uint8Array(), stringData };
}

/** The elements of a float32 tensor. @throws AlthingError `learning.invalid_onnx` for another type or a wrong length. */
export function floatValues(tensor: OnnxTensor): Float32Array {
	const count = tensor.dims.reduce((product, size) => product * size, 1);
	if (tensor.dataType !== FLOAT || tensor.rawData.length !== 4 * count) {
		throw invalidOnnx(`tensor ${tensor.name} is not float32 raw data of ${count} elements`);
	}
	return float32FromBytes(tensor.rawData);
}

/**
 * Attribute values by name. Plain numbers are integers and plain arrays are integer lists. Floats and lists
 * of floats or strings are tagged.
 */
export type OnnxAttributes = Readonly<
	Record<
		string,
		| number
		| string
		| readonly number[]
		| { readonly float: number }
		| { readonly floats: readonly number[] }
		| { readonly texts: readonly string[] }
	>
>;

/** A node with one or several outputs. */
export function onnxNode(
	opType: string,
	input: readonly string[],
	output: string | readonly string[],
	attributes: OnnxAttributes = {},
	domain?: string,
): OnnxNode {
	const encoder = new TextEncoder();
	const attribute = Object.entries(attributes).map(([name, value]): OnnxAttribute => {
		if (typeof value === "number") return { name, type: 2, i: value };
		if (typeof value === "string") return { name, type: 3, s: encoder.encode(value) };
		if ("float" in value) return { name, type: 1, f: value.float };
		if ("floats" in value) return { name, type: 6, floats: value.floats };
		// Short buffers share a pool, which matters for tables of thousands of characters.
		if ("texts" in value) return { name, type: 8, strings: value.texts.map((text) => Buffer.from(text)) };
		return { name, type: 7, ints: value };
	});
	const outputs = typeof output === "string" ? [output] : output;
	return { opType, input, output: outputs, attribute, ...(domain === undefined ? {} : { domain }) };
}

/** Room for everything in a file but its weights. The writer grows if it needs more. */
const SPARE_BYTES = 2 ** 20;

/** Encodes a graph as an ONNX model file. */
export function encodeOnnxModel(graph: OnnxGraph): Uint8Array {
	const { operatorSet = OPERATOR_SET } = graph;
	const value = ({ name, shape, type = FLOAT }: OnnxValue) => ({
		name,
		type: {
			tensorType: {
				elemType: type,
				shape: {
					dim: shape.map((size) => (typeof size === "number" ? { dimValue: size } : { dimParam: size })),
				},
			},
		},
	});
	const message = {
		// The IR version that was released with the operator set.
		irVersion: operatorSet < TEXT_OPERATOR_SET ? 8 : 9,
		producerName: "althing",
		opsetImport: [
			{ domain: "", version: operatorSet },
			...OTHER_OPERATOR_SETS.filter(({ domain }) => graph.nodes.some((node) => node.domain === domain)),
		],
		metadataProps: Object.entries(graph.metadata ?? {}).map(([key, text]) => ({ key, value: text })),
		graph: {
			name: graph.name,
			node: graph.nodes,
			initializer: graph.initializers.map(({ rawData, stringData, ...tensor }) =>
				tensor.dataType === TEXT ? { ...tensor, stringData } : { ...tensor, rawData },
			),
			input: graph.inputs.map(value),
			output: graph.outputs.map(value),
		},
	};
	const weightBytes = graph.initializers.reduce((sum, { rawData }) => sum + (rawData?.length ?? 0), 0);
	const isLarge = weightBytes > SPARE_BYTES;
	// A writer that grows, and the copy that it finishes with, would take twice the file.
	const writer = protobuf.Writer.create();
	if (isLarge) writer.buf = Buffer.alloc(weightBytes + SPARE_BYTES);
	return modelType.encode(modelType.fromObject(message), writer).finish(isLarge);
}

/**
 * Decodes an ONNX model file; parts of the format outside the subset above are skipped.
 * @throws AlthingError `learning.invalid_onnx`.
 */
export function decodeOnnxModel(bytes: Uint8Array): OnnxGraph {
	let decoded: Record<string, unknown>;
	try {
		decoded = modelType.toObject(modelType.decode(bytes), { longs: Number, arrays: true, defaults: true });
	} catch (cause) {
		throw invalidOnnx("the bytes are not an ONNX protobuf message", cause);
	}
	const graph = decoded.graph as DecodedGraph | null;
	if (!graph) throw invalidOnnx("there is no graph in it");
	const operatorSets = decoded.opsetImport as { domain: string; version: number }[];
	const value = ({ name, type }: DecodedValue): OnnxValue => ({
		name,
		shape: (type?.tensorType?.shape?.dim ?? []).map(({ dimValue, dimParam }) => dimParam || dimValue),
	});
	return {
		name: graph.name,
		nodes: graph.node,
		initializers: graph.initializer,
		inputs: graph.input.map(value),
		outputs: graph.output.map(value),
		operatorSet: operatorSets.find(({ domain }) => domain === "")?.version ?? OPERATOR_SET,
		metadata: Object.fromEntries(
			(decoded.metadataProps as { key: string; value: string }[]).map(({ key, value: text }) => [key, text]),
		),
	};
}

interface DecodedValue {
	readonly name: string;
	readonly type: {
		readonly tensorType: {
			readonly shape: { readonly dim: { dimValue: number; dimParam: string }[] } | null;
		} | null;
	} | null;
}

interface DecodedGraph {
	readonly name: string;
	readonly node: readonly OnnxNode[];
	readonly initializer: readonly OnnxTensor[];
	readonly input: readonly DecodedValue[];
	readonly output: readonly DecodedValue[];
}

/** Returns the error for an ONNX file that cannot be read. */
export function invalidOnnx(problem: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"learning.invalid_onnx",
		`The ONNX model cannot be read: ${problem}.`,
		{},
		{ cause },
	);
}

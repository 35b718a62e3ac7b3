/** Builds an ONNX graph from nodes, constants and generated value names. */
import {
	doubleTensor,
	floatTensor,
	INT64,
	integerTensor,
	type OnnxAttributes,
	type OnnxNode,
	type OnnxTensor,
	onnxNode,
	textTensor,
} from "../../engine/onnxProtobuf.ts";

/**
 * The bits of a NaN depend on the processor and on how V8 has optimized the code. Members sign a file's checksum together,
 * so every NaN is written with these.
 */
const FLOAT32_NAN_BITS = 0x7fc00000;
const FLOAT64_NAN_BYTES = [0, 0, 0, 0, 0, 0, 0xf8, 0x7f];

function unifyNaNs(values: Float32Array): Float32Array {
	if (!values.includes(Number.NaN)) return values;
	const copy = values.slice();
	const bits = new Uint32Array(copy.buffer);
	for (let at = 0; at < copy.length; at++) if (Number.isNaN(copy[at])) bits[at] = FLOAT32_NAN_BITS;
	return copy;
}

export class OnnxWriter {
	readonly nodes: OnnxNode[] = [];
	readonly initializers: OnnxTensor[] = [];
	readonly operatorSet: number;
	readonly #prefix: string;
	#values = 0;

	/** @param prefix is added to every internal name to avoid collisions with input names */
	constructor(operatorSet: number, prefix = "") {
		this.operatorSet = operatorSet;
		this.#prefix = prefix;
	}

	/** @returns the name of the node's output or, if it has several, of the last named one */
	emit(
		operator: string,
		inputs: readonly string[],
		attributes: OnnxAttributes = {},
		output: string | readonly string[] = this.fresh(),
		domain?: string,
	): string {
		this.nodes.push(onnxNode(operator, inputs, output, attributes, domain));
		return typeof output === "string" ? output : output.findLast((name) => name !== "")!;
	}

	constant(name: string, shape: readonly number[], values: Float32Array): string {
		this.initializers.push(floatTensor(this.#prefix + name, shape, unifyNaNs(values)));
		return this.#prefix + name;
	}

	/** An unnamed one-dimensional float32 constant. */
	floats(values: readonly number[]): string {
		const name = this.fresh();
		this.initializers.push(floatTensor(name, [values.length], unifyNaNs(Float32Array.from(values))));
		return name;
	}

	/** An unnamed one-dimensional float64 constant. */
	doubles(values: readonly number[]): string {
		const name = this.fresh();
		const tensor = doubleTensor(name, values);
		for (const [at, value] of values.entries())
			if (Number.isNaN(value)) tensor.rawData.set(FLOAT64_NAN_BYTES, FLOAT64_NAN_BYTES.length * at);
		this.initializers.push(tensor);
		return name;
	}

	/**
	 * Passes values through if no row is wrong. ONNX has no assertions, so a wrong row causes an out-of-range index in a
	 * node whose name explains the error.
	 * @param isWrong booleans [batch, 1]
	 */
	unless(isWrong: string, values: string, explanation: string): string {
		const isRight = this.emit("Gather", [this.floats([1]), this.emit("Cast", [isWrong], { to: INT64 })]);
		this.nodes.push({ ...this.nodes.pop()!, name: explanation });
		return this.emit("Where", [this.emit("Equal", [isRight, this.floats([1])]), values, values]);
	}

	/** Clamps values to their bounds, if they have any. It uses comparisons, because runtimes differ in how they clamp NaN. */
	clamp(values: string, bounds?: readonly [number, number], type: "floats" | "doubles" = "floats"): string {
		if (bounds === undefined) return values;
		const limit = (value: string, isBeyond: string, bound: string) =>
			this.emit("Where", [this.emit(isBeyond, [value, bound]), bound, value]);
		return limit(limit(values, "Greater", this[type]([bounds[1]])), "Less", this[type]([bounds[0]]));
	}

	integers(name: string, values: readonly number[]): string {
		this.initializers.push(integerTensor(this.#prefix + name, values));
		return this.#prefix + name;
	}

	/** Adds a scalar constant, as opposed to a one-element list. */
	integer(name: string, value: number): string {
		this.initializers.push({ ...integerTensor(this.#prefix + name, [value]), dims: [] });
		return this.#prefix + name;
	}

	text(name: string, value: string): string {
		this.initializers.push(textTensor(this.#prefix + name, [value]));
		return this.#prefix + name;
	}

	fresh(): string {
		this.#values += 1;
		return `${this.#prefix}value${this.#values}`;
	}
}

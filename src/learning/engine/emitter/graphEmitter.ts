/** The tensor operations as ONNX nodes, which turns a program into a graph. */
import type { ActivationFunction } from "../../layers.ts";
import { averageShares, type Windows } from "../../shapes.ts";
import {
	floatTensor,
	integerTensor,
	type OnnxAttributes,
	type OnnxNode,
	type OnnxTensor,
	type OnnxValue,
	onnxNode,
	RUNTIME_DOMAIN,
} from "../onnxProtobuf.ts";
import type { Convolution, ImageSize, Pooled } from "../operations.ts";
import {
	maxPoolByRows,
	type PixelRows,
	poolsByRows,
	type RowOperations,
	transposedPlanes,
} from "./poolingByRows.ts";

const MAX_FLOAT32 = 3.4028234663852886e38;
const ACTIVATIONS: Readonly<Record<ActivationFunction, string>> = {
	relu: "Relu",
	tanh: "Tanh",
	sigmoid: "Sigmoid",
};
/** TensorProto.DataType, the targets of Cast. */
const FLOAT = 1;
const INT64 = 7;
const DOUBLE = 11;

/** Emits nodes; a tensor is the name of a value. */
export class GraphEmitter implements RowOperations<string> {
	readonly nodes: OnnxNode[] = [];
	readonly initializers: OnnxTensor[] = [];
	readonly #emitted = new Map<string, string>();
	readonly #exposed = new Map<string, string>();
	readonly #constants = new Map<string, string>();

	constant(value: number): string {
		return this.#initializer(`constant ${value}`, (name) => floatTensor(name, [], Float32Array.of(value)));
	}

	table(shape: readonly number[], values: Float32Array): string {
		const name = `table${this.initializers.length}`;
		this.initializers.push(floatTensor(name, shape, values));
		return name;
	}

	add(a: string, b: string): string {
		return this.emit("Add", [a, b]);
	}

	subtract(a: string, b: string): string {
		return this.emit("Sub", [a, b]);
	}

	multiply(a: string, b: string): string {
		return this.emit("Mul", [a, b]);
	}

	divide(a: string, b: string): string {
		return this.emit("Div", [a, b]);
	}

	minimum(a: string, b: string): string {
		return this.emit("Min", [a, b]);
	}

	maximum(a: string, b: string): string {
		return this.emit("Max", [a, b]);
	}

	squareRoot(a: string): string {
		return this.emit("Sqrt", [a]);
	}

	activate(activation: ActivationFunction, a: string): string {
		return this.emit(ACTIVATIONS[activation], [a]);
	}

	isPositive(a: string): string {
		return this.isGreater(a, this.constant(0));
	}

	isGreater(a: string, b: string): string {
		return this.#cast(this.emit("Greater", [a, b]), FLOAT);
	}

	isEqual(a: string, b: string): string {
		return this.#cast(this.emit("Equal", [a, b]), FLOAT);
	}

	softmax(a: string): string {
		return this.emit("Softmax", [a], { axis: 1 });
	}

	oneHot(labels: string, classes: number): string {
		const numbers = this.#initializer(`classes ${classes}`, (name) =>
			floatTensor(
				name,
				[1, classes],
				Float32Array.from({ length: classes }, (_, i) => i),
			),
		);
		return this.isEqual(labels, numbers);
	}

	sumLast(a: string, length: number): string {
		// ReduceSum is avoided because the way it groups a row's terms depends on the row's memory alignment.
		return this.emit("MatMul", [a, this.#ones([length, 1])]);
	}

	squaredNorm(a: string, length: number): string {
		return this.sumLast(this.multiply(a, a), length);
	}

	sumSteps(a: string, steps: number, features: number): string {
		return this.reshape(this.emit("MatMul", [this.#ones([1, steps]), a]), [-1, features]);
	}

	sumOverRows(a: string): string {
		// ReduceSum is five times slower.
		const ones = this.emit("Expand", [this.constant(1), this.emit("Shape", [a], { end: 1 })]);
		return this.emit("MatMul", [ones, a]);
	}

	keepFiniteRows(test: string, value: string): string {
		// Every comparison with NaN is false.
		const finite = this.emit("LessOrEqual", [test, this.constant(MAX_FLOAT32)]);
		return this.emit("Where", [finite, value, this.constant(0)]);
	}

	matmul(a: string, b: string, transposed: { readonly a?: boolean; readonly b?: boolean } = {}): string {
		// Gemm could transpose `a` itself, but would repeat that for every 128 columns of `b`.
		const left = transposed.a ? this.transpose(a, [1, 0]) : a;
		return this.emit("Gemm", [left, b], { transB: transposed.b ? 1 : 0 });
	}

	wideMatmul(a: string, b: string): string {
		const product = this.emit("Gemm", [this.#cast(a, DOUBLE), this.#cast(b, DOUBLE)], { transA: 1 });
		return this.#cast(product, FLOAT);
	}

	batchMatmul(a: string, b: string, transposed: { readonly a?: boolean; readonly b?: boolean } = {}): string {
		const attributes = { transA: transposed.a ? 1 : 0, transB: transposed.b ? 1 : 0 };
		return this.emit("FusedMatMul", [a, b], attributes, RUNTIME_DOMAIN);
	}

	affine(x: string, weights: string, bias: string | undefined): string {
		return this.emit("Gemm", bias === undefined ? [x, weights] : [x, weights, bias]);
	}

	reshape(a: string, shape: readonly number[]): string {
		return this.emit("Reshape", [a, this.#integers(shape)]);
	}

	transpose(a: string, permutation: readonly number[]): string {
		return this.emit("Transpose", [a], { perm: permutation });
	}

	concat(parts: readonly string[], axis: number): string {
		return this.emit("Concat", parts, { axis });
	}

	slice(a: string, axis: number, start: number, length: number): string {
		return this.emit("Slice", [a, ...[start, start + length, axis].map((value) => this.#integers([value]))]);
	}

	takeRows(a: string, rows: readonly number[]): string {
		return this.emit("Gather", [a, this.#integers(rows)], { axis: -2 });
	}

	withZeroRow(a: string): string {
		return this.emit("Pad", [a, this.#integers([0, 0, 0, 0, 1, 0])]);
	}

	padImage(a: string, [top, left, bottom, right]: readonly [number, number, number, number]): string {
		return this.emit("Pad", [a, this.#integers([0, 0, top, left, 0, 0, bottom, right])]);
	}

	windowPixels(a: string, { strides, count }: Windows, offset: readonly [number, number]): string {
		const ends = [0, 1].map((side) => offset[side]! + (count[side]! - 1) * strides[side]! + 1);
		return this.emit("Slice", [
			a,
			...[offset, ends, [2, 3], strides].map((values) => this.#integers(values)),
		]);
	}

	convolve(x: string, kernel: string, bias: string | undefined, { windows }: Convolution): string {
		const inputs = [x, this.#filters(kernel), ...(bias === undefined ? [] : [bias])];
		return this.emit("Conv", inputs, windowAttributes(windows));
	}

	convolveTransposed(error: string, kernel: string, { windows, shape }: Convolution): string {
		return this.emit("ConvTranspose", [error, this.#filters(kernel)], transposedAttributes(windows, shape));
	}

	convolveDepthwise(x: string, kernel: string, windows: Windows, shape: ImageSize): string {
		return this.emit("Conv", [x, this.#channelFilters(kernel)], {
			...windowAttributes(windows),
			group: shape[2],
		});
	}

	convolveDepthwiseTransposed(error: string, kernel: string, windows: Windows, shape: ImageSize): string {
		return this.emit("ConvTranspose", [error, this.#channelFilters(kernel)], {
			...transposedAttributes(windows, shape),
			group: shape[2],
		});
	}

	maxPool(x: string, windows: Windows, shape: ImageSize): Pooled<string> {
		if (poolsByRows(windows, shape)) return maxPoolByRows(this, this.pixelRowsOf(x), x, windows, shape);
		const [height, width, channels] = shape;
		const size = height * width * channels;
		const [output, places] = [`v${this.nodes.length}`, `v${this.nodes.length}places`];
		this.nodes.push(onnxNode("MaxPool", [x], [output, places], windowAttributes(windows)));
		const pooled = windows.count[0] * windows.count[1] * channels;
		return {
			output,
			backward: (error) => {
				// Indices run over the whole batch and are undefined for a window of NaNs. Reducing them modulo
				// the example's size keeps one record from affecting another's gradient.
				const rows = this.reshape(places, [-1, pooled]);
				const within = this.emit("Mod", [rows, this.#integers([size])]);
				const zeros = this.emit("ConstantOfShape", [this.emit("Shape", [this.reshape(x, [-1, size])])]);
				const overlap = windows.strides[0] < windows.size[0] || windows.strides[1] < windows.size[1];
				const scattered = this.emit(
					"ScatterElements",
					[zeros, within, this.reshape(error, [-1, pooled])],
					overlap ? { axis: 1, reduction: "add" } : { axis: 1 },
				);
				return this.reshape(scattered, [-1, channels, height, width]);
			},
		};
	}

	averagePool(x: string, windows: Windows, shape: ImageSize): Pooled<string> {
		const [rows, columns] = windows.count;
		const shares = this.table([1, 1, rows, columns], averageShares(windows, shape));
		const channels = shape[2];
		const side = [...windows.size];
		const ones = this.table(
			[channels, 1, ...side],
			new Float32Array(channels * windows.size[0] * windows.size[1]).fill(1),
		);
		return {
			output: this.emit("AveragePool", [x], { ...windowAttributes(windows), count_include_pad: 0 }),
			backward: (error) =>
				this.emit("ConvTranspose", [this.multiply(error, shares), ones], {
					...transposedAttributes(windows, shape),
					group: channels,
				}),
		};
	}

	gather(table: string, indices: string, count: number): string {
		return this.emit("Gather", [table, this.#places(indices, count)], { axis: 0 });
	}

	scatterAdd(values: string, indices: string, count: number, features: number): string {
		const zeros = this.emit("ConstantOfShape", [this.#integers([count, features])]);
		const places = this.reshape(this.#places(indices, count), [-1, 1]);
		return this.emit("ScatterND", [zeros, places, this.reshape(values, [-1, features])], {
			reduction: "add",
		});
	}

	nanUnlessIndex(a: string, count: number): string {
		const whole = this.emit("Equal", [a, this.emit("Floor", [a])]);
		const valid = this.emit("And", [whole, this.#isWithin(a, count)]);
		return this.emit("Where", [valid, this.constant(0), this.constant(Number.NaN)]);
	}

	/** Renames a value to a graph output. The old name becomes invalid, so emit all nodes first. */
	expose(value: string, name: string): void {
		const isEmitted = this.nodes.some(({ output }) => output.includes(value));
		// An Identity node copies, so use it only for values that must keep their name: inputs, constants and
		// other outputs.
		if (!isEmitted) {
			this.nodes.push(onnxNode("Identity", [this.#exposed.get(value) ?? value], name));
			return;
		}
		this.#exposed.set(value, name);
		const renamed = (names: readonly string[]) => names.map((one) => (one === value ? name : one));
		for (const [i, node] of this.nodes.entries()) {
			if (node.input.includes(value) || node.output.includes(value))
				this.nodes[i] = { ...node, input: renamed(node.input), output: renamed(node.output) };
		}
	}

	/**
	 * Returns only the nodes that the outputs depend on, in order, because the runtime would also compute
	 * unused ones.
	 */
	nodesFor(outputs: readonly OnnxValue[]): OnnxNode[] {
		const needed = new Set(outputs.map(({ name }) => name));
		const nodes: OnnxNode[] = [];
		for (const node of this.nodes.toReversed()) {
			if (!node.output.some((name) => needed.has(name))) continue;
			nodes.push(node);
			for (const name of node.input) needed.add(name);
		}
		return nodes.reverse();
	}

	/** The layout in which these images are pooled. */
	protected pixelRowsOf(_images: string): PixelRows<string> {
		return transposedPlanes(this);
	}

	/** Converts token values to table indices. Out-of-range values become 0. */
	#places(indices: string, count: number): string {
		return this.#cast(this.emit("Where", [this.#isWithin(indices, count), indices, this.constant(0)]), INT64);
	}

	#isWithin(a: string, count: number): string {
		const above = this.emit("GreaterOrEqual", [a, this.constant(0)]);
		return this.emit("And", [above, this.emit("LessOrEqual", [a, this.constant(count - 1)])]);
	}

	/** Converts a [height, width, channels, filters] kernel to ONNX order. */
	#filters(kernel: string): string {
		return this.transpose(kernel, [3, 2, 0, 1]);
	}

	/** [height, width, channels, 1] as [channels, 1, height, width]. */
	#channelFilters(kernel: string): string {
		return this.transpose(kernel, [2, 3, 0, 1]);
	}

	#cast(a: string, to: number): string {
		return this.emit("Cast", [a], { to });
	}

	/** Emits a node, or reuses an identical earlier one. */
	protected emit(
		opType: string,
		inputs: readonly string[],
		attributes?: OnnxAttributes,
		domain?: string,
	): string {
		const key = JSON.stringify([opType, inputs, attributes]);
		let output = this.#emitted.get(key);
		if (output === undefined) {
			output = `v${this.nodes.length}`;
			this.#emitted.set(key, output);
			this.nodes.push(onnxNode(opType, inputs, output, attributes, domain));
		}
		return output;
	}

	#integers(values: readonly number[]): string {
		return this.#initializer(`integers ${values.join()}`, (name) => integerTensor(name, values));
	}

	#ones(shape: readonly number[]): string {
		const count = shape.reduce((product, length) => product * length, 1);
		return this.#initializer(`ones ${shape.join()}`, (name) =>
			floatTensor(name, shape, new Float32Array(count).fill(1)),
		);
	}

	#initializer(key: string, make: (name: string) => OnnxTensor): string {
		let name = this.#constants.get(key);
		if (name === undefined) {
			name = `c${this.#constants.size}`;
			this.#constants.set(key, name);
			this.initializers.push(make(name));
		}
		return name;
	}
}

function windowAttributes({ size, strides, padding }: Windows): OnnxAttributes {
	return { kernel_shape: size, strides, pads: padding };
}

/** The image size is the extent of its windows plus the pixels that the last windows leave uncovered. */
function transposedAttributes(windows: Windows, shape: ImageSize): OnnxAttributes {
	const { size, strides, count, padding } = windows;
	const left = (side: 0 | 1) =>
		shape[side] + padding[side] + padding[side + 2]! - ((count[side] - 1) * strides[side] + size[side]);
	return { ...windowAttributes(windows), output_padding: [left(0), left(1)] };
}

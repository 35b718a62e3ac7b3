/**
 * The backend for a ReLU perceptron whose weights are nearly all zero, as those of an additive model are. It computes only
 * logits, in single precision, and skips the zero weights and the units that no output reads. Its time depends on the
 * parameters and the number of rows, but not on the rows' values.
 */

import { sizeOf, writtenInto } from "#crypto/encoding/byteParts.ts";
import { AlthingError } from "#crypto/error.ts";
import { wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { type Model, outputUnits, parameterLayout } from "../model.ts";
import type { Backend } from "./operations.ts";
import { SPARSE_UNITS_KERNEL } from "./sparseUnitsBytes.ts";

/** The rows in a slot of sparseUnits.wat. */
const SLOT_ROWS = 32;
const WORD_BYTES = 4;
const SLOT_BYTES = SLOT_ROWS * WORD_BYTES;
const UNIT_WORDS = 4;
const PAGE_BYTES = 2 ** 16;

interface Exports {
	readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
	computeUnits(at: number, end: number): void;
}

/** A dense layer. Its kernel is inputs × units, and the slots of its units follow those of its inputs. */
interface DenseLayer {
	readonly kernelAt: number;
	readonly biasAt: number;
	readonly inputs: number;
	readonly units: number;
	readonly firstInputSlot: number;
	/** 0 before a ReLU, and otherwise -Infinity. */
	readonly floor: number;
}

let instance: Exports | undefined;

/**
 * The returned backend caches its work for each array of parameters, which must therefore not change.
 * @throws AlthingError `learning.invalid_model` unless dense layers with biases alternate with ReLUs
 */
export function createSparseBackend(model: Model): Backend {
	const layers = listDenseLayers(model);
	const programs = new WeakMap<Float32Array, Int32Array>();
	return {
		name: "sparse (WebAssembly)",
		async run(kind, { size, features, parameters }) {
			if (kind !== "logits")
				throw new AlthingError("learning.invalid_argument", "The sparse backend computes no gradients.");
			const program = programs.getOrInsertComputed(parameters, () => compileProgram(layers, parameters));

			const logits = runProgram(model, layers.at(-1)!, program, features, size);
			return { logits, gradients: [], squaredNorms: new Float32Array(0) };
		},
		dispose: async () => {},
	};
}

function listDenseLayers(model: Model): DenseLayer[] {
	const isPerceptron = model.layers.every((layer, index) =>
		index % 2 === 0
			? layer.kind === "dense" && layer.useBias
			: layer.kind === "activation" && layer.function === "relu",
	);
	if (!isPerceptron)
		throw new AlthingError("learning.invalid_model", "The sparse backend computes only ReLU perceptrons.");

	const slots = parameterLayout(model);
	const layers: DenseLayer[] = [];
	for (let at = 0, firstInputSlot = 0; at < slots.length; at += 2) {
		const [kernel, bias] = [slots[at]!, slots[at + 1]!];
		const [inputs, units] = [kernel.length / bias.length, bias.length];
		const floor = at + 2 < slots.length ? 0 : Number.NEGATIVE_INFINITY;
		layers.push({ kernelAt: kernel.offset, biasAt: bias.offset, inputs, units, firstInputSlot, floor });
		firstInputSlot += inputs;
	}
	return layers;
}

/** Returns the program of sparseUnits.wat. It works backwards, so that it knows which units the next layer reads. */
function compileProgram(layers: readonly DenseLayer[], parameters: Float32Array): Int32Array {
	const parts: Int32Array[] = [];
	let isRead = new Uint8Array(layers.at(-1)!.units).fill(1);
	for (const layer of layers.toReversed()) {
		const { kernelAt, inputs, units } = layer;
		const places = findWeights(parameters.subarray(kernelAt, kernelAt + inputs * units), isRead);
		parts.unshift(compileLayer(layer, parameters, places, isRead));
		isRead = new Uint8Array(inputs);
		for (const place of places) isRead[Math.floor(place / units)] = 1;
	}

	return writtenInto(new Int32Array(sizeOf(parts)), parts);
}

/** Returns the places of a kernel's nonzero weights into the units that are read, in ascending order. */
function findWeights(kernel: Float32Array, isRead: Uint8Array): number[] {
	const places: number[] = [];
	for (let place = 0; place < kernel.length; place++)
		if (kernel[place] !== 0 && isRead[place % isRead.length] === 1) places.push(place);
	return places;
}

function compileLayer(
	{ kernelAt, biasAt, inputs, units, firstInputSlot, floor }: DenseLayer,
	parameters: Float32Array,
	places: readonly number[],
	isRead: Uint8Array,
): Int32Array {
	const counts = new Int32Array(units);
	for (const place of places) counts[place % units]! += 1;

	const words = new Int32Array(UNIT_WORDS * units + 2 * places.length);
	const singles = new Float32Array(words.buffer);
	const nextWord = new Int32Array(units);
	let end = 0;
	for (let unit = 0; unit < units; unit++) {
		if (isRead[unit] === 0) continue;
		words[end] = (firstInputSlot + inputs + unit) * SLOT_BYTES;
		singles[end + 1] = parameters[biasAt + unit]!;
		singles[end + 2] = floor;
		words[end + 3] = counts[unit]!;
		nextWord[unit] = end + UNIT_WORDS;
		end += UNIT_WORDS + 2 * counts[unit]!;
	}

	for (const place of places) {
		const at = nextWord[place % units]!;
		words[at] = (firstInputSlot + Math.floor(place / units)) * SLOT_BYTES;
		singles[at + 1] = parameters[kernelAt + place]!;
		nextWord[place % units] = at + 2;
	}
	return words.subarray(0, end);
}

/**
 * @param features rows × inputs
 * @returns rows × outputs
 */
function runProgram(
	model: Model,
	last: DenseLayer,
	program: Int32Array,
	features: Float32Array,
	rows: number,
): Float32Array {
	const [inputs, outputs] = [model.inputs, outputUnits(model)];
	const firstOutputSlot = last.firstInputSlot + last.inputs;
	const programAt = (firstOutputSlot + outputs) * SLOT_BYTES;
	const end = programAt + program.byteLength;
	instance ??= wasmInstance<Exports>(SPARSE_UNITS_KERNEL);
	const { memory, computeUnits } = instance;
	if (memory.buffer.byteLength < end) memory.grow(Math.ceil((end - memory.buffer.byteLength) / PAGE_BYTES));
	new Int32Array(memory.buffer, programAt, program.length).set(program);

	const slots = new Float32Array(memory.buffer, 0, programAt / WORD_BYTES);
	const logits = new Float32Array(rows * outputs);
	for (let first = 0; first < rows; first += SLOT_ROWS) {
		const count = Math.min(SLOT_ROWS, rows - first);
		for (let row = 0; row < count; row++) writeRow(features, (first + row) * inputs, inputs, slots, row);
		computeUnits(programAt, end);
		for (let row = 0; row < count; row++)
			for (let k = 0; k < outputs; k++)
				logits[(first + row) * outputs + k] = slots[(firstOutputSlot + k) * SLOT_ROWS + row]!;
	}
	// The thread's other jobs share this memory.
	new Uint8Array(memory.buffer, 0, end).fill(0);
	return logits;
}

/** Writes one row's features into its lane of the first slots. */
function writeRow(
	features: Float32Array,
	from: number,
	inputs: number,
	slots: Float32Array,
	lane: number,
): void {
	for (let i = 0; i < inputs; i++) slots[i * SLOT_ROWS + lane] = features[from + i]!;
}

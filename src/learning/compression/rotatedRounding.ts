/**
 * Rotates a long vector and rounds it to integers without bias, and undoes that for a sum of such vectors.
 *
 * The rotation is that of rotation.ts: random signs and a Walsh-Hadamard transform on consecutive blocks, and again on
 * blocks that take their values from the whole vector. Here it runs in single precision (hadamard.wat) and in the memory of
 * the integers, so no privacy bound may rest on it. Its relative error is below {@link SINGLE_ROTATION_ERROR}.
 */

import { wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { applyMasks } from "#crypto/masking/maskStream.ts";
import { once } from "#crypto/once.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { FillWords } from "../../privacy/samplers/randomWords.ts";
import type { Values } from "../../privacy/values.ts";
import { HADAMARD_KERNEL } from "./hadamardBytes.ts";
import { BLOCK_VALUES, changeSpreadBlocks } from "./spreadBlocks.ts";

/** 28 stages and the conversion, each with a relative error of 2^-24. */
export const SINGLE_ROTATION_ERROR = 2 ** -19;
/** The number of 32-bit words that check a vector. */
export const CHECKSUMS = 2;

const NORMALIZATION = 2 ** -7;
const SIGN_WORDS = BLOCK_VALUES / 32;

interface Exports {
	readonly memory: { readonly buffer: ArrayBuffer };
	flip(factor: number): void;
	transform(): void;
	round(first: number, mask: number): number;
	widen(first: number, shift: number): number;
}

/** What the encoder and the decoder must agree on. */
interface Grid {
	/** 32 public bytes. */
	readonly seed: Uint8Array;
	readonly modulusBits: number;
}

/** Returns the number of integers that carry `length` values. */
export function padToBlocks(length: number): number {
	return Math.ceil(length / BLOCK_VALUES) * BLOCK_VALUES;
}

/**
 * Writes the rotated values times `scale` into `target`, rounded stochastically and modulo 2^modulusBits.
 * @param target of length `padToBlocks(values.length)`
 * @param scale a float32 number
 * @returns linear checksums of the integers before their reduction, or undefined if one is not finite or reaches 2^30
 */
export function rotateAndRound(
	values: Values,
	{ seed, modulusBits, scale }: Grid & { readonly scale: number },
	target: Uint32Array,
	fill: FillWords,
): Uint32Array | undefined {
	const { wasm, singles, integers, signs, random, checksums } = loadKernel();
	const words = new Int32Array(target.buffer, target.byteOffset, target.length);
	const count = words.length / BLOCK_VALUES;
	const signsAt = deriveSigns(seed, count);

	const doubles = new Float64Array(BLOCK_VALUES);
	for (let block = 0; block < count; block++) {
		const from = block * BLOCK_VALUES;
		const filled = Math.min(BLOCK_VALUES, values.length - from);
		values.read(from, doubles.subarray(0, filled));
		singles.set(doubles.fill(0, filled));
		signs.set(signsAt(block));
		wasm.flip(scale * NORMALIZATION);
		wasm.transform();
		words.set(integers, from);
	}

	let fits = true;
	checksums.fill(0);
	changeSpreadBlocks(words, integers, (block) => {
		signs.set(signsAt(count + block));
		wasm.flip(NORMALIZATION);
		wasm.transform();
		fill(random);
		if (wasm.round(block * BLOCK_VALUES, 2 ** modulusBits - 1) === 0) fits = false;
	});

	integers.fill(0);
	return fits ? addLanes(checksums) : undefined;
}

/**
 * Undoes the rotation of a sum in place, bit-identically at every node.
 * @returns the values in integer units, in the memory of `sum`; their L2 norm; and checksums, which equal the sum of the
 *   summands' modulo 2^32 unless a coordinate has wrapped
 */
export function restoreRotated(
	sum: Uint32Array,
	{ seed, modulusBits }: Grid,
): { readonly values: Float32Array; readonly norm: number; readonly checksums: Uint32Array } {
	const { wasm, integers, signs, checksums } = loadKernel();
	const words = new Int32Array(sum.buffer, sum.byteOffset, sum.length);
	const count = words.length / BLOCK_VALUES;
	const signsAt = deriveSigns(seed, count);
	const rotateBack = (index: number) => {
		signs.set(signsAt(index));
		wasm.transform();
		wasm.flip(NORMALIZATION);
	};

	let squares = 0;
	checksums.fill(0);
	changeSpreadBlocks(words, integers, (block) => {
		squares += wasm.widen(block * BLOCK_VALUES, 32 - modulusBits);
		rotateBack(count + block);
	});

	for (let block = 0; block < count; block++) {
		integers.set(words.subarray(block * BLOCK_VALUES, (block + 1) * BLOCK_VALUES));
		rotateBack(block);
		words.set(integers, block * BLOCK_VALUES);
	}

	const values = new Float32Array(sum.buffer, sum.byteOffset, sum.length);
	return { values, norm: Math.sqrt(squares), checksums: addLanes(checksums) };
}

/** Returns the sign bits of a block, counted over both passes. */
function deriveSigns(seed: Uint8Array, count: number): (index: number) => Uint32Array {
	const words = new Uint32Array(2 * count * SIGN_WORDS);
	applyMasks(words, 32, [hashFields("althing/rotation-signs/2", seed)], []);
	return (index) => words.subarray(index * SIGN_WORDS, (index + 1) * SIGN_WORDS);
}

function addLanes(checksums: Uint32Array): Uint32Array {
	return Uint32Array.from({ length: CHECKSUMS }, (_, index) =>
		checksums.subarray(4 * index, 4 * index + 4).reduce((total, lane) => total + lane, 0),
	);
}

const loadKernel = once<ReturnType<typeof instantiate>>(instantiate);

/** hadamard.wat documents the addresses. */
function instantiate() {
	const wasm = wasmInstance<Exports>(HADAMARD_KERNEL);
	const { buffer } = wasm.memory;
	return {
		wasm,
		singles: new Float32Array(buffer, 0, BLOCK_VALUES),
		integers: new Int32Array(buffer, 0, BLOCK_VALUES),
		signs: new Uint32Array(buffer, 65536, SIGN_WORDS),
		checksums: new Uint32Array(buffer, 67584, 4 * CHECKSUMS),
		random: new Uint32Array(buffer, 69632, BLOCK_VALUES / 2),
	};
}

/**
 * Binds subsetLookup.wat, which sums random subsets of a vector's coordinates. There is one instance per
 * thread.
 */

import { AlthingError } from "../error.ts";
import { SUBSET_LOOKUP_KERNEL } from "../kernels/subsetLookupBytes.ts";
import { type WasmGlobal, wasmInstance } from "../kernels/wasmModule.ts";
import { once } from "../once.ts";
import { CHUNK_WORDS, forEachChunk } from "./maskStream.ts";
import type { ReadWords } from "./readWords.ts";

interface WasmExports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly valuesAt: WasmGlobal;
	readonly sumsAt: WasmGlobal;
	readonly streamAt: WasmGlobal;
	subsets(first: number, groups: number): void;
	signs(first: number, groups: number): void;
}

/** The maximum number of groups per call. */
const CALL_GROUPS = 128;

interface Lookup extends Pick<WasmExports, "subsets" | "signs"> {
	readonly values: Uint32Array;
	readonly sums: Uint32Array;
	readonly stream: Uint8Array;
}

const openLookup = once<Lookup>(instantiate);

function instantiate(): Lookup {
	const wasm = wasmInstance<WasmExports>(SUBSET_LOOKUP_KERNEL);
	const { buffer } = wasm.memory;
	return {
		values: new Uint32Array(buffer, wasm.valuesAt.value, CHUNK_WORDS),
		sums: new Uint32Array(buffer, wasm.sumsAt.value, 128),
		stream: new Uint8Array(buffer, wasm.streamAt.value, 4 * CHUNK_WORDS),
		subsets: wasm.subsets,
		signs: wasm.signs,
	};
}

/** The coordinates per group, keystream bytes per group and number of sums for each kind of projection. */
const SHAPES = {
	/** Bit j of byte k says whether sum k includes the group's coordinate j. */
	subsets: { group: 8, streamBytes: 128, sums: 128 },
	/** Bit j of byte k's low nibble adds coordinate j to sum k, and bit j of its high nibble subtracts it. */
	signs: { group: 4, streamBytes: 16, sums: 16 },
} as const;

/**
 * Returns, for each vector, the sums mod 2^32 of the subsets selected by the seed's AES-256-CTR keystream. The keystream
 * is computed once for all of them. The running time depends only on public lengths.
 * @param seed32 32 public bytes
 * @param before the offset of a slice within the whole vector, in whole groups
 * @throws AlthingError `crypto.bad_key`
 */
export function chosenSums(
	kind: keyof typeof SHAPES,
	seed32: Uint8Array,
	vectors: readonly ReadWords[],
	length: number,
	before: number,
): Uint32Array[] {
	if (seed32.length !== 32)
		throw new AlthingError("crypto.bad_key", `A projection seed has 32 bytes, not ${seed32.length}.`);
	const lookup = openLookup();
	const { group, streamBytes, sums } = SHAPES[kind];
	const totals = vectors.map(() => new Uint32Array(sums));

	const add = (offset: number, words: Uint32Array) => {
		const first = ((4 * offset) / streamBytes) * group;
		const groups = words.byteLength / streamBytes;
		const block = lookup.values.subarray(0, Math.min(groups * group, length - first));
		lookup.stream.set(new Uint8Array(words.buffer, words.byteOffset, words.byteLength));
		lookup.values.fill(0, block.length, groups * group);
		for (const [i, read] of vectors.entries()) {
			const total = totals[i] as Uint32Array;
			read(first, block);
			lookup.sums.set(total);
			for (let done = 0; done < groups; done += CALL_GROUPS)
				lookup[kind](done, Math.min(CALL_GROUPS, groups - done));
			total.set(lookup.sums.subarray(0, sums));
		}
	};
	const streamWords = (Math.ceil(length / group) * streamBytes) / 4;
	forEachChunk(streamWords, seed32, add, ((before / group) * streamBytes) / 4);

	// The buffer may have held a mask.
	lookup.values.fill(0, 0, length);
	return totals;
}

/** Like {@link chosenSums}, in a ring of at most 32 bits. */
export function projectWords(
	kind: keyof typeof SHAPES,
	seed32: Uint8Array,
	vectors: readonly ReadWords[],
	modulusBits: number,
	length: number,
	before: number,
): Uint32Array[] {
	const mask = modulusBits === 32 ? -1 : 2 ** modulusBits - 1;
	return chosenSums(kind, seed32, vectors, length, before).map((sums) => sums.map((sum) => sum & mask));
}

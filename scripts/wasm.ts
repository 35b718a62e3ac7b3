/**
 * Assembles the WebAssembly text files and writes the bytes and a self-test next to each, so that building
 * and running need no assembler. Run `npm run wasm` after changing one. test/scripts/wasm.test.ts fails if
 * the bytes are stale.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import loadWabt from "wabt";
import { selfTestAnswer, untestedInstance, type WasmKernel } from "../crypto/kernels/wasmModule.ts";
import { inlined } from "./wasmInlining.ts";
import { SELF_TESTS } from "./wasmSelfTests.ts";

const root = join(import.meta.dirname, "..");

/** For each .wat file's path, without the extension, the name of the constant that holds the kernel. */
export const WASM_TEXTS: Readonly<Record<string, string>> = {
	"crypto/kernels/gates": "GATES_KERNEL",
	"crypto/kernels/p61": "P61_KERNEL",
	"crypto/kernels/p127": "P127_KERNEL",
	"crypto/kernels/curve25519": "CURVE25519_KERNEL",
	"crypto/kernels/transposition": "TRANSPOSITION_KERNEL",
	"crypto/kernels/gf256Evaluation": "GF256_EVALUATION_KERNEL",
	"crypto/kernels/maskAddition": "MASK_ADDITION_KERNEL",
	"crypto/kernels/residues": "RESIDUES_KERNEL",
	"crypto/kernels/ringPackingBits": "RING_PACKING_BITS_KERNEL",
	"crypto/kernels/ringProjectionSums": "RING_PROJECTION_SUMS_KERNEL",
	"crypto/kernels/subsetLookup": "SUBSET_LOOKUP_KERNEL",
	"src/data/regularRows/regularRows": "REGULAR_ROWS_KERNEL",
	"src/data/hashing/wordsHash": "WORDS_HASH_KERNEL",
	"src/learning/engine/sparseUnits": "SPARSE_UNITS_KERNEL",
	"src/learning/compression/hadamard": "HADAMARD_KERNEL",
	"src/learning/vectors/passes": "PASSES_KERNEL",
	"src/privacy/kernel/denseUnits": "DENSE_UNITS_KERNEL",
	"src/techniques/training/additive/rows/vectors": "ROW_VECTORS_KERNEL",
	"src/privacy/samplers/wasmNoise": "WASM_NOISE_KERNEL",
};

/** The TypeScript module beside `<path>.wat` that holds the assembled bytes. */
export function bytesFileOf(path: string): string {
	return join(root, `${path}Bytes.ts`);
}

/**
 * Not every processor fuses this instruction. A kernel that depends on fusion has a fallback function, and is
 * assembled a second time with it.
 */
const FUSED = "(f64x2.relaxed_nmadd ";

/**
 * Returns the source of the TypeScript module that holds a kernel.
 * @throws Error if the kernel has no self-test
 */
export async function assembledModule(path: string): Promise<string> {
	const name = basename(path);
	const text = readFileSync(join(root, `${path}.wat`), "utf8");
	const constant = WASM_TEXTS[path] as string;
	const selfTest = SELF_TESTS[path];
	if (selfTest === undefined) throw new Error(`${path}.wat needs a self-test in scripts/wasmSelfTests.ts.`);
	const bytes = await assembled(`${name}.wat`, inlined(text));
	const unfused = text.includes(FUSED)
		? await assembled(`${name}.wat`, text.replaceAll(FUSED, "(call $remainder ").replaceAll("(@inlines)", ""))
		: undefined;
	// Both builds must match the unfused one, which is correct on every processor.
	const answer = selfTestAnswer(untestedInstance(unfused ?? bytes), selfTest);
	const parts = [
		`/** ${name}.wat, assembled by \`npm run wasm\`. Do not edit. */`,
		declaration(constant, { name, bytes, selfTest, answer }),
	];
	if (unfused !== undefined)
		parts.push(
			"\n/** For processors without fused multiply-add. */",
			declaration(`UNFUSED_${constant}`, { name: `${name} without FMA`, bytes: unfused, selfTest, answer }),
		);
	return [...parts, ""].join("\n");
}

function declaration(constant: string, kernel: WasmKernel): string {
	return `// biome-ignore format: generated\nexport const ${constant} = ${JSON.stringify(kernel, undefined, "\t")};`;
}

/** In base64. */
async function assembled(name: string, text: string): Promise<string> {
	const wabt = await loadWabt();
	const features = { simd: true, relaxed_simd: true, multi_memory: true, sat_float_to_int: true };
	const module = wabt.parseWat(name, text, features);
	try {
		// The library's declarations omit this parameter.
		(module.validate as (enabled: object) => void)(features);
		return Buffer.from(module.toBinary({}).buffer).toString("base64");
	} finally {
		module.destroy();
	}
}

if (process.argv[1] && resolve(process.argv[1]) === import.meta.filename) {
	for (const path of Object.keys(WASM_TEXTS)) {
		writeFileSync(bytesFileOf(path), await assembledModule(path));
		console.log(bytesFileOf(path));
	}
}

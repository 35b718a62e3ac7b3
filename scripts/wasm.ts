/**
 * Assembles the WebAssembly texts of this repository and writes the bytes beside each, so that neither
 * building nor running needs an assembler: `npm run wasm` after changing a text.
 * test/scripts/wasm.test.ts fails when bytes are not their text's.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import loadWabt from "wabt";
import { inlined } from "./wasmInlining.ts";

const root = join(import.meta.dirname, "..");

/** Texts by path without ending, with the name of the constant that holds the bytes. */
export const WASM_TEXTS: Readonly<Record<string, string>> = {
	"crypto/circuits/gates": "GATES_BYTES",
	"crypto/fields/p61": "P61_BYTES",
	"crypto/fields/p127": "P127_BYTES",
	"crypto/curve/edwards25519": "EDWARDS25519_BYTES",
	"crypto/curve/curve25519": "CURVE25519_BYTES",
	"crypto/circuits/transfer/transposition": "TRANSPOSITION_BYTES",
	"crypto/gf256Evaluation": "GF256_EVALUATION_BYTES",
	"crypto/intersection/transfer/rowHash": "ROW_HASH_BYTES",
	"crypto/maskAddition": "MASK_ADDITION_BYTES",
	"crypto/products/residues": "RESIDUES_BYTES",
	"crypto/ringPackingBits": "RING_PACKING_BITS_BYTES",
	"crypto/ringProjectionSums": "RING_PROJECTION_SUMS_BYTES",
	"crypto/subsetLookup": "SUBSET_LOOKUP_BYTES",
	"src/learning/vectors/passes": "PASSES_BYTES",
	"src/privacy/samplers/wasmNoise": "WASM_NOISE_BYTES",
};

/** The TypeScript module beside `<path>.wat` that holds the assembled bytes. */
export function bytesFileOf(path: string): string {
	return join(root, `${path}Bytes.ts`);
}

/** Not every processor fuses it. A text that rests on that has a function for the others, and is assembled a second time. */
const FUSED = "(f64x2.relaxed_nmadd ";

/** What that module has to say. */
export async function assembledModule(path: string): Promise<string> {
	const name = `${basename(path)}.wat`;
	const text = readFileSync(join(root, `${path}.wat`), "utf8");
	const constant = WASM_TEXTS[path] as string;
	const parts = [
		`/** ${name} as bytes, base64. Written by \`npm run wasm\`: change the text, not this. */`,
		`export const ${constant} =\n\t"${await assembled(name, inlined(text))}";`,
	];
	if (text.includes(FUSED)) {
		const unfused = await assembled(
			name,
			text.replaceAll(FUSED, "(call $remainder ").replaceAll("(@inlines)", ""),
		);
		parts.push("", "/** For processors without fused multiply-add. */");
		parts.push(`export const UNFUSED_${constant} =\n\t"${unfused}";`);
	}
	return [...parts, ""].join("\n");
}

/** In base64. */
async function assembled(name: string, text: string): Promise<string> {
	const wabt = await loadWabt();
	const module = wabt.parseWat(name, text, { simd: true, relaxed_simd: true, sat_float_to_int: true });
	try {
		module.validate();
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

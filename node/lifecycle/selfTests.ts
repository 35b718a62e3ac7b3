/** Start-up known-answer tests of the cryptographic primitives and every WebAssembly kernel. */

import { passesSelfTest, selfTestFailed } from "../../crypto/kernels/wasmModule.ts";
import { failingPrimitives } from "../../crypto/selfTest.ts";
import { WORDS_HASH_KERNEL } from "../../src/data/hashing/wordsHashBytes.ts";
import { REGULAR_ROWS_KERNEL } from "../../src/data/regularRows/regularRowsBytes.ts";
import { HADAMARD_KERNEL } from "../../src/learning/compression/hadamardBytes.ts";
import { SPARSE_UNITS_KERNEL } from "../../src/learning/engine/sparseUnitsBytes.ts";
import { PASSES_KERNEL } from "../../src/learning/vectors/passesBytes.ts";
import { DENSE_UNITS_KERNEL } from "../../src/privacy/kernel/denseUnitsBytes.ts";
import { WASM_NOISE_KERNEL } from "../../src/privacy/samplers/wasmNoiseBytes.ts";
import { ROW_VECTORS_KERNEL } from "../../src/techniques/training/additive/rows/vectorsBytes.ts";

const KERNELS = [
	REGULAR_ROWS_KERNEL,
	WORDS_HASH_KERNEL,
	PASSES_KERNEL,
	HADAMARD_KERNEL,
	SPARSE_UNITS_KERNEL,
	DENSE_UNITS_KERNEL,
	WASM_NOISE_KERNEL,
	ROW_VECTORS_KERNEL,
];

/** Runs all tests on this thread, and returns the names of those that fail. */
export function failingSelfTests(): string[] {
	const kernels = KERNELS.filter((kernel) => !passesSelfTest(kernel));
	return [...failingPrimitives(), ...kernels.map(({ name }) => name)];
}

/** @throws AlthingError `crypto.self_test_failed` */
export function requireSelfTests(): void {
	const failed = failingSelfTests();
	if (failed.length > 0) throw selfTestFailed(failed);
}

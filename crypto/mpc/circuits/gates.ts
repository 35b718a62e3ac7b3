/** Bindings for gates.wat, which stores one circuit's wire labels and operates on whole rows of them. */
import { AlthingError } from "../../error.ts";
import { GATES_KERNEL } from "../../kernels/gatesBytes.ts";
import { type WasmGlobal, wasmInstance } from "../../kernels/wasmModule.ts";
import { LABEL_BYTES } from "./labelHash.ts";

const WASM_PAGE_BYTES = 65_536;

interface WasmExports {
	readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
	readonly differenceAt: WasmGlobal;
	readonly bitsAt: WasmGlobal;
	readonly blocksAt: WasmGlobal;
	readonly onceAt: WasmGlobal;
	readonly twiceAt: WasmGlobal;
	readonly tableAt: WasmGlobal;
	readonly labelsAt: WasmGlobal;
	xor(a: number, b: number, to: number, count: number): void;
	not(a: number, to: number, count: number): void;
	choose(a: number, to: number, count: number): void;
	clearColours(a: number, to: number, count: number): void;
	addToSums(a: number, count: number): void;
	layOutPairs(a: number, b: number, block: number, count: number): void;
	layOut(a: number, b: number, block: number, count: number): void;
	tweakPairs(gate: number, count: number): void;
	tweak(gate: number, count: number): void;
	garble(a: number, b: number, to: number, block: number, row: number, count: number): void;
	evaluate(a: number, b: number, to: number, block: number, row: number, count: number): void;
}

/** The exports and memory of gates.wat. Offsets are in bytes. */
export interface Gates extends WasmExports {
	readonly bytes: Uint8Array;
}

/**
 * @param labels the maximum number of simultaneously live labels
 * @throws AlthingError `circuits.too_large` beyond 4 GiB
 */
export function gatesFor(labels: number): Gates {
	const exported = wasmInstance<WasmExports>(GATES_KERNEL);
	const { memory, labelsAt } = exported;
	const pages = Math.ceil(
		(labelsAt.value + labels * LABEL_BYTES - memory.buffer.byteLength) / WASM_PAGE_BYTES,
	);
	try {
		if (pages > 0) memory.grow(pages);
	} catch (cause) {
		throw new AlthingError(
			"circuits.too_large",
			`The circuit needs ${Math.ceil((labels * LABEL_BYTES) / 2 ** 20)} MiB of memory for its labels, which is more than is available. Split the computation.`,
			{},
			{ cause },
		);
	}
	return { ...exported, bytes: new Uint8Array(memory.buffer) };
}

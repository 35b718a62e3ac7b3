/**
 * Calls chardetng, Firefox's detector of encodings. Its package's own script imports WebAssembly in a way that Node.js
 * warns of and that the bundler lacks, so this file passes the bytes itself.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

interface Exports {
	readonly memory: WebAssembly.Memory;
	__wbindgen_malloc(bytes: number): number;
	/** Writes the address and the length of the encoding's name to `answer`. */
	detect(answer: number, start: number, length: number): void;
}

let compiled: WebAssembly.Module | undefined;

/** Returns the name of the likeliest encoding. The bytes may end within a character. */
export function detect(bytes: Uint8Array): string {
	compiled ??= new WebAssembly.Module(readFileSync(locateModule()));
	const fail = () => {
		throw new Error("chardetng has failed.");
	};
	const instance = new WebAssembly.Instance(compiled, {
		"./chardetng_wasm_bg.js": { __wbindgen_throw: fail },
	});
	const library = instance.exports as unknown as Exports;

	const answer = library.__wbindgen_malloc(8);
	const start = library.__wbindgen_malloc(bytes.length);
	Buffer.from(library.memory.buffer).set(bytes, start);
	library.detect(answer, start, bytes.length);

	const memory = Buffer.from(library.memory.buffer);
	const name = memory.readUInt32LE(answer);
	return memory.toString("ascii", name, name + memory.readUInt32LE(answer + 4));
}

/** The package has the WebAssembly file beside its scripts. */
function locateModule(): string {
	const bundled = join(import.meta.dirname, "chardetng_wasm_bg.wasm");
	if (existsSync(bundled)) return bundled;
	return createRequire(import.meta.url).resolve("chardetng-wasm/dist/chardetng_wasm_bg.wasm");
}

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
	encodingdetector_new(): number;
	encodingdetector_feed(detector: number, start: number, length: number, isLast: boolean): number;
	/** Writes the address and the length of the encoding's name to `answer`. */
	encodingdetector_guess(
		answer: number,
		detector: number,
		domain: number,
		length: number,
		allowsUtf8: boolean,
	): void;
}

let compiled: WebAssembly.Module | undefined;

/**
 * Returns the name of the likeliest encoding.
 * @param bytes may end within a character
 * @param domain a top-level domain in lower case, whose usual encodings the library prefers
 */
export function detect(bytes: Uint8Array, domain: string): string {
	compiled ??= new WebAssembly.Module(readFileSync(locateModule()));
	const fail = () => {
		throw new Error("chardetng has failed.");
	};
	const instance = new WebAssembly.Instance(compiled, {
		"./chardetng_wasm_bg.js": { __wbindgen_throw: fail },
	});
	const library = instance.exports as unknown as Exports;
	const copyIn = (source: Uint8Array) => {
		const start = library.__wbindgen_malloc(source.length);
		Buffer.from(library.memory.buffer).set(source, start);
		return start;
	};

	const answer = library.__wbindgen_malloc(8);
	const detector = library.encodingdetector_new();
	library.encodingdetector_feed(detector, copyIn(bytes), bytes.length, false);
	library.encodingdetector_guess(answer, detector, copyIn(Buffer.from(domain)), domain.length, true);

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

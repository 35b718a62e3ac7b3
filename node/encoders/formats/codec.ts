/** Runs jSquash's decoders, which are C libraries compiled to WebAssembly. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join } from "node:path";
import { ImageError } from "../imageFaults.ts";
import type { Picture } from "./format.ts";

interface Codec {
	/** The declarations of jSquash omit the documented form with a module. */
	init(...moduleAndOptions: never[]): Promise<void>;
	default(file: ArrayBuffer): Promise<Picture>;
}

/**
 * Returns the function that decodes a file. Each file gets a new instance, so a damaged one cannot affect the next.
 * @param binary the specifier of the WebAssembly file. The package has it beside its scripts.
 */
export function decoderOf(codec: Codec, binary: string): (file: Buffer) => Promise<Picture> {
	const bundled = join(import.meta.dirname, basename(binary));
	const path = existsSync(bundled) ? bundled : createRequire(import.meta.url).resolve(binary);
	const module = new WebAssembly.Module(readFileSync(path));

	return async (file) => {
		// libjpeg only warns of a file that is cut or corrupt, and fills the rest with gray.
		let isDamaged = false;
		const printErr = () => {
			isDamaged = true;
		};

		// No other call can replace the instance between these two.
		const started = codec.init(...([module, { printErr }] as never[]));
		const [picture] = await Promise.all([codec.default(new Uint8Array(file).buffer), started]);
		if (isDamaged) throw new ImageError("damaged");
		return picture;
	};
}

/** Reads the YAML and JSON files passed to a command. Errors include the line and column. */

import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { AlthingError } from "#crypto/error.ts";
import { decodedText } from "#src/data/textEncoding.ts";
import { unreadableFile } from "../../data/files/unreadableFile.ts";

export { unreadableFile };

/** Far larger than any handwritten job file or schema. */
const MAX_FILE_BYTES = 1024 * 1024;

/** Reads a text file; `-` is standard input. Throws `usage.unreadable_file`, `usage.file_too_large`. */
export async function readInput(path: string): Promise<string> {
	let bytes: Buffer;
	try {
		bytes = path === "-" ? await buffer(process.stdin) : await readFile(path);
	} catch (cause) {
		throw unreadableFile(path, cause);
	}
	if (bytes.byteLength > MAX_FILE_BYTES) {
		throw new AlthingError("usage.file_too_large", `${path} is larger than 1 MiB.`, { path });
	}
	return decodedText(bytes);
}

/** Reads a YAML (or JSON) file that holds one mapping. Throws `usage.invalid_file` naming line and column. */
export async function readObjectFile(path: string): Promise<Record<string, unknown>> {
	const { ANY_MAPPING, readYaml } = await import("#src/yaml/read.ts");
	return readYaml(await readInput(path), ANY_MAPPING, { file: path, code: "usage.invalid_file" }).data;
}

/** Writes a file that the node returned. */
import { writeFile } from "node:fs/promises";
import { AlthingError } from "../../../crypto/error.ts";

/**
 * Writes a file that only its owner can read.
 * @throws AlthingError `usage.file_exists` unless `force` is set, `usage.unwritable_file`
 */
export function writeOutput(path: string, base64: string, force = false): Promise<void> {
	return writeFile(path, base64, { encoding: "base64", flag: force ? "w" : "wx", mode: 0o600 }).catch(
		({ code }) => Promise.reject(unwritable(path, code)),
	);
}

export function unwritable(path: string, reason: string): AlthingError {
	return reason === "EEXIST"
		? new AlthingError("usage.file_exists", `${path} exists. Choose another --output, or pass --force.`, {
				path,
			})
		: new AlthingError("usage.unwritable_file", `Cannot write ${path}: ${reason}.`, { path });
}

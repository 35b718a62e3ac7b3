/** Opens a command's file of records for prediction, which may also be standard input or a pipe. */
import { createReadStream } from "node:fs";
import { stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type CheckedRows, withCheckedRows } from "../../models/predictionFiles/rowsFile.ts";
import type { RowsOptions } from "../../models/predictionFiles/tableFile.ts";
import { withScratchFolder } from "../common/scratchFolder.ts";

/**
 * Validates every row of a file before `use` reads them.
 * @param path `-` for standard input
 * @throws AlthingError as {@link withCheckedRows}
 */
export function withRows<T>(
	path: string,
	description: DatasetSchema,
	options: RowsOptions,
	use: (rows: CheckedRows) => Promise<T>,
): Promise<T> {
	return withScratchFolder(async (folder) => {
		const input = join(folder, "input");
		const stream = await streamAt(path);
		if (stream !== undefined) await writeFile(input, stream, { mode: 0o600 });
		const file = { path: stream === undefined ? path : input, name: path, folder };
		return withCheckedRows(file, description, options, use);
	});
}

/**
 * Returns a stream for standard input or another pipe, which can be read only once. Returns undefined for any
 * other path.
 */
async function streamAt(path: string): Promise<AsyncIterable<Buffer> | undefined> {
	if (path === "-") return process.stdin;
	const found = await stat(path).catch(() => undefined);
	return found?.isFIFO() ? createReadStream(path) : undefined;
}

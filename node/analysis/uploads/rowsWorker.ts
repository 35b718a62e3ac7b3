/** The thread that reads an uploaded file for a prediction, as `althing model predict` reads one. */
import { serialize } from "node:v8";
import type { DatasetSchema } from "#src/data/schema.ts";
import { uninterruptedUntilEnding } from "#src/uninterrupted.ts";
import { splitIntoCalls } from "../../models/predictionFiles/predictionCalls.ts";
import type { RowName } from "../../models/predictionFiles/rowNames.ts";
import { type CheckedRows, type RowsFile, withCheckedRows } from "../../models/predictionFiles/rowsFile.ts";
import type { RowsOptions } from "../../models/predictionFiles/tableFile.ts";
import { serveTasks } from "../../workers/serveTasks.ts";

export interface RowsTask {
	readonly file: RowsFile;
	readonly schema: DatasetSchema;
	readonly options: Omit<RowsOptions, "warn" | "signal">;
}

export interface ReadRows extends Omit<CheckedRows, "blocks" | "names"> {
	readonly names: { readonly columns: readonly string[]; readonly rows: readonly RowName[] };
	/** The rows of each call, serialized so that the main thread need not decode all of them at once. */
	readonly calls: readonly Uint8Array[];
	readonly warnings: readonly string[];
}

function readRows({ file, schema, options }: RowsTask, signal: AbortSignal): Promise<ReadRows> {
	const warnings: string[] = [];
	const reading = { ...options, signal, warn: (warning: string) => void warnings.push(warning) };
	return withCheckedRows(file, schema, reading, async (checked) => {
		const { blocks: _, names, ...counted } = checked;
		const calls = await Array.fromAsync(splitIntoCalls(checked, schema), (rows) => serialize(rows));
		return {
			...counted,
			names: { columns: names.columns, rows: await Array.fromAsync(names.read()) },
			calls,
			warnings,
		};
	});
}

serveTasks<RowsTask, ReadRows>(async (task) => ({
	result: await uninterruptedUntilEnding((signal) => readRows(task, signal)),
}));

/** Checks every row of a file for prediction, and counts the gaps and the rows outside the cohort. */

import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { settleDoubts } from "#src/data/survey/farValues.ts";
import { warnOfUnused } from "../../data/modelFile.ts";
import { GapCounter, type InputGaps } from "../inputGaps.ts";
import { inputCodesOf, outsideCohort } from "../rows.ts";
import { chooseIdColumns, nameRows, type RowNames } from "./rowNames.ts";
import { createPass, type Pass, prepareRows, refuseFile, WITH_HEADER } from "./rowPasses.ts";
import type { RowsOptions } from "./tableFile.ts";

/** Validated input rows for a model. */
export interface CheckedRows {
	readonly count: number;
	readonly blocks: Pass;
	readonly names: RowNames;
	/** The number of rows outside the model's cohort, if it has one and the file has the columns to test it. */
	readonly outsideCohort: number | undefined;
	readonly inputGaps?: InputGaps | undefined;
}

export interface RowsFile {
	/**
	 * A data file (with or without its label), headerless rows in the schema's order, or JSON
	 * (`[[...], ...]` or `[{column: value}, ...]`).
	 */
	readonly path: string;
	/** What errors call the file. */
	readonly name: string;
	/** A private directory for copies of the file. The caller removes it. */
	readonly folder: string;
	readonly maxRows?: number;
}

/**
 * Validates every row of a file before `use` reads them, so that a bad row is found before any output.
 * @throws AlthingError `usage.invalid_file`, `usage.unreadable_file`, `usage.file_too_large`, `data.*`
 */
export async function withCheckedRows<T>(
	file: RowsFile,
	description: DatasetSchema,
	options: RowsOptions,
	use: (rows: CheckedRows) => Promise<T>,
): Promise<T> {
	const { path, name, folder } = file;
	try {
		return await use(await checkRows(file, description, options));
	} catch (error) {
		if (!(error instanceof AlthingError && error.message.includes(folder))) throw error;
		const message = error.message
			.replaceAll(path, () => name)
			.replaceAll(join(folder, WITH_HEADER), () => name);
		throw new AlthingError(error.code, message, { path: name }, { cause: error });
	}
}

async function checkRows(
	{ path: given, name: path, folder, maxRows = Infinity }: RowsFile,
	description: DatasetSchema,
	options: RowsOptions,
): Promise<CheckedRows> {
	const { accept, signal, warn = () => {} } = options;
	const file = await prepareRows(given, folder, description, options);
	const ids = chooseIdColumns(file, description);
	for (const warning of [
		...file.warnings,
		...warnOfUnused(file.unused.filter((name) => !ids.includes(name))),
	])
		warn(warning);

	const blocks = createPass(file, description, signal);
	const counter = new GapCounter(description);
	let count = 0;
	let outside: number | undefined = 0;
	for await (const rows of blocks()) {
		if (rows.length === 0) continue;
		try {
			inputCodesOf(rows, description, count);
		} catch (cause) {
			throw cause instanceof AlthingError ? refuseFile(path, cause.message.replace(/\.$/, "")) : cause;
		}
		count += rows.length;
		if (count > maxRows)
			throw new AlthingError(
				"usage.file_too_large",
				`${path} exceeds the limit of ${maxRows.toLocaleString("en")} rows for this model. Split it into smaller files.`,
				{ path, limit: maxRows },
			);
		counter.add(rows);
		const more = outsideCohort(rows, description);
		outside = outside === undefined || more === undefined ? undefined : outside + more;
	}
	if (count === 0) throw refuseFile(path, "holds no rows");
	for (const warning of settleDoubts(counter.far.listDoubts(), accept)) warn(warning);
	const names = await nameRows(file, ids, count, warn);
	return { count, blocks, names, outsideCohort: outside, inputGaps: counter.gaps };
}

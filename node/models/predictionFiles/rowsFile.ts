/** Checks every row of a file for prediction, and counts the gaps and the rows outside the cohort. */

import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { unlabelled } from "#src/data/columnOrder.ts";
import { cohortSchema, formatsFor, inputSchema } from "#src/data/derivation/inputSchemas.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import { type DatasetSchema, isEffective } from "#src/data/schema.ts";
import { GapCounter, type InputGaps } from "../inputGaps.ts";
import { inputCodesOf, outsideCohort } from "../rows.ts";
import { openPass, type Pass, type Reading, refuseFile, WITH_HEADER } from "./rowPasses.ts";
import type { RowsOptions } from "./tableFile.ts";

/** Validated input rows for a model. */
export interface CheckedRows {
	readonly count: number;
	readonly blocks: Pass;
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
	const read = async (schema: DatasetSchema, reading: Reading) =>
		checked(await openPass(path, folder, schema, reading), description, file);
	try {
		return await use(await rowsFor(description, options, read));
	} catch (error) {
		if (!(error instanceof AlthingError && error.message.includes(folder))) throw error;
		const message = error.message
			.replaceAll(path, () => name)
			.replaceAll(join(folder, WITH_HEADER), () => name);
		throw new AlthingError(error.code, message, { path: name }, { cause: error });
	}
}

/** Reads the columns that a model needs, and those of its cohort if the file has them. */
async function rowsFor(
	model: DatasetSchema,
	options: RowsOptions,
	read: (schema: DatasetSchema, reading: Reading) => Promise<CheckedRows>,
): Promise<CheckedRows> {
	if (!isEffective(model)) return read(unlabelled(model), options);
	const readNamed = (schema: DatasetSchema, more: Reading = {}) =>
		read(schema, {
			...options,
			stated: formatsFor(fileSchema(schema, options.mapping), options.stated),
			isNamed: true,
			...more,
		});
	const { from } = model.derivation;
	// A file's own names mean nothing to a positional schema, so the file needs all its columns.
	if ("count" in from.features) return readNamed(unlabelled(from));
	const withCohort = cohortSchema(model);
	if (withCohort !== undefined)
		try {
			const warnings: string[] = [];
			const rows = await readNamed(withCohort, { needsHeader: true, warn: (text) => warnings.push(text) });
			for (const warning of warnings) options.warn?.(warning);
			return rows;
		} catch (error) {
			// If the fault is not in the cohort's columns, the next reading reports it.
			if (!(error instanceof AlthingError)) throw error;
		}
	return readNamed(inputSchema(model));
}

async function checked(
	blocks: Pass,
	description: DatasetSchema,
	{ name: path, maxRows = Infinity }: RowsFile,
): Promise<CheckedRows> {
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
	return { count, blocks, outsideCohort: outside, inputGaps: counter.gaps };
}

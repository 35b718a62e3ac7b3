/** Measures how large a compressed file becomes, without holding its contents in memory. */
import { createGunzip } from "node:zlib";
import { AlthingError } from "#crypto/error.ts";
import { closing } from "#src/resources.ts";
import type { EngineLimits } from "../../data/sources/engine/engineMemory.ts";
import { sqlName } from "../../data/sources/engine/sql.ts";

/** As in a text file, a cell takes at least a character and a separator. */
const MIN_CELL_BYTES = 2;
const NESTED_TYPE = /\]$|^(STRUCT|MAP|UNION|VARIANT)/;

export interface PackedTable {
	readonly path: string;
	/** `zip` is an Excel workbook. */
	readonly kind: "parquet" | "zip";
	readonly limitBytes: number;
	readonly engine: EngineLimits;
}

export async function gzipExceeds(gzip: Buffer, limitBytes: number): Promise<boolean> {
	let sizeBytes = 0;
	try {
		for await (const chunk of createGunzip({ chunkSize: 2 ** 20 }).end(gzip)) {
			sizeBytes += chunk.length;
			if (sizeBytes > limitBytes) return true;
		}
	} catch {
		// The reader stops at the same byte, and explains the fault.
	}
	return false;
}

/**
 * Both formats store a repeated text only once, so a few kilobytes can stand for gigabytes.
 * @throws AlthingError `data.*`
 */
export function tableExceeds(table: PackedTable, signal?: AbortSignal): Promise<boolean> {
	return table.kind === "parquet" ? parquetExceeds(table) : workbookExceeds(table, signal);
}

async function parquetExceeds({ path, limitBytes, engine: limits }: PackedTable): Promise<boolean> {
	const { openLockedEngine } = await import("../../data/sources/engine/lockedEngine.ts");
	const { parquetTable } = await import("../../data/sources/tables/parquetTable.ts");
	await using engine = closing(await openLockedEngine([path], limits));
	const { name, from, columns, explain } = await parquetTable(engine, path, `Data file ${path}`);
	const nested = columns.find(({ type }) => NESTED_TYPE.test(type));
	if (nested !== undefined)
		throw new AlthingError(
			"data.wrong_format",
			`${name} has lists or structures in column "${nested.name}", which an uploaded file may not have. Remove that column.`,
			{ path },
		);

	const rowBytes = MIN_CELL_BYTES * columns.length;
	const sums = columns.flatMap(({ type, sqlName: column }) => {
		if (type === "BLOB") return `sum(octet_length(${sqlName(column)}))`;
		return /^(VARCHAR|JSON)/.test(type) ? `sum(strlen(${sqlName(column)}))` : [];
	});
	// The footer's count of rows may be false.
	const rows = `(FROM ${from} LIMIT ${Math.floor(limitBytes / rowBytes) + 1})`;
	const result = await engine.connection
		.runAndReadAll(`SELECT ${[`count(*) * ${rowBytes}`, ...sums].join(", ")} FROM ${rows}`)
		.catch((error: unknown) => Promise.reject(explain(error)));
	return result.getRows()[0]!.reduce((sum: number, bytes) => sum + Number(bytes), 0) > limitBytes;
}

/** Counts all sheets, because the reader looks at each to choose one. */
async function workbookExceeds({ path, limitBytes }: PackedTable, signal?: AbortSignal): Promise<boolean> {
	const { openWorkbook } = await import("../../data/files/workbook/workbook.ts");
	const { sheetRows } = await import("../../data/files/workbook/sheetRows.ts");
	const workbook = await openWorkbook(path);
	let sizeBytes = 0;
	await using _archive = closing(workbook.archive);
	for (const sheet of workbook.sheets.keys())
		try {
			for await (const batch of sheetRows(workbook, sheet)) {
				signal?.throwIfAborted();
				for (const { cells } of batch)
					for (const { text } of cells) sizeBytes += MIN_CELL_BYTES + text.length;
				if (sizeBytes > limitBytes) return true;
			}
		} catch (error) {
			// The reader stops at the same row, and explains the fault if it needs the sheet.
			if (!(error instanceof AlthingError)) throw error;
		}
	return false;
}

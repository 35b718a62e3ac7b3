/** Files for the tests of this folder, and their cells as the engine reads them. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { textSql } from "#node/data/sources/engine/tableTexts.ts";
import { openTable } from "#node/data/sources/fileSource.ts";
import { recognized } from "#node/data/sources/location.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";

/** Written by fixtures/make.py. */
export function fixture(name: string): string {
	return join(import.meta.dirname, "fixtures", name);
}

/** A folder for the calling test file, and a function that saves a file in it and returns its path. */
export function scratch(): { folder: string; saved(content: string | Uint8Array): string } {
	const folder = mkdtempSync(join(tmpdir(), "althing-tables-"));
	afterAll(() => rmSync(folder, { recursive: true }));
	let files = 0;
	return {
		folder,
		saved(content) {
			const path = join(folder, `table-${++files}`);
			writeFileSync(path, content);
			return path;
		},
	};
}

export const NUMBER = { kind: "number", bounds: [0, 200], missing: 0 };
export const DATE = { kind: "date", bounds: ["1900-01-01", "2030-12-31"] };

export function schemaOf(columns: Record<string, object>, others: object = {}): DatasetSchema {
	const features = { scale: "unit", columns };
	return datasetSchemaShape.parse({ name: "example", label: { kind: "none" }, features, ...others });
}

export async function tableIn(
	path: string,
	{
		description,
		sheet,
		copiesFolder,
		stated,
	}: { description?: DatasetSchema; sheet?: string; copiesFolder?: string; stated?: StatedFormats } = {},
): Promise<{ names: string[]; rows: unknown[][]; warnings: readonly string[] }> {
	const location = await recognized({ path, sheet, stated }, description);
	const { table, engine } = await openTable(location, {
		limits: { threads: 1, memoryMiB: 256 },
		copiesFolder,
	});
	try {
		const result = await engine.connection.runAndReadAll(
			`SELECT ${table.columns.map(textSql).join(", ")} FROM ${table.from}`,
		);
		return {
			names: table.columns.map(({ name }) => name),
			rows: result.getRows(),
			warnings: table.warnings ?? [],
		};
	} finally {
		engine.close();
	}
}

/** Matches an AlthingError. */
export function refusal(code: string, message: RegExp): object {
	return { code, message: expect.stringMatching(message) };
}

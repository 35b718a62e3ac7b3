/** Rewrites a file's cells so that a node needs neither the file's formats nor its mapping. */

import { resolve } from "node:path";
import { lookOf } from "../../node/data/describing/columnLook.ts";
import { UNDESCRIBED_READING } from "../../node/data/describing/undescribed.ts";
import { examined } from "../../node/data/sources/openLocation.ts";
import { cellOf } from "../../node/models/cells.ts";
import { codeOf } from "../../src/data/features/cellCodes.ts";
import { isClusterColumn } from "../../src/data/features/clusterColumns.ts";
import type { StatedFormats } from "../../src/data/features/columnFormat.ts";
import { columnsOf, type FeatureColumn, wordsOf } from "../../src/data/features/featureColumns.ts";
import { normalText } from "../../src/data/features/text.ts";
import { formatsIn, overriding, sameName } from "../../src/data/formats/statedFormats.ts";
import { withFileNames } from "../../src/data/mapping/fileFormats.ts";
import { fileSchema, restated } from "../../src/data/mapping/fileSchema.ts";
import { fileNamer, listAbsentColumns, type Mapping } from "../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { shortList } from "../../src/data/shortList.ts";
import { countsOf, unusable } from "./inferredSchema.ts";
import type { Notify, Source, Table } from "./table.ts";

/** Returns the formats of one file, by its own column names. */
export function statedForFile(
	flags: StatedFormats,
	schema: DatasetSchema | undefined,
	mapping: Mapping | undefined,
): StatedFormats {
	return overriding(schema ? formatsIn(fileSchema(schema, mapping)) : {}, withFileNames(flags, mapping));
}

/**
 * Writes numbers with a decimal point, dates as in ISO 8601, and codes and units as in the schema. The formats are decided
 * on the whole file, because a small site's share could leave them in doubt.
 * @throws AlthingError `usage.invalid` for an unreadable cell, and `data.*`, for example if a format is ambiguous
 */
export async function inOneFormat(
	table: Table,
	{ path, sheet, stated, mapping, labelsFor }: Source,
	wanted: readonly FeatureColumn[],
	notify: Notify,
	noteCodes: (name: string, codes: string | undefined) => void,
): Promise<Table> {
	const absent = listAbsentColumns(mapping);
	const columns = wanted.filter(({ name }) => !absent.includes(name));
	if (columns.length === 0) return table;
	const names = columns.map(({ name }) => name);
	const namesInFile = names.map(fileNamer(mapping));
	const formats = Object.entries(stated.formats ?? {}).filter(([name]) => sameName(namesInFile, name));
	const schema: DatasetSchema = {
		name: "testnet",
		label: { kind: "none" },
		features: { scale: "none", columns: [...columns] },
		ignore: [...table.keys()].filter((name) => !names.includes(name)),
	};
	const { location, warnings } = await examined(
		{
			kind: "file",
			path: resolve(path),
			sheet,
			mapping,
			stated: { ...stated, formats: Object.fromEntries(formats) },
		},
		schema,
		UNDESCRIBED_READING,
	);
	for (const warning of warnings) notify(warning);
	const decided = new Map(
		location.formats?.map((one) => [sameName(namesInFile, normalText(one.column)), one]),
	);

	const { local, features: conversions } = restated(schema, mapping ?? {});
	const rewritten = columnsOf(local.features).map((inFile, at) => {
		const column = columns[at]!;
		const texts = table.get(column.name)!;
		const format = decided.get(inFile.name);
		const codes = texts.map(codeOf(inFile, format)).map((code) => conversions[at]?.(code) ?? code);
		requireReadable(path, inFile, codes);

		// Without a schema, the inference has found such a code.
		if (labelsFor !== undefined && column.kind === "number") {
			const present = countsOf(texts.filter((_, row) => !Number.isNaN(codes[row])));
			noteCodes(inFile.name, lookOf(inFile.name, present, format?.decimal).likelyCode);
		}
		return [column.name, codes.map((code, row) => spellCell(column, code, texts[row]!))] as const;
	});
	return new Map([...table, ...rewritten]);
}

function spellCell(column: FeatureColumn, code: number, unlisted: string): string {
	if (isClusterColumn(column)) return Number.isNaN(code) ? "" : unlisted;
	const cell = cellOf(column, code, unlisted);
	if (cell === null) return "";
	return column.kind === "yes-no" ? wordsOf(column)[cell ? "yes" : "no"][0]! : String(cell);
}

/** A node could take such a cell for a value, or would name the lines of its own copy. */
function requireReadable(path: string, { name, kind }: FeatureColumn, codes: readonly number[]): void {
	const records = codes.flatMap((code, row) => (code === Number.POSITIVE_INFINITY ? String(row + 1) : []));
	if (records.length === 0) return;
	throw unusable(
		`${path}: column "${name}" is not a ${kind} in these records: ${shortList(records)}. Correct them, list their texts in a --mapping under \`values\` or \`missingValues\`, or add \`unreadable: missing\` to the column in the schema.`,
	);
}

/** Tests cells against a schema, to tell which of two readings of a text the schema was written for. */
import { valueReader } from "#src/data/features/cellCodes.ts";
import type { ColumnFormat } from "#src/data/features/columnFormat.ts";
import { DATE_ORDERS } from "#src/data/features/dateTexts.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { DECIMAL_MARKS } from "#src/data/features/numberTexts.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

/** Returns the schema's column of a name, unless any text is valid in it. */
export function typedColumn(schema: DatasetSchema | undefined, name: string): FeatureColumn | undefined {
	if (schema === undefined) return undefined;
	const { features, label } = schema;
	const columns: FeatureColumn[] = columnsOf(features).filter(
		(column) => !isEmbedded(column) && !(column.kind === "category" && column.codes),
	);
	if (label.kind === "number") columns.push({ ...label, name: label.column });
	if (label.kind === "class") columns.push({ kind: "category", name: label.column, values: label.classes });
	return columns.find((column) => caseless(column.name) === caseless(name));
}

/** Whether any cell is listed or within the bounds, under some decimal mark or date order. */
export function hasValidCell(column: FeatureColumn, cells: readonly string[]): boolean {
	const [least, most] = column.kind === "number" ? column.bounds : [-Infinity, Infinity];
	return formatsOf(column)
		.flatMap((format) => cells.map(normalText).map(valueReader(column, format)))
		.some((value) => value !== undefined && value >= least && value <= most);
}

function formatsOf({ kind }: FeatureColumn): ColumnFormat[] {
	if (kind === "number") return DECIMAL_MARKS.map((decimal) => ({ decimal }));
	return kind === "date" || kind === "timestamp" ? DATE_ORDERS.map((dateFormat) => ({ dateFormat })) : [{}];
}

/** Lists a dataset's columns with the bounds and categories of its public schema. */

import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, withNames } from "#src/data/features/featureColumns.ts";
import { listFields } from "#src/data/fieldSources.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { explainNoisyBounds } from "#src/data/sourceText.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import { printable, table } from "../common/text.ts";

type Columns = Pick<DatasetDetail, "columns" | "records" | "bucketLabels" | "sources">;

export function columnsText(detail: Columns): string {
	const schema = detail.records as unknown as DatasetSchema | undefined;
	const hasBounds = schema !== undefined && listFields(schema).some(({ field }) => field === "bounds");
	const note = hasBounds ? explainNoisyBounds(detail.sources) : undefined;
	return [formatTable(detail), ...(note === undefined ? [] : [printable(note)])].join("\n\n");
}

/** `althing train` registers its label as an ordinary column, which would otherwise look like a predictor. */
export function explainMissingLabel({ records }: Pick<Columns, "records">): string[] {
	const schema = records as unknown as DatasetSchema | undefined;
	if (schema?.label.kind !== "none") return [];
	return [
		"This dataset has no fixed label. A job can predict one of the columns that are listed as features, and then does not use that column as a predictor.",
	];
}

function formatTable({ columns, records, bucketLabels = [] }: Columns): string {
	const schema = records as unknown as DatasetSchema | undefined;
	const header = columns.filter(({ kind }) => kind === "feature").map(({ name }) => name);
	const named = schema === undefined ? [] : columnsOf(withNames(schema.features, header));
	const features = new Map(named.map((column) => [column.name, column]));

	const rows = columns.map(({ name, kind }) => {
		const feature = features.get(name);
		if (feature !== undefined)
			return [name, `${kind} (${kindText(feature)})`, valuesText(withLabels(feature, bucketLabels))];
		return [name, kind, schema && kind.startsWith("label") ? valuesText(schema.label) : undefined];
	});
	const titles = ["COLUMN", "KIND", "BOUNDS OR CATEGORIES"];
	if (columns.every(({ description }) => description === undefined))
		return table(titles, rows, "No columns.");
	const described = rows.map((row, place) => [...row, columns[place]!.description]);
	return table([...titles, "DESCRIPTION"], described, "No columns.");
}

function kindText(column: FeatureColumn): string {
	const traits = ["hashed", "codes"].filter((key) => key in column);
	return [column.kind, ...traits, ...("spacing" in column ? [column.spacing] : [])].join(", ");
}

/** Adds this organization's own text to each bucket that it fills. */
function withLabels(
	column: FeatureColumn,
	labels: NonNullable<DatasetDetail["bucketLabels"]>,
): FeatureColumn {
	if (column.kind !== "category") return column;
	const texts = new Map(
		labels.filter((one) => one.column === column.name).map(({ bucket, text }) => [bucket, text]),
	);
	return {
		...column,
		values: column.values.map((value) => (texts.has(value) ? `${value} (${texts.get(value)})` : value)),
	};
}

function valuesText(column: FeatureColumn | DatasetSchema["label"]): string | undefined {
	if (isEmbedded(column)) return `${column.width} numbers from ${column.encoder?.name ?? "hashed words"}`;
	if ("values" in column) return column.values.join(", ");
	if ("classes" in column) return column.classes.join(", ");
	if (!("bounds" in column)) return undefined;
	return `${column.bounds.join(" to ")}${"unit" in column ? ` ${column.unit}` : ""}`;
}

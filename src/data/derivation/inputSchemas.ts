/** The schemas with which a file is read for a model. */
import { unlabelled } from "../columnOrder.ts";
import type { ReadColumn } from "../features/cellCodes.ts";
import type { StatedFormats } from "../features/columnFormat.ts";
import { type FeatureColumn, isLenient } from "../features/featureColumns.ts";
import { caseless, normalText } from "../features/text.ts";
import type { DatasetSchema, Derivation, EffectiveSchema } from "../schema.ts";
import { readableColumns } from "./compile.ts";
import { featureComputation } from "./modelInputs.ts";

/** Returns the schema that reads the model's inputs. A file may have any other registered or derived column. */
export function inputSchema(model: EffectiveSchema): DatasetSchema {
	return readingSchema(model.derivation, featureComputation(model).inputs);
}

/** Drops the formats of ignored columns. They are stated for the whole dataset, and a reader would refuse them. */
export function formatsFor({ ignore = [] }: DatasetSchema, stated: StatedFormats = {}): StatedFormats {
	const ignored = new Set(ignore.map(caseless));
	const formats = Object.entries(stated.formats ?? {}).filter(([name]) => !ignored.has(caseless(name)));
	return { ...stated, formats: Object.fromEntries(formats) };
}

/** Returns a schema without a label that reads these columns, and ignores all others that the derivation knows. */
export function readingSchema(derivation: Derivation, columns: readonly ReadColumn[]): DatasetSchema {
	const registered = unlabelled(derivation.from);
	const known = [...readableColumns(derivation.from), ...derivation.columns].map(({ name }) => name);
	const read = new Set(columns.map(({ name }) => name));
	return {
		...registered,
		features: { scale: registered.features.scale, columns: [...columns] },
		ignore: [...new Set([...known, ...(registered.ignore ?? [])])].filter(
			(name) => !read.has(normalText(name)),
		),
	};
}

/** Returns the column without `unreadable: missing`, so that its codes tell unreadable cells from missing ones. */
export function strictColumn<Column extends FeatureColumn>(column: Column): Column {
	return isLenient(column) ? { ...column, unreadable: undefined } : column;
}

/** Keeps unreadable cells apart from missing ones until they are counted. */
export function strictSchema(schema: DatasetSchema): DatasetSchema {
	const { features } = schema;
	if (!("columns" in features)) return schema;
	return { ...schema, features: { ...features, columns: features.columns.map(strictColumn) } };
}

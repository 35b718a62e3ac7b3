/** The schemas with which a file is read for a model that has a derivation. */
import { unlabelled } from "../../../src/data/columnOrder.ts";
import { readableColumns } from "../../../src/data/derivation/compile.ts";
import { cohortTest, featureComputation } from "../../../src/data/derivation/modelInputs.ts";
import type { ReadColumn } from "../../../src/data/features/cellCodes.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import { caseless, normalText } from "../../../src/data/features/text.ts";
import type { DatasetSchema, EffectiveSchema } from "../../../src/data/schema.ts";

/** Returns the schema that reads the model's inputs. A file may have any other registered or derived column. */
export function inputSchema(model: EffectiveSchema): DatasetSchema {
	return reading(model, featureComputation(model).inputs);
}

/** Like {@link inputSchema}, followed by the columns that only the cohort needs. Undefined if there are none. */
export function cohortSchema(model: EffectiveSchema): DatasetSchema | undefined {
	const { inputs } = featureComputation(model);
	const names = new Set(inputs.map(({ name }) => name));
	const more = cohortTest(model)?.inputs.filter(({ name }) => !names.has(name)) ?? [];
	return more.length === 0 ? undefined : reading(model, [...inputs, ...more]);
}

/** Drops the formats of ignored columns. They are stated for the whole dataset, and a reader would refuse them. */
export function formatsFor({ ignore = [] }: DatasetSchema, stated: StatedFormats = {}): StatedFormats {
	const ignored = new Set(ignore.map(caseless));
	const formats = Object.entries(stated.formats ?? {}).filter(([name]) => !ignored.has(caseless(name)));
	return { ...stated, formats: Object.fromEntries(formats) };
}

function reading({ derivation }: EffectiveSchema, columns: readonly ReadColumn[]): DatasetSchema {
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

/** Removes everything that depends on records from a rehearsed schema, so that it can be checked before the charge. */
import { effectiveSchema, findEvent } from "#src/data/derivation/effectiveSchema.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { isFraction } from "#src/techniques/training/job/additiveChoice.ts";

/** Returns a schema for a model of the same size, without any value or bound from the records. */
export function anonymizeSchema(schema: DatasetSchema): DatasetSchema {
	const { name, label, person, features } = schema;
	if (label.kind === "survival") {
		const time = { name: label.column, kind: "number", bounds: [0, 1], missing: 0 } as const;
		const event = { name: findEvent(schema).column.name, kind: "yes-no" } as const;
		const named = anonymizeSchema({ ...schema, label: { kind: "none" } });
		const columns = [...columnsOf(named.features), time, event] as FeatureColumn[];
		const keys = { time: time.name, event: event.name };
		return effectiveSchema({ ...named, features: { scale: features.scale, columns } }, keys, "model");
	}
	const columns = columnsOf(features).map(anonymizeColumn);
	return {
		name,
		label:
			label.kind === "class"
				? { kind: "class", column: label.column, classes: replaceWithFillers(label.classes) }
				: { ...label, ...(label.kind === "number" && { bounds: [0, 1] }) },
		...(person === undefined ? {} : { person }),
		features: { scale: features.scale, columns },
	};
}

function anonymizeColumn(column: FeatureColumn): FeatureColumn {
	const { name } = column;
	if (column.kind === "category") return { ...column, values: replaceWithFillers(column.values) };
	if (column.kind === "yes-no" || isEmbedded(column)) return column;
	if (column.kind === "timestamp") {
		const { kind, parts } = column;
		return {
			name,
			kind,
			parts,
			bounds: ["2000-01-01", "2001-01-01"],
			missing: "2000-07-01",
			unreadable: "missing",
		};
	}
	const codes = "codes" in column && { codes: column.codes };
	return {
		name,
		kind: "number",
		bounds: [0, isFraction(column) ? 1 : 2],
		missing: 0.5,
		unreadable: "missing",
		...codes,
	};
}

function replaceWithFillers(values: readonly string[]): string[] {
	return values.map((value, i) => String(i).padEnd(Buffer.byteLength(value), "x"));
}

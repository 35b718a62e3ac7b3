/**
 * Formats that an organization declares for its own file, in the schema or on the command line. Organizations
 * that share a schema may write numbers and dates differently, so `decimal` and `dateFormat` are removed
 * before a schema is stored or sent.
 */
import { AlthingError } from "#crypto/error.ts";
import { valueReader } from "../features/cellCodes.ts";
import type { ColumnFormat, StatedFormats } from "../features/columnFormat.ts";
import type { FeatureColumn } from "../features/featureColumns.ts";
import { caseless } from "../features/text.ts";
import type { DatasetSchema } from "../schema.ts";

type Notation = Pick<ColumnFormat, "decimal" | "dateFormat">;

/**
 * Returns a schema without the keys that describe one organization's file, and without the descriptions of its
 * columns. A schema without such keys is unchanged.
 */
export function sharedSchema(schema: DatasetSchema): DatasetSchema {
	const { label, features } = schema;
	return {
		...schema,
		label: withoutNotation(label),
		features:
			"columns" in features ? { ...features, columns: features.columns.map(withoutNotation) } : features,
	};
}

function withoutNotation<Column extends object>(column: Column): Column {
	const own = column as Column & Notation & { description?: string };
	const { decimal: _decimal, dateFormat: _dateFormat, description: _description, ...shared } = own;
	return shared as Column;
}

/** The formats that a schema states for its columns. */
export function formatsIn({ label, features }: DatasetSchema): StatedFormats {
	const columns: readonly (Notation & { readonly name: string; readonly kind: string })[] = [
		...("columns" in features ? features.columns : []),
		...(label.kind === "number" ? [{ ...label, name: label.column }] : []),
	];
	const stated = columns.flatMap(({ name, decimal, dateFormat }) =>
		(decimal ?? dateFormat) === undefined ? [] : [[name, merged({ decimal, dateFormat })] as const],
	);
	return stated.length === 0 ? {} : { formats: Object.fromEntries(stated) };
}

/**
 * Merges two sets of stated formats. The later one takes precedence, even if it applies to all columns.
 * Missing-value codes accumulate.
 */
export function overriding(earlier: StatedFormats, later: StatedFormats): StatedFormats {
	const { decimal, dateFormat, encoding = earlier.encoding } = later;
	const layout = mergedLayout(earlier.layout, later.layout);
	const formats = new Map<string, ColumnFormat>();
	for (const [name, format] of Object.entries(earlier.formats ?? {}))
		formats.set(
			name,
			merged(format, { decimal: format.decimal && decimal, dateFormat: format.dateFormat && dateFormat }),
		);
	for (const [name, format] of Object.entries(later.formats ?? {})) {
		const known = sameName([...formats.keys()], name) ?? name;
		formats.set(known, merged(formats.get(known) ?? {}, format));
	}
	return {
		...merged(earlier, later),
		...(encoding && { encoding }),
		...(layout && { layout }),
		...(formats.size === 0 ? {} : { formats: Object.fromEntries(formats) }),
	};
}

/** The quoting and the meaning of a surplus cell are stated independently. */
function mergedLayout(
	earlier: StatedFormats["layout"],
	later: StatedFormats["layout"],
): StatedFormats["layout"] {
	if (earlier === undefined || later === undefined) return later ?? earlier;
	const isQuoting = (trait: string) => trait === "literal-quotes";
	return [...new Set([...(later.every(isQuoting) ? earlier : earlier.filter(isQuoting)), ...later])];
}

/** Merges formats, omitting undefined properties, which the store rejects. */
function merged(earlier: ColumnFormat, later: ColumnFormat = {}): ColumnFormat {
	const { decimal = earlier.decimal, dateFormat = earlier.dateFormat } = later;
	const codes = new Set([...(earlier.missingValues ?? []), ...(later.missingValues ?? [])]);
	return {
		...(decimal === undefined ? {} : { decimal }),
		...(dateFormat === undefined ? {} : { dateFormat }),
		...(codes.size === 0 ? {} : { missingValues: [...codes] }),
	};
}

export function sameName(names: readonly string[], name: string): string | undefined {
	return names.includes(name) ? name : names.find((other) => caseless(other) === caseless(name));
}

/** A column that is read. `as` is undefined in a file without a schema. */
export interface FormatColumn {
	/** Its index and name in the source. */
	readonly place: number;
	readonly name: string;
	readonly as: FeatureColumn | undefined;
}

/**
 * Returns the declared format of each column, as far as it applies to the column's kind.
 * @throws AlthingError `data.bad_format` if a declaration names a column that is not read or is of another
 *   kind
 */
export function formatsByColumn(stated: StatedFormats, columns: readonly FormatColumn[]): ColumnFormat[] {
	const names = columns.map(({ name }) => name);
	const single = new Map<string, ColumnFormat>();
	for (const [given, format] of Object.entries(stated.formats ?? {})) {
		const name = sameName(names, given);
		if (name === undefined) throw badFormat(given, "no column of that name is read");
		const { as } = columns[names.indexOf(name)]!;
		if (format.decimal !== undefined && !mayHold(as, "number"))
			throw badFormat(given, "only columns of numbers have a decimal mark");
		if (format.dateFormat !== undefined && !mayHold(as, "date"))
			throw badFormat(given, "only columns of dates have a date format");
		single.set(name, format);
	}
	return columns.map(({ name, as }) => merged(commonFormat(stated, as), single.get(name)));
}

/** Returns a schema whose named features, and the columns that they are derived from, also have a file's missing-value codes. */
export function withMissingCodes<Schema extends DatasetSchema>(
	schema: Schema,
	stated: StatedFormats,
): Schema {
	const { features, derivation } = schema;
	if (!("columns" in features)) return schema;

	const { formats = {} } = stated;
	const columns = features.columns.map((column) => {
		const name = sameName(Object.keys(formats), column.name);
		const declared = merged(commonFormat(stated, column), name === undefined ? {} : formats[name]);
		const { missingValues } = merged({ missingValues: column.missingValues }, declared);
		return { ...column, ...(missingValues && { missingValues }) };
	});
	const from = derivation && {
		derivation: { ...derivation, from: withMissingCodes(derivation.from, stated) },
	};
	return { ...schema, features: { ...features, columns }, ...from };
}

/** Whether a column is of this kind, or has no schema. */
export function mayHold(column: FeatureColumn | undefined, kind: "number" | "date"): boolean {
	return column === undefined || column.kind === kind || (kind === "date" && column.kind === "timestamp");
}

function commonFormat(stated: ColumnFormat, column: FeatureColumn | undefined): ColumnFormat {
	const hasList = column?.kind === "category" || column?.kind === "yes-no";
	// A missing-value code for all columns, such as 0, does not override a listed value.
	const listed = hasList && stated.missingValues !== undefined ? valueReader(column, {}) : undefined;
	return {
		decimal: mayHold(column, "number") ? stated.decimal : undefined,
		dateFormat: mayHold(column, "date") ? stated.dateFormat : undefined,
		missingValues: stated.missingValues?.filter((code) => listed?.(code) === undefined),
	};
}

function badFormat(column: string, why: string): AlthingError {
	return new AlthingError(
		"data.bad_format",
		`A format is stated for column "${column}", but ${why}. Check the name and the column's kind in the schema.`,
		{ column },
	);
}

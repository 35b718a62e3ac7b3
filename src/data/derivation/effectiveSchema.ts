/**
 * The effective schema of a job: its label and features, derived ones included, and the derivation that computes
 * them from a registered dataset. It depends only on the registered schema and the job's keys.
 */

import { type DerivationKeys, derivationKeysIn } from "../features/derivationKeys.ts";
import { columnsOf, type FeatureColumn } from "../features/featureColumns.ts";
import { caseless, normalText } from "../features/text.ts";
import {
	type DatasetSchema,
	type Derivation,
	datasetSchemaShape,
	labelNamesOf,
	type RegisteredSchema,
} from "../schema.ts";
import {
	type CompiledDerivation,
	compileDerivation,
	invalidDerivation,
	readableColumns,
	withSources,
} from "./compile.ts";
import { derivedFeature } from "./derivedFeature.ts";
import { withEvent } from "./eventClass.ts";
import { buildSurvivalLabel, splitEventKey } from "./survivalColumns.ts";

/** Decides the default features. A model must not see the sources of its label, and statistics may use any column. */
export type ColumnUse = "model" | "statistics";

/** An effective schema lists its columns one by one, and must fit in a signed job. */
export const MAX_POSITIONAL_COLUMNS = 800;

type Columns = ReadonlyMap<string, FeatureColumn>;

/** Returns the schema that a dataset is registered with, given that schema or an effective one. */
export function registeredSchemaOf(schema: DatasetSchema): RegisteredSchema {
	return schema.derivation?.from ?? schema;
}

/**
 * Applies a job's keys to a registered schema. Without any key, the result is that schema itself.
 * @throws AlthingError `data.bad_derivation`, `expression.invalid`, `expression.too_large`
 */
export function effectiveSchema(from: RegisteredSchema, keys: DerivationKeys, use: ColumnUse): DatasetSchema {
	const [firstKey] = Object.keys(derivationKeysIn(keys) ?? {});
	if (firstKey === undefined) return from;
	requireReadableColumns(from, firstKey);
	const derivation = canonicalDerivation(from, keys);
	// Compile the stored text, so that a job whose canonical form exceeds a limit is refused before it runs.
	const compiled = compileDerivation(derivation);
	const columns = listAllColumns(derivation, compiled);
	const label =
		buildSurvivalLabel(keys, (name) => findColumn(columns, name)) ??
		withEvent(
			keys.label === undefined ? from.label : labelOf(from, named(columns, keys.label, "label")),
			keys.event,
		);
	const predicted = listLabelColumns({ label, derivation });
	const features =
		keys.features === undefined
			? defaultFeatures(columns, unusedByDefault(from, predicted, compiled, use))
			: listedFeatures(columns, keys.features, predicted);
	const { name, key, person } = from;
	return validSchema({
		name,
		label,
		...(key === undefined ? {} : { key }),
		...(person === undefined ? {} : { person }),
		features: { scale: from.features.scale, columns: features },
		derivation,
	});
}

/** Returns keys from which {@link effectiveSchema} rebuilds this schema, for any use. None for a registered schema. */
export function derivationKeysOf({
	derivation,
	label,
	features,
}: Pick<DatasetSchema, "derivation" | "label" | "features">): DerivationKeys {
	if (derivation === undefined) return {};
	const { where, columns } = derivation;
	return {
		...(where === undefined ? {} : { where }),
		...(columns.length === 0 ? {} : { derive: columns }),
		...buildLabelKeys(label),
		...(label.kind === "class" && findColumnClasses({ label, derivation }) && { event: label.classes[1]! }),
		features: columnsOf(features).map(({ name }) => name),
	};
}

/** Returns the classes of a label's column, if `data.event` has given the label other ones. */
export function findColumnClasses({ label, derivation }: Pick<DatasetSchema, "label" | "derivation">) {
	if (label.kind !== "class" || derivation === undefined) return undefined;
	const columns = listAllColumns(derivation, compileDerivation(derivation));
	const classes = labelNamesOf(labelOf(derivation.from, named(columns, normalText(label.column), "label")));
	return JSON.stringify(classes) === JSON.stringify(label.classes) ? undefined : classes;
}

/** Returns the keys under `data` that choose a label. */
function buildLabelKeys(label: DatasetSchema["label"]): DerivationKeys {
	if (label.kind === "none") return {};
	if (label.kind !== "survival") return { label: normalText(label.column) };
	const { column: time, event, horizons } = label;
	return { time, event, ...(horizons && { horizons }) };
}

/**
 * Returns a schema with the names of the feature columns that its sources yield.
 * @param registered the names in the registered file, which a positional schema does not state
 */
export function describedColumns(description: DatasetSchema, registered: readonly string[]) {
	const isRegistered = description.derivation === undefined;
	return {
		description,
		columns: isRegistered ? registered : columnsOf(description.features).map(({ name }) => name),
	};
}

/** The name of a schema's label, as expressions spell it. */
export function labelName({ label }: Pick<DatasetSchema, "label">): string | undefined {
	return label.kind === "none" ? undefined : normalText(label.column);
}

/**
 * Whether a job's keys choose the rows that it works on, so that its running time must be hidden. The rows that have a
 * value in the schema's last column are its owner's choice: a label stands there, even if it is listed as a feature.
 */
export function choosesRows({ label, derivation }: DatasetSchema): boolean {
	if (derivation === undefined) return false;
	if (derivation.where !== undefined || derivation.columns.length > 0 || label.kind === "survival")
		return true;
	return labelName({ label }) !== readableColumns(derivation.from).at(-1)!.name;
}

/** Returns the columns that make up a schema's label: none, the label, or the time and then the event. */
export function listLabelColumns(schema: Pick<DatasetSchema, "label" | "derivation">): string[] {
	const { label } = schema;
	if (label.kind === "none") return [];
	return label.kind === "survival"
		? [label.column, findEvent(schema).column.name]
		: [normalText(label.column)];
}

/** Returns the event column of a schema with a survival label, and the value that marks the event if one was given. */
export function findEvent({ label, derivation }: Pick<DatasetSchema, "label" | "derivation">): {
	readonly column: FeatureColumn;
	readonly value: string | undefined;
} {
	if (label.kind !== "survival" || derivation === undefined) throw new RangeError("The schema has no event.");
	const columns = listAllColumns(derivation, compileDerivation(derivation));
	const { name, value } = splitEventKey(label.event, (text) => columns.has(text));
	return { column: named(columns, name, "event"), value };
}

function listAllColumns({ from, columns }: Derivation, compiled: CompiledDerivation): Columns {
	const derived = columns.map((one) => derivedFeature(one, compiled.derived.get(one.name)!.type));
	return new Map([...readableColumns(from), ...derived].map((column) => [column.name, column]));
}

function requireReadableColumns({ name, features, label }: RegisteredSchema, key: string): void {
	if ("heldBy" in features)
		throw invalidDerivation(
			key,
			`a trainer holds the records of "${name}", so the node cannot read their columns. Select rows and columns in the trainer.`,
		);
	if (!("count" in features)) return;
	const isLabel = (column: FeatureColumn) => column.name === labelName({ label });
	if (features.count > MAX_POSITIONAL_COLUMNS || columnsOf(features).some(isLabel))
		throw invalidDerivation(
			key,
			`schema "${name}" matches columns by position. A job calls them "column 1", "column 2" and so on, which works only if there are at most ${MAX_POSITIONAL_COLUMNS} columns and the label does not have one of these names. Register the dataset with named columns; \`althing data describe FILE\` drafts such a schema.`,
		);
}

/** Approvers read the canonical text, in which comments and layout cannot hide anything. */
function canonicalDerivation(from: RegisteredSchema, { where, derive = [] }: DerivationKeys): Derivation {
	const compiled = compileDerivation({ from, where, columns: derive });
	return {
		from,
		...(compiled.where && { where: compiled.where.text }),
		columns: derive.map((column) => ({ ...column, expression: compiled.derived.get(column.name)!.text })),
	};
}

/** Finds a column. Case is ignored unless it distinguishes two columns. */
function findColumn(columns: Columns, name: string): FeatureColumn | undefined {
	const exact = columns.get(name);
	if (exact !== undefined) return exact;
	const [alike, second] = [...columns.values()].filter((column) => caseless(column.name) === caseless(name));
	return second === undefined ? alike : undefined;
}

function named(columns: Columns, name: string, key: string): FeatureColumn {
	const column = findColumn(columns, name);
	if (column !== undefined) return column;
	throw invalidDerivation(
		key,
		`there is no column ${JSON.stringify(name)}. Name a feature or the label of the schema, or a derived column. Keys, the person and ignored columns cannot be used.`,
	);
}

function labelOf(from: RegisteredSchema, column: FeatureColumn): DatasetSchema["label"] {
	const { name } = column;
	if (name === labelName(from)) return from.label;
	switch (column.kind) {
		case "number":
			return { kind: "number", column: name, bounds: column.bounds };
		case "yes-no":
			return { kind: "class", column: name, classes: ["no", "yes"] };
		case "category":
			if (column.hashed)
				throw invalidDerivation(
					"label",
					`${name} is hashed, so its classes have no names. Derive the label, such as ${name} = 'value'.`,
				);
			if (column.values.length < 2) throw invalidDerivation("label", `${name} needs at least two values.`);
			return {
				kind: "class",
				column: name,
				classes: column.values,
				...(column.otherwise !== undefined && { otherwise: column.otherwise }),
			};
		case "date":
		case "timestamp":
			throw invalidDerivation(
				"label",
				`${name} is a ${column.kind}. Derive a number from it, such as a count of days.`,
			);
		default:
			throw invalidDerivation("label", `${name} holds text or images. Choose another column.`);
	}
}

function unusedByDefault(
	from: RegisteredSchema,
	predicted: readonly string[],
	compiled: CompiledDerivation,
	use: ColumnUse,
): ReadonlySet<string | undefined> {
	if (use === "statistics" || predicted.length === 0) return new Set(predicted);
	const unused = new Set([labelName(from), ...withSources(compiled, predicted)]);
	// A column that is computed from the label or its sources gives the label away just as they do.
	for (const [derived, { columns }] of compiled.derived)
		if (columns.some((source) => unused.has(source))) unused.add(derived);
	return unused;
}

function defaultFeatures(columns: Columns, unused: ReadonlySet<string | undefined>): FeatureColumn[] {
	const features = [...columns.values()].filter(({ name }) => !unused.has(name));
	if (features.length > 0) return features;
	throw invalidDerivation(
		"features",
		"no column is left besides the label, its sources and what is computed from them. List the features.",
	);
}

function listedFeatures(
	columns: Columns,
	names: readonly string[],
	predicted: readonly string[],
): FeatureColumn[] {
	const features = new Set<FeatureColumn>();
	for (const column of names.map((name) => named(columns, name, "features"))) {
		if (features.has(column))
			throw invalidDerivation("features", `${column.name} is listed twice. List it once.`);
		if (predicted.length > 1 && predicted.includes(column.name))
			throw invalidDerivation("features", `${column.name} is the time or the event to predict. Remove it.`);
		if (column.name === predicted[0])
			throw invalidDerivation(
				"features",
				`${column.name} is the label. Remove it, or choose another data.label.`,
			);
		features.add(column);
	}
	return [...features];
}

/** Other nodes parse the signed schema, so it must be valid and already in the parser's normal form. */
function validSchema(schema: DatasetSchema): DatasetSchema {
	const parsed = datasetSchemaShape.safeParse(schema);
	if (parsed.success) return parsed.data;
	const { path, message } = parsed.error.issues[0]!;
	throw invalidDerivation("derive", `the resulting schema is not valid at ${path.join(".")}: ${message}.`);
}

/** Checks a derivation's expressions against the registered schema. */

import { AlthingError } from "#crypto/error.ts";
import { checkExpression } from "../expressions/check.ts";
import type { ColumnType, Expression } from "../expressions/expression.ts";
import { ListedValues } from "../expressions/limits.ts";
import { MAX_DERIVATION_LENGTH } from "../features/derivationKeys.ts";
import { isEmbedded } from "../features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn } from "../features/featureColumns.ts";
import { idColumnsOf } from "../features/keyColumns.ts";
import { caseless, normalText } from "../features/text.ts";
import type { Derivation, RegisteredSchema } from "../schema.ts";

export interface CompiledDerivation {
	/** The derived columns by name, in the order of their evaluation. */
	readonly derived: ReadonlyMap<string, Expression>;
	readonly where: Expression | undefined;
}

/** @param key the key under `data` that is wrong, such as `derive.bmi` */
export function invalidDerivation(key: string, problem: string): AlthingError {
	return new AlthingError("data.bad_derivation", `data.${key}: ${problem}`, { key: `data.${key}` });
}

/**
 * Returns the columns that expressions can read: the features, and then the label. Keys, the person and ignored
 * columns are never among them.
 */
export function readableColumns({ features, label }: RegisteredSchema): readonly FeatureColumn[] {
	if (label.kind === "none" || label.kind === "survival") return columnsOf(features);
	const name = normalText(label.column);
	return [
		...columnsOf(features),
		label.kind === "class"
			? { name, kind: "category", values: label.classes.map(normalText) }
			: {
					name,
					kind: "number",
					bounds: label.bounds,
					...(label.missingValues && { missingValues: label.missingValues }),
				},
	];
}

/** @throws AlthingError `data.bad_derivation`, `expression.invalid`, `expression.too_large` */
export function compileDerivation({ from, where, columns }: Derivation): CompiledDerivation {
	const length = columns.reduce((sum, { expression }) => sum + expression.length, where?.length ?? 0);
	if (length > MAX_DERIVATION_LENGTH)
		throw invalidDerivation(
			"derive",
			`all expressions together have ${length} characters, and the limit is ${MAX_DERIVATION_LENGTH}. Use fewer or shorter ones.`,
		);
	const types = registeredTypes(from);
	const embedded = columnsOf(from.features)
		.filter(isEmbedded)
		.map(({ name }) => name);
	const hidden = [...idColumnsOf(from), ...(from.clusters ?? []), ...(from.ignore ?? []), ...embedded];
	const taken = new Set([...types.keys(), ...hidden].map(caseless));
	const derived = new Map<string, Expression>();
	const listed = new ListedValues();
	for (const { name, expression: text } of columns) {
		if (taken.has(caseless(name)))
			throw invalidDerivation(`derive.${name}`, "another column has this name. Choose a new one.");
		taken.add(caseless(name));
		const expression = checked(`derive.${name}`, text, types, listed);
		derived.set(name, expression);
		types.set(name, expression.type);
	}
	const condition = where === undefined ? undefined : checked("where", where, types, listed);
	if (condition !== undefined && condition.type.kind !== "yes-no")
		throw invalidDerivation("where", `must be a condition, such as age > 50, not a ${condition.type.kind}.`);
	return { derived, where: condition };
}

function registeredTypes(schema: RegisteredSchema): Map<string, ColumnType> {
	const types = new Map<string, ColumnType>();
	for (const column of readableColumns(schema)) if (!isEmbedded(column)) types.set(column.name, column);
	const { label } = schema;
	// Registration refuses unlisted classes.
	if (label.kind === "class")
		types.set(normalText(label.column), {
			kind: "category",
			values: label.classes.map(normalText),
			complete: true,
		});
	return types;
}

function checked(
	key: string,
	text: string,
	types: ReadonlyMap<string, ColumnType>,
	listed: ListedValues,
): Expression {
	try {
		return checkExpression(text, types, listed);
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		throw new AlthingError(error.code, `data.${key}: ${error.message}`, {
			...error.facts,
			key: `data.${key}`,
		});
	}
}

/** Returns the named columns and all columns that they are computed from, directly or not. */
export function withSources({ derived }: CompiledDerivation, names: Iterable<string>): Set<string> {
	const found = new Set(names);
	// A set's iterator also visits the entries that are added meanwhile.
	for (const name of found) for (const source of derived.get(name)?.columns ?? []) found.add(source);
	return found;
}

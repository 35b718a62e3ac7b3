/** States a derivation in plain form, for approvers, the audit log and model cards. */

import { unlistedClusters } from "../features/clusterColumns.ts";
import type { DerivedColumn } from "../features/derivationKeys.ts";
import { columnsOf } from "../features/featureColumns.ts";
import { caseless } from "../features/text.ts";
import type { DatasetSchema } from "../schema.ts";
import { compileDerivation, readableColumns, withSources } from "./compile.ts";
import { derivationKeysOf, labelName, listLabelColumns } from "./effectiveSchema.ts";

/** Labels are in lowercase. Each client capitalizes them in its own style. */
export interface DerivationFact {
	readonly label: string;
	readonly value: string;
}

/** Lists the cohort, each derived column, the label and the features. Empty for a registered schema. */
export function derivationFacts(schema: DatasetSchema | undefined): DerivationFact[] {
	if (schema?.derivation === undefined) return [];
	const { from, where, columns } = schema.derivation;
	const { dropped, facts } = describeLabel(schema, labelName(from));
	const features = columnsOf(schema.features).map(({ name }) => name);
	return [
		{ label: "cohort", value: `${where === undefined ? "all rows" : `rows where ${where}`}${dropped}` },
		...columns.map((column) => ({ label: `derived ${column.name}`, value: columnText(column) })),
		...facts,
		{ label: "features", value: features.join(", ") },
	];
}

/** Returns a label's facts, and a clause about the rows that it leaves out. */
function describeLabel(
	schema: Pick<DatasetSchema, "label" | "derivation" | "features">,
	registeredName: string | undefined,
): { readonly dropped: string; readonly facts: DerivationFact[] } {
	const { label } = schema;
	if (label.kind === "survival")
		return {
			dropped: ", except those with a missing or negative time, or with no valid value for the event",
			facts: [
				{
					label: "time",
					value: `${label.column}; follow-up beyond the column's upper bound, ${label.bounds[1]}, is cut off there`,
				},
				{ label: "event", value: label.event },
				...(label.horizons ? [{ label: "horizons", value: label.horizons.join(", ") }] : []),
			],
		};
	const name = labelName({ label });
	const { event } = derivationKeysOf(schema);
	const usable = label.kind === "class" && label.otherwise === undefined ? "is null or unlisted" : "is null";
	return {
		dropped: name === registeredName ? "" : `, except those in which the label ${name} ${usable}`,
		facts:
			name === undefined
				? []
				: [{ label: "label", value: name }, ...(event ? [{ label: "event", value: event }] : [])],
	};
}

/** States a derived column with its bounds and its replacement for null. */
export function columnText({ expression, bounds, missing }: DerivedColumn): string {
	return [
		expression,
		...(bounds === undefined ? [] : [`bounds ${bounds[0]} to ${bounds[1]}`]),
		...(missing === undefined ? [] : [`null counts as ${missing} in a model`]),
	].join("; ");
}

/**
 * Returns the registered columns that some effective columns depend on, including those that select the cohort.
 * @param names effective columns; by default, all
 */
export function sourceColumnsOf(schema: DatasetSchema, names?: readonly string[]): string[] | undefined {
	if (schema.derivation === undefined) return undefined;
	const compiled = compileDerivation(schema.derivation);
	const { from } = schema.derivation;
	const features = columnsOf(schema.features).map(({ name }) => name);
	const wanted = names && new Set(names.map(caseless));
	const isUsed = (name: string) => wanted?.has(caseless(name)) ?? true;
	// A label that the job chose also selects rows.
	const labels = listLabelColumns(schema).filter((name) => isUsed(name) || name !== labelName(from));
	const read = withSources(compiled, [
		...labels,
		...features.filter(isUsed),
		...(compiled.where?.columns ?? []),
	]);
	return [
		...readableColumns(from).flatMap(({ name }) => (read.has(name) ? [name] : [])),
		...unlistedClusters(from).filter((name) => wanted?.has(caseless(name))),
	];
}

/**
 * A query that measures the members' files for a training. Its schema is *open*: it names the columns, their kinds, the
 * frequent categories and the label's classes, and leaves the bounds to the query. One approval covers the query and one training within
 * the terms of `followedBy`.
 */
import { z } from "zod";
import { horizonsKey } from "../../data/features/derivationKeys.ts";
import { columnsOf, type FeatureColumn, isDated, isLenient } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { isSameValue } from "../../data/schemaDifferences.ts";
import { aggregated, type StatedPrivacy } from "../../jobs/commonDisclosures.ts";
import type { DisclosedItem } from "../../jobs/disclosure.ts";
import { MAX_ROWS_PER_PERSON } from "../../jobs/keys/personLimits.ts";
import { proposedRangesSchema } from "../../jobs/keys/proposedRanges.ts";
import type { Specification } from "../../jobs/specification.ts";
import { columnName, type FederatedQuery, type GriddedColumn } from "./spec.ts";

export const followedBySchema = z
	.strictObject({
		label: columnName.describe(
			"The column that the model predicts. With `event`, it is the survival time column.",
		),
		epsilon: z.number().positive().max(100).describe("The epsilon of the query and the training together."),
		delta: z.number().positive().max(1e-2).describe("The delta of the query and the training together."),
		rowsPerPerson: z
			.int()
			.min(1)
			.max(MAX_ROWS_PER_PERSON)
			.optional()
			.describe("The maximum number of a person's rows that are averaged in one training round."),
		event: columnName
			.optional()
			.describe("For a survival model: the event column, or `COLUMN=VALUE`, as in `data.event`."),
		horizons: horizonsKey
			.optional()
			.describe("For a survival model: the times at which it predicts risks, as in `data.horizons`."),
		ranges: proposedRangesSchema.optional(),
	})
	.describe(
		"The terms for one training job that follows this query and uses the measured columns. An approval of the query also covers that job if it stays within these terms. `althing train FILE --federation` writes it.",
	);

export type TrainingTerms = z.infer<typeof followedBySchema>;

/** A resolved query with the key `followedBy`. */
export type Measuring = Specification & {
	readonly data: { readonly description: DatasetSchema };
	readonly query: Extract<FederatedQuery, { kind: "columns" }>;
	readonly followedBy: TrainingTerms;
};

export function isMeasuring(spec: Specification): spec is Measuring {
	return spec.technique === "query" && (spec as Partial<Measuring>).followedBy !== undefined;
}

/** Returns the keys of a training job's `data` that choose what these terms predict. */
export function buildTargetKeys({
	label,
	event,
	horizons,
}: Pick<TrainingTerms, "label" | "event" | "horizons">) {
	return event === undefined ? { label } : { time: label, event, ...(horizons && { horizons }) };
}

/** Returns the columns of an open schema that are measured, with their grids. */
export function measuredColumnsOf({ features }: DatasetSchema): GriddedColumn[] {
	return columnsOf(features).flatMap((one): GriddedColumn | [] => {
		if (one.kind === "category") return { column: one.name, grid: "buckets" };
		if (one.kind === "number") return { column: one.name, grid: "magnitudes" };
		return isDated(one) ? { column: one.name, grid: "years" } : [];
	});
}

/**
 * Returns what a schema lacks for members to register their files with it, if anything. A file is registered under the
 * schema's name, and members check only that the job's dataset is not one of their own. No cell may be able to violate the
 * schema: a node that then failed to register its file would reveal that cell by dropping out.
 * @param set the name of the job's dataset
 */
export function findOpenSchemaLack(schema: DatasetSchema, set: string): string | undefined {
	const { label, features, name, person: _, ...others } = schema;
	const columns = "columns" in features ? features.columns : [];
	const isOpen = (one: FeatureColumn) => one.kind === "category" || isLenient(one);

	if (name !== set) return "a schema with the name of the dataset";
	if (label.kind !== "none" || Object.values(others).some((value) => value !== undefined))
		return "a schema of named features and at most a person, without a cohort";
	if (columns.length < 2 || !columns.every(isOpen))
		return "two or more columns, each a category or with `unreadable: missing`";
	return undefined;
}

/** Returns why a query cannot be followed by a training, if it cannot. */
export function measuringContradiction({ data, query, followedBy }: Measuring): string | undefined {
	const lack = findOpenSchemaLack(data.description, data.set);
	if (lack !== undefined) return `followedBy needs ${lack}.`;

	const { features, person } = data.description;
	const predicted = columnsOf(features).find((one) => one.name === followedBy.label);
	if (predicted?.kind !== "number" && !hasClasses(predicted))
		return "followedBy.label must name a number, or a category that lists two or more classes.";
	if (query.kind !== "columns" || !isSameValue(query.columns, measuredColumnsOf(data.description)))
		return "followedBy needs a query of kind columns that lists every number, date and category in order.";
	if (query.where.length > 0) return "followedBy cannot be used with query.where.";
	if (query.privacy.epsilon >= followedBy.epsilon || query.privacy.delta > followedBy.delta)
		return "followedBy.epsilon and followedBy.delta must include those of the query.";
	if ((person === undefined) !== (followedBy.rowsPerPerson === undefined))
		return "followedBy.rowsPerPerson is required if the schema names a person, and not allowed otherwise.";
	return undefined;
}

function hasClasses(column: FeatureColumn | undefined): boolean {
	return column?.kind === "category" && column.values.length >= 2 && !column.hashed && !column.codes;
}

/** Returns the guarantee of the query and the training together. */
export function wholePrivacyOf({ query, followedBy: { epsilon, delta } }: Measuring) {
	return { epsilon, delta, unit: query.privacy.unit } satisfies StatedPrivacy;
}

/** Lists what the proposal itself and the training reveal. */
export function followingItems(spec: Measuring): DisclosedItem[] {
	const privacy = wholePrivacyOf(spec);
	const summed = "summed over the participants";
	return [
		{
			id: "open_schema",
			what: "the names and kinds of the columns of the submitter's file, the classes of its label, its frequent categories and coarse ranges of its numbers, as the submitter has declared them or measured them with noise; by approving, you reveal that your file fits them, and the limits of its privacy budget",
			to: { kind: "members" },
			protection: { kind: "declared" },
			assumes: [],
		},
		aggregated(
			"model",
			`one built-in model that is then trained on the measured columns without a further approval, and the sums of each of its rounds (counts, histograms, moments and gradients), ${summed}`,
			privacy,
		),
		aggregated(
			"held_out_metrics",
			`that model's loss and number of held-out records, and histograms of its predictions, errors and labels, ${summed}`,
			privacy,
		),
	];
}

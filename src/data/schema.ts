/**
 * The dataset schema that a federation agrees on, and the preprocessing that it defines. Preprocessing uses
 * only public bounds. A statistic of the records, such as a mean or maximum, would be an uncharged release.
 */

import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import type { Dataset, Floats } from "./dataset.ts";
import { categoryIndex } from "./features/categories.ts";
import { clustersKey } from "./features/clusterColumns.ts";
import { decimalSchema, missingValuesSchema } from "./features/columnFormat.ts";
import { derivedColumns, expressionKey } from "./features/derivationKeys.ts";
import { descriptionKey } from "./features/descriptions.ts";
import type { Embeddings } from "./features/embeddedColumns.ts";
import {
	boundsSchema,
	featuresSchema,
	hasRichColumns,
	requirePlainColumns,
} from "./features/featureColumns.ts";
import { FeatureEncoder, scaledLabel } from "./features/featureEncoder.ts";
import { identifyingKey, unfitBins } from "./features/identifyingColumns.ts";
import { keyColumnsOf } from "./features/keyColumns.ts";
import { requireFeatureCount } from "./features/sourceColumns.ts";
import { normalizedText, normalText, publicText } from "./features/text.ts";
import { survivalLabelSchema } from "./survivalLabel.ts";

/** The label that a model predicts. */
export const labelSchema = z.discriminatedUnion("kind", [
	z.strictObject({
		kind: z.literal("class").describe("Classification: the model predicts one of `classes`."),
		column: z.string().min(1).describe("Name of the label column."),
		description: descriptionKey,
		classes: z
			.array(publicText)
			.min(2)
			.refine((classes) => new Set(classes).size === classes.length, "classes must be distinct")
			.describe("Public list of classes, in the order of the model outputs."),
		otherwise: publicText
			.optional()
			.describe(
				"Class assigned to labels that are not in the list. Without this key, such labels are rejected.",
			),
	}),
	z.strictObject({
		kind: z.literal("number").describe("Regression: the model predicts a number."),
		column: z.string().min(1).describe("Name of the label column."),
		description: descriptionKey,
		bounds: boundsSchema.describe(
			"Public minimum and maximum of the label. Values outside them are clamped.",
		),
		decimal: decimalSchema.optional(),
		missingValues: missingValuesSchema.optional(),
	}),
	survivalLabelSchema,
	z.strictObject({
		kind: z
			.literal("none")
			.describe(
				"The dataset has only features. A job can choose one as its label. In vertical federated learning, another organization holds the labels.",
			),
	}),
]);

/** The schema that an organization registers. */
export const registeredSchemaShape = z
	.strictObject({
		name: z
			.string()
			.normalize("NFC")
			.min(1)
			.max(64)
			// The name is shown in other organizations' terminals.
			.refine(
				(name) => !/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]/u.test(name),
				"must be one line of printable text",
			)
			.describe("Name of the schema, visible to other members."),
		label: labelSchema
			.default({ kind: "none" })
			.describe("The column that models predict. Without one, each job chooses its own with data.label."),
		key: z
			.union([z.string().min(1), z.array(z.string().min(1)).min(1).max(16)], {
				error: "must be the name of a column, or a list of up to 16",
			})
			.optional()
			.describe(
				"Column, or list of columns, that identifies each record consistently across organizations. A key is never a feature or part of a model.",
			),
		person: z
			.string()
			.min(1)
			.optional()
			.describe(
				"Column that identifies the person a row belongs to. Differential privacy then protects all rows of a person together. It is never a feature, and it may also be the key.",
			),
		clusters: clustersKey.optional(),
		ignore: z
			.array(normalizedText)
			.min(1)
			.optional()
			.describe("Columns that a file may contain but that jobs do not use."),
		identifying: identifyingKey.optional(),
		columnOrder: z
			.array(normalizedText)
			.min(1)
			.optional()
			.describe(
				"All columns of a file without a header, in order. The default is the features followed by the label.",
			),
		features: featuresSchema.describe("The columns that models use as inputs."),
	})
	.superRefine(
		(
			{ label, key, person, clusters = [], ignore = [], identifying = {}, features, ...others },
			{ addIssue },
		) => {
			if (label.kind === "survival" && !("derivation" in others && others.derivation !== undefined))
				addIssue({
					code: "custom",
					path: ["label", "kind"],
					message:
						"cannot be survival. List the time and the event as features, and name them in a job with data.time and data.event",
				});
			if (label.kind === "class" && label.otherwise !== undefined && !label.classes.includes(label.otherwise))
				addIssue({ code: "custom", path: ["label", "otherwise"], message: "must be one of the classes" });
			// Refinements also run after other checks fail, so `columns` may not have been transformed yet.
			const columns = "columns" in features && Array.isArray(features.columns) ? features.columns : [];
			const uses = [
				...(label.kind === "none" ? [] : [{ name: label.column, path: ["label", "column"] }]),
				...keyColumnsOf({ key }).map((name) => ({ name, path: ["key"] })),
				...columns.map(({ name }) => ({ name, path: ["features", "columns", name] })),
				...ignore.map((name) => ({ name, path: ["ignore"] })),
			].map(({ name, path }) => ({ name: normalText(name), path }));
			const seen = new Set<string>();
			for (const { name, path } of uses) {
				if (seen.has(name))
					addIssue({
						code: "custom",
						path,
						message: `column "${name}" is already used elsewhere in the schema`,
					});
				seen.add(name);
			}
			const personUse = uses.find(({ name }) => person !== undefined && name === normalText(person))?.path[0];
			if (personUse === "label" || personUse === "features")
				addIssue({
					code: "custom",
					path: ["person"],
					message: `column "${person}" identifies persons, so it cannot be a feature or the label`,
				});

			for (const name of clusters) {
				const refuse = (message: string) => addIssue({ code: "custom", path: ["clusters"], message });
				const use =
					name === normalText(person ?? "") ? "person" : uses.find((one) => one.name === name)?.path[0];
				const feature = columns.find((column) => column.name === name);
				if (!("columns" in features))
					refuse("needs a schema that names its columns under `features.columns`");
				else if (use === "person" || use === "label" || use === "ignore")
					refuse(`column "${name}" is also under \`${use}\`. Keep one of the two`);
				else if (feature && (feature.kind !== "category" || feature.hashed || feature.codes))
					refuse(`column "${name}" is a feature, but not a plain category. Remove it from \`features\``);
			}

			const readable = label.kind === "none" ? columns : [...columns, { ...label, name: label.column }];
			for (const [name, bins] of Object.entries(identifying)) {
				const message = unfitBins(readable.find((one) => normalText(one.name) === name)?.kind, bins);
				if (message !== undefined) addIssue({ code: "custom", path: ["identifying", name], message });
			}
		},
	);

const derivationSchema = z.strictObject({
	from: registeredSchemaShape.describe("The schema that the participants registered."),
	where: expressionKey.optional().describe("The condition that selects the cohort, in canonical form."),
	columns: derivedColumns.describe("The derived columns in order, with their expressions in canonical form."),
});

/** The schema in a resolved job or a model: a registered one, or an effective one (derivation/effectiveSchema.ts). */
export const datasetSchemaShape = registeredSchemaShape.safeExtend({
	derivation: derivationSchema
		.optional()
		.describe(
			"Filled in by the node from data.where, data.derive, data.label, data.time, data.event and data.features. A registered schema cannot have it.",
		),
});

export type RegisteredSchema = z.infer<typeof registeredSchemaShape>;
export type Derivation = z.infer<typeof derivationSchema>;
export type DatasetSchema = z.infer<typeof datasetSchemaShape>;
export type EffectiveSchema = DatasetSchema & { readonly derivation: Derivation };

/** Returns the public classes of a label. Any other kind of label has none. */
export function labelNamesOf(label: DatasetSchema["label"]): string[] {
	return label.kind === "class" ? label.classes : [];
}

/** Returns the unit of privacy that a schema requires. */
export function privacyUnitOf({ person }: Pick<DatasetSchema, "person">): "record" | "person" {
	return person === undefined ? "record" : "person";
}

export function isEffective(schema: DatasetSchema): schema is EffectiveSchema {
	return schema.derivation !== undefined;
}

/**
 * Returns a warning if the schema matches columns by position, since a file in another order is misread
 * silently.
 */
export function columnOrderWarning({ name, features }: DatasetSchema): string | undefined {
	if (!("count" in features)) return undefined;
	return `Schema "${name}" matches columns by position, so an organization whose file has another column order silently trains on the wrong features. Name the columns instead: features: { scale: ${features.scale}, columns: { NAME: { kind: number, bounds: [0, 100] }, ... } }. \`althing data describe FILE\` generates such a schema.`;
}

/** @param row of the record, from 0 */
function missingValue(row: number, column: string): AlthingError {
	return new AlthingError(
		"data.not_numeric",
		`Record ${row + 1} has no value in column "${column}". Fill in the value, remove the record, or set a public replacement with \`missing\` in the schema.`,
		{ record: row + 1, column },
	);
}

/** @param row of the record, from 0 */
export function unknownLabel(row: number, description: string, classes: readonly string[]): AlthingError {
	return new AlthingError(
		"data.unknown_label",
		`Record ${row + 1} has a label outside the public classes of "${description}": ${classes.join(", ")}. Correct the record, or add the class to the schema.`,
		{ record: row + 1 },
	);
}

/**
 * Encodes records using only the public schema. Class labels become indices into the public list, and numeric
 * labels are scaled like features. A survival label stays as it is.
 * @param dataset unscaled codes (features/featureEncoder.ts)
 * @throws AlthingError `data.wrong_feature_count`, `data.not_numeric` for a missing value without a
 *   replacement, `data.unknown_label` for an unlisted class, `job.model_mismatch` for text or images without `embeddings`
 */
export function prepare(
	dataset: Dataset<Floats>,
	description: DatasetSchema,
	embeddings?: Embeddings,
): Dataset {
	return prepareAs(Float32Array, dataset, description, embeddings);
}

/** Like {@link prepare}, at a chosen precision. Statistics use float64. */
export function prepareAs<Values extends Floats>(
	Numbers: new (length: number) => Values,
	dataset: Dataset<Floats>,
	description: DatasetSchema,
	embeddings?: Embeddings,
): Dataset<Values> {
	if (embeddings === undefined) requirePlainColumns("This computation", description.features);
	requireFeatureCount(dataset.columns.length, description);
	const encoder = new FeatureEncoder(description.features, embeddings);
	const given = dataset.columns.length;
	const { width } = encoder;
	const features = new Numbers(dataset.rows * width);
	for (let row = 0; row < dataset.rows; row++)
		for (let column = 0; column < given; column++)
			if (!encoder.write(column, dataset.features[row * given + column]!, features, row * width))
				throw missingValue(row, dataset.columns[column]!);
	const { labelOf, labelNames } = labelReader(dataset, description);
	const labels = new Numbers(dataset.labels.length);
	for (const [row, code] of dataset.labels.entries()) labels[row] = labelOf(code, row);
	return {
		...dataset,
		features,
		labels,
		labelNames,
		columns: width === given && !hasRichColumns(description.features) ? dataset.columns : encoder.inputs,
	};
}

function labelReader(
	{ labelNames }: Dataset<Floats>,
	{ name, label, features }: DatasetSchema,
): { readonly labelOf: (code: number, row: number) => number; readonly labelNames: readonly string[] } {
	if (label.kind === "none") return { labelOf: (code) => code, labelNames };
	if (label.kind === "survival") return { labelOf: (code) => code, labelNames: [] };
	if (label.kind === "number")
		return { labelOf: (code) => scaledLabel(code, label.bounds, features.scale), labelNames: [] };
	const classOf = labelNames.map(categoryIndex(label.classes));
	const labelOf = (index: number, row: number) => {
		const known = classOf[index] ?? -1;
		if (known < 0) throw unknownLabel(row, name, label.classes);
		return known;
	};
	return { labelOf, labelNames: label.classes };
}

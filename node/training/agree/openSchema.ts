/**
 * The open schema that a proposer publishes: the names and kinds of its columns, the frequent categories and the label's
 * classes. It follows from the proposer's registered schema, and reads no record. No cell can violate it, and the label is
 * one of its features, so that it may be missing at any member and no member needs to say so.
 */
import { AlthingError } from "#crypto/error.ts";
import { findColumnClasses, listLabelColumns } from "#src/data/derivation/effectiveSchema.ts";
import { UNNAMED_CLASS } from "#src/data/derivation/eventClass.ts";
import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import { columnsOf, type FeatureColumn, isDated } from "#src/data/features/featureColumns.ts";
import { keepsNa, VALUE_WORDS } from "#src/data/features/valueWords.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { formatOption } from "#src/shell.ts";
import { misuse } from "../../api/misuse.ts";
import { missingCodesBeside } from "../../data/describing/distinctValues.ts";
import { withLabelAsFeature } from "../../data/measuring/measuredSchema.ts";
import { WIDE } from "../../data/measuring/ranges.ts";

/** A stored schema may list these in an open category, whatever its records hold. */
const WORD_BUCKETS = VALUE_WORDS.map((word) => bucketName(bucketOfText(word))).sort();

interface Opening {
	/** The columns whose bounds or categories a person has declared. They are published as they are. */
	readonly declared: ReadonlySet<string>;
	/** Whether the members measure the bounds together. Otherwise the proposer's rounded ones stay. */
	readonly opensBounds: boolean;
	/** Whether the model can learn categories without a name. */
	readonly learnsCodes: boolean;
}

/** Whether a column's bounds or categories are left to the measurement. */
export function isOpen(column: FeatureColumn): boolean {
	if (column.kind === "category")
		return column.values.length === 0 || (keepsNa(column) && isSameValue(column.values, WORD_BUCKETS));
	if (column.kind === "number") return isSameValue(column.bounds, WIDE.numbers);
	return isDated(column) && isSameValue(column.bounds, WIDE.dates);
}

/**
 * Returns the columns of a training as an open schema, with the label, or the time and the event, at the end.
 * @param trained the registered schema with the flags applied
 * @throws AlthingError `train.no_features`, `train.too_few_records`
 */
export function buildOpenSchema(
	registered: DatasetSchema,
	trained: DatasetSchema,
	opening: Opening,
): DatasetSchema {
	const features = columnsOf(trained.features)
		.map((column) => openFeature(column, opening))
		.filter((column) => opening.learnsCodes || column.kind !== "category" || column.values.length > 0);
	if (features.length === 0)
		throw new AlthingError(
			"train.no_features",
			"No column is left that this model can learn from. Leave out --model.",
		);

	const all = columnsOf(withLabelAsFeature(registered).features);
	const targets = listLabelColumns(trained).map((name) =>
		openTarget(all.find((one) => one.name === name)!, opening),
	);
	return {
		name: "open",
		label: { kind: "none" },
		...(registered.person !== undefined && { person: registered.person }),
		features: { scale: "symmetric", columns: [...features, ...targets] },
	};
}

/** Gives an open schema's label the order of classes that the training has settled. @throws AlthingError `usage.invalid` */
export function listEventSecond(open: DatasetSchema, trained: DatasetSchema): DatasetSchema {
	const { label } = trained;
	if (label.kind !== "class" || findColumnClasses(trained) === undefined) return open;
	const columns = columnsOf(open.features).map((column) => {
		if (column.name !== label.column || column.kind !== "category") return column;
		if (column.values.length === 2) return { ...column, values: label.classes };

		const event = formatOption("--event", label.classes[1]!);
		const all = formatOption("--categories", `${column.name}=${column.values.join(",")}`);
		throw misuse(
			`Label "${column.name}" has ${column.values.length} classes, which a proposal cannot join into two. To train on all of them, replace ${event} with ${all}. A later training with --data can then take ${event}.`,
		);
	});
	return { ...open, features: { scale: open.features.scale, columns } };
}

function openFeature(column: FeatureColumn, { declared, opensBounds, learnsCodes }: Opening): FeatureColumn {
	if (declared.has(column.name)) return column;
	// Other members may hold categories that the proposer lacks, or that its measurement has missed.
	if (column.kind === "category") return learnsCodes ? { ...column, codes: true } : column;
	if (!opensBounds) return column;
	if (column.kind === "number")
		return { ...column, bounds: [...WIDE.numbers], spacing: "logarithmic", missing: 0 };
	return isDated(column) ? { ...column, bounds: [...WIDE.dates], missing: WIDE.typicalDate } : column;
}

function openTarget(column: FeatureColumn, opening: Opening): FeatureColumn {
	const { name } = column;
	if (column.kind === "number") {
		const { codes: _, ...plain } = column;
		return openFeature({ ...plain, unreadable: "missing" }, opening);
	}
	if (column.kind !== "category") return column;

	// Records of an unnamed class cannot be distinguished from those without a label.
	const values = column.values.filter((value) => value !== UNNAMED_CLASS || opening.declared.has(name));
	if (values.length < 2)
		throw new AlthingError(
			"train.too_few_records",
			`Only one class of "${name}" is frequent enough to be named. List all classes with ${formatOption("--categories", `${name}=A,B`)}.`,
			{ column: name },
		);
	// This keeps `NA` from matching a class `Na`.
	const missingValues = missingCodesBeside(values);
	return { name, kind: "category", values, ...(missingValues.length > 0 && { missingValues }) };
}

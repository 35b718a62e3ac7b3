/**
 * Builds a schema from the operator's declarations and the differentially private findings. It reads no
 * record.
 */

import { UNNAMED_CLASS } from "#src/data/derivation/eventClass.ts";
import { DEFAULT_TIME_UNIT } from "#src/data/features/durations.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, isLenient } from "#src/data/features/featureColumns.ts";
import { middleOf } from "#src/data/features/middles.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { curvedAmong, MAX_CURVES } from "#src/techniques/training/job/additiveChoice.ts";
import { missingCodesBeside } from "../describing/distinctValues.ts";
import { isYesOrNo } from "../describing/publicWords.ts";
import { type Finding, type Findings, withoutCodes } from "./featureFinding.ts";
import type { Declaration, MeasuringPlan } from "./measuringPlan.ts";
import { looksEstimated } from "./ranges.ts";

export { UNNAMED_CLASS };

/** The maximum number of selected categories per column that get their own input. */
export const MAX_CATEGORIES = 1000;
/** A column's codes cost a dozen inputs and many weights, so a schema that is cut to fewer categories than this has none. */
const MIN_CATEGORIES_WITH_CODES = 100;

/**
 * Builds a schema that no single cell can violate: every column accepts missing and unreadable cells, and
 * labels too rare to be selected map to a class of their own or to the most frequent one.
 * @param maxCategories how many of each column's most frequent selected categories are kept; declared ones
 *   are all kept
 * @returns undefined if the label has neither bounds nor two classes, or no feature is left
 */
export function schemaOf(
	name: string,
	{ header, label: labelName, declared, person }: MeasuringPlan,
	findings: Findings,
	maxCategories = MAX_CATEGORIES,
): DatasetSchema | undefined {
	const label =
		labelName === undefined
			? { kind: "none" as const }
			: labelOf(labelName, declared.get(labelName), findings.get(labelName));
	const others = header.filter((column) => column !== labelName && column !== person);
	// Loose bounds keep a count's hidden tail, but only flags with their own bounds let a wide table have the default model.
	const curves = others.flatMap((column) => declared.get(column) ?? findings.get(column) ?? []);
	const isWide = curvedAmong(curves).length > MAX_CURVES;
	const keepsCodes =
		maxCategories >= MIN_CATEGORIES_WITH_CODES && curvedAmong(curves.map(narrowed)).length <= MAX_CURVES;
	const columns = others.flatMap((column): FeatureColumn | [] => {
		const measured = findings.get(column) ?? { kind: "ignored" };
		const loose = keepsCodes ? measured : withoutCodes(measured);
		const found = isWide ? narrowed(loose) : loose;
		const kept =
			found.kind === "category" ? { ...found, values: found.values.slice(0, maxCategories) } : found;
		const feature = featureOf(column, declared.get(column) ?? kept);
		// Members that declare the same categories must get the same schema from every version.
		const codes =
			feature?.kind === "category" && !declared.has(column) ? missingCodesBeside(feature.values) : [];
		return feature === undefined ? [] : { ...feature, ...(codes.length > 0 && { missingValues: codes }) };
	});
	if (label === undefined || columns.length === 0) return undefined;
	const used = new Set(columns.map((column) => column.name));
	const ignore = [...new Set(others)].filter((column) => !used.has(column));
	return {
		name,
		label,
		features: { scale: "symmetric", columns },
		...(person === undefined ? {} : { person }),
		...(ignore.length === 0 ? {} : { ignore }),
	};
}

function narrowed(found: Finding): Finding {
	return found.kind === "number" && found.seemsBinary ? { ...found, bounds: [0, 1] } : found;
}

/** Returns the findings with which the records of unnamed classes are left out, instead of forming a class. */
export function withNamedClassesOnly(findings: Findings): Findings {
	return new Map([...findings].map(([column, found]) => [column, { ...found, hasUnnamed: false }]));
}

/**
 * Moves a schema's label to the end of its features. Unlike a registered label, a feature may be missing, and a job
 * that chooses it as its label leaves those rows out.
 * @param acceptsTexts whether a numeric label also takes texts, as missing values
 */
export function withLabelAsFeature(schema: DatasetSchema, acceptsTexts = false): DatasetSchema {
	const { label, features } = schema;
	if (label.kind === "none") return schema;
	const lenient = acceptsTexts && label.kind === "number" && ({ unreadable: "missing" } as const);
	const columns = [...columnsOf(features), { ...labelFeatureOf(label), ...lenient }];
	return { ...schema, label: { kind: "none" }, features: { scale: features.scale, columns } };
}

/** States the unit in which durations were measured, so that every member reads them in it. */
export function withDurationUnit(schema: DatasetSchema, durations: readonly string[]): DatasetSchema {
	const columns = columnsOf(schema.features).map((column) =>
		column.kind === "number" && durations.includes(column.name)
			? { ...column, unit: DEFAULT_TIME_UNIT }
			: column,
	);
	return { ...schema, features: { scale: schema.features.scale, columns } };
}

/** Classes keep their names even if they are yes and no. A number refuses texts, as it does as a label. */
export function labelFeatureOf(label: Exclude<DatasetSchema["label"], { kind: "none" }>): FeatureColumn {
	const name = label.column;
	if (label.kind === "class") {
		const rare = label.otherwise === UNNAMED_CLASS && { otherwise: UNNAMED_CLASS };
		return { name, kind: "category", values: label.classes, ...rare };
	}
	return { name, kind: "number", bounds: label.bounds, missing: Number(middleOf(label.bounds)) };
}

/**
 * Whether a schema has the form that {@link schemaOf} gives it, with or without {@link withLabelAsFeature}. Measured
 * schemas carry no marker, and can be copied.
 */
export function looksMeasured({ key, label, features }: DatasetSchema): boolean {
	const mayBeLabel = (column: FeatureColumn, place: number) =>
		label.kind === "none" &&
		column.kind === "number" &&
		place > 0 &&
		place === columnsOf(features).length - 1;
	const hasForm = (column: FeatureColumn, place: number) =>
		column.kind === "category"
			? column.values.every((value, i) => i === 0 || column.values[i - 1]! <= value)
			: isEmbedded(column) ||
				((isLenient(column) || mayBeLabel(column, place)) &&
					(column.kind === "yes-no"
						? column.missing === "no"
						: column.missing === middleOf(column.bounds) || looksEstimated(column)));
	return (
		key === undefined &&
		features.scale === "symmetric" &&
		"columns" in features &&
		features.columns.every(hasForm)
	);
}

/** Returns the schema's label, or undefined if neither bounds nor two classes are known. */
export function labelOf(
	column: string,
	declared: Declaration | undefined,
	found?: Finding,
): DatasetSchema["label"] | undefined {
	const known: Finding | undefined = declared ?? found;
	if (known?.kind === "number") return { kind: "number", column, bounds: known.bounds };
	if (known?.kind === "category" && known.hasUnnamed) {
		const classes = [...new Set([...known.values, UNNAMED_CLASS])].sort();
		return classes.length < 2 ? undefined : { kind: "class", column, classes, otherwise: UNNAMED_CLASS };
	}
	if (known?.kind !== "category" || known.values.length < 2) return undefined;
	const otherwise = declared === undefined ? { otherwise: known.values[0]! } : {};
	return { kind: "class", column, classes: known.values.toSorted(), ...otherwise };
}

/** Returns a schema feature, or undefined if the column is left out. */
export function featureOf(name: string, known: Finding | undefined): FeatureColumn | undefined {
	const unreadable = "missing";
	const codes = known?.codeRecords !== undefined && ({ codes: true } as const);
	switch (known?.kind) {
		case "number": {
			const { kind, bounds, typical = middleOf(bounds) } = known;
			const spacing = known.isWide && ({ spacing: "logarithmic" } as const);
			return {
				name,
				kind,
				bounds,
				...spacing,
				...(codes && { codes: "nearest" }),
				missing: Number(typical),
				unreadable,
			};
		}
		case "date": {
			const { bounds, typical = middleOf(bounds), cycles = [] } = known;
			const rest = { bounds, missing: String(typical), unreadable } as const;
			return cycles.length === 0
				? { name, kind: "date", ...rest }
				: { name, kind: "timestamp", parts: [...cycles], ...rest };
		}
		case "yes-no":
			return { name, kind: "yes-no", missing: "no", unreadable };
		case "category":
			return !codes && known.values.every(isYesOrNo)
				? { name, kind: "yes-no", missing: "no", unreadable }
				: { name, kind: "category", values: known.values.toSorted(), ...codes };
		case "text":
		case "image":
			return { name, ...known };
		default:
			return undefined;
	}
}

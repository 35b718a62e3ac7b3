/** Decides whether a variable is read as its labels or as its codes. The choice is part of the file's format. */

import { isMissingWord, valueReader } from "#src/data/features/cellCodes.ts";
import { unlistedClusters } from "#src/data/features/clusterColumns.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { idColumnsOf } from "#src/data/features/keyColumns.ts";
import { LIMIT_SIGNS, numberIn } from "#src/data/features/numberTexts.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

/** A stored code and its label. */
export type CodedValue = readonly [code: string, label: string];

interface LabelledVariable {
	readonly name: string;
	/** Each code and its label, without the codes for missing values. */
	readonly labels: readonly CodedValue[];
	/** The numbers of cells with a value, and of those with a label. */
	readonly filled: number;
	readonly withLabel: number;
	/** The number of different values without a label, up to that of the labels. */
	readonly unlabelledValues: number;
}

/** Typing errors leave a few codes of a category without a label. */
const MIN_LABELLED_SHARE = 0.9;

/**
 * A schema decides without the records, so that a delivery or a single row to predict is read like the first file.
 * @param schema in the file's terms
 */
export function takesLabels(variable: LabelledVariable, schema: DatasetSchema | undefined): boolean {
	const { name, labels, filled, withLabel, unlabelledValues } = variable;
	if (labels.length === 0) return false;
	// The codes of labelled ids differ from file to file, which would split a person or a cluster in two.
	if (
		schema &&
		[...idColumnsOf(schema), ...unlistedClusters(schema)].some((id) => caseless(id) === caseless(name))
	)
		return true;

	const areNumbers = holdNumbers(labels);
	const isCategory = withLabel >= MIN_LABELLED_SHARE * filled && unlabelledValues < labels.length;
	const column = schema && findColumn(schema, name);
	if (column === undefined) return isCategory || areNumbers;
	if (column.kind === "number") return areNumbers;
	if (column.kind === "text" || column.kind === "image") return true;

	const read = valueReader(column.kind === "category" ? { ...column, codes: undefined } : column, {});
	const contradicts = (pair: readonly string[]) => {
		const [ofCode, ofLabel] = pair.map((text) => read(normalText(text)));
		return ofCode !== undefined && ofLabel !== undefined && ofCode !== ofLabel;
	};
	if (column.kind === "yes-no" && labels.some(contradicts)) return true;

	const listed = (side: 0 | 1) => labels.filter((pair) => read(normalText(pair[side])) !== undefined).length;
	const [ofCodes, ofLabels] = [listed(0), listed(1)];
	if (ofCodes + ofLabels > 0) return ofLabels >= ofCodes;
	return isCategory || areNumbers || "codes" in column;
}

/** This is not `isBeyondLimit`, because a label may continue with words, as in `> 89 years`. */
const STARTS_WITH_LIMIT = new RegExp(`^[${LIMIT_SIGNS}]`);

/**
 * Whether the labels are a variable's numbers, and its codes only count them, as after Stata's `encode`. A few labels may
 * be words, and any number of them results such as `> 89`.
 */
export function holdNumbers(labels: LabelledVariable["labels"]): boolean {
	const texts = labels.map(([, label]) => label).filter((label) => numberIn(label) === undefined);
	const words = texts.filter((label) => !isMissingWord(label) && !STARTS_WITH_LIMIT.test(label));
	return texts.length === 0 || labels.filter(renumbers).length > words.length;
}

/** Whether a label is another number than its code. */
export function renumbers([code, label]: CodedValue): boolean {
	return numberIn(label) !== undefined && numberIn(label) !== numberIn(code);
}

/** Returns the schema's feature or label of a name. */
export function findColumn(schema: DatasetSchema, name: string): FeatureColumn | undefined {
	const isNamed = (column: FeatureColumn) => caseless(column.name) === caseless(name);
	return findTypedColumn(schema, name) ?? columnsOf(schema.features).find(isNamed);
}

/** Returns the schema's column of a name, unless any text is valid in it. */
function findTypedColumn(schema: DatasetSchema, name: string): FeatureColumn | undefined {
	const { features, label } = schema;
	const columns: FeatureColumn[] = columnsOf(features).filter(
		(column) => !isEmbedded(column) && !(column.kind === "category" && column.codes),
	);
	if (label.kind === "number") columns.push({ ...label, name: label.column });
	if (label.kind === "class") columns.push({ kind: "category", name: label.column, values: label.classes });
	return columns.find((column) => caseless(column.name) === caseless(name));
}

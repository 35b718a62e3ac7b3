/** Counts the cells for which a prediction has no value that the model knows. */

import { createGapCounter } from "../../src/analysis/validation/columnGaps.ts";
import { strictColumn } from "../../src/data/derivation/inputSchemas.ts";
import { featureComputation } from "../../src/data/derivation/modelInputs.ts";
import { bucketOfUnlisted } from "../../src/data/features/buckets.ts";
import { listOpenCategories } from "../../src/data/features/codeNames.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { FarValues, settleDoubts } from "../../src/data/survey/farValues.ts";
import type { PredictedRow, Predictions } from "../api/jobs/models.ts";
import { type Cell, codeReader } from "./cells.ts";
import type { JobModel } from "./jobModel.ts";

export type InputGaps = NonNullable<Predictions["inputGaps"]>;

const KINDS = ["unknown", "unreadable", "missing"] as const;

export class GapCounter {
	readonly far: FarValues;
	readonly #readers;
	readonly #counter;
	/** False for features such as pixels, among which 99 is an ordinary value. */
	readonly #hasColumns;

	constructor(schema: DatasetSchema) {
		const { inputs } = featureComputation(schema);
		this.#readers = inputs.map((column) => ({ name: column.name, read: codeReader(strictColumn(column)) }));
		this.#counter = createGapCounter(schema);
		this.far = new FarValues(inputs);
		this.#hasColumns = !("count" in schema.features);
	}

	/** @param rows that `inputCodesOf` accepts */
	add(rows: readonly PredictedRow[]): this {
		const values = new Map(
			this.#readers.map(({ name, read }, place) => [
				name,
				Float64Array.from(rows, (row) => read(pickCell(row, place, name)) ?? Number.POSITIVE_INFINITY),
			]),
		);
		const all = Uint32Array.from(rows.keys());
		this.#counter.add(values, all);
		this.far.add(values, all);
		return this;
	}

	/** Returns warnings about the far values and codes in a call's rows. @throws AlthingError `data.unlikely_values` */
	checkRange(accept: boolean | undefined): string[] {
		return settleDoubts(this.far.listDoubts("call", this.#hasColumns), accept, "set accept to true");
	}

	/** The columns that have a gap, or undefined if none has. */
	get gaps(): InputGaps | undefined {
		const found = this.#counter.list();
		return found.length === 0 ? undefined : found;
	}
}

function pickCell(row: PredictedRow, place: number, name: string): Cell {
	return Array.isArray(row) ? row[place]! : row[name]!;
}

/** Adds to the gaps of each category with `codes` how many of its unlisted cells have an effect of their own in the model. */
export async function countLearnedCells(
	gaps: InputGaps,
	rows: readonly PredictedRow[],
	schema: DatasetSchema,
	model: Pick<JobModel, "listLearnedBuckets">,
): Promise<InputGaps> {
	const open = new Set(listOpenCategories(schema).map(({ name }) => name));
	const hasUnlisted = ({ column, unknown }: InputGaps[number]) => open.has(column) && unknown > 0;
	const buckets = gaps.some(hasUnlisted) ? await model.listLearnedBuckets?.() : undefined;
	if (buckets === undefined) return gaps;

	const [{ inputs }, features] = [featureComputation(schema), columnsOf(schema.features)];
	return gaps.map((counts) => {
		if (!hasUnlisted(counts)) return counts;
		const { column } = counts;
		const place = inputs.findIndex(({ name }) => name === column);
		const read = codeReader(inputs[place]!);
		const own = new Set<number | undefined>(buckets[features.findIndex(({ name }) => name === column)]);
		const learned = rows.filter((row) => own.has(bucketOfUnlisted(read(pickCell(row, place, column)) ?? 0)));
		return { ...counts, learned: learned.length };
	});
}

/** Returns a warning if the rows have values in a column that this organization's training records lacked. */
export function describeFilledColumns(
	absent: readonly string[],
	gaps: InputGaps,
	rows: number,
): string | undefined {
	const empty = new Set(
		gaps.flatMap(({ column, missing, unreadable }) => (missing + unreadable === rows ? column : [])),
	);
	const filled = absent.filter((name) => !empty.has(name));
	if (filled.length === 0) return undefined;
	return `The rows have values in ${filled.map((name) => `"${name}"`).join(", ")}, which this organization's file lacked in training. The model attributes some of the differences between this organization's records and the others to the missing values, so its predictions for this organization's records are unreliable when these values are present. Leave these columns empty for such records.`;
}

/**
 * Names columns and counts, and quotes no cell.
 * @returns an empty text if the only gaps are unlisted categories that the model has learned
 */
export function gapsWarning(gaps: InputGaps, rows: number, schema: DatasetSchema): string {
	// A column with `codes` expects categories that it does not list, so they are no gaps.
	const open = new Set(featureComputation(schema).inputs.flatMap((one) => ("codes" in one ? one.name : [])));
	const unlisted = gaps.filter(({ column, unknown, learned = 0 }) => open.has(column) && unknown > learned);
	const others = gaps
		.map((counts) => (open.has(counts.column) ? { ...counts, unknown: 0 } : counts))
		.filter((counts) => KINDS.some((kind) => counts[kind] > 0));
	return [
		...(others.length === 0 ? [] : [describeGaps(others, rows)]),
		...(unlisted.length === 0 ? [] : [describeUnlisted(unlisted)]),
	].join(" ");
}

function describeUnlisted(gaps: InputGaps): string {
	const columns = gaps
		.map(({ column, unknown, learned = 0 }) => `${unknown - learned} in "${column}"`)
		.join(", ");
	if (gaps.every(({ learned }) => learned !== undefined))
		return `Some cells hold a category that the model has not learned (${columns}), because it was absent, rare, or hidden by privacy noise in training. Noise can hide even a common category. The model treats all such categories of a column in the same way. Check their spelling. If it is correct, train again and list the column's categories with --categories, or in the schema if you wrote one.`;
	return `Some cells hold a category that the schema does not list (${columns}). This is expected, because the schema allows unlisted values there, and the model may have learned the categories that were common in training. It cannot distinguish categories that are new, rare, or hidden by privacy noise, so check whether the codes have changed since training.`;
}

function describeGaps(gaps: InputGaps, rows: number): string {
	const columns = gaps.map((counts) => {
		const found = KINDS.filter((kind) => counts[kind] > 0).map((kind) => `${counts[kind]} ${kind}`);
		return `"${counts.column}": ${found.join(", ")}`;
	});
	return `${rows === 1 ? "The row has" : `Among the ${rows} rows, some have`} missing or unexpected values (${columns.join("; ")}). If such values were rare in training, the predictions for these rows can be very inaccurate. Compare the values with the predictors listed on the model card.`;
}

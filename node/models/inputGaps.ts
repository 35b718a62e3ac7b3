/** Counts the cells for which a prediction has no value that the model knows. */

import { strictColumn } from "../../src/data/derivation/inputSchemas.ts";
import { featureComputation } from "../../src/data/derivation/modelInputs.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { Tally } from "../../src/data/survey/cellTally.ts";
import type { PredictedRow, Predictions } from "../api/jobs/models.ts";
import { codeReader } from "./cells.ts";

export type InputGaps = NonNullable<Predictions["inputGaps"]>;

const KINDS = ["unknown", "unreadable", "missing"] as const;
const UNBOUNDED = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY] as const;

export class GapCounter {
	readonly #columns;

	constructor(schema: DatasetSchema) {
		this.#columns = featureComputation(schema).inputs.map((column) => ({
			name: column.name,
			read: codeReader(strictColumn(column)),
			// A category without a list takes any code.
			tally: new Tally(column.kind === "category" && column.values.length > 0 ? undefined : UNBOUNDED),
		}));
	}

	/** @param rows that `inputCodesOf` accepts */
	add(rows: readonly PredictedRow[]): this {
		const codes = new Float64Array(rows.length);
		for (const [place, { name, read, tally }] of this.#columns.entries()) {
			for (const [i, row] of rows.entries())
				codes[i] = read(Array.isArray(row) ? row[place]! : row[name]!) ?? Number.POSITIVE_INFINITY;
			tally.add(codes, rows.length, 0);
		}
		return this;
	}

	/** The columns that have a gap, or undefined if none has. */
	get gaps(): InputGaps | undefined {
		const found = this.#columns
			.map(({ name, tally: { outside, unreadable, missing } }) => ({
				column: name,
				unknown: outside.count,
				unreadable: unreadable.count,
				missing: missing.count,
			}))
			.filter((counts) => KINDS.some((kind) => counts[kind] > 0));
		return found.length === 0 ? undefined : found;
	}
}

/** Names columns and counts, and quotes no cell. */
export function gapsWarning(gaps: InputGaps, rows: number, schema: DatasetSchema): string {
	// A column with `codes` expects categories that it does not list, so they are no gaps.
	const open = new Set(featureComputation(schema).inputs.flatMap((one) => ("codes" in one ? one.name : [])));
	const unlisted = gaps.filter(({ column, unknown }) => open.has(column) && unknown > 0);
	const others = gaps
		.map((counts) => (open.has(counts.column) ? { ...counts, unknown: 0 } : counts))
		.filter((counts) => KINDS.some((kind) => counts[kind] > 0));
	return [
		...(others.length === 0 ? [] : [describeGaps(others, rows)]),
		...(unlisted.length === 0 ? [] : [describeUnlisted(unlisted)]),
	].join(" ");
}

function describeUnlisted(gaps: InputGaps): string {
	const columns = gaps.map(({ column, unknown }) => `"${column}": ${unknown}`);
	return `Some cells hold categories that the schema accepts without listing them (${columns.join("; ")}). Each gets its own effect if the model has learned one, and otherwise the common effect of unlisted categories.`;
}

function describeGaps(gaps: InputGaps, rows: number): string {
	const columns = gaps.map((counts) => {
		const found = KINDS.filter((kind) => counts[kind] > 0).map((kind) => `${counts[kind]} ${kind}`);
		return `"${counts.column}": ${found.join(", ")}`;
	});
	return `${rows === 1 ? "The row has" : `Among the ${rows} rows, some have`} gaps (${columns.join("; ")}). If training saw few such gaps, their predictions can be far off. Compare the values with the model card's features.`;
}

/** Counts the cells of a model's inputs that hold no value that the model knows. */
import { featureComputation } from "../../data/derivation/modelInputs.ts";
import { bucketOfUnlisted } from "../../data/features/buckets.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";

export interface ColumnGaps {
	readonly column: string;
	unknown: number;
	unreadable: number;
	missing: number;
	/** The unknown cells whose category has an effect of its own. Absent if the model does not say which have one. */
	learned?: number;
}

/** @param learnedBuckets for each feature, the buckets of the unlisted categories that the model has learned */
export function createGapCounter(schema: DatasetSchema, learnedBuckets?: readonly (readonly number[])[]) {
	const features = columnsOf(schema.features);
	const counters = featureComputation(schema).inputs.map((column) => {
		const buckets = learnedBuckets?.[features.findIndex(({ name }) => name === column.name)];
		const gaps: ColumnGaps = { column: column.name, unknown: 0, unreadable: 0, missing: 0 };
		if (buckets !== undefined) gaps.learned = 0;
		const isListed = column.kind === "category" && column.values.length > 0;
		return { gaps, isListed, learned: new Set<number | undefined>(buckets) };
	});
	return {
		/** @param values the codes of a chunk's registered columns */
		add(values: ReadonlyMap<string, Float64Array>, rows: Uint32Array): void {
			for (const { gaps, isListed, learned } of counters) {
				const codes = values.get(gaps.column)!;
				for (let i = 0; i < rows.length; i++) {
					const code = codes[rows[i]!]!;
					if (Number.isNaN(code)) gaps.missing++;
					else if (!Number.isFinite(code)) gaps.unreadable++;
					else if (isListed && code < 0) {
						gaps.unknown++;
						if (learned.has(bucketOfUnlisted(code))) gaps.learned!++;
					}
				}
			}
		},
		/** Returns the inputs that have gaps. */
		list: () =>
			counters
				.map(({ gaps }) => gaps)
				.filter(({ unknown, unreadable, missing }) => unknown + unreadable + missing > 0),
	};
}

/** The hours, weekdays, months and codes of a network's columns, which networkEffects.ts shows as categories of their own. */
import { bucketName } from "../../data/features/bucketName.ts";
import { BUCKETS } from "../../data/features/buckets.ts";
import type { CategoryColumn, FeatureColumn } from "../../data/features/featureColumns.ts";
import { type FeatureEncoder, writeBits } from "../../data/features/featureEncoder.ts";
import { CYCLE_PLACES } from "../../data/features/timestamps.ts";

export interface ProbedPart {
	/** Stands for the part in captions. */
	readonly column: CategoryColumn;
	/** The offset of a cycle among the inputs. Undefined for codes, whose frequencies are not measured. */
	readonly first?: number;
	/** For codes, the column that they belong to. */
	readonly coded?: FeatureColumn;
	/** Sets the part's inputs for one of its values, or past the last of them for a missing cell. */
	write(value: number, into: Float32Array, offset: number): void;
}

export function partsOf({ columns, layout }: FeatureEncoder, withCodes: boolean): ProbedPart[] {
	return layout.flatMap(({ cycles = [], firstBit }, place) => {
		const named = (part: string, values: readonly string[]): CategoryColumn => ({
			name: `${columns[place]!.name}: ${part}`,
			kind: "category",
			values: [...values],
		});
		const parts = cycles.map(
			({ name, first, size }): ProbedPart => ({
				column: named(name, CYCLE_PLACES[name]),
				first,
				write(value, into, offset) {
					for (let at = 0; at < size; at++) into[offset + first + at] = Number(at === value);
				},
			}),
		);
		if (firstBit === undefined || !withCodes) return parts;

		const buckets = Array.from({ length: BUCKETS }, (_, bucket) => bucketName(bucket));
		const write: ProbedPart["write"] = (value, into, offset) =>
			writeBits(value < BUCKETS ? value : undefined, into, offset + firstBit);
		return [...parts, { column: named("codes", buckets), coded: columns[place]!, write }];
	});
}

/**
 * Returns the buckets in which a model has learned anything, the strongest first.
 * @param scores each bucket's scores, followed by those without a bucket
 */
export function learnedBuckets(scores: readonly Float64Array[]): number[] {
	const without = scores[BUCKETS]!;
	const strengths = scores.map((own) =>
		own.reduce((sum, score, k) => sum + Math.abs(score - without[k]!), 0),
	);
	return [...strengths.keys()]
		.filter((bucket) => strengths[bucket]! > 0)
		.sort((a, b) => strengths[b]! - strengths[a]!);
}

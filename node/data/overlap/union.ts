/** Combines the sketches of a dataset's deliveries. A sample of the dataset may overlap no single one enough. */
import { SmallestHashes } from "../../../src/data/hashing/smallestHashes.ts";
import { BottomK } from "./bottomK.ts";
import { MAX_PERSONS } from "./personSketch.ts";
import {
	type ColumnProfile,
	DIGEST_RANGE,
	estimatedRows,
	maxSampledRows,
	type PersonSketch,
	PROFILE_RANGE,
	PROFILE_VALUES,
	type Sketch,
} from "./sketch.ts";

/** Keeps a union within one stored value. Older files remain in the sketches of their own deliveries. */
const MAX_FILES = 100_000;

/**
 * Returns the sketch of the rows of two tables with the same columns. Its samples are those that one pass would take.
 * It has detail only if both have.
 */
export function unionOf(one: Sketch, other: Sketch): Sketch {
	const { columns } = one;
	const both = [one, other];
	const width = columns.length;
	const rows = new BottomK<Uint32Array | undefined>(maxSampledRows(width), DIGEST_RANGE);
	for (const { threshold, digests, counts, detail } of both) {
		const tokensOf = (row: number) => detail?.tokens.subarray(row * width, (row + 1) * width);
		const entries = Array.from(digests, (hash, row) => ({ hash, count: counts[row]!, item: tokensOf(row) }));
		rows.merge({ threshold, entries });
	}
	const sample = rows.sample();
	const union = {
		columns,
		threshold: rows.threshold,
		digests: Float64Array.from(sample, ({ hash }) => hash),
		counts: Float64Array.from(sample, ({ count }) => count),
		...(other.files && { files: [...(one.files ?? []), ...other.files].slice(-MAX_FILES) }),
		...(one.persons && { persons: merged(one.persons, other.persons) }),
		...(one.images && { images: merged(one.images, other.images) }),
	};
	if (both.some(({ detail }) => detail === undefined)) return union;
	const tokens = new Uint32Array(sample.length * width);
	for (const [row, { item }] of sample.entries()) tokens.set(item!, row * width);
	const share = estimatedRows(one) / (estimatedRows(one) + estimatedRows(other));
	const profiles = one.detail!.profiles.map((own, i) => mixed(own, other.detail!.profiles[i]!, share));
	return { ...union, detail: { tokens, profiles } };
}

function merged(...samples: (PersonSketch | undefined)[]): PersonSketch {
	const present = samples.filter((one) => one !== undefined);
	const all = new SmallestHashes(MAX_PERSONS, Math.min(...present.map(({ threshold }) => threshold)));
	for (const { digests } of present) for (const hash of digests) all.add(hash);
	const digests = all.sample();
	return { threshold: all.threshold, digests };
}

/** @param share the first table's fraction of all rows */
function mixed(one: ColumnProfile, other: ColumnProfile, share: number): ColumnProfile {
	const values = new BottomK<undefined>(PROFILE_VALUES, PROFILE_RANGE);
	values.lower(Math.min(one.threshold, other.threshold));
	const add = ({ shares }: ColumnProfile, weight: number) => {
		for (const [hash, own] of shares) values.add(hash, () => undefined, own * weight);
	};
	add(one, share);
	add(other, 1 - share);
	const shares = values.sample().map(({ hash, count }) => [hash, count] as const);
	// In a table of a few rows, any column of whole numbers looks like a counter.
	return { threshold: values.threshold, shares, isCounter: (share < 0.5 ? other : one).isCounter };
}

/** Combines the sketches of a dataset's deliveries. A sample of the dataset may overlap no single one enough. */
import { SmallestHashes } from "#src/data/hashing/smallestHashes.ts";
import { BottomK } from "./bottomK.ts";
import { SMALL_SAMPLE } from "./personSketch.ts";
import {
	type ColumnProfile,
	estimatedRows,
	joinDigests,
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
	const width = columns.length;
	const { threshold, digests, counts, sources } = mergedRows(one, other, maxSampledRows(width));
	const union = {
		columns,
		threshold,
		digests,
		counts,
		...joinDigests([one.allDigests, other.allDigests]),
		...(other.files && { files: [...(one.files ?? []), ...other.files].slice(-MAX_FILES) }),
		...(one.persons && { persons: merged(one.persons, other.persons) }),
		...(one.images && { images: merged(one.images, other.images) }),
	};
	if (one.detail === undefined || other.detail === undefined) return union;
	const tokens = new Uint32Array(digests.length * width);
	for (let row = 0; row < digests.length; row++) {
		const source = sources[row]!;
		const [from, start] =
			source >= 0 ? [one.detail.tokens, source * width] : [other.detail.tokens, ~source * width];
		for (let column = 0; column < width; column++) tokens[row * width + column] = from[start + column]!;
	}
	const share = estimatedRows(one) / (estimatedRows(one) + estimatedRows(other));
	const profiles = one.detail.profiles.map((own, i) => mixed(own, other.detail!.profiles[i]!, share));
	return { ...union, detail: { tokens, profiles } };
}

/**
 * Merges two ascending samples into the one of at most `limit` rows.
 * @returns `sources` has each row's index in the first sample, or the complement of its index in the second
 */
function mergedRows(one: Sketch, other: Sketch, limit: number) {
	const [digests, counts, sources] = [
		new Float64Array(limit),
		new Float64Array(limit),
		new Int32Array(limit),
	];
	const below = Math.min(one.threshold, other.threshold);
	for (let size = 0, i = 0, j = 0; ; size++) {
		const next = Math.min(one.digests[i] ?? below, other.digests[j] ?? below, below);
		if (next === below || size === limit)
			return { threshold: next, digests: digests.slice(0, size), counts: counts.slice(0, size), sources };

		digests[size] = next;
		sources[size] = one.digests[i] === next ? i : ~j;
		if (one.digests[i] === next) counts[size]! += one.counts[i++]!;
		if (other.digests[j] === next) counts[size]! += other.counts[j++]!;
	}
}

/** A union is stored again with each delivery, so all ids are only in the sketches of the deliveries. */
function merged(...samples: (PersonSketch | undefined)[]): PersonSketch {
	const present = samples.filter((one) => one !== undefined);
	const all = new SmallestHashes(SMALL_SAMPLE, Math.min(...present.map(({ threshold }) => threshold)));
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

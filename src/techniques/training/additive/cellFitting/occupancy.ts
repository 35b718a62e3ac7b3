/**
 * Tells the buckets that hold records from those that only noise has selected. The count of buckets admits hundreds of empty
 * ones, so that it misses few rare codes. Later rounds measure each bucket again, as the sum of its rows' curvatures.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import { type Group, sharesOf } from "../cells/groups.ts";
import { SEEN_SIGMAS } from "../gaps.ts";

/** A bucket keeps its weight if its count exceeds this many standard deviations of the noise. */
const COUNTED_SIGMAS = 4;
/** The doubtful buckets keep their weights if their total curvature exceeds this many standard deviations. */
const TAIL_SIGMAS = 2;
/** A bucket is reported at this many standard deviations. An empty one passes in fewer than 1 of 300 columns. */
const CLEAR_SIGMAS = 5;

export interface OccupiedBucket {
	readonly bucket: number;
	/** The estimated share of the training records. */
	readonly share: number;
}

/** Returns the buckets of a group of codes with both measurements, in standard deviations. A table has none. */
function measureBuckets({ axes: [axis, other], counts, curvatures, curvatureNoise, rounds }: Group) {
	if (axis?.kind !== "buckets" || other !== undefined || rounds === 0) return [];
	return axis.buckets.map((bucket, cell) => ({
		bucket,
		cell,
		count: counts === undefined ? 0 : counts.shares[cell]! / counts.noise,
		curvature: curvatures[cell]! / Math.sqrt(curvatureNoise),
	}));
}

/**
 * Removes the buckets for which neither measurement shows records, unless they hold records together, as the many rare
 * values of a column of diagnoses do. A value that training never saw then gets the common weight of all other values.
 * The count matters because a frequent code has little curvature if its class is nearly certain.
 * @returns no group if no bucket is left, and the same group if it is a table
 */
export function dropEmptyBuckets(group: Group, outputs: number): Group[] {
	const { axes, counts } = group;
	const [axis] = axes;
	if (counts === undefined || axis?.kind !== "buckets") return [group];

	const measured = measureBuckets(group);
	const isDoubtful = measured.map(
		({ count, curvature }) => count < COUNTED_SIGMAS && curvature < SEEN_SIGMAS,
	);
	const tail = measured.filter(({ cell }) => isDoubtful[cell]).map(({ curvature }) => curvature);
	if (sumOf(tail) >= TAIL_SIGMAS * Math.sqrt(tail.length)) return [group];
	if (tail.length === measured.length) return [];

	const keep = (values: Float64Array, size: number) =>
		values.filter((_, at) => !isDoubtful[Math.floor(at / size)]);
	return [
		{
			...group,
			axes: [{ ...axis, buckets: axis.buckets.filter((_, cell) => !isDoubtful[cell]) }],
			counts: { ...counts, shares: keep(counts.shares, 1) },
			weights: keep(group.weights, outputs),
			meanWeights: keep(group.meanWeights, outputs),
			residuals: keep(group.residuals, outputs),
			curvatures: keep(group.curvatures, 1),
		},
	];
}

/** Returns the buckets of a group of codes that clearly hold records, the most common first. */
export function listOccupiedBuckets(group: Group): OccupiedBucket[] {
	// A stored model may lack the counts, and the curvatures then stand in for them.
	const shares = group.counts?.shares ?? sharesOf(group);
	return measureBuckets(group)
		.filter(
			({ count, curvature }) => Math.max(count, curvature, (count + curvature) / Math.SQRT2) > CLEAR_SIGMAS,
		)
		.map(({ bucket, cell }) => ({ bucket, share: shares[cell]! }))
		.sort((one, other) => other.share - one.share);
}

/** Reads and bounds the scalars in a trainer's answer. They are written by sdk/python/src/althing_node/scalars.py. */
import { z } from "zod";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import { type ScalarSeries, type ScalarValue, scalarSeries } from "../api/jobs/curves.ts";

/** As in scalars.py. */
export const MAX_TAGS = 64;
export const MAX_TAG_BYTES = 100;
export const MAX_POINTS_PER_TAG = 512;
/** Keeps every sum of counts an exact integer. */
const MAX_COUNT = 2 ** 40;

export const scalarsSchema = z.object({ series: z.array(scalarSeries), dropped: z.int().nonnegative() });
export type Scalars = z.infer<typeof scalarsSchema>;

const sentSeries = scalarSeries
	.extend({
		tag: z
			.string()
			.refine((tag) => tag !== "" && tag.isWellFormed() && Buffer.byteLength(tag) <= MAX_TAG_BYTES),
	})
	.refine(({ count, points }) => points.length <= count && count <= MAX_COUNT);

/** Returns an answer's scalars, if it has any. The code is untrusted: each malformed part counts as one dropped value. */
export function scalarsIn({
	scalars = [],
	droppedScalars = 0,
}: TrainerMessage["facts"]): Scalars | undefined {
	const sent: unknown[] = Array.isArray(scalars) ? scalars : [scalars];
	// Lengths come first, so that megabytes of faults are not described one by one.
	const series = sent
		.slice(0, MAX_TAGS)
		.filter((one) => Object(one).points?.length <= MAX_POINTS_PER_TAG)
		.flatMap((one) => sentSeries.safeParse(one).data ?? []);

	const reported = z.int().min(0).max(MAX_COUNT).safeParse(droppedScalars).data ?? 1;
	const dropped = reported + sent.length - series.length;
	return series.length === 0 && dropped === 0 ? undefined : { series, dropped };
}

/**
 * Joins scalars in the order of their logging. Tags after the first {@link MAX_TAGS} are dropped.
 * @param maxPoints of all tags together. Thinning them does not change the means.
 */
export function joinedScalars(
	parts: readonly (Scalars | undefined)[],
	maxPoints = Number.POSITIVE_INFINITY,
): Scalars {
	const byTag = new Map<string, ScalarSeries>();
	let dropped = parts.reduce((sum, part) => sum + (part?.dropped ?? 0), 0);
	for (const next of parts.flatMap((part) => part?.series ?? [])) {
		const before = byTag.get(next.tag);
		if (before === undefined && byTag.size === MAX_TAGS) dropped += next.count;
		else byTag.set(next.tag, before === undefined ? next : joinedSeries(before, next));
	}

	const share = Math.min(MAX_POINTS_PER_TAG, Math.floor(maxPoints / byTag.size));
	const series = [...byTag.values()].map((one) => ({ ...one, points: thinned(one.points, share) }));
	return { series, dropped: Math.min(dropped, MAX_COUNT) };
}

function joinedSeries(a: ScalarSeries, b: ScalarSeries): ScalarSeries {
	const count = a.count + b.count;
	const mean = Number(a.mean) * (a.count / count) + Number(b.mean) * (b.count / count);
	return {
		tag: a.tag,
		count: Math.min(count, MAX_COUNT),
		mean: Number.isFinite(mean) ? mean : (String(mean) as ScalarValue),
		points: [...a.points, ...b.points],
	};
}

/** Picks points at even distances, including the last. */
function thinned(points: ScalarSeries["points"], most: number): ScalarSeries["points"] {
	if (points.length <= most) return points;
	return Array.from({ length: most }, (_, i) => points[Math.ceil(((i + 1) * points.length) / most) - 1]!);
}

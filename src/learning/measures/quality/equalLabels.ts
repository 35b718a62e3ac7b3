/** Tells from a quality tally whether all test records have one label, as far as its noise shows. */
import { sumOf } from "#src/statistics/sumOf.ts";
import { SIZE_KNOTS } from "./knots.ts";
import { type QualityTally, SIZE_SUMS } from "./qualityTally.ts";
import { findHighestKnot } from "./sizeSums.ts";

/** A failure loses the model and the budget, so the tally must rule out that this share of the labels differs. */
const RARE_SHARE = 0.005;
/** A count within this many standard deviations of its noise may be 0. */
const HIDDEN = 3;
/** At least the step to which a record's terms are rounded. */
const ROUNDING = 2 ** -16;

/** @param noiseVariance as for {@link QualityTally.parts} */
export function hasEqualLabels(tally: QualityTally, noiseVariance: number): boolean {
	return (tally.shape.classes === 0 ? hasOneValue : hasOneClass)(tally, noiseVariance);
}

function hasOneClass(tally: QualityTally, noiseVariance: number): boolean {
	const isBinary = tally.shape.classes === 2;
	const parts = tally.parts(isBinary ? "outcomes" : "labels", isBinary ? 2 : 1, noiseVariance);
	const sizes = parts.map(({ sums }) => sumOf(sums));
	const variance = parts[0]!.sums.length * parts[0]!.noiseVariance;
	const common = sizes.indexOf(Math.max(...sizes));
	return areOthersHidden(sizes[common]!, sizes.toSpliced(common, 1), variance);
}

/** Equal labels lie between the same two knots, with the same weight v on the upper one. */
function hasOneValue(tally: QualityTally, noiseVariance: number): boolean {
	const sides = tally.parts("deviations", SIZE_SUMS, noiseVariance);
	const counts = sides.flatMap(({ sums }) => sums.slice(0, SIZE_KNOTS.length));
	const pairs = sides.flatMap(({ sums }, side) =>
		SIZE_KNOTS.slice(1).map((_, knot) => ({
			knot,
			first: side * SIZE_KNOTS.length + knot,
			records: sums[knot]! + sums[knot + 1]!,
			upper: sums[knot + 1]!,
			between: sums[SIZE_KNOTS.length + knot]!,
		})),
	);
	const { knot, first, records, upper, between } = pairs.reduce((one, other) =>
		other.records > one.records ? other : one,
	);
	// Knots that are further apart than the model's errors could hide a spread that it has learned.
	const [errors] = tally.parts("errors", SIZE_SUMS, noiseVariance);
	if (knot >= Math.max(1, findHighestKnot(errors!) ?? 0)) return false;

	const variance = sides[0]!.noiseVariance;
	const squaresOfWeights = upper * (1 - upper / records) - between;
	return (
		areOthersHidden(records, counts.toSpliced(first, 2), variance) &&
		squaresOfWeights <= HIDDEN * Math.sqrt(2 * variance) + records * ROUNDING
	);
}

/** @param variance of the noise on each count */
function areOthersHidden(common: number, others: readonly number[], variance: number): boolean {
	const deviation = Math.sqrt(variance * others.length);
	const rare = RARE_SHARE * Math.max(0, common);
	return (
		rare - sumOf(others) > HIDDEN * Math.sqrt(rare + variance * others.length) &&
		sumOf(others) <= HIDDEN * deviation + ROUNDING &&
		Math.max(...others) <= (HIDDEN + 1) * Math.sqrt(variance) + ROUNDING
	);
}

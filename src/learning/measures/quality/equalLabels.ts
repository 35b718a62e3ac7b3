/** Tells from a quality tally whether all test records have one label, as far as its noise shows. */
import { sumOf } from "#src/statistics/sumOf.ts";
import { classQualityOf } from "./classQuality.ts";
import { SIZE_KNOTS } from "./knots.ts";
import { type QualityTally, SIZE_SUMS } from "./qualityTally.ts";
import { findHighestKnot } from "./sizeSums.ts";

/** Fewer records may lack a second label by chance. */
const MIN_RECORDS = 100;
/** The same in standard deviations of the noise on the count of the other records. */
const MIN_RECORD_DEVIATIONS = 25;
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
	if (!areOthersHidden(sizes[common]!, sizes.toSpliced(common, 1), variance)) return false;
	if (noiseVariance === 0) return true;

	// The noise can hide a rare class that the far larger training set has shown. The model then expects some of it.
	const predicted = classQualityOf(tally, noiseVariance)?.meanPredicted.value;
	if (predicted === undefined) return false;
	const expected = sizes[common]! * (isBinary && common === 0 ? predicted : 1 - predicted);
	return expected <= (HIDDEN * Math.sqrt(variance * (sizes.length - 1))) / 2;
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
	return (
		common >= Math.max(MIN_RECORDS, MIN_RECORD_DEVIATIONS * deviation) &&
		sumOf(others) <= HIDDEN * deviation + ROUNDING &&
		Math.max(...others) <= (HIDDEN + 1) * Math.sqrt(variance) + ROUNDING
	);
}

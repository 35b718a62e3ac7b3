/**
 * A site that is in no fit tests the others' model. Its terms have failed the guards, so it joins no pooled sum, guards
 * its predictions instead, and reveals only rounded measures.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Estimate, Fit, Performance } from "../contract/answer.ts";
import { overView, type View } from "../contract/composition.ts";
import { addToSet, type Scans, sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Design } from "../formula/types.ts";
import { guard } from "../regression/guards.ts";
import { isSmall, unitsByPart } from "../regression/smallCounts.ts";
import { placeOfDigit, roundedAt } from "../rounding.ts";
import { countLevels, referenceAmong } from "../siteFits/levels.ts";
import { MEASURES, performanceOf } from "./performance.ts";
import type { Scoring } from "./scores.ts";

/** Fewer distinct predictions than this many smallest cells count as the levels of a factor. */
const CELLS_OF_A_NUMBER = 2;
const DIGITS = 3;

/**
 * Returns undefined if the model cannot predict the site's records, or if its predictions single out a few. All sums
 * must stay at the site.
 * @throws AlthingError `study.disclosive` if the outcome or the offset fails the guards
 */
export function* testExternally(
	scoring: Scoring,
	fit: Fit,
	scored: View,
): Steps<ExactSum, Performance | undefined> {
	const { design, setting } = scoring;
	if (!knowsLevels(fit, design, yield* countLevels(design))) return undefined;

	const bare: Design = { ...design, terms: [], factors: [], withoutEmptyLevels: () => bare };
	yield* guard({ design: bare, setting });
	if (yield* overView(singlesOutFew(setting.smallestCell), scored)) return undefined;

	return rounded(yield* overView(performanceOf(scoring, false), scored));
}

/** A level that the fit has not seen would be predicted as its reference. */
function knowsLevels(fit: Fit, design: Design, units: readonly number[][]): boolean {
	const names = new Set(fit.coefficients.map(({ term }) => term));
	const fitted = design.terms.flatMap(({ name, levels }) => (names.has(name) ? levels : []));
	return design.factors.every(({ levels }, f) =>
		levels.every(
			(name, l) =>
				units[f]![l] === 0 ||
				name === referenceAmong(fit.references, design, f) ||
				fitted.some(({ factor, level }) => factor === f && level === l),
		),
	);
}

function* singlesOutFew(smallestCell: number): Steps<ExactSum, boolean> {
	function* scans(): Scans<Float64Array> {
		const isFew = (yield* hasRareScore(smallestCell)) || (yield* unitsBehindVariance()) < smallestCell;
		return Float64Array.of(Number(isFew));
	}
	const [isFew] = yield { name: "predictions", length: 1, span: "counts", ...valuesFrom(scans) };
	return isFew === 1;
}

/** With few distinct scores, the measures can be solved for each score's records and outcomes. */
function* hasRareScore(smallestCell: number): Scans<boolean> {
	const limit = CELLS_OF_A_NUMBER * smallestCell;
	const { sets } = yield { sets: [limit], add: (block, tally) => addToSet(tally, 0, block.values("score")) };
	const scores = sets[0]!;
	if (scores.length === limit) return false;

	const partOf = (block: StudyTable, row: number) => scores.indexOf(block.values("score")[row]!);
	const units = yield* sumOverBlocks(scores.length, (block) =>
		unitsByPart(block, { parts: scores.length, partOf }),
	);
	return units.some((count) => isSmall(count, smallestCell));
}

/** Returns Kish's effective number of units under their squared deviations. The calibration slope describes that many. */
function* unitsBehindVariance(): Scans<number> {
	const [rows = 0, total = 0] = yield* sumOverBlocks(2, (block) => [
		block.rows,
		sumOf(block.values("score")),
	]);
	const [squares = 0, fourths = 0] = yield* sumOverBlocks(2, ({ values, unitStarts }) => {
		const ofRows = values("score").map((score) => (score - total / rows) ** 2);
		const ofUnits = Float64Array.from(unitStarts.subarray(1), (end, unit) =>
			sumOf(ofRows.subarray(unitStarts[unit], end)),
		);
		return [sumOf(ofUnits), sumOf(ofUnits.map((square) => square * square))];
	});
	return fourths === 0 ? Number.POSITIVE_INFINITY : (squares * squares) / fourths;
}

/** All digits of a mean prediction could be solved for the sums of integer terms, and so for a rare level's count. */
function rounded(performance: Performance): Performance {
	const placeFor = ({ estimate, lower, upper }: Estimate) =>
		lower === null || upper === null
			? placeOfDigit(estimate ?? 0, DIGITS)
			: placeOfDigit(upper - lower, DIGITS - 1);
	const coarse = (one: Estimate): Estimate => {
		const round = (value: number | null) => (value === null ? null : roundedAt(value, placeFor(one)));
		return { estimate: round(one.estimate), lower: round(one.lower), upper: round(one.upper) };
	};
	return {
		...performance,
		...Object.fromEntries(
			MEASURES.flatMap((key) => (performance[key] ? [[key, coarse(performance[key])]] : [])),
		),
		calibration: performance.calibration.map(({ records, predicted, observed }) => ({
			records,
			predicted: roundedAt(predicted, placeFor(observed)),
			observed: coarse(observed),
		})),
	};
}

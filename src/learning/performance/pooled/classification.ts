/** The pooled performance of a classifier, or of a score that only ranks the rows. */

import { sumOf } from "#src/statistics/sumOf.ts";
import { sortDistinct } from "../binFinder.ts";
import { CURVE_GROUPS, DECISION_STEPS, DECISION_THRESHOLDS, USUAL_THRESHOLDS } from "../localPlan.ts";
import type { ScoredRows } from "../localRows.ts";
import { splitColumns } from "../localRows.ts";
import type { ClassificationPlan, Edges } from "../plan.ts";
import { type Census, locateParts } from "./census.ts";
import { type Classes, countUnits, isFew } from "./counts.ts";
import {
	MAX_PER_ROW,
	measurePlan,
	measureSets,
	noteWithheld,
	type RowSet,
	type SumBounds,
} from "./measurement.ts";
import {
	type Axis,
	boundPlanLength,
	chooseAxisBins,
	MAX_PLAN_SUMS,
	type OutputBins,
	type OutputPlan,
	planOutput,
	REFINEMENTS,
	surveyAxis,
} from "./outputPlan.ts";
import { mapScores } from "./ranks.ts";
import type { GuardedPerformance, PooledPerformance } from "./result.ts";
import type { PooledQuestion } from "./settings.ts";
import { type PooledSteps, sumTogether } from "./sums.ts";
import { stepAbove } from "./survey.ts";
import {
	chooseScoreThresholds,
	chooseUsualThresholds,
	listTenths,
	MAX_SCORE_THRESHOLDS,
} from "./usualCuts.ts";

type Question = Extract<PooledQuestion, { task: "classification" }>;

const BINARY_BINS = 256;
const CLASS_BINS = 128;
const PART_BINS = 64;
const PASSES = 2 + REFINEMENTS;
/** The accuracy of two classes counts the rows above one half. */
const ACCURACY_CUT = stepAbove(0.5);
/** Bounds what a pass holds for each cut, and for each output besides its bins and cuts. */
const VALUES_PER_CUT = 12;
const VALUES_PER_OUTPUT = 64;

export function boundClassifierSums({ outputs, thresholds }: Question, parts: number): SumBounds {
	const bins = outputs === 1 ? BINARY_BINS : CLASS_BINS;
	const cuts =
		(thresholds?.length ?? MAX_SCORE_THRESHOLDS) + CURVE_GROUPS + (outputs === 1 ? DECISION_STEPS : 0);
	const boundPass = (own: number) => 3 * own + VALUES_PER_CUT * cuts + VALUES_PER_OUTPUT;
	const ofOutput = Math.max(
		boundPlanLength(bins, cuts, 2, parts),
		boundPass(bins),
		parts * boundPass(PART_BINS),
	);
	return { maxSums: MAX_PLAN_SUMS + 1 + PASSES * (parts > 0 ? 2 : 1), maxLength: outputs * ofOutput };
}

export function measurePooledClassifier(census: Census, question: Question): PooledSteps<PooledPerformance> {
	if (question.outputs > 1) return measureClasses(census, question);
	return question.ranksOnly ? measureScore(census, question) : measureTwoClasses(census, question);
}

function* measureTwoClasses(census: Census, question: Question): PooledSteps<PooledPerformance> {
	const axis = createAxis(question, 0);

	const ranges = yield* surveyAxis(census, axis, [
		...(question.thresholds ?? USUAL_THRESHOLDS),
		ACCURACY_CUT,
		...DECISION_THRESHOLDS,
	]);
	const thresholds = question.thresholds ?? chooseUsualThresholds([ranges]);
	const first = question.thresholds ? [...thresholds, ACCURACY_CUT] : [ACCURACY_CUT, ...thresholds];
	const wanted = { first, hasCurve: true, last: DECISION_THRESHOLDS };
	const fine = chooseAxisBins(census, axis, ranges, [
		...first,
		...listTenths(ranges),
		...DECISION_THRESHOLDS,
	]);
	const plan = yield* planOutput(census, axis, { ranges, fine }, selectClass(1), wanted);

	const decisions = [...sortDistinct([...DECISION_THRESHOLDS, ...thresholds])];
	// The net benefit weighs a false positive by the odds of the threshold, and a person's variance holds its square.
	const odds = decisions.at(-1)! / (1 - decisions.at(-1)!);
	const maxPerRow = Math.max(MAX_PER_ROW, census.all.units < census.all.records ? odds * odds : 0);
	return yield* measureSets(census, function* (set) {
		const bins = selectBins(plan, set);
		const [listed, decided] = [divideCuts(thresholds, bins), divideCuts(decisions, bins)];
		const own = buildPlan([bins], thresholds, decided.shown);
		const measured = yield* measurePlan(census, own, set.select, maxPerRow);
		const accuracy = !bins.allowed.includes(ACCURACY_CUT);
		return noteWithheld(accuracy ? omitAccuracy(measured) : measured, {
			thresholds: listed.withheld,
			decisionThresholds: decided.withheld,
			accuracy,
		});
	});
}

/** The scores are mapped to numbers from 0 to 1, measured as if they were probabilities, and keep only what ranks give. */
function* measureScore(census: Census, question: Question): PooledSteps<PooledPerformance> {
	const axis = createAxis(question, 0);
	const ranges = yield* surveyAxis(census, axis, question.thresholds);
	const fine = chooseAxisBins(census, axis, ranges, question.thresholds);
	const thresholds = question.thresholds ?? chooseScoreThresholds(fine, ranges);
	const plan = yield* planOutput(census, axis, { ranges, fine }, selectClass(1), {
		first: thresholds,
		hasCurve: false,
		last: [],
	});

	return yield* measureSets(census, function* (set) {
		const bins = selectBins(plan, set);
		const { shown, withheld } = divideCuts(thresholds, bins);
		const edges = sortDistinct([...bins.fine, ...shown]);
		const { placeScore, placeEdge, rank } = mapScores(ranges, edges);
		const placed = {
			fine: edges.map(placeEdge),
			allowed: shown.map(placeEdge),
			curve: new Float64Array(0),
			refinement: { maxSteps: 0, rank },
		};
		const view: RowSet["select"] = (rows) => {
			const own = set.select(rows);
			return { ...own, predictions: own.predictions.map((scores) => scores.map(placeScore)) };
		};
		const measured = yield* measurePlan(census, buildPlan([placed], [...placed.allowed]), view);
		const { records, units, events = 0, measures } = measured;
		const table = measured.thresholds!.map((row, at) => ({ ...row, threshold: shown[at]! }));
		const kept = { auc: measures.auc, meanObserved: measures.meanObserved };
		return noteWithheld(
			{ records, units, events, measures: kept, thresholds: table },
			{ thresholds: withheld },
		);
	});
}

function* measureClasses(census: Census, question: Question): PooledSteps<PooledPerformance> {
	const { all, parts, smallestCell } = census;
	const hasFew = (units: Iterable<number>) => [...units].some((own) => isFew(own, smallestCell));
	const hidesClasses = hasFew(all.outcomes);
	const hidesPartClasses = hidesClasses || parts.some(({ outcomes }) => hasFew(outcomes));

	const axes = Array.from({ length: question.outputs }, (_, output) => createAxis(question, output));
	const ranges = yield* sumTogether(
		axes.map((axis) => surveyAxis(census, axis, question.thresholds ?? USUAL_THRESHOLDS)),
	);
	const thresholds = hidesClasses ? [] : (question.thresholds ?? chooseUsualThresholds(ranges));
	const wanted = { first: thresholds, hasCurve: !hidesClasses, last: [] };
	const plans = yield* sumTogether(
		axes.map((axis, output) => {
			const fine = chooseAxisBins(census, axis, ranges[output]!, [
				...thresholds,
				...listTenths(ranges[output]!),
			]);
			return planOutput(census, axis, { ranges: ranges[output]!, fine }, selectClass(output), wanted);
		}),
	);
	const hits = yield* countHits(census);
	const hidesAccuracy = hasFew(hits.map(sumOf));
	const hidesPartAccuracy = hidesAccuracy || hits.some(hasFew);

	return yield* measureSets(census, function* (set) {
		const bins = plans.map((plan) => selectBins(plan, set));
		const accuracy = set.part ? hidesPartAccuracy : hidesAccuracy;
		const measured = yield* measurePlan(census, buildPlan(bins, thresholds), set.select);
		const { classes, ...rest } = accuracy ? omitAccuracy(measured) : measured;
		if (set.part ? hidesPartClasses : hidesClasses) return noteWithheld(rest, { classes: true, accuracy });

		const withheld = thresholds.filter((threshold) =>
			bins.some(({ allowed }) => !allowed.includes(threshold)),
		);
		return noteWithheld({ ...rest, classes: classes! }, { thresholds: withheld, accuracy });
	});
}

function createAxis({ outputs, ranksOnly }: Question, output: number): Axis {
	return {
		name: `prediction ${output}`,
		isProbability: !ranksOnly,
		bins: outputs === 1 ? BINARY_BINS : CLASS_BINS,
		partBins: PART_BINS,
		read: ({ predictions }) => predictions[output]!,
	};
}

function selectClass(positive: number): Classes {
	return { count: 2, find: ({ outcomes }, row) => Number(outcomes[row] === positive) };
}

function selectBins(plan: OutputPlan, { part }: RowSet): OutputBins {
	return part ? plan.parts[part.index]! : plan.all;
}

function divideCuts(wanted: readonly number[], { allowed }: OutputBins) {
	return {
		shown: Float64Array.from(wanted.filter((cut) => allowed.includes(cut))),
		withheld: wanted.filter((cut) => !allowed.includes(cut)),
	};
}

function buildPlan(
	bins: readonly OutputBins[],
	thresholds: readonly number[],
	decisionThresholds: Edges = new Float64Array(0),
): ClassificationPlan {
	const outputs = bins.map((own) => ({ ...own, thresholds: divideCuts(thresholds, own).shown }));
	return { task: "classification", outputs, thresholds: Float64Array.from(thresholds), decisionThresholds };
}

function omitAccuracy(performance: GuardedPerformance): GuardedPerformance {
	const { accuracy: _, ...measures } = performance.measures;
	return { ...performance, measures };
}

/** Returns the units whose likeliest class is wrong, and those whose is right, each by part. */
function* countHits({ all, parts }: Census): PooledSteps<Float64Array[]> {
	const isHit = ({ predictions, outcomes }: ScoredRows, row: number) => {
		let likeliest = 0;
		for (let output = 1; output < predictions.length; output++)
			if (predictions[output]![row]! > predictions[likeliest]![row]!) likeliest = output;
		return Number(likeliest === outcomes[row]);
	};
	const table = yield* countUnits(
		{
			name: "hits",
			lines: Math.max(1, parts.length),
			classes: { count: 2, find: isHit },
			locate: (rows) => (parts.length === 0 ? () => 0 : locateParts(parts, rows)),
		},
		all.records,
	);
	return splitColumns(table, 2);
}

/**
 * Divides a measuring plan's budget in its later passes. It reads only the noisy results of the earlier ones. Poor shares
 * cost accuracy but not privacy, because findings.ts has the kernel check their total against the charge.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { mayHoldCodes } from "../describing/repeatedIds.ts";
import { isFlagColumn } from "./featureFinding.ts";
import {
	holdsOnlyFlags,
	holdsOnlyText,
	holdsWholeNumbers,
	mayHoldOtherNumbers,
	recordsIn,
	TEXT_FORMS,
} from "./forms.ts";
import { QUANTITY_MAGNITUDE } from "./labelFinding.ts";
import { dateCells, type Measured, numberCells, reaches, type Survey } from "./measured.ts";
import { type MeasuredColumn, type MeasuringPlan, shareFor } from "./measuringPlan.ts";
import { dateBulk, type NoisyCells, numberBulk } from "./ranges.ts";

/** The releases of one column in the last pass, and their weights or shares. 0 stands for no release. */
export type Needs = Readonly<Record<"values" | "ranges" | "pairs" | "repeats", number>>;

/**
 * The survey aims at `ample` records per sigma, at which it finds cells with 5% of them. Below `least`, it would find
 * nothing in most features.
 */
const SURVEY = { ample: 100, least: 10, minShare: 0.1, maxShare: 0.4 };
/** A doubtful flag's forms get this many times their first share, and all of them together at most `maxShare`. */
const SECOND_LOOK = { timesFirst: 2, maxShare: 0.05 };
/** The part of the budget beyond the label's that the survey may take: if features hold text, and if none does. */
const SURVEY_OF_REST = { withText: 0.5, withoutText: 0.8 };
/** The label's part of the survey, unless that is less than a feature's. */
const LABEL_IN_SURVEY = 0.2;
/** No model is possible without the label, so it gets these records per sigma before any feature is served. */
const LABEL_FIRST = {
	survey: { rowsPerSigma: 30, maxShare: 0.22 },
	values: { rowsPerSigma: 35, maxShare: 0.38 },
};
/** The part of the last pass for the values of a label: if it may hold classes, and if it spreads like a quantity. */
const LABEL_IN_LAST_PASS = { classes: 0.4, quantity: 0.1 };
/** Class codes rarely fill this many range cells. */
const QUANTITY_CELLS = 4;
/**
 * What a feature's releases weigh in the last pass. Repeating its range cells matters only if they showed nothing, or if no
 * column needs more.
 */
const WEIGHTS = { values: 1, unseenRanges: 0.3, ranges: 0.02, pairs: 0.2, repeats: 0.1 };
/** Text that stays below this many standard deviations in the survey is too rare to hold a category. */
const SOME_TEXT = 2;
const NOTHING: Needs = { values: 0, ranges: 0, pairs: 0, repeats: 0 };

/**
 * Returns each column's share in a second look at its forms, or 0. An amount that is mostly zero can pass for a flag, and
 * would then lose all its other values.
 */
export function secondLookShares(plan: MeasuringPlan, allForms: readonly Measured["forms"][]): number[] {
	const isDoubtful = plan.columns.map(({ name, findsBounds }, place) => {
		const forms = name !== plan.label && findsBounds ? allForms[place] : undefined;
		return forms !== undefined && isFlagColumn(plan, name, forms) && mayHoldOtherNumbers(forms);
	});
	const most = SECOND_LOOK.maxShare / isDoubtful.filter(Boolean).length;
	return plan.columns.map(({ formShare }, place) =>
		isDoubtful[place] ? Math.min(most, SECOND_LOOK.timesFirst * formShare) : 0,
	);
}

/**
 * Returns each column's share in the survey, or 0. Some of the budget is always left.
 * @param left the share that the forms have left
 */
export function surveyShares(
	plan: MeasuringPlan,
	allForms: readonly Measured["forms"][],
	left: number,
): number[] {
	const { label, columns } = plan;
	const isSurveyed = columns.map((column, place) => needsSurvey(plan, column, allForms[place]));
	const labelPlace = columns.findIndex(({ name }) => name === label);
	const features = isSurveyed.filter((one, place) => one && place !== labelPlace).length;
	const labelWeight = isSurveyed[labelPlace]
		? Math.max(1, (features * LABEL_IN_SURVEY) / (1 - LABEL_IN_SURVEY))
		: 0;
	const weights = Math.max(1, features + labelWeight);
	const usual = clamp(weights * shareFor(plan, SURVEY.ample), SURVEY.minShare, SURVEY.maxShare) / weights;

	const ofLabel = labelWeight && Math.max(labelWeight * usual, labelFirst(plan, "survey"));
	const labelForms = allForms[labelPlace];
	const mayHoldClasses = labelForms !== undefined && recordsIn(labelForms, ["fraction"]) === 0;
	const reserved = ofLabel + (mayHoldClasses ? labelFirst(plan, "values") : 0);
	const rest = left - reserved;
	const hasText = allForms.some((forms, place) => place !== labelPlace && forms && holdsOnlyText(forms));
	const room = rest * SURVEY_OF_REST[hasText ? "withText" : "withoutText"];
	const each = Math.min(usual, room / Math.max(1, features));

	const ofFeature = each < shareFor(plan, SURVEY.least) ? 0 : each;
	return isSurveyed.map((one, place) => (place === labelPlace ? ofLabel : one ? ofFeature : 0));
}

function needsSurvey(plan: MeasuringPlan, column: MeasuredColumn, forms: NoisyCells | undefined): boolean {
	if (!column.findsBounds || forms === undefined) return false;
	if (column.name !== plan.label) return !holdsOnlyText(forms) && !isFlagColumn(plan, column.name, forms);
	// In a large table, the survey also counts the records whose classes get no name.
	const holdsClasses = holdsOnlyText(forms) || (holdsOnlyFlags(forms) && plan.labelKind !== "number");
	return plan.size === "large" || !holdsClasses;
}

function labelFirst(plan: MeasuringPlan, release: keyof typeof LABEL_FIRST): number {
	const { rowsPerSigma, maxShare } = LABEL_FIRST[release];
	return Math.min(maxShare, shareFor(plan, rowsPerSigma));
}

/** Returns each column's shares in the last pass. They add up to `passShare`, unless no column needs anything. */
export function lastPassShares(
	plan: MeasuringPlan,
	known: readonly Pick<Measured, "forms" | "survey">[],
	passShare: number,
): Needs[] {
	const { label, columns } = plan;
	const labelPlace = columns.findIndex(({ name }) => name === label);
	const needs = columns.map((column, place) =>
		place === labelPlace ? NOTHING : needsOf(plan, column, known[place]!),
	);
	const weights = sumOf(needs.flatMap((one) => Object.values(one)));

	const ofLabel =
		labelPlace < 0 ? 0 : weights === 0 ? passShare : labelShareOf(plan, known[labelPlace]!, passShare);
	const scale = (passShare - ofLabel) / (weights || 1);
	return needs.map(({ values, ranges, pairs, repeats }, place) => ({
		values: place === labelPlace ? ofLabel : scale * values,
		ranges: scale * ranges,
		pairs: scale * pairs,
		repeats: scale * repeats,
	}));
}

function labelShareOf(
	plan: MeasuringPlan,
	{ forms, survey }: Pick<Measured, "forms" | "survey">,
	passShare: number,
): number {
	const numbers = survey && numberBulk(numberCells(survey));
	const isQuantity =
		(forms !== undefined && recordsIn(forms, ["fraction"]) > 0) ||
		(numbers !== undefined && reaches(numbers, QUANTITY_MAGNITUDE) && numbers.filledCells >= QUANTITY_CELLS);
	if (isQuantity) return LABEL_IN_LAST_PASS.quantity * passShare;
	return clamp(labelFirst(plan, "values"), LABEL_IN_LAST_PASS.classes * passShare, 0.9 * passShare);
}

function needsOf(
	plan: MeasuringPlan,
	{ name, findsBounds }: MeasuredColumn,
	{ forms, survey }: Pick<Measured, "forms" | "survey">,
): Needs {
	if (forms === undefined || (findsBounds && isFlagColumn(plan, name, forms))) return NOTHING;
	const hasSerials = recordsIn(forms, ["serial"]) > recordsIn(forms, ["text"]);
	const repeats = plan.maxCodeColumns > 0 && mayHoldCodes(name, hasSerials) ? WEIGHTS.repeats : 0;
	if (!findsBounds || holdsOnlyText(forms)) return { ...NOTHING, values: WEIGHTS.values, repeats };

	const { found, hasText, mayCountRows } = survey ? seenIn(survey) : unseen(forms);
	const isWhole = holdsWholeNumbers(forms);
	const mayBeWhole = isWhole || (found > 0 && recordsIn(forms, ["flag", "fraction"]) === 0);
	return {
		values: hasText ? WEIGHTS.values : 0,
		ranges: found > 0 ? WEIGHTS.ranges : survey && !hasText ? WEIGHTS.unseenRanges : 0,
		pairs: mayBeWhole && mayCountRows ? WEIGHTS.pairs : 0,
		repeats: isWhole || hasText ? repeats : 0,
	};
}

function seenIn(survey: Survey) {
	const [numbers, dates] = [numberBulk(numberCells(survey)), dateBulk(dateCells(survey))];
	const found = Math.max(numbers?.count ?? 0, dates?.count ?? 0);
	return {
		found,
		hasText: survey.texts > Math.max(SOME_TEXT * survey.textSigma, found / 2),
		// Distinct integers need at least as wide a span as they are many.
		mayCountRows: numbers === undefined ? dates === undefined : reaches(numbers, numbers.count / 4),
	};
}

function unseen(forms: NoisyCells) {
	return {
		found: 0,
		hasText: recordsIn(forms, TEXT_FORMS) > 0,
		mayCountRows: recordsIn(forms, ["flag"]) === 0,
	};
}

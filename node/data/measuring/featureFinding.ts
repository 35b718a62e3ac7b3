/** Derives a feature's kind, bounds, categories, cycles and codes from what was released about it, by post-processing. */

import { isDoubtfulWord, isNone } from "#src/data/features/cellCodes.ts";
import { isBeyondLimit } from "#src/data/features/numberTexts.ts";
import type { CycleName } from "#src/data/features/timestamps.ts";
import { inferKind, STRAY_SHARES } from "../describing/columnKind.ts";
import { suggestsPerson } from "../describing/repeatedIds.ts";
import { codeColumnsAmong, cyclesFor, mayBeNumericCodes, REPEATED_SHARE } from "../describing/richColumns.ts";
import {
	DATE_FORMS,
	FORMS,
	holdsOnlyFlags,
	holdsWholeNumbers,
	NUMBER_FORMS,
	recordsIn,
	TEXT_FORMS,
} from "./forms.ts";
import { type Counted, categoriesAmong, dateCells, type Measured, numberCells, total } from "./measured.ts";
import { type Declaration, isExactReading, type MeasuringPlan } from "./measuringPlan.ts";
import {
	type Bulk,
	dateBounds,
	dateBulk,
	estimateRange,
	type NoisyCells,
	type NumberRange,
	numberBounds,
	numberBulk,
	seemsBinary,
	typicalDate,
	typicalNumber,
	WIDE,
} from "./ranges.ts";

/** What the histograms show about a column. Values are sorted by descending noisy count. */
export type Finding = (Declaration | { readonly kind: "yes-no" }) & {
	/** A number or date near the median, which stands in for missing ones. */
	readonly typical?: number | string;
	/** Where most values of a number lie, if its histogram shows most of them. */
	readonly range?: NumberRange | undefined;
	/** Whether a number shows no value but 0 and 1. */
	readonly seemsBinary?: boolean;
	/** Whether a number has wide public bounds, because the histograms missed many of its values. */
	readonly isWide?: boolean;
	/** The cycles of a date that the model can learn. */
	readonly cycles?: readonly CycleName[];
	/** Present if the column gets codes: the noisy number of records whose codes the model can learn. */
	readonly codeRecords?: number;
	/** Whether a label has classes that are too rare to be named, and needs a class for them. */
	readonly hasUnnamed?: boolean;
};

export type Findings = ReadonlyMap<string, Finding>;

/**
 * A column with more consecutive pairs per number than this holds row numbers. The threshold is between a
 * fifth and a half.
 */
export const ROW_NUMBER_PAIRS = 0.3;
/** The standard deviations that a count of pairs or of repeats must exceed. */
const CLEAR_SIGMAS = { amounts: 3.5, pairs: 3.5, repeats: 2.5 };
/** If the survey saw a smaller share of a column's numbers or dates, bounds from it could clamp many. */
const MIN_SEEN_SHARE = 0.75;
/** Whole numbers are the levels of a scale if at most this many values hold this share of them. */
const LEVELS = { maxValues: 20, minShare: 0.9 };
const DAYS_IN_YEAR = 365.25;

/** Whether a column is read as yes and no. In a small table, a curve for each flag would drown the other columns in noise. */
export function isFlagColumn({ size, operands }: MeasuringPlan, name: string, forms: NoisyCells): boolean {
	return size !== "large" && !operands?.has(name) && holdsOnlyFlags(forms);
}

export function featureFinding(plan: MeasuringPlan, place: number, measured: Measured): Finding {
	const { name, findsBounds } = plan.columns[place]!;
	const { forms, survey, values } = measured;
	const asText = textFinding(plan, measured);
	if (!findsBounds || forms === undefined) return asText;
	if (isFlagColumn(plan, name, forms)) return { kind: "yes-no" };

	const [numbers, dates] = survey ? [numberBulk(numberCells(survey)), dateBulk(dateCells(survey))] : [];
	const numberCount = Math.max(numbers?.count ?? 0, recordsIn(forms, NUMBER_FORMS));
	const dateCount = Math.max(dates?.count ?? 0, recordsIn(forms, DATE_FORMS));
	const named = total(values.filter(([value]) => !isNone(value) && !isDoubtfulWord(value)));
	const texts = asText.codeRecords === undefined ? named : Math.max(named, recordsIn(forms, TEXT_FORMS));
	const limits = total(values.filter(([value]) => isBeyondLimit(value)));
	const isMeasured = recordsIn(forms, ["fraction"]) > 0;
	const cells = { numbers: numberCount, dates: dateCount, limits, texts: texts - limits, isMeasured };
	const kind = inferKind(cells, STRAY_SHARES.ofUnlisted);
	// As a number, a scale such as 1, 2, 3a, 3b or <1, 2, 3, 4+ would lose its other levels.
	const hasOtherLevels = named > 0 && kind !== "date" && !isMeasured && !plan.operands?.has(name);
	const levels = hasOtherLevels ? listLevels(measured, numberCount) : [];
	if (levels.length > 0) {
		const all = [...values, ...levels].sort(([, one], [, other]) => other - one);
		return textFinding(plan, { ...measured, values: all });
	}
	if (kind === "text") return asText;

	const most = Math.max(numberCount, dateCount);
	const seen = (bulk: Bulk | undefined) => (bulk && bulk.count >= MIN_SEEN_SHARE * most ? bulk : undefined);
	if (kind === "date") return dateFinding(plan, name, forms, seen(dates));
	const { pairs } = measured;
	const isRowNumber =
		pairs !== undefined && pairs.count > Math.max(CLEAR_SIGMAS.pairs * pairs.sigma, ROW_NUMBER_PAIRS * most);
	if (isRowNumber || (numbers === undefined && suggestsPerson(name))) return { kind: "ignored" };

	const magnitude = seen(numbers) && Math.max(...numbers!.span.map(Math.abs));
	const flagShare = recordsIn(forms, ["flag"]) / most;
	const mayBeCodes = holdsWholeNumbers(forms) && mayBeNumericCodes({ name, flagShare, magnitude });
	// An amount that is mostly zero spreads its other values over too many cells to show.
	const hidesAmounts =
		numbers !== undefined &&
		numbers.span[0] === 0 &&
		numbers.span[1] <= 1 &&
		forms.counts[FORMS.indexOf("whole")]! > (plan.size === "large" ? CLEAR_SIGMAS.amounts : 1) * forms.sigma;
	const repeatedShare = isExactReading(plan) ? REPEATED_SHARE.exactNumbers : REPEATED_SHARE.numbers;
	return {
		kind: "number",
		...(survey && numbers && seen(numbers) && !hidesAmounts
			? {
					bounds: numberBounds(numbers, numberCells(survey)),
					seemsBinary: seemsBinary(numbers),
					range: estimateRange(numberCells(survey)),
				}
			: { bounds: [...WIDE.numbers], isWide: true }),
		typical: numbers ? typicalNumber(numbers) : 0,
		...(mayBeCodes && codesIf(measured.repeats, repeatedShare * most)),
	};
}

/** Returns a column's numbers with their counts if they are few and were counted, and otherwise none. */
function listLevels({ numberValues = [] }: Measured, numberCount: number): Counted {
	const areFew =
		numberValues.length <= LEVELS.maxValues && total(numberValues) >= LEVELS.minShare * numberCount;
	return areFew ? numberValues : [];
}

function textFinding({ publicRows, repeatFloor, isShared }: MeasuringPlan, measured: Measured): Finding {
	const { forms, values, valueSigma, repeats } = measured;
	// The count of repeats leaves out 0 and 1.
	const named = values.filter(([value]) => value !== "0" && value !== "1");
	const unnamed = repeats && {
		count: repeats.count - total(named.map(([value, count]) => [value, Math.max(0, count - repeatFloor)])),
		sigma: Math.sqrt(repeats.sigma ** 2 + named.length * valueSigma ** 2),
	};
	const codes = codesIf(unnamed, REPEATED_SHARE.texts * publicRows);

	const categories = categoriesAmong(values);
	if (categories.length > 0 || codes) return { kind: "category", values: categories, ...codes };

	// The members together may have enough records for texts whose repeats the noise hides in this file.
	const mayRepeat =
		repeats && repeats.count + CLEAR_SIGMAS.repeats * repeats.sigma > REPEATED_SHARE.texts * publicRows;
	return isShared && mayRepeat && forms && recordsIn(forms, ["text"]) > 0
		? { kind: "category", values: [], codeRecords: recordsIn(forms, ["text"]) }
		: { kind: "ignored" };
}

function codesIf(
	repeats: Measured["repeats"],
	leastRecords: number,
): Pick<Finding, "codeRecords"> | undefined {
	const isClear = repeats && repeats.count > Math.max(leastRecords, CLEAR_SIGMAS.repeats * repeats.sigma);
	return isClear ? { codeRecords: repeats.count } : undefined;
}

function dateFinding(
	{ training, publicRows, compared, isShared }: MeasuringPlan,
	name: string,
	forms: NoisyCells,
	dates: Bulk | undefined,
): Finding {
	const [days, moments, annotated] = (["day", "moment", "annotated"] as const).map((form) =>
		recordsIn(forms, [form]),
	) as [number, number, number];
	const column = {
		name,
		days,
		moments,
		annotated,
		spanYears: dates && (dates.span[1] - dates.span[0]) / DAYS_IN_YEAR,
	};
	const signal = isShared ? Number.POSITIVE_INFINITY : publicRows * (training?.epsilon ?? 0);
	return {
		kind: "date",
		bounds: dates ? dateBounds(dates) : [...WIDE.dates],
		typical: dates ? typicalDate(dates) : WIDE.typicalDate,
		cycles: compared?.has(name) ? [] : cyclesFor(column, signal),
	};
}

/** Leaves codes on as many columns as the training can serve. Without noise, there is no budget to divide among them. */
export function withFewCodes(plan: MeasuringPlan, findings: Findings): Findings {
	if (isExactReading(plan)) return findings;
	const candidates = [...findings].flatMap(([name, { kind, codeRecords: records }]) =>
		records === undefined ? [] : { name, isText: kind === "category", records },
	);
	const kept = codeColumnsAmong(candidates, plan.maxCodeColumns);
	return new Map([...findings].map(([name, found]) => [name, kept.has(name) ? found : withoutCodes(found)]));
}

export function withoutCodes({ codeRecords: _, ...found }: Finding): Finding {
	return found.kind === "category" && found.values.length === 0 ? { kind: "ignored" } : found;
}

/**
 * Detects whether a column's unit differs from the schema's. Populations differ too, so the values alone suggest a
 * conversion only if the column's name says what it measures, and one well-known factor explains the whole range.
 */
import type { ColumnMapping } from "#src/data/mapping/keys.ts";
import { changesUnit } from "#src/data/mapping/units.ts";
import type { Mismatch } from "../../api/jobs/fileFit.ts";
import { nameConversion } from "./conversionName.ts";
import { type Answers, findAnswer, type Outcome, type Pair, type Range } from "./findings.ts";
import {
	areFarApart,
	findCoarseRange,
	findPercentiles,
	measureDistance,
	type Numbers,
	readNumbers,
} from "./ranges.ts";
import { findUnit, parseName, type Quantity, SHARE, type Unit } from "./unitTable.ts";

type Conversion = NonNullable<Mismatch["conversion"]>;

interface Guess {
	readonly conversion: Conversion;
	readonly isSure: boolean;
	/** Whether a population of another age would look the same, as children in kilograms do beside adults in pounds. */
	readonly mayBeAge?: boolean;
}

export interface UnitContext {
	readonly answers: Answers;
	/** Whether the entry's conversion is that of an earlier delivery. One that was stated for this file is never replaced. */
	readonly isInherited: boolean;
	/** Whether the file's persons are much younger or older than the expected ones. */
	readonly hasOtherAges: boolean;
	/** Whether to ask about a unit that only the file's header states. Set it if there are no ranges to compare. */
	readonly asksForUnknownUnits?: boolean;
}

/** The quantity and the units that the names in the file and in the schema state. */
interface Stated {
	readonly quantity: Quantity | undefined;
	readonly from: Unit | undefined;
	readonly to: Unit | undefined;
}

const NO_CONVERSION: Conversion = { factor: 1, offset: 0 };
/** The factors to try if a column's name states no quantity. Smaller factors are common between populations. */
const BARE_FACTORS = [12, 365.25 / 12, 100, 365.25, 1000];

/** All distances are in octaves. Pounds and kilograms are 1.14 apart. */
const OCTAVES = {
	/** Closer ranges agree. */
	minDifference: 0.75,
	/** The most that may remain after a conversion. */
	maxRemainder: 1.2,
	/** The same after a factor that nothing but the values suggests. */
	maxBareRemainder: 0.3,
	/** Between a child's weight or height and an adult's, there may be this much. */
	maxGrowth: 2,
	/** Populations do not differ by this much, which is a factor of 64. */
	maxPopulations: 6,
	/** Closer factors are the same guess. */
	sameFactor: 0.15,
};
/** What may remain after a conversion, as a share of the distance to the next possible factor. */
const REMAINDER_SHARES = { sure: 0.3, doubtful: 0.5 };

/** Compares a numeric column's unit with the schema's. */
export function matchUnit(pair: Pair, context: UnitContext): Outcome {
	const { answers, isInherited, hasOtherAges, asksForUnknownUnits } = context;
	const { column, fileColumn, entry, expectedRange } = pair;
	const numbers = readNumbers(pair.cells);
	const current = { factor: entry.factor ?? 1, offset: entry.offset ?? 0 };
	const isStated = (entry.factor ?? entry.offset) !== undefined;
	const isComparable = numbers.length > 0 && expectedRange !== undefined;
	const id = `unit:${column.name}`;
	const facts = {
		...{ id, column: column.name, fileColumn },
		...(isComparable && { range: findPercentiles(numbers), expectedRange }),
	};

	// The operator has said that the unit is right. The factor records that.
	if (answers.get(id) === "") return { findings: [], entry: { ...entry, factor: current.factor } };
	if (isStated && !isInherited && !changesUnit(entry)) return { findings: [], entry };

	const guess = isStated && !isInherited ? undefined : guessConversion(pair, numbers, current, isStated);
	if (guess !== undefined) {
		const { conversion } = guess;
		const isSure = guess.isSure && !(guess.mayBeAge && hasOtherAges);
		const choices = [nameConversion(conversion)];
		const answer = isSure ? choices[0] : findAnswer(answers, id, choices);
		const found = { ...facts, code: "other_unit", conversion } as const;
		if (answer === undefined) return { findings: [{ ...found, status: "question", choices }], entry };
		return { findings: [{ ...found, status: "suggested" }], entry: setConversion(entry, conversion) };
	}

	const possible = asksForUnknownUnits && !isStated ? listPossibleConversions(pair) : [];
	if (possible.length > 0) {
		const conversion = possible.find((one) => nameConversion(one) === answers.get(id));
		const found = { ...facts, code: "other_unit" } as const;
		if (conversion === undefined)
			return { findings: [{ ...found, status: "question", choices: possible.map(nameConversion) }], entry };
		return {
			findings: [{ ...found, status: "suggested", conversion }],
			entry: setConversion(entry, conversion),
		};
	}

	const isFar = isComparable && areFarApart(findCoarseRange(convert(numbers, current)), expectedRange);
	const applied = changesUnit(entry) && { conversion: current };
	return {
		findings: isFar ? [{ ...facts, ...applied, code: "other_range", status: "warning" }] : [],
		entry,
	};
}

/** Whether a column's numbers lie where the schema's do, if need be in another unit. Undefined if that is unknown. */
export function hasExpectedRange(pair: Pair): boolean | undefined {
	const numbers = readNumbers(pair.cells);
	if (numbers.length === 0 || pair.expectedRange === undefined) return undefined;
	const guess = guessConversion(pair, numbers, NO_CONVERSION, false);
	const range = findCoarseRange(convert(numbers, guess?.isSure ? guess.conversion : NO_CONVERSION));
	const distance = measureDistance(range, pair.expectedRange);
	// Zeros leave no distance, but they do not make a flag, coded 0 and 1 or 1 and 2, look like a count.
	const [lower, higher] = [range.high, pair.expectedRange.high].sort((a, b) => a - b) as [number, number];
	if (distance === undefined && lower >= 0 && lower <= 1 && higher > 2) return false;
	return !areFarApart(range, pair.expectedRange) && (distance ?? 0) < 1;
}

/** Whether a column holds ages that differ from the expected ones in any unit. */
export function holdsOtherAges(pair: Pair): boolean {
	const isAge = pair.column.kind === "number" && parseName(pair.column.name).stem.includes("age");
	return isAge && hasExpectedRange(pair) === false;
}

function guessConversion(
	pair: Pair,
	numbers: Numbers,
	current: Conversion,
	isStated: boolean,
): Guess | undefined {
	const stated = readStatedUnits(pair);
	const { expectedRange } = pair;
	const measure = (conversion: Conversion) =>
		expectedRange && measureDistance(findCoarseRange(convert(numbers, conversion)), expectedRange);
	const difference = measure(current);

	if (stated.from !== undefined && stated.to !== undefined && !isStated) {
		if (stated.from === stated.to) return undefined;
		const conversion = buildConversion(stated.from, stated.to);
		// The header may still name a unit that the export no longer uses.
		const isContradicted = (measure(conversion) ?? 0) > (difference ?? 0) + OCTAVES.minDifference / 2;
		return { conversion, isSure: !isContradicted };
	}
	if (difference === undefined || difference < OCTAVES.minDifference) return undefined;

	const median = findPercentiles(numbers).median;
	const known = [...listConversions(stated, numbers, expectedRange!), ...(isStated ? [NO_CONVERSION] : [])];
	const bare =
		stated.quantity || known.length > 0 ? [] : BARE_FACTORS.flatMap((factor) => [factor, 1 / factor]);
	const candidates = [...known, ...bare.map((factor): Conversion => ({ factor: round(factor), offset: 0 }))]
		.map((conversion) => ({ conversion, remainder: measure(conversion) ?? Number.POSITIVE_INFINITY }))
		.sort((one, other) => one.remainder - other.remainder);
	if (candidates.length === 0) return undefined;

	const { conversion, remainder } = candidates[0]!;
	if (known.length === 0)
		return remainder <= OCTAVES.maxBareRemainder ? { conversion, isSure: false } : undefined;
	const locate = ({ factor, offset }: Conversion) => Math.log2(Math.abs(factor + offset / (median || 1)));
	const gaps = [current, ...known].map((other) => Math.abs(locate(other) - locate(conversion)));
	const gap = Math.min(...gaps.filter((one) => one > OCTAVES.sameFactor));
	if (remainder > Math.min(REMAINDER_SHARES.doubtful * gap, difference / 2)) return undefined;
	const isClose = remainder <= Math.min(REMAINDER_SHARES.sure * gap, OCTAVES.maxRemainder);

	const { adults, units = [] } = stated.quantity ?? {};
	if (adults === undefined) {
		const isNear = Math.abs(locate(conversion) - locate(current)) < OCTAVES.maxPopulations;
		const mayBePopulation =
			isNear && mayShareUnit(stated, median * current.factor + current.offset, expectedRange!);
		return { conversion, isSure: isClose && !mayBePopulation };
	}
	if (stated.from !== undefined || gap > OCTAVES.maxGrowth) return { conversion, isSure: isClose };
	const size = median * (units.find(({ name }) => name === conversion.from)?.factor ?? 1);
	return { conversion, isSure: isClose && size >= adults[0] && size <= adults[1], mayBeAge: true };
}

function readStatedUnits({ column, fileColumn }: Pair): Stated {
	const [own, theirs] = [parseName(fileColumn), parseName(column.name)];
	// An analyte has the units of a concentration, and molar ones too.
	const quantity =
		[theirs.quantity, own.quantity].find((one) => one?.medians) ?? theirs.quantity ?? own.quantity;
	if (quantity === undefined) return { quantity, from: undefined, to: undefined };
	const inSchema = ("unit" in column && column.unit) || theirs.unit?.suffixes[0];
	const [from, to] = [own.unit?.suffixes[0], inSchema].map((text) =>
		text ? findUnit(quantity, text) : undefined,
	);
	return { quantity, from, to };
}

/** Lists the conversions from the unit that a file's header states, if the schema states none. */
function listPossibleConversions(pair: Pair): Conversion[] {
	const { quantity, from, to } = readStatedUnits(pair);
	if (from === undefined || to !== undefined) return [];
	return quantity!.usual.flatMap((unit) => (unit === from ? [] : buildConversion(from, unit)));
}

/** Whether both medians are plausible in one unit, as the ages of children and of adults are in years. */
function mayShareUnit({ quantity, from, to }: Stated, median: number, expected: Range): boolean {
	if (quantity === undefined) return false;
	const named = from ?? to;
	const usual = quantity.usual.filter(({ name }) => name === (quantity.customary ?? name));
	return (named ? [named] : usual).some(
		(unit) => isPlausible(quantity, median, unit) && isPlausible(quantity, expected.median, unit),
	);
}

/** @param slack the factor by which the median may be off */
function isPlausible({ medians }: Quantity, median: number, { factor, offset }: Unit, slack = 1): boolean {
	if (medians === undefined) return true;
	return median * slack * factor + offset >= medians[0] && (median / slack) * factor + offset <= medians[1];
}

/** Lists the conversions between units in which both medians are plausible. */
function listConversions({ quantity, from, to }: Stated, numbers: Numbers, expected: Range): Conversion[] {
	if (quantity === undefined) return listShareConversions(numbers, expected);
	const median = findPercentiles(numbers).median;
	const sources = from ? [from] : quantity.usual.filter((unit) => isPlausible(quantity, median, unit));
	// The proposal's median may be off by half a cell.
	const targets = to
		? [to]
		: quantity.usual.filter((unit) => isPlausible(quantity, expected.median, unit, 1.5));
	return sources.flatMap((one) =>
		targets.flatMap((other) => (one === other ? [] : buildConversion(one, other))),
	);
}

/** Fractions and percentages can be recognized by their limits, whatever the column's name. */
function listShareConversions(numbers: Numbers, expected: Range): Conversion[] {
	const [fraction, percent] = SHARE.units as [Unit, Unit];
	const isWithin = (max: number) =>
		expected.low >= 0 && numbers.every(([value]) => value >= 0 && value <= max);
	if (numbers.length <= 2) return [];
	if (isWithin(1)) return expected.high <= 128 ? [buildConversion(fraction, percent)] : [];
	return isWithin(100) && expected.high <= 1 ? [buildConversion(percent, fraction)] : [];
}

function buildConversion(from: Unit, to: Unit): Conversion {
	const [factor, offset] = [from.factor / to.factor, (from.offset - to.offset) / to.factor];
	return { from: from.name, to: to.name, factor: round(factor), offset: round(offset) };
}

/** Keeps more digits than float32, so that a converted value falls on the same side of a tree's threshold. */
function round(value: number): number {
	return Number(value.toPrecision(11));
}

function convert(numbers: Numbers, { factor, offset }: Conversion): Numbers {
	return numbers.map(([value, count]) => [value * factor + offset, count]);
}

function setConversion({ factor: _, offset: __, ...entry }: ColumnMapping, { factor, offset }: Conversion) {
	return { ...entry, ...(factor !== 1 && { factor }), ...(offset !== 0 && { offset }) };
}

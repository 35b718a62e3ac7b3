/** Finds candidates among a file's columns for each column of a schema that the file lacks by name. */
import { isDated } from "#src/data/features/featureColumns.ts";
import { countCells, type Pair } from "./findings.ts";
import { translateFlag } from "./flags.ts";
import { findNegation } from "./spellings.ts";
import { hasExpectedRange } from "./units.ts";
import { parseName } from "./unitTable.ts";
import { listValues, matchValues, sortCells } from "./values.ts";
import { areAbbreviations, differByTypo, splitIntoWords } from "./words.ts";

/** The degrees of similarity between two names, closest first. `padded`: one adds only words such as `number`. */
const LIKENESS = ["same", "abbreviated", "padded", "related", "none"] as const;
type Likeness = (typeof LIKENESS)[number];

export interface Candidates {
	/** Set if one column is certain enough to be suggested. */
	readonly sure?: string;
	/** Otherwise, the columns to ask the operator about. */
	readonly doubtful: readonly string[];
	/** Whether one of those has a similar name. */
	readonly isLikely?: boolean;
}

interface Option {
	readonly name: string;
	readonly fileColumn: string;
	readonly likeness: Likeness;
	/** `distinctive`: the values alone identify the column. */
	readonly values: "distinctive" | "fitting" | "unknown" | "differing";
}

/** The share of a column's cells that must be of the schema's kind. */
const MIN_READABLE = 0.7;
const MAX_CHOICES = 20;
const MIN_ABBREVIATION_LETTERS = 3;
/** Beyond this many pairs of unmatched columns, only those with similar names have their values compared. */
const MAX_COMPARED_PAIRS = 2000;

/**
 * @param names the schema's columns that the file lacks by name
 * @param spare the file's columns that the schema does not read
 * @param buildPair returns undefined for a column whose cells are not decoded, such as the person
 */
export function findCandidates(
	names: readonly string[],
	spare: readonly string[],
	buildPair: (name: string, fileColumn: string) => Pair | undefined,
): Map<string, Candidates> {
	const compare = buildNameComparison();
	const comparesAll = names.length * spare.length <= MAX_COMPARED_PAIRS;
	let options = names.flatMap((name) =>
		spare.flatMap((fileColumn): Option | [] => {
			const likeness = compare(name, fileColumn);
			if (likeness === "none" && !comparesAll) return [];
			const pair = buildPair(name, fileColumn);
			if (pair === undefined) return { name, fileColumn, likeness, values: "unknown" };
			return hasKind(pair) || likeness === "same"
				? { name, fileColumn, likeness, values: judgeValues(pair) }
				: [];
		}),
	);

	const found = new Map<string, Candidates>();
	const tiers = [
		({ likeness }: Option) => likeness === "same",
		({ likeness, values }: Option) => likeness === "abbreviated" && values !== "differing",
		({ likeness, values }: Option) => likeness === "padded" && values === "fitting",
		({ likeness, values, name, fileColumn }: Option) =>
			likeness === "related" && values === "fitting" && answersNegation(buildPair(name, fileColumn)!),
		// Columns such as `drug1` and `drug2` share their values.
		({ values, name, fileColumn }: Option) => values === "distinctive" && !/\d/.test(name + fileColumn),
	];
	for (const isInTier of tiers) {
		const sure = keepUnique(options.filter(isInTier));
		for (const { name, fileColumn } of sure) found.set(name, { sure: fileColumn, doubtful: [] });
		const taken = new Set(sure.map(({ fileColumn }) => fileColumn));
		options = options.filter(({ name, fileColumn }) => !found.has(name) && !taken.has(fileColumn));
	}

	const lone = new Set(keepUnique(options.filter(({ values }) => values !== "differing")));
	for (const [name, own] of Map.groupBy(options, (option) => option.name)) {
		const pair = buildPair(name, own[0]!.fileColumn);
		// The label and the person column are required, so every column of the same kind is offered.
		const isNeeded = pair === undefined || pair.isTarget;
		const doubtful = own
			.filter((option) => isNeeded || option.likeness !== "none" || lone.has(option))
			.sort((one, other) => rank(one) - rank(other))
			.slice(0, MAX_CHOICES);
		const isLikely = doubtful.some(({ likeness }) => likeness !== "none");
		found.set(name, { doubtful: doubtful.map(({ fileColumn }) => fileColumn), isLikely });
	}
	return found;
}

function rank({ likeness, values }: Option): number {
	return 2 * LIKENESS.indexOf(likeness) + Number(values === "differing");
}

/** Keeps the options whose two columns occur in no other. */
function keepUnique(options: readonly Option[]): Option[] {
	const byName = Map.groupBy(options, ({ name }) => name);
	const byFileColumn = Map.groupBy(options, ({ fileColumn }) => fileColumn);
	return options.filter(
		({ name, fileColumn }) => byName.get(name)!.length === 1 && byFileColumn.get(fileColumn)!.length === 1,
	);
}

/** The names of a yes-no column that stands for one value of a category. */
const SEX_NAMES = new Set(["sex", "male", "female"]);

/** Words that say how a variable is recorded, and not which one it is. */
const PADDING = new Set("number count amount flag indicator code category".split(" "));
/** Words that make a column one about another person or time, or about something that only concerns the variable. */
const QUALIFIERS =
	/^(?:partner|spouse|mother|father|parent|maternal|paternal|sibling|child|family|fam|passive|prev|prior|past|former|ex$|ever|hist|hx|before|after|pre|post|base|last|next|first|second|want|plan|risk|screen|test|elig|allow|\d)/;

/** Whether one column holds `X` and `not X`, and the other answers with yes or no under the name X and one more word. */
function answersNegation(pair: Pair): boolean {
	const { column, fileColumn } = pair;
	const listed = new Map(listValues(column)?.map((value) => [value, 1]));
	const isNegation =
		findNegation({ cells: listed }, fileColumn) ??
		findNegation({ cells: sortCells(pair).present }, column.name);
	const [own, theirs] = [fileColumn, column.name].map((name) => new Set(parseName(name).stem));
	const added = [...own!.symmetricDifference(theirs!)];
	return isNegation !== undefined && added.length === 1 && !QUALIFIERS.test(added[0]!);
}

function buildNameComparison(): (one: string, other: string) => Likeness {
	const parsed = new Map<
		string,
		{ letters: string; stem: readonly string[]; key: string; isQualified: boolean }
	>();
	const parse = (name: string) => {
		if (!parsed.has(name)) {
			const { stem, quantity, unit } = parseName(name);
			// Unlike in `age_years`, the unit in `smoking_years` may make it another variable.
			const isQualified = unit !== undefined && quantity?.medians === undefined && stem.join() !== "time";
			parsed.set(name, {
				letters: splitIntoWords(name).join(""),
				stem,
				key: stem.toSorted().join(" "),
				isQualified,
			});
		}
		return parsed.get(name)!;
	};
	return (name, fileColumn) => {
		const [one, other] = [parse(name), parse(fileColumn)];
		if (one.letters === "" || other.letters === "") return "none";
		if (one.letters === other.letters) return "same";
		if (one.key === other.key) return one.isQualified === other.isQualified ? "same" : "abbreviated";
		if (SEX_NAMES.has(one.key) && SEX_NAMES.has(other.key)) return "abbreviated";
		if (areAbbreviations(one.stem, other.stem, MIN_ABBREVIATION_LETTERS)) return "abbreviated";
		const contains = (long: readonly string[], short: readonly string[]) =>
			short.every((word) => long.includes(word));
		const isPart = contains(one.stem, other.stem) || contains(other.stem, one.stem);
		const added = [...new Set(one.stem).symmetricDifference(new Set(other.stem))];
		if (isPart && added.every((word) => PADDING.has(word))) return "padded";
		return isPart || differByTypo(one.letters, other.letters) ? "related" : "none";
	};
}

function hasKind(pair: Pair): boolean {
	const { column } = pair;
	const { present, unknown } = sortCells(pair);
	if (present.size === 0) return false;
	if (translateFlag(pair, present, unknown).size > 0) return true;
	if (column.kind === "number" || isDated(column))
		return countCells(unknown) <= (1 - MIN_READABLE) * countCells(present);
	// Other spellings leave the number of values about the same.
	const listed = listValues(column)?.length;
	const isOpen = listed === undefined || (column.kind === "category" && column.codes);
	return isOpen ? present.size <= countCells(present) / 2 : present.size <= 2 * listed;
}

/** Whether the names are two of `sex`, `male` and `female`, and the values do not show which code means which. */
function hidesSex(pair: Pair): boolean {
	const [own, theirs] = [pair.fileColumn, pair.column.name].map((name) => parseName(name).stem.join(" "));
	if (own === theirs || !SEX_NAMES.has(own!) || !SEX_NAMES.has(theirs!)) return false;
	const values = own === "sex" ? [...sortCells(pair).present.keys()] : listValues(pair.column);
	return (
		(own === "sex" || theirs === "sex") &&
		!values?.some((value) => /^[fmw]/i.test(value) && !/^false$/i.test(value))
	);
}

function judgeValues(pair: Pair): Option["values"] {
	if (hidesSex(pair)) return "differing";
	if (pair.column.kind === "number") {
		const isExpected = hasExpectedRange(pair);
		if (isExpected === undefined) return "unknown";
		return isExpected ? "fitting" : "differing";
	}
	const expected = listValues(pair.column);
	if (expected === undefined) return "unknown";

	const { present, unknown } = sortCells(pair);
	const translated = matchValues(pair, new Map()).entry.values ?? {};
	const known = [...present].filter(([value]) => !unknown.has(value) || Object.hasOwn(translated, value));
	if (countCells(known) < MIN_READABLE * countCells(present) || present.size === 0) return "differing";
	// Many columns share numbers, answers and grades, but few share three other words.
	const words = known.filter(
		([value]) => !unknown.has(value) && /\p{L}{3}/u.test(value) && !COMMON_VALUES.test(value),
	);
	return words.length >= 3 ? "distinctive" : "fitting";
}

const COMMON_VALUES =
	/yes|\bno|true|false|unknown|other|missing|low|medium|high|mild|moderate|severe|poor|fair|good|never|agree|often|times/i;

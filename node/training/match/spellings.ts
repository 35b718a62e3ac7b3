/** Pairs a file's values with a schema's by what they mean. Their frequencies never decide a pair. */
import { categoryKey } from "#src/data/features/categories.ts";
import { WORDS } from "#src/data/features/yesNoWords.ts";
import { type Cells, countCells } from "./findings.ts";
import { areAbbreviations, buildSynonyms, differByTypo, splitIntoWords } from "./words.ts";

/** The words for two opposites. */
type Opposites = readonly [first: ReadonlySet<string>, second: ReadonlySet<string>];

function defineOpposites(first: string, second: string): Opposites {
	return [new Set(first.split(" ")), new Set(second.split(" "))];
}

const ANSWERS = defineOpposites(
	`yes y true t 1 positive pos present ${WORDS.map(([yes]) => yes).join(" ")}`,
	`no n false f 0 negative neg absent ${WORDS.map(([, no]) => no).join(" ")}`,
);
const DEATH = defineOpposites(
	"dead died deceased death mortality expired verstorben",
	"alive survived survivor living censored lebend",
);
const OPPOSITES = [
	defineOpposites(
		"male m man men boy masculine männlich homme masculino",
		"female f w woman women girl feminine weiblich femme femenino",
	),
	DEATH,
	defineOpposites("event", "censored"),
	ANSWERS,
];
/** By convention, yes or 1 in such a column marks the death. In a `vital_status`, some registries write 1 for the living. */
const EVENT_NAMES = /^status$|\b(?:event|fustat)\b/;
/** The share of a column's cells that two opposites must cover, if both occur or only one does. */
const MIN_COVERED = { both: 0.6, one: 0.98 };

/** One side's values as opposites. */
interface Poles {
	readonly opposites: Opposites;
	/** For each value that is one of the words, 0 for the first opposite and 1 for the second. */
	readonly sides: ReadonlyMap<string, number>;
}

export interface Side {
	readonly name: string;
	readonly cells: Cells;
}

/**
 * Pairs two columns of opposites, such as `F` and `M` with `female` and `male`. Yes and no take their meaning from the
 * column's name, so that `died` with 1 and 0 pairs with `dead` and `alive`, and `survived` the other way round.
 * @param isEvent whether the schema's column is a survival model's event, in which yes always marks the event
 * @returns the schema's value for each of the file's values that has one
 */
export function pairOpposites(own: Side, theirs: Side, isEvent: boolean): Map<string, string> {
	const [ours, wanted] = [findPoles(own.cells), findPoles(theirs.cells)];
	if (ours === undefined || wanted === undefined) {
		const [from, to] = [ours ?? findNegation(own, theirs.name), wanted ?? findNegation(theirs, own.name)];
		return from?.opposites === ANSWERS && to?.opposites === ANSWERS ? pairSides(from, to) : new Map();
	}

	let [from, to] = [applyName(ours, own.name), applyName(wanted, theirs.name)];
	if (from.opposites !== to.opposites && ours.opposites === wanted.opposites) [from, to] = [ours, wanted];
	const isConventional = (poles: Poles, { name }: Side, other: Poles) =>
		poles.opposites === ANSWERS &&
		other.opposites[1].has("censored") &&
		(isEvent || EVENT_NAMES.test(splitIntoWords(name).join(" ")));
	if (from.opposites !== to.opposites && !isConventional(from, own, to) && !isConventional(to, theirs, from))
		return new Map();
	return pairSides(from, to);
}

function pairSides(from: Poles, to: Poles): Map<string, string> {
	const targets = Map.groupBy(to.sides.keys(), (value) => to.sides.get(value));
	return new Map(
		[...from.sides].flatMap(([value, side]) => {
			const [target, ...others] = targets.get(side) ?? [];
			return target === undefined || others.length > 0 ? [] : [[value, target] as const];
		}),
	);
}

const NEGATIONS = ["no", "not", "non"];

/**
 * Reads the two values `X` and `not X` as yes and no.
 * @param otherName the name of the column that answers with yes or no. It must have the words of X, and no negation
 */
export function findNegation({ cells }: Pick<Side, "cells">, otherName: string): Poles | undefined {
	const [plain, negated] = [...cells.keys()].sort((one, other) => one.length - other.length);
	if (cells.size !== 2) return undefined;

	const [words, [first = "", ...rest], named] = [plain!, negated!, otherName].map(splitIntoWords) as [
		string[],
		string[],
		string[],
	];
	const isNegation = words.length > 0 && NEGATIONS.includes(first) && rest.join() === words.join();
	const isDenied = named.some((word) => [...NEGATIONS, "never", "free", "without"].includes(word));
	if (!isNegation || isDenied || !words.every((word) => named.includes(word))) return undefined;
	return { opposites: ANSWERS, sides: new Map([plain!, negated!].map((value, side) => [value, side])) };
}

function findPoles(cells: Cells): Poles | undefined {
	const total = countCells(cells);
	const found = OPPOSITES.map((opposites) => {
		const sides = new Map(
			[...cells.keys()]
				.map((value) => [value, opposites.findIndex((words) => words.has(categoryKey(value)))] as const)
				.filter(([, side]) => side >= 0),
		);
		const covered = countCells([...cells].filter(([value]) => sides.has(value))) / total;
		const hasBoth = new Set(sides.values()).size === 2;
		return { opposites, sides, covered: covered >= MIN_COVERED[hasBoth ? "both" : "one"] ? covered : 0 };
	});
	const best = found.reduce((most, one) => (one.covered > most.covered ? one : most));
	return best.covered > 0 ? best : undefined;
}

/** Restates the answers in a column such as `male` or `is_alive` as the opposites that its name belongs to. */
function applyName(poles: Poles, name: string): Poles {
	const words = splitIntoWords(name).filter((word) => word.length > 1);
	if (poles.opposites !== ANSWERS || words.some((word) => [...NEGATIONS, "free"].includes(word)))
		return poles;
	for (const opposites of OPPOSITES.slice(0, 2)) {
		const named = opposites.findIndex((side) => words.some((word) => side.has(word)));
		if (named >= 0)
			return { opposites, sides: new Map([...poles.sides].map(([value, side]) => [value, side ^ named])) };
	}
	return poles;
}

const findMainValue = buildSynonyms(["unknown unk unbekannt", "former ex", "1 i", "2 ii", "3 iii", "4 iv"]);

/** Returns a value without case, accents and separators. Signs and the punctuation of numbers stay, as in `A+` or `1-2`. */
export function simplifyValue(value: string): string {
	return categoryKey(value)
		.normalize("NFKD")
		.replace(/[\p{M}'"()]/gu, "")
		.replace(/(?<=\p{L})[\s_./-]+(?=[\p{L}\p{N}])|(?<=\p{L})\.$|\s+(?!\p{N})/gu, "");
}

/** Whether a value abbreviates another, or writes its number in Roman numerals. */
export function isShortForm(one: string, other: string): boolean {
	const hasSigns = /[+<>=≤≥]|-$/.test(one + other) || one.endsWith("-");
	const [words, otherWords] = [one, other].map((value) => splitIntoWords(value).map(findMainValue)) as [
		string[],
		string[],
	];
	if (hasSigns || words.length === 0) return false;
	if (words.join() === otherWords.join()) return /\p{L}/u.test(one + other);
	// Short codes such as the blood groups A and AB are not abbreviations of each other.
	return (
		Math.max(one.length, other.length) > 3 && areAbbreviations(splitIntoWords(one), splitIntoWords(other), 1)
	);
}

export function isMisspelling(one: string, other: string): boolean {
	return differByTypo(simplifyValue(one), simplifyValue(other));
}

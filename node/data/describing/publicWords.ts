/**
 * A fixed vocabulary for two-valued columns. The words are public, so their counts need no threshold that
 * costs delta. One word of a pair implies the other, however few records contain it.
 */
import { WORDS } from "#src/data/features/yesNoWords.ts";

const LOWER_CASE: readonly (readonly [string, string])[] = [
	["yes", "no"],
	["true", "false"],
	["1", "0"],
	["y", "n"],
	["m", "f"],
	["t", "f"],
	["male", "female"],
	["positive", "negative"],
	["pos", "neg"],
	["present", "absent"],
	["dead", "alive"],
	["malignant", "benign"],
	...WORDS,
];

const PAIRS = LOWER_CASE.flatMap((pair) => [
	pair,
	pair.map((word) => word.charAt(0).toUpperCase() + word.slice(1)),
	pair.map((word) => word.toUpperCase()),
]);

/** Each word in lower case, capitalized and in upper case. */
export const PUBLIC_WORDS: readonly string[] = [...new Set(PAIRS.flat())];

/**
 * Returns the other word of the first pair that contains `word`, or undefined if it is not in the vocabulary.
 */
export function counterpartOf(word: string): string | undefined {
	return PAIRS.find((pair) => pair.includes(word))?.find((other) => other !== word);
}

/** Whether a `yes-no` column recognizes a word by default. */
export function isYesOrNo(word: string): boolean {
	return /^(?:yes|no|true|false)$/i.test(word);
}

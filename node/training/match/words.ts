/** Splits names and values into words, and recognizes abbreviations. */

/** Returns the words and numbers of a name in lower case and without accents: `systolicBP_2` has three. */
export function splitIntoWords(name: string): string[] {
	const spaced = name
		.replace(/[µμ]/g, "u")
		.replace(/%/g, " percent ")
		.normalize("NFKD")
		.replace(/\p{M}/gu, "")
		// The last capital of mg/dL or mmol/L does not begin a word.
		.replace(/(\p{Ll})(\p{Lu})(?=\p{L})/gu, "$1 $2");
	return spaced.toLowerCase().match(/\p{L}+|\p{N}+/gu) ?? [];
}

/** Builds the function from a word to the first word of its group. @param groups of words, separated by spaces */
export function buildSynonyms(groups: readonly string[]): (word: string) => string {
	const firsts = new Map(groups.flatMap((group) => group.split(" ").map((word, _, all) => [word, all[0]!])));
	return (word) => firsts.get(word) ?? word;
}

/**
 * Whether one list of words abbreviates the other: by its initials, or word by word with a prefix or without vowels.
 * Numbers must be equal.
 * @param minLetters the shortest abbreviation that counts
 */
export function areAbbreviations(
	one: readonly string[],
	other: readonly string[],
	minLetters: number,
): boolean {
	const abbreviates = (short: readonly string[], long: readonly string[]) => {
		const letters = short.join("");
		if (letters.length < minLetters) return false;
		const initials = long.map((word) => (isNumber(word) ? word : word[0])).join("");
		if (long.length > 1 && letters === initials) return true;
		return short.length === long.length && short.every((word, index) => shortens(word, long[index]!));
	};
	return abbreviates(one, other) || abbreviates(other, one);
}

function shortens(short: string, long: string): boolean {
	if (isNumber(short) || isNumber(long)) return short === long;
	const withoutVowels = long[0] + long.slice(1).replace(/[aeiou]/g, "");
	return long.startsWith(short) || (short.length > 2 && short === withoutVowels);
}

function isNumber(word: string): boolean {
	return /^\p{N}+$/u.test(word);
}

/** Shorter words that differ in one letter are usually different words. */
const MIN_TYPO_LETTERS = 5;

/** Whether two texts differ by one added, changed or swapped letter. */
export function differByTypo(one: string, other: string): boolean {
	if (Math.min(one.length, other.length) < MIN_TYPO_LETTERS) return false;
	let start = 0;
	while (start < one.length && one[start] === other[start]) start++;
	const [rest, otherRest] = [one.slice(start), other.slice(start)];
	if (/^\p{N}/u.test(rest) || /^\p{N}/u.test(otherRest)) return false;
	const isSwapped =
		rest[0] === otherRest[1] && rest[1] === otherRest[0] && rest.slice(2) === otherRest.slice(2);
	return (
		isSwapped ||
		rest.slice(1) === otherRest ||
		rest === otherRest.slice(1) ||
		rest.slice(1) === otherRest.slice(1)
	);
}

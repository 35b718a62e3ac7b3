/** What `bucketOfText` (data/features/buckets.ts) does to each character, as tables for an exported graph. */
import { once } from "#crypto/once.ts";
import { foldedText } from "../../data/features/buckets.ts";

/**
 * Where Unicode still adds cased letters and accents. The tables leave these out, because members must export identical
 * files whatever their version of Unicode.
 */
const UNSETTLED_RANGES = [
	[0x0870, 0x089f],
	[0x1ab0, 0x1aff],
	[0x1c80, 0x1c8f],
	[0xa7c0, 0xa7ff],
	[0x10000, 0x1efff],
] as const;
/** No later character has a case, a decomposition or a combining class. */
const LAST_CODE_POINT = 0x2fa1f;
/** Every range above consists of whole blocks of this size. */
const BLOCK_POINTS = 16;
const MARK_OR_BLANK = /[\p{M}\s]/u;

/** An RE2 class of the characters that the tables do not cover. */
export const UNSETTLED = `[${UNSETTLED_RANGES.map((range) => range.map((point) => `\\x{${point.toString(16)}}`).join("-")).join("")}]`;

/** The accent with the highest combining class. */
const LAST_MARK = "\u0345";

export interface CharacterTables {
	/** The characters that folding changes, with their results. */
	readonly folds: ReadonlyMap<string, string>;
	/** 1 for each character that is trimmed. */
	readonly blanks: ReadonlyMap<string, number>;
	/**
	 * For a character whose decomposition begins or ends with an accent, that accent's rank, from 1. Normalization sorts
	 * neighboring accents by rank.
	 */
	readonly firstRanks: ReadonlyMap<string, number>;
	readonly lastRanks: ReadonlyMap<string, number>;
}

export const characterTables = once<CharacterTables>(() => tablesOf(listAffectedCharacters()));

/** Returns the settled characters that a table may list. Whole blocks are tested first, because most hold none. */
function listAffectedCharacters(): string[] {
	const characters: string[] = [];
	const points = new Array<number>(BLOCK_POINTS);
	for (let start = 0; start <= LAST_CODE_POINT; start += BLOCK_POINTS) {
		const isSurrogate = start >= 0xd800 && start <= 0xdfff;
		if (isSurrogate || UNSETTLED_RANGES.some(([first, last]) => start >= first && start <= last)) continue;

		for (let i = 0; i < BLOCK_POINTS; i++) points[i] = start + i;
		const block = String.fromCodePoint(...points);
		if (MARK_OR_BLANK.test(block) || foldedText(block) !== block) characters.push(...block);
	}
	return characters;
}

function tablesOf(characters: readonly string[]): CharacterTables {
	const ranks = markRanks(characters);
	const table = <Value>(valueIn: (character: string) => Value | undefined) => {
		const entries = new Map<string, Value>();
		for (const character of characters) {
			const value = valueIn(character);
			if (value !== undefined) entries.set(character, value);
		}
		return entries;
	};
	const rankAt = (end: 0 | -1) => table((one) => ranks.get([...one.normalize("NFD")].at(end)!));
	return {
		folds: table((one) => {
			const folded = foldedText(one);
			return folded === one ? undefined : folded;
		}),
		blanks: table((one) => (one.trim() === "" ? 1 : undefined)),
		firstRanks: rankAt(0),
		lastRanks: rankAt(-1),
	};
}

/** JavaScript does not expose combining classes, but normalization reveals their order. */
function markRanks(characters: readonly string[]): Map<string, number> {
	const isAbove = (a: string, b: string) => (a + b).normalize("NFD") !== a + b;
	const marks = characters
		.filter((one) => /\p{M}/u.test(one) && one.normalize("NFD") === one)
		.filter((one) => one === LAST_MARK || isAbove(LAST_MARK, one))
		.sort((a, b) => Number(isAbove(a, b)) - Number(isAbove(b, a)));
	let rank = 1;
	return new Map(marks.map((mark, at) => [mark, at > 0 && isAbove(mark, marks[at - 1]!) ? ++rank : rank]));
}

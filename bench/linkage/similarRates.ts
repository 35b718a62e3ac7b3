/** Error rates of `kind: similar` on common English names. */
import { sampledKeys } from "../../src/data/keys/similarNames.ts";

const GIVEN =
	"james john robert michael william david thomas daniel paul mark jack noah mary patricia linda susan karen sarah lisa emma anna emily olivia mia".split(
		" ",
	);
const FAMILY =
	"smith johnson williams brown jones garcia miller davis rodriguez martinez hernandez lopez gonzalez wilson anderson thomas taylor moore jackson martin".split(
		" ",
	);

export const COMMON_NAMES = {
	"given and family name": FAMILY.map((family) => GIVEN.map((given) => given + family)),
	"given name": [GIVEN],
	"family name": [FAMILY],
};

/**
 * @param groups groups of distinct names; names are compared only within a group
 * @returns the fraction of names that are found despite one wrong letter, and the fraction of pairs of
 *   different names that match
 */
export function similarRates(groups: readonly (readonly string[])[]): { found: number; confused: number } {
	const keysOf = (name: string) => new Set(sampledKeys(name));
	const found = groups.flat().flatMap((name) => {
		const keys = keysOf(name);
		return [...name].map((_, at) => !keys.isDisjointFrom(keysOf(withWrongLetter(name, at))));
	});
	const confused = groups.flatMap((names) =>
		names.map(keysOf).flatMap((keys, i, all) => all.slice(0, i).map((other) => !keys.isDisjointFrom(other))),
	);
	const shareOf = (outcomes: boolean[]) => outcomes.filter(Boolean).length / outcomes.length;
	return { found: shareOf(found), confused: shareOf(confused) };
}

function withWrongLetter(name: string, at: number): string {
	const shift = 1 + ((at * 7 + name.length) % 25);
	const letter = String.fromCharCode(97 + ((name.charCodeAt(at) - 97 + shift) % 26));
	return name.slice(0, at) + letter + name.slice(at + 1);
}

/** Text normalization for keys. docs/reference/data-formats.md lists the equivalences. */
import { withAsciiDigits } from "./numbers.ts";

export const DIFFERENCES = ["case", "accents", "spaces", "punctuation"] as const;
type Difference = (typeof DIFFERENCES)[number];

const ASCII = /^[ -~]*$/;
const ALPHANUMERIC = /^[0-9A-Za-z]*$/;

/** Latin letters that Unicode does not decompose, as they are written in ASCII. */
const LATIN_LETTERS = new Map(
	"æae œoe þth ðd đd ħh łl øo ŧt ƀb ǥg ɨi ʉu ƶz".split(" ").flatMap(([letter = "", ...ascii]) => [
		[letter, ascii.join("")],
		[letter.toUpperCase(), ascii.join("").toUpperCase()],
	]),
);

/** Removes every listed difference, wherever it occurs. The result may be empty. */
export function withoutDifferences(text: string, ignore: readonly Difference[] = DIFFERENCES): string {
	let plain = ASCII.test(text) ? text : compatible(text);
	if (ignore.includes("accents") && !ASCII.test(plain)) plain = withoutAccents(plain);
	// Uppercase first, so that ß becomes ss. Lowercasing writes a sigma differently at the end of a word.
	if (ignore.includes("case")) plain = plain.toUpperCase().toLowerCase().replaceAll("ς", "σ");
	if (ignore.includes("punctuation")) plain = plain.replace(/[\p{P}\p{S}]/gu, "");
	plain = plain.replace(/\s+/g, ignore.includes("spaces") ? "" : " ");
	return plain.trim().normalize("NFC");
}

/** NFKC, except that 10² and 1½ do not become 102 and 11/2, with one apostrophe and one hyphen. */
function compatible(text: string): string {
	const visible = text
		.replace(/[\p{Cf}\p{Variation_Selector}]/gu, "")
		.replace(/\p{Cc}/gu, " ")
		.replace(/[‘’ʼ´]/g, "'")
		.replace(/[\p{Pd}−]/gu, "-");
	return withAsciiDigits(visible.replace(/\P{No}+/gu, (run) => run.normalize("NFKC")));
}

/**
 * Other scripts write vowels and voicing with marks. In Cyrillic, only stress marks and the dots of ё are optional:
 * й, ї, ў, ѓ and ќ are letters of their own.
 */
function withoutAccents(text: string): string {
	return text
		.normalize("NFD")
		.replace(/([\p{sc=Latin}\p{sc=Greek}])\p{M}+/gu, "$1")
		.replace(/([еЕ])\u0308/g, "$1")
		.replace(/([аеиоуыэюяіє]\u0308?)[\u0300\u0301]/giu, "$1")
		.replace(/[æ-ʉÆ-Þ]/g, (letter) => LATIN_LETTERS.get(letter) ?? letter)
		.normalize("NFC");
}

const UUID = /^\{?[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\}?$/;
/** Characters that only format an identifier. All other punctuation and all symbols are significant. */
const GAP = /[ \-_.,:/\\#'"`・·\p{Ps}\p{Pe}\p{Pi}\p{Pf}]+/gu;
/** Separators that are optional in names. */
const GAP_IN_NAME = /^(?:, |[^_,:/\\#])+$/;
/** A gap that ends in a minus sign, as in `A_-5`. */
const GAP_WITH_SIGN = /[_,:/\\#-] ?-$/;
const NEGATIVE_EXPONENT = /^-?\d+(?:[.,]\d+)?e-\d+$/;
/**
 * Group lengths of ISO dates, US social security numbers, North American telephone and NHS numbers, Aadhaar
 * numbers and card numbers. Each has a different total, so removing the separators never merges two
 * groupings.
 */
const STANDARD_GROUPS = new Set(["4,2,2", "3,2,4", "3,3,4", "4,4,4", "4,4,4,4"]);

/**
 * The default normalization. It ignores case, accents and layout, but keeps every boundary that can
 * distinguish two identifiers: `1-23` from `12-3`, `1.5` from `15`, `-5` from `5`.
 */
export function normalIdentifier(text: string): string {
	if (ALPHANUMERIC.test(text)) return text.toLowerCase();
	if (text.includes("@")) return withoutDifferences(text, ["case"]);
	const plain = withoutDifferences(text, ["case", "accents"]).replace(/^\+(?=\d)/, "");
	if (UUID.test(plain)) return plain.replace(/[-{}]/g, "");
	if (NEGATIVE_EXPONENT.test(plain)) return plain;
	const normal = withoutLayout(plain);
	const groups = normal.split(/[-./]/);
	const digits = groups.join("");
	return /^\d+$/.test(digits) && STANDARD_GROUPS.has(groups.map(({ length }) => length).join())
		? digits
		: normal;
}

function withoutLayout(plain: string): string {
	// Runs of digits and runs of other characters: `ab-12` has two.
	const runs = plain.replace(GAP, "").match(/\d+|\D+/g) ?? [];
	const hasDigits = /\d/.test(plain);
	return plain.replace(GAP, (gap: string, at: number) => {
		const [before, after] = [plain[at - 1], plain[at + gap.length]];
		if (before === undefined) return isDigit(after) ? (/-?[.,]?$/.exec(gap)?.[0] ?? "") : "";
		if (after === undefined) return gap.endsWith("-") ? "-" : "";
		if (isDigit(after) && GAP_WITH_SIGN.test(gap)) return `${boundary(gap.slice(0, -1))}-`;
		if (isDigit(before) !== isDigit(after))
			return runs.length === 2 || GAP_IN_NAME.test(gap) ? "" : boundary(gap);
		if (!isDigit(before) && GAP_IN_NAME.test(gap)) return hasDigits && gap !== "'" ? "-" : "";
		return boundary(gap);
	});
}

/** The normal form of a gap that is kept. */
function boundary(gap: string): string {
	const marks = gap.replace(/[ ()]/g, "");
	return marks === "" || marks === "_" ? "-" : marks;
}

function isDigit(character = ""): boolean {
	return character >= "0" && character <= "9";
}

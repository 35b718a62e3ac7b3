/**
 * Lets the engine hash the long texts of a column outside the schema, which is cheaper than fetching them.
 *
 * FROZEN, as files/legacyRawCode.ts is: stored codes depend on which texts the engine shortens, and how.
 */
import { hash } from "node:crypto";
import type { CellCode } from "#src/data/features/cellCodes.ts";
import { BLANKS, LONG, LONG_DIGITS } from "../../files/legacyRawCode.ts";
import { sqlText } from "../engine/sql.ts";
import { type FrozenCode, RAW } from "./idCodes.ts";

/** Letters of Latin, Cyrillic, Chinese, Japanese and Korean that are in Unicode's composed form (NFC) in any sequence. */
const COMPOSED =
	"[\\x{1}-\\x{2FF}\\x{400}-\\x{482}\\x{48A}-\\x{52F}\\x{3041}-\\x{3096}\\x{30A1}-\\x{30FA}\\x{4E00}-\\x{9FFF}\\x{AC00}-\\x{D7A3}]*";
const IS_COMPOSED = new RegExp(`^(?:[\\0-\\x7f]*|${COMPOSED.replaceAll("\\x", "\\u")})$`, "u");
/** Begins a pair. No other result begins with it and is longer than a hash. */
const PAIR = "~";
const ASCII_BLANKS = [...BLANKS].filter((blank) => blank <= " ");
const HASH_LENGTH = LONG.length + LONG_DIGITS;

/**
 * Returns SQL that replaces a long text by its hash, unless it may be a number or a date. A text that is not in normal
 * form becomes a pair: the hash of that form for the raw code, and the text itself for the canonical one.
 */
export function shortenedSql(text: string): string {
	const hashOf = (form: string) => `'${LONG}' || left(md5(${form}), ${LONG_DIGITS})`;
	const isTrimmed = ["left", "right"].map((side) => `NOT contains(${sqlText(BLANKS)}, ${side}(${text}, 1))`);
	const isAscii = `strlen(${text}) = length(${text})`;
	const endsBlank = ASCII_BLANKS.map((blank) => `suffix(${text}, ${sqlText(blank)})`).join(" OR ");
	const isComposed = `(${isAscii} OR regexp_full_match(${text}, '${COMPOSED}'))`;
	const normal = `trim(CASE WHEN ${isComposed} THEN ${text} ELSE nfc_normalize(${text}) END, ${sqlText(BLANKS)})`;
	// The second case is a cheap shortcut to the third: an ASCII text from `;` on begins with no blank.
	return `CASE WHEN strlen(${text}) <= ${HASH_LENGTH} OR ${text} < ';' THEN ${text}
		WHEN ${isAscii} AND NOT (${endsBlank}) THEN ${hashOf(text)}
		WHEN ${[...isTrimmed, isComposed].join(" AND ")} THEN ${hashOf(text)}
		ELSE '${PAIR}' || ${hashOf(normal)} || ${text} END`;
}

/** Does what {@link shortenedSql} does, for a wide table. That expression reserves about 1 MiB for each column. */
export function shortenText(text: string): string {
	if (text < ";" || Buffer.byteLength(text) <= HASH_LENGTH) return text;
	const normal = text.normalize("NFC").trim();
	const hashed = `${LONG}${hash("md5", normal).slice(0, LONG_DIGITS)}`;
	return normal === text && IS_COMPOSED.test(text) ? hashed : `${PAIR}${hashed}${text}`;
}

/** Adapts a frozen code to the results of {@link shortenedSql}. */
export function ofShortened(code: CellCode, which: FrozenCode): CellCode {
	const end = PAIR.length + HASH_LENGTH;
	return (text) => {
		if (text.length <= end || !text.startsWith(PAIR)) return code(text);
		return code(which === RAW ? text.slice(PAIR.length, end) : text.slice(end));
	};
}

/** A shortcut to the FROZEN codes of ISO timestamps, which seldom repeat and are slow to parse in general. */
import type { CellCode } from "#src/data/features/cellCodes.ts";
import { digest } from "../../files/canonicalCell.ts";
import { type FrozenCode, RAW } from "./idCodes.ts";

const TIMESTAMP = /^[12]\d{3}-\d\d-\d\d[ T]\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d(?::\d\d)?)?$/;
const ZERO = 0x30;
const DAY_MS = 86_400_000;

/** Returns a function with the same results as the raw or canonical `code`. */
export function withTimestamps(code: CellCode, which: FrozenCode): CellCode {
	return (text) => {
		if (!TIMESTAMP.test(text)) return code(text);
		const pair = (at: number) => 10 * (text.charCodeAt(at) - ZERO) + text.charCodeAt(at + 1) - ZERO;
		const [year, month, day] = [pair(2), pair(5), pair(8)];
		if (which !== RAW)
			return digest(`\0${year}/${Math.min(month, day)}/${Math.max(month, day)}/${60 * pair(11) + pair(14)}`);

		const ms = Date.UTC(100 * pair(0) + year, month - 1, day);
		const exists = month >= 1 && month <= 12 && day >= 1 && (day <= 28 || new Date(ms).getUTCDate() === day);
		return exists ? ms / DAY_MS : code(text);
	};
}

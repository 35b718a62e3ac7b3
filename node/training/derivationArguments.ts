/** Converts the options `--where` and `--derive` into the keys that select a cohort and derive columns. */
import { AlthingError } from "../../crypto/error.ts";
import type { JsonObject } from "../api/common.ts";

export interface CohortOptions {
	readonly where?: readonly string[] | undefined;
	readonly derive?: readonly string[] | undefined;
}

export const WHERE_OPTION = [
	"--where <condition>",
	"use only the rows that meet this condition, written in SQL, as column=value or as column:min..max; if repeated, all must hold",
] as const;

export const DERIVE_OPTION = [
	"--derive <column>",
	"compute a new column, written as NAME=EXPRESSION, or as NAME:MIN..MAX=EXPRESSION for a number or a date; repeatable",
] as const;

const DERIVE = /^([^=:]+)(?::([^=]+?)\.\.([^=]+))?=(.+)$/s;

/**
 * Parses `NAME=EXPRESSION`, or `NAME:MIN..MAX=EXPRESSION` for a number or a date.
 * @throws AlthingError `usage.invalid`
 */
export function derivedColumnOf(text: string): JsonObject & { readonly name: string } {
	const [, name, least, largest, expression] = DERIVE.exec(text) ?? [];
	if (name === undefined || expression === undefined)
		throw new AlthingError(
			"usage.invalid",
			`--derive must be NAME=EXPRESSION, or NAME:MIN..MAX=EXPRESSION for a number or a date, not "${text}".`,
			{ option: "--derive" },
		);
	const bounds =
		least === undefined || largest === undefined ? {} : { bounds: [least, largest].map(boundOf) };
	return { name: name.trim(), expression: expression.trim(), ...bounds };
}

/** Anything but a number stays text, which the node accepts only as a date. */
function boundOf(text: string): number | string {
	return text.trim() !== "" && Number.isFinite(Number(text)) ? Number(text) : text.trim();
}

/** @throws AlthingError `usage.invalid` */
export function cohortKeysOf({ where = [], derive }: CohortOptions): {
	where?: string;
	derive?: JsonObject[];
} {
	// The line break ends a comment.
	const all = where.length > 1 ? where.map((text) => `(${text}\n)`).join(" and ") : where[0];
	return {
		...(all === undefined ? {} : { where: all }),
		...(derive && { derive: derive.map(derivedColumnOf) }),
	};
}

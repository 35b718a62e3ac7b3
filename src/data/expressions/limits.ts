/** The limits on an expression, which an untrusted peer may have written, and the errors that refuse one. */
import { AlthingError } from "#crypto/error.ts";

/** Code points, in both the written and the canonical text. */
export const MAX_CHARACTERS = 8000;
/** Values, operators and calls. */
export const MAX_NODES = 1000;
/** Levels of the syntax tree, and open parentheses. It bounds every recursion in this folder. */
export const MAX_DEPTH = 100;
/** Items of an `in` list, arguments of a call, or branches of a `case`. */
export const MAX_LIST_ITEMS = 250;
/** Steps, which are the work per row. */
export const MAX_STEPS = 2500;
/** Values of category lists, counted at each use in all expressions of a job. A peer chooses the lists too. */
export const MAX_LISTED_VALUES = 200_000;

/** @param position counts code points from 1 */
export function invalid(position: number, problem: string, facts: object = {}): AlthingError {
	return new AlthingError("expression.invalid", `At character ${position}: ${problem}`, {
		...facts,
		position,
	});
}

/** @param position where the limit was passed, if that is one place */
export function tooLarge(limit: number, what: string, position?: number): AlthingError {
	const where = position === undefined ? "" : ` at character ${position}`;
	return new AlthingError(
		"expression.too_large",
		`The expression exceeds the limit of ${limit} ${what}${where}. Simplify it, or split it into derived columns.`,
		position === undefined ? { limit } : { limit, position },
	);
}

/** Counts passes over category lists, which take most of the time of a check. */
export class ListedValues {
	#counted = 0;

	/** @throws AlthingError `expression.too_large` */
	count(values: number): void {
		this.#counted += values;
		if (this.#counted <= MAX_LISTED_VALUES) return;
		throw new AlthingError(
			"expression.too_large",
			`The expressions exceed the limit of ${MAX_LISTED_VALUES} listed category values, counted at each use. Use long lists less often, for example with \`in\` in place of \`or\`.`,
			{ limit: MAX_LISTED_VALUES },
		);
	}
}

/** @throws AlthingError `expression.too_large` */
export function checkLength(text: string, what: string): void {
	// A code point has at most two code units, so a huge text is refused without being read.
	if (text.length > 2 * MAX_CHARACTERS || [...text].length > MAX_CHARACTERS)
		throw tooLarge(MAX_CHARACTERS, what);
}

/**
 * Bounds each person's contribution by random sampling. A draw depends on that person's number of rows alone, and
 * never on their order in the file.
 */
import { AlthingError } from "#crypto/error.ts";
import { RandomWords } from "../../privacy/samplers/randomWords.ts";
import type { Dataset } from "../dataset.ts";

let systemSource: RandomWords | undefined;

/** Returns the number of persons. In a dataset that is not grouped by person, each row counts as one. */
export function personCount({ rows, personStarts }: Pick<Dataset, "rows" | "personStarts">): number {
	return personStarts === undefined ? rows : personStarts.length - 1;
}

/**
 * Draws a uniform sample without replacement, by Floyd's algorithm (Bentley and Floyd 1987).
 * @param words defaults to the system CSPRNG
 * @returns min(count, maxDrawn) ascending indices in [0, count)
 * @throws AlthingError `data.bad_sampling`
 */
export function drawIndices(count: number, maxDrawn: number, words?: RandomWords): Int32Array {
	if (!Number.isSafeInteger(maxDrawn) || maxDrawn < 1)
		throw new AlthingError(
			"data.bad_sampling",
			`The bound on a person's contribution must be a positive integer, not ${maxDrawn}.`,
		);
	if (count <= maxDrawn) return new Int32Array(count).map((_, index) => index);
	systemSource ??= new RandomWords();
	const drawn = new Set<number>();
	for (let last = count - maxDrawn; last < count; last++) {
		const index = (words ?? systemSource).belowNumber(last + 1);
		drawn.add(drawn.has(index) ? last : index);
	}
	return Int32Array.from(drawn).sort();
}

/**
 * Draws at most `maxRows` of one person's rows, as {@link drawIndices} does.
 * @param person in [0, personStarts.length - 1)
 * @returns ascending row indices of the dataset
 */
export function drawRows(
	personStarts: Uint32Array,
	person: number,
	maxRows: number,
	words?: RandomWords,
): Int32Array {
	const first = personStarts[person]!;
	return drawIndices(personStarts[person + 1]! - first, maxRows, words).map((index) => first + index);
}

/** Returns the error for records that were read without their persons. */
export function noPerson(): AlthingError {
	return new AlthingError(
		"data.no_person",
		"The records have no person column. Register the dataset with `person: COLUMN` in its schema.",
	);
}

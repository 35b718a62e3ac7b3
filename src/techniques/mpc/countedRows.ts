/** The rows that a program uses, person by person. */
import type { Dataset } from "../../data/dataset.ts";
import { contributedRows, matchingRows, type RowLimits } from "../../data/persons/contributions.ts";
import { type ContributionChoice, contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";

/** What a program needs to know about persons. It follows from the job's schema and `privacy` section. */
export interface PersonKeys {
	/** Whether the schema names a person. Minimum sizes then count persons, and test sets hold whole persons. */
	readonly byPerson?: boolean | undefined;
	/** Present if the person is the unit of privacy. The noise is sized for these limits. */
	readonly rowLimits?: RowLimits | undefined;
}

/** The keys of a job that its program depends on. */
export interface JobWithProgram<Choice> {
	readonly program: Choice;
	/** Vertically partitioned data has no schema. */
	readonly data: { readonly description?: { readonly person?: unknown } | undefined };
	readonly privacy?: (ContributionChoice & { readonly mechanism: string }) | undefined;
}

/** Returns a job's `program` section with its {@link PersonKeys}. */
export function choiceOf<Choice>({ program, data, privacy }: JobWithProgram<Choice>): Choice & PersonKeys {
	return {
		...program,
		byPerson: data.description?.person !== undefined,
		rowLimits: privacy && contributionBoundsOf(privacy),
	};
}

/**
 * Yields the row indices of each person who has any that count, drawn anew within the limits if there are any.
 * Without persons, each row is yielded alone.
 * @param cellOf a row's group, or -1 if the row does not count. Rows of different groups must add to different
 *   coordinates, because the noise relies on that
 * @throws AlthingError `data.no_person`
 */
export function* countedRows(
	dataset: Pick<Dataset, "rows" | "personStarts">,
	{ byPerson, rowLimits }: PersonKeys,
	cellOf: (row: number) => number,
): Iterable<readonly number[]> {
	if (rowLimits !== undefined) yield* contributedRows(dataset, rowLimits, cellOf);
	else if (byPerson) yield* matchingRows(dataset, (row) => cellOf(row) >= 0);
	else for (let row = 0; row < dataset.rows; row++) if (cellOf(row) >= 0) yield [row];
}

/** The cells of a program without groups, for {@link countedRows}. */
export function oneCell(meets: (row: number) => boolean): (row: number) => number {
	return (row) => (meets(row) ? 0 : -1);
}

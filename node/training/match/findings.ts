/** The types that the parts of the matcher share. */
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import type { ColumnMapping } from "#src/data/mapping/keys.ts";
import type { Mismatch } from "../../api/jobs/fileFit.ts";

/** The count of each distinct cell of a column. */
export type Cells = ReadonlyMap<string, number>;
export type Range = NonNullable<Mismatch["range"]>;
/** By the id of a mismatch, one of its choices, or an empty text for none. */
export type Answers = ReadonlyMap<string, string>;
export type Finding = Omit<Mismatch, "message">;

/** A column of the schema, and the file's column that is read as it. */
export interface Pair {
	readonly column: FeatureColumn;
	readonly fileColumn: string;
	/** Normalized, and without the cells that the operator has declared missing. */
	readonly cells: Cells;
	/** Whether the model predicts the column, as its label, time or event. */
	readonly isTarget: boolean;
	readonly expectedRange: Range | undefined;
	/** What the operator's mapping says about the column. */
	readonly entry: ColumnMapping;
}

export interface Outcome {
	readonly findings: readonly Finding[];
	/** The column's entry with the suggestions and answers. */
	readonly entry: ColumnMapping;
}

export function countCells(cells: Iterable<readonly [unknown, number]>): number {
	let total = 0;
	for (const [, count] of cells) total += count;
	return total;
}

/** Returns the answer to a question: one of its choices, an empty text if it was declined, or undefined if it is open. */
export function findAnswer(answers: Answers, id: string, choices: readonly string[]): string | undefined {
	const answer = answers.get(id);
	return answer === "" || choices.includes(answer!) ? answer : undefined;
}

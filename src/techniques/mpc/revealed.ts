/** A program's description of its outputs, from which disclosure.ts builds the job's disclosure statement. */

/** One output that depends on records, including values that are opened but not displayed in the result. */
export interface Revealed {
	/** Stable name in snake case, unique within the program. */
	readonly id: string;
	/** A noun phrase that describes the output to the approver. */
	readonly what: string;
	/** Without noise, the output is withheld for fewer records than this. */
	readonly minimumRecords?: number;
	/** Only recipients that contribute records learn it. */
	readonly isForContributors?: true;
}

/** The bit that an exact program opens to show whether it withheld an output. */
export function thresholdBit(subject: string, minimumRecords: number): Revealed {
	return { id: "threshold_reached", what: `whether ${subject} at least ${minimumRecords} records` };
}

/** The leak of probabilistic truncation (eprint 2024/1127), for programs that multiply fixed-point numbers. */
export const ROUNDING_TRACE: Revealed = {
	id: "rounding_trace",
	what: "a trace of the low-order bits that fixed-point rounding drops from intermediate values",
};

/** Column names for a sentence. */
export function columnList(columns: readonly { readonly column: string }[]): string {
	return columns.map(({ column }) => column).join(", ");
}

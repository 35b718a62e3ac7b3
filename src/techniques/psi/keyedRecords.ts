/** The records that take part in an alignment: every row, or one for each person. */
import { drawRows } from "../../data/persons/drawRows.ts";
import type { CommonOrder } from "./keyRecords.ts";

export interface KeyedRecords {
	/** One for each row, or for each person. */
	readonly keys: readonly string[];
	/** Present if the keys are those of persons. */
	readonly personStarts?: Uint32Array | undefined;
}

/**
 * A person's key is that of their first row, so two spellings of one id never make two records.
 * @param keys one for each row
 */
export function keyedRecords(keys: readonly string[], personStarts: Uint32Array | undefined): KeyedRecords {
	if (personStarts === undefined) return { keys };
	return { keys: Array.from(personStarts.subarray(0, -1), (row) => keys[row]!), personStarts };
}

/** Converts an order of keys into one of rows. For a person, it draws one row at random, anew on every call. */
export function withDrawnRows(
	order: CommonOrder,
	{ personStarts }: Pick<KeyedRecords, "personStarts">,
): CommonOrder {
	if (personStarts === undefined) return order;
	return { ...order, rows: order.rows.map((person) => drawRows(personStarts, person, 1)[0]!) };
}

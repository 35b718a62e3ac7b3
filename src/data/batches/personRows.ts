/** Reads one part of a pass in blocks that name each row's person. A person's rows may be spread over any blocks. */
import { PERSON_WORDS } from "../persons/personIds.ts";
import type { Rows } from "./plannedBatches.ts";
import type { Part, PassRequest } from "./streamedPass.ts";

const BLOCK_ROWS = 2048;

export interface PersonRows extends Rows {
	/** As `ColumnChunk.persons`. */
	readonly persons: Uint32Array;
	/** In the training set, the participation lot of each row's person. */
	readonly lots: Uint32Array;
}

/**
 * Returns the keys of a pass request that feed `take`.
 * @param take receives blocks, which are valid until its result has been awaited
 */
export function everyPersonRow(
	part: Part,
	take: (block: PersonRows) => void | Promise<void>,
): Pick<PassRequest, "every" | "onPerson" | "onLot"> {
	const persons = new Uint32Array(BLOCK_ROWS * PERSON_WORDS);
	const lots = new Uint32Array(BLOCK_ROWS);
	let filled = 0;
	const takeBlock = (block: Rows) => {
		filled = 0;
		const { rows } = block;
		return take({
			...block,
			persons: persons.subarray(0, rows * PERSON_WORDS),
			lots: lots.subarray(0, rows),
		});
	};
	// For each row, a pass calls onLot, then onPerson, and then adds the row to its block.
	return {
		every: [{ part, rows: BLOCK_ROWS, take: takeBlock }],
		onLot: (lot) => {
			if (part === "train") lots[filled] = lot;
		},
		onPerson: (person, of) => {
			if (of === part) persons.set(person, PERSON_WORDS * filled++);
		},
	};
}

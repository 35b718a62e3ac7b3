/** The whole conformance table: one line for each file of rows. */
import type { Cell } from "./cell.ts";
import { GARBLED_CELLS } from "./rows/garbled.ts";
import { PROGRAM_FIT_CELLS } from "./rows/programFits.ts";
import { PROGRAM_CELLS } from "./rows/programs.ts";
import { QUERY_CELLS } from "./rows/queries.ts";
import { STUDY_CELLS } from "./rows/studies.ts";
import { VERTICAL_CELLS } from "./rows/vertical.ts";

export const ALL_CELLS: readonly Cell[] = [
	// Columns at different organizations.
	...VERTICAL_CELLS,
	// Queries.
	...QUERY_CELLS,
	// Studies.
	...STUDY_CELLS,
	// Programs.
	...GARBLED_CELLS,
	...PROGRAM_CELLS,
	...PROGRAM_FIT_CELLS,
];

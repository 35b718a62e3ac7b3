/** The kinds of data in a data directory. This file imports no schema, so any client can use it. */

export const DISK_KINDS = [
	"models",
	"checkpoints",
	"personal_models",
	"starting_models",
	"round_data",
	"psi_results",
	"journal",
	"index",
	"embeddings",
	"encoders",
	"logs",
	"other",
] as const;
export type DiskKind = (typeof DISK_KINDS)[number];

/** The first call reads the whole journal, and a removal may cover thousands of jobs. */
export const DISK_CALL_MS = 60 * 60_000;

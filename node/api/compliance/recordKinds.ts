/** The records that callers can read, apart from the schemas so that the command line starts without them. */
export const RECORD_KINDS = [
	"jobs",
	"budgets",
	"executions",
	"participants",
	"sessions",
	"compliance",
] as const;
export type RecordKind = (typeof RECORD_KINDS)[number];

/**
 * The kinds of stored records that callers can read. Kept apart from the schemas so that the CLI starts
 * without loading them.
 */
export const RECORD_KINDS = [
	"jobs",
	"budgets",
	"executions",
	"participants",
	"sessions",
	"compliance",
] as const;
export type RecordKind = (typeof RECORD_KINDS)[number];

/**
 * The schemas of all audit log entry types.
 *
 * Logs are shared with outsiders and kept permanently. An entry must never contain a record, a record's key,
 * an exact record count or a statistic without noise. A released type may only gain optional fields.
 */
import { accessEntries } from "./access.ts";
import { approvalEntries } from "./approvals.ts";
import { budgetEntries } from "./budgets.ts";
import { checkpointEntries } from "./checkpoints.ts";
import { controlEntries } from "./controls.ts";
import { dataEntries } from "./data.ts";
import { federationEntries } from "./federation.ts";
import { integrationEntries } from "./integrations.ts";
import { jobEntries } from "./jobs.ts";
import { messageEntries } from "./messages.ts";
import { nodeEntries } from "./node.ts";
import { psiEntries } from "./psi.ts";
import { registerEntries } from "./registers.ts";

export const ENTRY_TYPES = {
	...accessEntries,
	...approvalEntries,
	...budgetEntries,
	...checkpointEntries,
	...controlEntries,
	...dataEntries,
	...federationEntries,
	...integrationEntries,
	...jobEntries,
	...psiEntries,
	...messageEntries,
	...nodeEntries,
	...registerEntries,
} as const;

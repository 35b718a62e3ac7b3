/**
 * The ledger's form in the journal: individual entries, and a snapshot in the journal's summary that replaces
 * the earlier ones.
 */
import { decodeCanonical } from "../../crypto/encoding/cbor.ts";
import { BudgetLedger, type LedgerState } from "../../src/privacy/budget/ledger.ts";
import { type LedgerEntry, parseEntry } from "../../src/privacy/budget/records.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import type { Condense } from "../store/index.ts";

export const BUDGET_KIND = defineRecordKind("budget", "keep");

interface RecordedBudgets {
	readonly ledger: BudgetLedger;
	/** The changes to accounts, in order. */
	readonly changes: LedgerEntry[];
}

interface CondensedBudgets {
	readonly ledger: LedgerState;
	readonly changes: LedgerEntry[];
}

/** Folds new records into an earlier snapshot. */
export const condenseBudgets: Condense = (condensed, records): CondensedBudgets => {
	const { ledger, changes } = budgetsIn(condensed, records);
	return { ledger: ledger.state, changes };
};

/**
 * Rebuilds the ledger from a snapshot and the records after it.
 * @param condensed the result of {@link condenseBudgets}, if any, which must not be reused
 * @throws AlthingError `budget.bad_record`, or `budget.conflict` for an inconsistent journal
 */
export function budgetsIn(condensed: unknown, records: readonly Uint8Array[]): RecordedBudgets {
	const known = condensed as CondensedBudgets | undefined;
	const ledger = known === undefined ? new BudgetLedger() : BudgetLedger.fromState(known.ledger);
	const changes = known?.changes ?? [];
	for (const record of records) {
		const entry = parseEntry(decodeCanonical(record));
		ledger.apply(entry);
		if (isChange(entry)) changes.push(entry);
	}
	return { ledger, changes };
}

/** Whether an entry is an account change or clock confirmation, rather than routine bookkeeping. */
export function isChange({ record }: LedgerEntry): boolean {
	const { type } = record;
	if (type === "time") return record.confirmed === true;
	return type !== "charge" && type !== "refund" && type !== "finalise" && type !== "submit";
}

/** The privacy ledger as the journal keeps it: entries, and in its summary one state in place of the earlier ones. */
import { decodeCanonical } from "../../crypto/encoding/cbor.ts";
import { BudgetLedger, type LedgerState } from "../../src/privacy/budget/ledger.ts";
import { type LedgerEntry, parseEntry } from "../../src/privacy/budget/records.ts";
import type { Condense } from "../store/index.ts";

export const BUDGET_KIND = "budget";

interface RecordedBudgets {
	readonly ledger: BudgetLedger;
	/** Decisions about accounts, in order. */
	readonly changes: LedgerEntry[];
}

interface CondensedBudgets {
	readonly ledger: LedgerState;
	readonly changes: LedgerEntry[];
}

/** Makes one state of an earlier one and the records since. */
export const condenseBudgets: Condense = (condensed, records): CondensedBudgets => {
	const { ledger, changes } = budgetsIn(condensed, records);
	return { ledger: ledger.state, changes };
};

/**
 * @param condensed what {@link condenseBudgets} made of the records before, if it did; not to be used again
 * @throws AlthingError `budget.bad_record`, `budget.conflict` for a journal that contradicts itself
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

/** Whether somebody decided it, rather than the node in its daily work. */
export function isChange({ record }: LedgerEntry): boolean {
	const { type } = record;
	if (type === "time") return record.confirmed === true;
	return type !== "charge" && type !== "refund" && type !== "finalise";
}

/** Audit log entries for the privacy ledger. */
import type { FactsOf, NewEntry } from "../../src/audit/entry.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import { type LedgerEntry, PARTITIONS } from "../../src/privacy/budget/records.ts";
import { mechanismOf } from "../../src/privacy/budget/report.ts";
import { isChange } from "./ledgerRecords.ts";

/**
 * Returns the audit entry for a ledger entry. Routine clock readings have none. Neither do finalizations,
 * because the release has its own entry.
 * @param ledger with the entry applied
 * @param actor the person who made the change, if any
 */
export function budgetEntry(
	written: LedgerEntry,
	ledger: BudgetLedger,
	actor: string | undefined,
): NewEntry | undefined {
	const { record, epsilonAfter } = written;
	if (record.type === "charge") {
		const { type: _, dataset, jobId: job, analyst, ...charge } = record;
		const epsilonLimit = ledger.account(dataset)?.limits.epsilon;
		const unit = ledger.totals.datasetUnit(dataset);
		const total = { epsilonAfter, epsilonLimit, ...(unit !== "record" && { accountUnit: unit }) };
		const repeats = epsilonAfter === undefined && { repeatsCharge: true };
		const facts = { ...charge, mechanism: mechanismOf(charge.event), ...total, ...repeats };
		return { type: "budget.charged", actor: analyst, job, dataset, facts };
	}
	if (record.type === "refund") {
		const { chargeId, attempt } = record;
		const charge = ledger.charge(chargeId);
		const stays = charge.state !== "refunded" && { staysCharged: true };
		return {
			type: "budget.refunded",
			job: charge.jobId,
			dataset: charge.dataset,
			facts: { chargeId, round: charge.round, attempt, ...stays },
		};
	}
	if (!isChange(written)) return undefined;
	// Omit the reason for a freeze. It is free text and may name a person.
	const { type: change, reason: _, ...details } = { reason: "", ...record };
	const account = "account" in record ? ledger.account(record.account) : undefined;
	const dataset = account?.kind === "dataset" ? account.id : undefined;
	return { type: "budget.changed", actor, dataset, facts: { change, details } };
}

/** Returns the audit entry for a local release, which `Budgets.chargeForGood` paid for. */
export function localReleaseEntry(
	subject: { readonly actor: string; readonly job: string; readonly dataset: string },
	facts: Pick<FactsOf<"release.made">, "kind" | "mechanism" | "epsilonSpent">,
): NewEntry {
	const chargeIds = PARTITIONS.map((partition) => `${subject.job}/${partition}`);
	return {
		type: "release.made",
		...subject,
		facts: { ...facts, contributors: 1, contributed: true, chargeIds },
	};
}

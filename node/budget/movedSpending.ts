/** Makes what an account has released count toward the account that takes over its records. */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { MOVED_SPLIT, nameMove } from "../../src/privacy/budget/attribution.ts";
import type { ChargeRequest } from "../../src/privacy/budget/charges.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import { PARTITIONS } from "../../src/privacy/budget/records.ts";
import { type Budgets, NODE } from "./budgets.ts";
import { copyCharge } from "./missedCharges.ts";

export interface Destination {
	readonly account: string;
	/** The delivery accounts that pay for the records from now on. */
	readonly deliveries: readonly number[];
}

/** Returns the marks (`markJob`) of the jobs with exact results whose records have moved to an account. */
export function listMovedJobs(ledger: BudgetLedger, account: string): string[] {
	return ledger.datasetsOf(account).filter((mark) => ledger.registration(mark)?.dealing === MOVED_SPLIT);
}

/**
 * Copies an account's charges of all periods to the destination, where they add to every other charge, because a record
 * may change its partition. The originals stay, so a common parent account counts both. It can be repeated after a crash.
 * @param exactJobs the marks of the account's own jobs with exact results, which then count toward the destination's limits
 * @throws AlthingError `budget.exceeded`, `budget.unit`, `budget.frozen`, `budget.expired`, before anything is charged
 */
export async function moveSpending(
	budgets: Budgets,
	from: string,
	exactJobs: readonly string[],
	{ account, deliveries }: Destination,
): Promise<void> {
	const { ledger } = budgets;
	if (ledger.account(from)?.unit === "person" && ledger.account(account)?.unit !== "person")
		throw new AlthingError(
			"budget.unit",
			`These records were validated under budget ${from}, which protects persons, and budget ${account} protects only records. Nothing was added. Add them to a dataset whose schema names the person.`,
			{ account },
		);

	const suffix = nameMove(
		toHex(hashFields("althing/moved-charge/1", account, deliveries.join())).slice(0, 16),
	);
	const copies = ledger
		.history(from)
		.filter(({ state }) => state !== "refunded")
		.map((charge) => copyCharge(charge, suffix, { dataset: account, deliveries }));
	await requireRoom(budgets, from, copies);
	await budgets.missed.charge(copies, "unknown");
	for (const mark of [...exactJobs, ...listMovedJobs(ledger, from)])
		await budgets.change({ type: "register", dataset: mark, account, dealing: MOVED_SPLIT }, NODE);
}

/** A check uses the destination's present split, so a job that read one partition is checked against both. */
async function requireRoom(budgets: Budgets, from: string, copies: readonly ChargeRequest[]): Promise<void> {
	const mirrored = copies.flatMap((copy) =>
		PARTITIONS.filter(
			(one) => !copies.some(({ jobId, partition }) => jobId === copy.jobId && partition === one),
		).map((partition) => ({ ...copy, partition, chargeId: `${copy.chargeId}/${partition}` })),
	);
	await budgets.check([...copies, ...mirrored]).catch((error: unknown) => {
		if (!(error instanceof AlthingError) || !error.code.startsWith("budget.")) throw error;
		throw new AlthingError(
			error.code,
			`The records were not added, because what their validations have spent of budget ${from} must move with them. ${error.message}`,
			error.facts,
			{ cause: error },
		);
	});
}

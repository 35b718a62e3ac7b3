/** Makes what an account has released count toward the account that takes over its records. */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { MOVED_SPLIT, markMovedJob, nameMove, stripMoves } from "../../src/privacy/budget/attribution.ts";
import type { ChargeRequest } from "../../src/privacy/budget/charges.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import { type ChildrenRule, PARTITIONS } from "../../src/privacy/budget/records.ts";
import { type Budgets, NODE } from "./budgets.ts";
import { copyCharge } from "./missedCharges.ts";

export interface Destination {
	readonly account: string;
	/** The delivery accounts that pay for the records from now on. */
	readonly deliveries: readonly number[];
}

/** Returns the marks (`markJob`) of the jobs with exact results whose records have moved to an account. */
export function listMovedJobs(ledger: BudgetLedger, account: string): string[] {
	return ledger
		.datasetsOf(account)
		.filter((mark) => ledger.registration(mark)?.dealing === MOVED_SPLIT)
		.map((mark) => mark.slice(0, mark.lastIndexOf("/")));
}

/**
 * Checks that the charges of all these accounts together can move to the destination, and changes nothing.
 * @param opens set if the destination's delivery account is not open yet
 * @throws AlthingError `budget.exceeded`, `budget.unit`, `budget.frozen`, `budget.expired`
 */
export async function requireMovable(
	budgets: Budgets,
	sources: readonly string[],
	destination: Destination,
	opens?: ChildrenRule,
): Promise<void> {
	const { ledger } = budgets;
	const { account } = destination;
	const ofPersons = sources.find((from) => ledger.account(from)?.unit === "person");
	if (ofPersons !== undefined && ledger.account(account)?.unit !== "person")
		throw new AlthingError(
			"budget.unit",
			`These records were used to validate a model under budget ${ofPersons}, which protects persons, and budget ${account} protects only records. Nothing was added. Add the records to a dataset whose schema names the person column.`,
			{ account },
		);

	const copies = copyCharges(ledger, sources, destination);
	// A check uses the destination's present split, so a job that read one partition is checked against both.
	const mirrored = copies.flatMap((copy) =>
		PARTITIONS.filter(
			(one) => !copies.some(({ jobId, partition }) => jobId === copy.jobId && partition === one),
		).map((partition) => ({ ...copy, partition, chargeId: `${copy.chargeId}/${partition}` })),
	);
	await budgets.check([...copies, ...mirrored], opens).catch((error: unknown) => {
		if (!(error instanceof AlthingError) || !error.code.startsWith("budget.")) throw error;
		throw new AlthingError(
			error.code,
			`The records were not added, because the amount that their validations spent from budget ${sources.join(", ")} must be transferred with them. ${error.message}`,
			error.facts,
			{ cause: error },
		);
	});
}

/**
 * Copies an account's charges of all periods to the destination, where they add to every other charge, because a record
 * may change its partition. The originals stay, and a common parent counts only the copies. Call {@link requireMovable} first.
 * It can be repeated after a crash.
 * @param exactJobs the marks of the account's own jobs with exact results, which then count toward the destination's limits
 */
export async function moveSpending(
	budgets: Budgets,
	from: string,
	exactJobs: readonly string[],
	destination: Destination,
): Promise<void> {
	const { ledger } = budgets;
	const { account } = destination;
	await budgets.missed.charge(copyCharges(ledger, [from], destination), "unknown");
	for (const mark of [...exactJobs, ...listMovedJobs(ledger, from)])
		await budgets.change(
			{ type: "register", dataset: markMovedJob(mark, account), account, dealing: MOVED_SPLIT },
			NODE,
		);
}

/** Each copy is named after the first charge, so that its ID does not grow with every move, and no release counts twice. */
function copyCharges(
	ledger: BudgetLedger,
	sources: readonly string[],
	{ account, deliveries }: Destination,
): ChargeRequest[] {
	const suffix = nameMove(
		toHex(hashFields("althing/moved-charge/1", account, deliveries.join())).slice(0, 16),
	);
	const copies = sources
		.flatMap((from) => ledger.history(from))
		.filter(({ state }) => state !== "refunded")
		.map((charge) =>
			copyCharge({ ...charge, chargeId: stripMoves(charge.chargeId) }, suffix, {
				dataset: account,
				deliveries,
			}),
		);
	return [...new Map(copies.map((copy) => [copy.chargeId, copy])).values()];
}

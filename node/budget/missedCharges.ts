/**
 * The charges of jobs that ran after the backup from which this node was restored. The backup also lacks the datasets
 * and deliveries that were added later, so these charges follow the records when the operator adds them again.
 */
import {
	ATTRIBUTED_SPLIT,
	isMissed,
	markJob,
	nameCopy,
	splitOfMissedJob,
	UNKNOWN_SPLIT,
	type Unattributed,
} from "../../src/privacy/budget/attribution.ts";
import type { ChangeRecord } from "../../src/privacy/budget/changes.ts";
import type { ChargeRequest, ChargeView } from "../../src/privacy/budget/charges.ts";
import { isChargedTo } from "../../src/privacy/budget/deliveries.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import type { LedgerEntry, Stamp } from "../../src/privacy/budget/records.ts";
import { accountsAbove } from "./accountPath.ts";
import { listRestoreFreezes, type RestoreFreeze } from "./restoreFreeze.ts";

/** For this long after a restore, a new delivery may be one that was lost. */
const REMINDER_MS = 30 * 86_400_000;

interface Parts {
	readonly ledger: BudgetLedger;
	changesOf(account: string): LedgerEntry[];
	change(change: ChangeRecord, by: string): Promise<void>;
	stamp(): Stamp;
	write(entry: LedgerEntry): Promise<void>;
	finalise(chargeId: string): Promise<void>;
}

export class MissedCharges {
	readonly #parts: Parts;

	constructor(parts: Parts) {
		this.#parts = parts;
	}

	/**
	 * Durably makes the charges that are not made yet, even under a freeze or past a limit.
	 * @param split `unknown` makes each job's loss add to all others, because a record may have changed its partition
	 * @throws AlthingError as {@link BudgetLedger.preparePastCharge}, `store.journal_failed`
	 */
	async charge(requests: readonly ChargeRequest[], split: "present" | "unknown"): Promise<void> {
		const { ledger, stamp, write, finalise } = this.#parts;
		for (const request of requests) {
			const { chargeId, jobId } = request;
			const dealing = split === "unknown" ? splitOfMissedJob(jobId) : undefined;
			if (!ledger.hasCharge(chargeId)) await write(ledger.preparePastCharge(request, stamp(), dealing));
			if (ledger.charge(chargeId).state !== "released") await finalise(chargeId);
		}
	}

	/** Whether only missed jobs have named a dataset, and nobody has said whose records it held. */
	isUnclaimed(dataset: string): boolean {
		return this.#parts.ledger.registration(dataset)?.dealing === UNKNOWN_SPLIT;
	}

	/** Whether only missed jobs have named a dataset, even if a person has said which budget it had. */
	isAbsent(dataset: string): boolean {
		return (
			this.isUnclaimed(dataset) || this.#parts.ledger.registration(dataset)?.dealing === ATTRIBUTED_SPLIT
		);
	}

	/** Makes a job count against every budget, because it may have read other records than its dataset's name has here. */
	async doubt(dataset: string, jobId: string, by: string): Promise<void> {
		const { ledger, change } = this.#parts;
		const mark = markJob(dataset, jobId);
		if (ledger.registration(mark) !== undefined) return;

		const account = ledger.account(dataset)!.id;
		await change({ type: "register", dataset: mark, account, dealing: UNKNOWN_SPLIT }, by);
	}

	/**
	 * Charges missed jobs to the account that their records belong to, and to no other from then on. It can be repeated
	 * after a crash.
	 */
	async attribute(spending: Omit<Unattributed, "dataset">, account: string, by: string): Promise<void> {
		const { ledger, change } = this.#parts;
		// A member may report another job while the copies are written.
		while (spending.account !== account) {
			const copies = ledger
				.missedCharges(spending)
				.map((charge) => copyCharge(charge, account, { dataset: account }))
				.filter(
					({ chargeId }) => !ledger.hasCharge(chargeId) || ledger.charge(chargeId).state !== "released",
				);
			if (copies.length === 0) break;
			await this.charge(copies, "unknown");
		}
		await change({ type: "register", dataset: spending.mark, account, dealing: ATTRIBUTED_SPLIT }, by);
	}

	/**
	 * Charges a new delivery account for the missed jobs, if they may have read its records: those of a restore whose
	 * freeze stands, and those of every restore that is younger than its files.
	 * @param modifiedMs the Unix time of its oldest file
	 */
	async extendTo(account: string, delivery: number, modifiedMs: number): Promise<void> {
		const freeze = this.#listFreezes(account).find(
			({ isLifted, lastAt }) => !isLifted || modifiedMs <= Date.parse(lastAt),
		);
		if (freeze === undefined) return;

		const copies = this.#since(freeze, account, 1).map((charge) =>
			copyCharge(charge, `delivery-${delivery}`, { deliveries: [delivery] }),
		);
		await this.charge(copies, "unknown");
	}

	/** Tells the operator what {@link extendTo} did with a delivery account, if there were any missed jobs. */
	deliveryNotices(account: string, delivery: number): string[] {
		const freezes = this.#listFreezes(account);
		const [first, latest] = [freezes[0], freezes.at(-1)];
		if (first === undefined || latest === undefined) return [];

		const jobs = "the jobs that ran between this node's backup and its restore";
		if (this.#since(first, account, delivery).length > 0)
			return [`This delivery was charged for ${jobs}, because they may have read it.`];
		if (this.#since(latest, account, 1).length === 0) return [];
		if (Date.parse(this.#parts.stamp().at) - Date.parse(latest.lastAt) > REMINDER_MS) return [];
		return [
			`This delivery was not charged for ${jobs}, because its files are newer than those jobs. If those jobs did read its records, lower the limit by their cost with \`althing budget set\`.`,
		];
	}

	/** Returns the restores' freezes, oldest first. An account may have been opened or moved under a new top since. */
	#listFreezes(account: string): RestoreFreeze[] {
		const { ledger } = this.#parts;
		if (ledger.missedCharges({ account }).length === 0) return [];

		const above = new Set(accountsAbove(ledger, account));
		const freezes = ledger.accounts().flatMap((one) =>
			listRestoreFreezes(this.#parts, one.id).map((freeze) => ({
				...freeze,
				isLifted: freeze.isLifted || !above.has(one),
			})),
		);
		return freezes.sort((a, b) => a.firstAt.localeCompare(b.firstAt));
	}

	/** Every missed job is charged to the first delivery account, and its copies are not. */
	#since({ firstAt }: RestoreFreeze, account: string, delivery: number): ChargeView[] {
		return this.#parts.ledger
			.history(account)
			.filter((charge) => isMissed(charge) && charge.at >= firstAt && isChargedTo(charge, delivery));
	}
}

/** Returns a request for the same cost, under an ID of its own. */
export function copyCharge(
	charge: ChargeView,
	suffix: string,
	changes: Partial<ChargeRequest>,
): ChargeRequest {
	const { at, state, liveAttempts, deadAttempts, epsilonAfter, deliveries, ...request } = charge;
	return { ...request, attempt: 0, chargeId: nameCopy(charge.chargeId, suffix), ...changes };
}

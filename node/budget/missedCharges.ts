/**
 * The charges of jobs that ran after the backup from which this node was restored. The backup also lacks the datasets
 * and deliveries that were added later, so these charges follow the records when the operator adds them again.
 */
import { AlthingError } from "../../crypto/error.ts";
import { isExpired } from "../../src/privacy/budget/account.ts";
import type { ChargeRequest, ChargeView } from "../../src/privacy/budget/charges.ts";
import { isChargedTo } from "../../src/privacy/budget/deliveries.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import type { LedgerEntry, Stamp } from "../../src/privacy/budget/records.ts";
import { isMissed } from "../../src/privacy/budget/settlement.ts";
import { accountsAbove } from "./accountPath.ts";
import { type RestoreFreeze, restoreFreezeOf } from "./restoreFreeze.ts";

/** The train/test split of a dataset that only missed jobs have named. */
export const UNKNOWN_SPLIT = "missed";

/** For this long after a restore, a new delivery may be one that was lost. */
const REMINDER_MS = 30 * 86_400_000;

interface Parts {
	readonly ledger: BudgetLedger;
	changesOf(account: string): LedgerEntry[];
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
			const dealing = split === "unknown" ? `${UNKNOWN_SPLIT}/${jobId}` : undefined;
			if (!ledger.hasCharge(chargeId)) await write(ledger.preparePastCharge(request, stamp(), dealing));
			if (ledger.charge(chargeId).state !== "released") await finalise(chargeId);
		}
	}

	/** Whether only missed jobs have named a dataset, and the operator has yet to add it again. */
	isUnclaimed(dataset: string): boolean {
		return this.#parts.ledger.registration(dataset)?.dealing === UNKNOWN_SPLIT;
	}

	/**
	 * The node has never seen the records of an unclaimed dataset, so it cannot recognize them under another name.
	 * @throws AlthingError `data.budget_unclaimed`
	 */
	requireNoneUnclaimed(dataset: string): void {
		const { ledger, stamp } = this.#parts;
		for (const [name, { account }] of ledger.registrations) {
			const isOpen = this.isUnclaimed(name) && !isExpired(ledger.account(account)!, stamp().at);
			if (!isOpen) continue;

			throw new AlthingError(
				"data.budget_unclaimed",
				`Nothing was registered. After the backup from which this node was restored, jobs read a dataset ${name}, which has not been added again. If these are its records, add them as ${name}. If not, add ${name} first, or pass \`--budget-of ${dataset} --reason TEXT\`. If its records are gone for good, run \`althing budget expire ${account}\`.`,
				{ dataset: name, account },
			);
		}
	}

	/** Charges an unclaimed dataset's jobs to the account that its records turn out to belong to. */
	async passOn(dataset: string, account: string): Promise<void> {
		const copies = this.#of(dataset).map((charge) => copyOf(charge, account, { dataset: account }));
		await this.charge(copies, "unknown");
	}

	/**
	 * Charges a new delivery account for the missed jobs, if they may have read its records: until the operator has
	 * lifted the restore's freeze, and afterward if its files are older than the restore.
	 * @param modifiedMs the Unix time of its oldest file
	 */
	async extendTo(account: string, delivery: number, modifiedMs: number): Promise<void> {
		const freeze = this.#freezeAbove(account);
		if (freeze === undefined || (freeze.isLifted && modifiedMs > Date.parse(freeze.lastAt))) return;

		const copies = this.#since(freeze, account, 1).map((charge) =>
			copyOf(charge, `delivery-${delivery}`, { deliveries: [delivery] }),
		);
		await this.charge(copies, "unknown");
	}

	/** Tells the operator what {@link extendTo} did with a delivery account, if there were any missed jobs. */
	deliveryNotices(account: string, delivery: number): string[] {
		const freeze = this.#freezeAbove(account);
		if (freeze === undefined || this.#since(freeze, account, 1).length === 0) return [];

		const jobs = "the jobs that ran between this node's backup and its restore";
		if (this.#since(freeze, account, delivery).length > 0)
			return [`This delivery was charged for ${jobs}, because they may have read it.`];
		if (Date.parse(this.#parts.stamp().at) - Date.parse(freeze.lastAt) > REMINDER_MS) return [];
		return [
			`This delivery was not charged for ${jobs}, because its files are newer. If they had read its records, lower the limit by their cost with \`althing budget set\`.`,
		];
	}

	#freezeAbove(account: string): RestoreFreeze | undefined {
		return accountsAbove(this.#parts.ledger, account).flatMap(
			({ id }) => restoreFreezeOf(this.#parts, id) ?? [],
		)[0];
	}

	#of(dataset: string): ChargeView[] {
		return this.#parts.ledger.history(dataset).filter(isMissed);
	}

	/** Every missed job is charged to the first delivery account, and its copies are not. */
	#since({ firstAt }: RestoreFreeze, account: string, delivery: number): ChargeView[] {
		return this.#of(account).filter((charge) => charge.at >= firstAt && isChargedTo(charge, delivery));
	}
}

function copyOf(charge: ChargeView, suffix: string, changes: Partial<ChargeRequest>): ChargeRequest {
	const { at, state, liveAttempts, deadAttempts, epsilonAfter, deliveries, ...request } = charge;
	return { ...request, attempt: 0, chargeId: `${charge.chargeId}/${suffix}`, ...changes };
}

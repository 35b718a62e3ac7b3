/**
 * The ledger audit, which checks that the charges match the mechanisms that ran. It replays the ledger
 * against the node's other durable records of released, retried and dead attempts.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { PrivacyEvent } from "../accounting/events.ts";
import { isMissed, isMoved } from "./attribution.ts";
import type { ChargeView } from "./charges.ts";
import { BudgetLedger } from "./ledger.ts";
import type { ChargeRecord, LedgerEntry } from "./records.ts";
import { isStanding, partOf } from "./settlement.ts";
import { eventKey } from "./spending.ts";
import { acceptsUnit } from "./units.ts";

/** A round that a quorum has certified. */
export const certifiedRound = z.strictObject({
	jobId: z.string(),
	round: z.int().min(0),
	outcome: z.enum(["released", "void"]),
	/** The attempt that included this node's contribution, if it was recorded. */
	attempt: z.int().min(0).optional(),
	/** Whether the decision proves that no other attempt was revealed. */
	othersUnopened: z.boolean().optional(),
	/** Whether this node's contribution is in the sum. */
	included: z.boolean(),
	/** Whether the released sum includes an evaluation on the test set. */
	evaluated: z.boolean(),
	/** False for a job without differential privacy, which is not charged. */
	isPrivate: z.boolean(),
});
export type CertifiedRound = z.infer<typeof certifiedRound>;

/** An attempt that was not released and never will be, because the round decided on another sum. */
export interface DeadAttempt {
	readonly jobId: string;
	readonly round: number;
	readonly attempt: number;
}

/** A mechanism execution that the node recorded. */
export interface RecordedExecution {
	/** The ID of the charge that paid for it. */
	readonly chargeId: string;
	/** Absent in records that did not store it. */
	readonly event?: PrivacyEvent;
}

export interface Executed {
	readonly rounds: readonly CertifiedRound[];
	readonly dead: readonly DeadAttempt[];
	readonly executions: readonly RecordedExecution[];
	/**
	 * The number of initial ledger entries that precede a restore that dropped the rounds' decisions. Defaults
	 * to 0.
	 */
	readonly entriesWithoutProofs?: number;
}

/** An inconsistency that the audit found. */
interface AuditDifference {
	/** A stable, machine-readable code, such as `uncharged_release`. */
	readonly code: string;
	readonly message: string;
	readonly jobId?: string;
	readonly round?: number;
	readonly chargeId?: string;
}

export interface AuditReport {
	/** The number of charges by outcome. */
	readonly charges: {
		readonly total: number;
		/** Charges that paid for a release, or for a job that a restored node missed. */
		readonly released: number;
		/** Charges refunded because nothing was released. */
		readonly refunded: number;
		/**
		 * Charges spent without a release: the round released no sum, or one without this node, or the node
		 * crashed before answering.
		 */
		readonly wasted: number;
		/** Charges whose round is undecided. */
		readonly open: number;
	};
	/** The number of certified rounds that released this node's contribution with differential privacy. */
	readonly releases: number;
	readonly deadAttempts: number;
	readonly executions: number;
	readonly differences: readonly AuditDifference[];
	/**
	 * The number of refunds among `entriesWithoutProofs`, which cannot be verified. Absent if there are none.
	 */
	readonly uncheckedRefunds?: number;
	/** The accounts that exceed their limit, which can happen if charges predate the limit. */
	readonly overdrawn: readonly string[];
}

/**
 * Compares the ledger with the record of what ran.
 * @param entries all ledger entries, in journal order
 */
export function auditLedger(entries: Iterable<LedgerEntry>, executed: Executed): AuditReport {
	const differences: AuditDifference[] = [];
	const { ledger, uncheckedRefunds } = replay(entries, executed, differences);
	const history = ledger.history();
	const rounds = new Map(executed.rounds.map((round) => [keyOf(round), round]));
	const recorded = new Map(executed.executions.map((execution) => [execution.chargeId, execution]));
	const finals = new Map<string, ChargeView[]>();
	const counted = { released: 0, refunded: 0, wasted: 0, open: 0 };
	for (const charge of history) {
		const round = rounds.get(keyOf(charge));
		if (charge.state === "refunded") counted.refunded++;
		else if (isMissed(charge) || isMoved(charge)) counted.released++;
		else if (charge.state === "held") counted[round === undefined ? "open" : "wasted"]++;
		else if (round === undefined && !recorded.has(charge.chargeId)) {
			// The charge belongs to no round, and the node crashed before recording the result.
			counted.wasted++;
		} else {
			counted.released++;
			finals.set(keyOf(charge), [...(finals.get(keyOf(charge)) ?? []), charge]);
			if (round !== undefined) differences.push(...unbacked(charge, round));
			differences.push(...unlike(charge, recorded.get(charge.chargeId)), ...unpaired(charge, ledger));
		}
	}
	const standing = new Map<string, number>();
	for (const charge of history)
		if (isStanding(charge) && !isMissed(charge) && !standing.has(charge.jobId))
			standing.set(charge.jobId, charge.round);
	for (const round of executed.rounds) {
		const isStandingPaid = (standing.get(round.jobId) ?? Number.POSITIVE_INFINITY) <= round.round;
		differences.push(...unpaid(round, finals.get(keyOf(round)) ?? [], isStandingPaid));
	}
	const known = new Map(history.map((charge) => [charge.chargeId, charge]));
	for (const { chargeId } of executed.executions) {
		if (known.get(chargeId)?.state !== "released")
			differences.push({
				code: "execution_uncharged",
				message: `An execution is recorded under charge ${chargeId}, which is not final in the ledger.`,
				chargeId,
			});
	}
	return {
		charges: { total: history.length, ...counted },
		releases: executed.rounds.filter(isPaidFor).length,
		deadAttempts: executed.dead.length,
		executions: executed.executions.length,
		differences,
		...(uncheckedRefunds === 0 ? {} : { uncheckedRefunds }),
		overdrawn: ledger.totals.overdrawn(),
	};
}

/** Replays the journal and reports unjustified refunds and entries that contradict earlier ones. */
function replay(
	entries: Iterable<LedgerEntry>,
	executed: Executed,
	differences: AuditDifference[],
): { ledger: BudgetLedger; uncheckedRefunds: number } {
	const ledger = new BudgetLedger();
	const decided = new Map(executed.rounds.map((round) => [keyOf(round), round]));
	let replayed = 0;
	let uncheckedRefunds = 0;
	const dead = new Set(executed.dead.map((attempt) => `${keyOf(attempt)}/${attempt.attempt}`));
	const charged = new Map<string, { readonly jobId: string; readonly round: number }>();
	const final = new Set<string>();
	for (const entry of entries) {
		const { record } = entry;
		replayed++;
		try {
			ledger.apply(entry);
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			const about = "chargeId" in record && { chargeId: record.chargeId };
			differences.push({ code: "contradiction", message: error.message, ...about });
			continue;
		}
		if (record.type === "charge") {
			charged.set(record.chargeId, record);
			differences.push(...inWrongUnit(record, ledger));
		} else if (record.type === "finalise") final.add(record.chargeId);
		if (record.type !== "refund") continue;
		const { chargeId, attempt } = record;
		const charge = charged.get(chargeId);
		if (final.has(chargeId)) {
			const message = `Charge ${chargeId} was refunded after its round was released.`;
			differences.push({ code: "refund_after_release", message, chargeId });
			continue;
		}
		if (charge === undefined || dead.has(`${keyOf(charge)}/${attempt}`)) continue;
		const round = decided.get(keyOf(charge));
		if (round?.othersUnopened === true && round.attempt !== attempt) continue;
		if (round === undefined && replayed <= (executed.entriesWithoutProofs ?? 0)) uncheckedRefunds++;
		else
			differences.push({
				code: "refund_without_proof",
				message: `Attempt ${attempt} of charge ${chargeId} was refunded, and no decision on record shows that it released nothing. The dataset may have spent more than the ledger states.`,
				jobId: charge.jobId,
				round: charge.round,
				chargeId,
			});
	}
	return { ledger, uncheckedRefunds };
}

/** Checks a charge against the unit that its account had at the time. */
function inWrongUnit(charge: ChargeRecord, ledger: BudgetLedger): AuditDifference[] {
	const { chargeId, jobId, round, dataset } = charge;
	// A missed job ran in the unit that the account had then.
	if (isMissed(charge) || acceptsUnit(ledger.account(dataset) ?? {}, charge)) return [];
	const message = `Charge ${chargeId} is not per person, but budget "${dataset}" already protected persons.`;
	return [{ code: "wrong_unit", message, jobId, round, chargeId }];
}

/** Checks that the other partition was charged for the same mechanism, if a charge relies on that. */
function unpaired(charge: ChargeView, ledger: BudgetLedger): AuditDifference[] {
	const { chargeId, jobId, round } = charge;
	const isPair = ({ partition, state, event }: ChargeView) =>
		partition !== charge.partition && state !== "refunded" && eventKey(event) === eventKey(charge.event);
	if (!charge.paired || ledger.chargesOf(jobId, round).some(isPair)) return [];
	const message = `Charge ${chargeId} covers persons at several organizations, but only one partition was charged.`;
	return [{ code: "partition_uncharged", message, jobId, round, chargeId }];
}

function isPaidFor(round: CertifiedRound): boolean {
	return round.outcome === "released" && round.included && round.isPrivate;
}

/** Checks that a round's final charge corresponds to an actual release. */
function unbacked(charge: ChargeView, round: CertifiedRound): AuditDifference[] {
	const { jobId, chargeId } = charge;
	const at = { jobId, round: charge.round, chargeId };
	if (!isPaidFor(round)) {
		const message = `Charge ${chargeId} is final, but round ${charge.round} of job ${jobId} released nothing from this node with differential privacy.`;
		return [{ code: "charged_without_release", message, ...at }];
	}
	if (round.attempt !== undefined && !charge.liveAttempts.includes(round.attempt)) {
		const message = `Attempt ${round.attempt} was released, but charge ${chargeId} was never made for that attempt.`;
		return [{ code: "attempt_differs", message, ...at }];
	}
	return [];
}

/** Checks that the mechanism that ran is the one that was charged. */
function unlike(charge: ChargeView, execution: RecordedExecution | undefined): AuditDifference[] {
	const { chargeId, jobId, round } = charge;
	if (execution === undefined)
		return [
			{
				code: "execution_missing",
				message: `No mechanism execution is recorded for charge ${chargeId}.`,
				jobId,
				round,
				chargeId,
			},
		];
	if (execution.event === undefined || eventKey(execution.event) === eventKey(charge.event)) return [];
	const message = `The mechanism recorded for charge ${chargeId} has different parameters from the one that was charged.`;
	return [{ code: "parameters_differ", message, jobId, round, chargeId }];
}

/**
 * Checks that a certified release has exactly one final charge for each partition that it read, or an earlier
 * standing charge.
 */
function unpaid(
	round: CertifiedRound,
	finals: readonly ChargeView[],
	isStandingPaid: boolean,
): AuditDifference[] {
	if (!isPaidFor(round)) return [];
	const { jobId } = round;
	const at = { jobId, round: round.round };
	const found: AuditDifference[] = [];
	const parts = finals.map(partOf);
	for (const part of new Set(parts.filter((one, i) => parts.indexOf(one) !== i)))
		found.push({
			code: "charged_twice",
			message: `Round ${round.round} of job ${jobId} has more than one final charge for ${part}.`,
			...at,
		});
	if (finals.length === 0 && !isStandingPaid)
		found.push({
			code: "uncharged_release",
			message: `Round ${round.round} of job ${jobId} released a sum with this node's contribution, but no final charge pays for it.`,
			...at,
		});
	else if (round.evaluated && !finals.some(({ partition }) => partition === "heldOut"))
		found.push({
			code: "uncharged_release",
			message: `Round ${round.round} of job ${jobId} released an evaluation on the test set, but no final charge pays for it.`,
			...at,
		});
	return found;
}

function keyOf(at: { readonly jobId: string; readonly round: number }): string {
	return `${at.jobId}/${at.round}`;
}

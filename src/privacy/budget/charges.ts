/** The record of all charges, each with its attempts to release the update that it paid for. */
import { AlthingError } from "#crypto/error.ts";
import { leavesOf, type PrivacyEvent } from "../accounting/events.ts";
import { isMissed, isMoved, stripMoves } from "./attribution.ts";
import type { ChargeRecord, Partition } from "./records.ts";
import { eventKey, type PricedEvent, type PriceList } from "./spending.ts";
import type { ChargeUnit } from "./units.ts";

export interface ChargeRequest extends ChargeUnit {
	readonly dataset: string;
	readonly partition: Partition;
	readonly jobId: string;
	/** Integer >= 0. */
	readonly round: number;
	/**
	 * Identifies the noisy update. A retry that sends the identical update has the same ID and is not charged
	 * again.
	 */
	readonly chargeId: string;
	/** The number of the release attempt, an integer >= 0. */
	readonly attempt: number;
	readonly event: PrivacyEvent;
	/** The cost as the job's epsilon states it, if that is less than `event`. No limit is enforced with it. */
	readonly stated?: PrivacyEvent | undefined;
	/** The slack charged directly to delta (see `slackDelta` in noiseShares.ts), in [0, 1). */
	readonly extraDelta: number;
	/** The peer that submitted the job, or the name of the token that made the query. */
	readonly analyst?: string;
	/**
	 * The delivery accounts of the records that are read. A request without them is charged to all. A recorded charge
	 * without them predates the second.
	 */
	readonly deliveries?: readonly number[] | undefined;
}

/**
 * `released` is final. `refunded` is proven to have released nothing. `held` counts as spent, with the
 * outcome unknown.
 */
type ChargeState = "released" | "refunded" | "held";

/** A read-only view of a charge. */
export interface ChargeView extends Omit<ChargeRequest, "attempt"> {
	/** ISO time of its first attempt. */
	readonly at: string;
	readonly state: ChargeState;
	/** The attempts that were charged and not refunded. */
	readonly liveAttempts: readonly number[];
	readonly deadAttempts: readonly number[];
	/** The dataset's epsilon immediately after the charge. */
	readonly epsilonAfter: number | undefined;
}

export interface Charge {
	readonly record: ChargeRecord;
	readonly priced: PricedEvent;
	readonly at: string;
	epsilonAfter: number | undefined;
	live: readonly number[];
	dead: readonly number[];
	final: boolean;
	/** The charge's index in the ledger. A refunded charge gets a new index when it counts again. */
	place: number;
}

/** All charges as plain data. */
export interface ChargesState {
	readonly prices: readonly PricedEvent[];
	/** One {@link StoredCharge} each, as JSON, which loads twice as fast as a structured clone. */
	readonly charges: readonly string[];
	readonly nextPlace: number;
}

interface StoredCharge extends Omit<Charge, "record" | "priced"> {
	readonly record: Omit<ChargeRecord, "event">;
	/** An index into `prices`. */
	readonly price: number;
}

/** Called when a charge starts or stops counting. */
export type CountListener = (charge: Charge, change: "add" | "remove") => void;

export class ChargeBook {
	readonly #charges = new Map<string, Charge>();
	readonly #byJob = new Map<string, Charge[]>();
	/** An index by job and round. It is built on demand, because most jobs ended long ago. */
	readonly #byRound = new Map<string, Map<number, Charge[]>>();
	/** The charges that are not per person, by dataset. */
	readonly #otherUnits = new Map<string, Charge[]>();
	readonly #missed: Charge[] = [];
	/** The copies that followed their records to other accounts, by the ID of the first charge. */
	readonly #moved = new Map<string, Charge[]>();
	readonly #prices: PriceList;
	readonly #listener: CountListener;
	#nextPlace = 0;

	constructor(prices: PriceList, listener: CountListener) {
		this.#prices = prices;
		this.#listener = listener;
	}

	/** Loads saved charges into an empty book, without notifying the listener. */
	restore({ prices, charges, nextPlace }: ChargesState): void {
		for (const priced of prices) this.#prices.learn(priced);
		for (const stored of charges) {
			const { price, record, ...charge }: StoredCharge = JSON.parse(stored);
			const priced = prices[price] as PricedEvent;
			this.#insert({ ...charge, priced, record: { ...record, event: priced.event } });
		}
		this.#nextPlace = nextPlace;
	}

	get state(): ChargesState {
		const places = new Map<PricedEvent, number>();
		const charges = Array.from(this.#charges.values(), ({ priced, record, ...charge }) => {
			const price = places.getOrInsert(priced, places.size);
			const { event: _event, ...rest } = record;
			return JSON.stringify({ ...charge, record: rest, price } satisfies StoredCharge);
		});
		return { prices: [...places.keys()], charges, nextPlace: this.#nextPlace };
	}

	/** The index that the next counted charge gets. */
	get nextPlace(): number {
		return this.#nextPlace;
	}

	/** The charges for jobs that a restored node missed. */
	get missed(): readonly Charge[] {
		return this.#missed;
	}

	get hasMoved(): boolean {
		return this.#moved.size > 0;
	}

	/** Returns the counted copies of a charge that were made after it, when its records moved to another account. */
	listLaterCopies(
		{ chargeId = "", dataset }: { chargeId?: string; dataset: string },
		place: number,
	): Charge[] {
		const copies = this.hasMoved ? (this.#moved.get(stripMoves(chargeId)) ?? []) : [];
		return copies.filter((copy) => counts(copy) && copy.place > place && copy.record.dataset !== dataset);
	}

	get(chargeId: string): Charge | undefined {
		return this.#charges.get(chargeId);
	}

	/** @throws AlthingError `budget.unknown_charge` */
	require(chargeId: string): Charge {
		const charge = this.#charges.get(chargeId);
		if (charge !== undefined) return charge;
		throw new AlthingError("budget.unknown_charge", `There is no charge ${chargeId} in the ledger.`, {
			chargeId,
		});
	}

	/** Returns all charges in the order of their first attempts. */
	all(): IterableIterator<Charge> {
		return this.#charges.values();
	}

	/** Yields a job's charges, grouped by round. */
	*ofJob(jobId: string): Generator<Charge> {
		for (const charges of this.#roundsOf(jobId).values()) yield* charges;
	}

	ofRound(jobId: string, round: number): readonly Charge[] {
		return this.#roundsOf(jobId).get(round) ?? [];
	}

	/** Whether all of a dataset's charges that count, from the given index on, are per person. */
	arePerPerson(dataset: string, from: number): boolean {
		const others = this.#otherUnits.get(dataset) ?? [];
		return others.findLast((charge) => counts(charge) && charge.place >= from) === undefined;
	}

	#roundsOf(jobId: string): Map<number, Charge[]> {
		return this.#byRound.getOrInsertComputed(jobId, () =>
			Map.groupBy(this.#byJob.get(jobId) ?? [], ({ record }) => record.round),
		);
	}

	/**
	 * Records an attempt of a new or known charge. Idempotent.
	 * @throws AlthingError `budget.conflict`, `privacy.unsupported_event`
	 */
	enter(record: ChargeRecord, at: string, epsilonAfter?: number): void {
		const known = this.#charges.get(record.chargeId);
		if (known !== undefined) {
			requireSame(known.record, record);
			// A dead attempt stays dead, so that replaying the journal does not charge it again.
			if (!known.dead.includes(record.attempt))
				this.#applyChange(known, () => {
					known.live = withAttempt(known.live, record.attempt);
				});
			return;
		}
		const priced = this.#prices.price(record.event, record.extraDelta);
		const charge: Charge = {
			// Equal events share one object, because a long history is mostly repetition.
			record: { ...record, event: priced.event },
			priced,
			at,
			epsilonAfter,
			live: [record.attempt],
			dead: [],
			final: false,
			place: this.#nextPlace++,
		};
		this.#insert(charge);
		this.#listener(charge, "add");
	}

	#insert(charge: Charge): void {
		const { chargeId, jobId, round, dataset, unit } = charge.record;
		this.#charges.set(chargeId, charge);
		if (unit !== "person") this.#otherUnits.getOrInsert(dataset, []).push(charge);
		if (isMissed(charge.record)) this.#missed.push(charge);
		if (isMoved(charge.record)) this.#moved.getOrInsert(stripMoves(chargeId), []).push(charge);
		this.#byJob.getOrInsert(jobId, []).push(charge);
		const rounds = this.#byRound.get(jobId);
		if (rounds !== undefined) rounds.getOrInsert(round, []).push(charge);
	}

	/** Undoes an attempt that was entered but never written to the journal. */
	retract(record: ChargeRecord): void {
		const charge = this.require(record.chargeId);
		this.#applyChange(charge, () => {
			charge.live = withoutAttempt(charge.live, record.attempt);
		});
		if (counts(charge) || charge.dead.length > 0) return;
		this.#charges.delete(record.chargeId);
		const others = (this.#byJob.get(record.jobId) ?? []).filter((other) => other !== charge);
		this.#byJob.set(record.jobId, others);
		this.#byRound.delete(record.jobId);
	}

	/**
	 * Marks an attempt as proven dead. A final charge is unaffected, so the ledger errs toward overcounting.
	 */
	bury(chargeId: string, attempt: number): void {
		const charge = this.require(chargeId);
		if (charge.final) return;
		this.#applyChange(charge, () => {
			charge.live = withoutAttempt(charge.live, attempt);
			charge.dead = withAttempt(charge.dead, attempt);
		});
	}

	/**
	 * Makes a charge permanent. This overrides a refund, because a certificate proves that the update was
	 * released.
	 */
	finalise(chargeId: string): void {
		const charge = this.require(chargeId);
		this.#applyChange(charge, () => {
			charge.final = true;
		});
	}

	#applyChange(charge: Charge, change: () => void): void {
		const before = counts(charge);
		change();
		const after = counts(charge);
		if (before === after) return;
		// A charge that counts again belongs to the current period.
		if (after) charge.place = this.#nextPlace++;
		this.#listener(charge, after ? "add" : "remove");
	}
}

export function counts(charge: Charge): boolean {
	return charge.final || charge.live.length > 0;
}

function withAttempt(attempts: readonly number[], attempt: number): readonly number[] {
	return attempts.includes(attempt) ? attempts : [...attempts, attempt];
}

function withoutAttempt(attempts: readonly number[], attempt: number): readonly number[] {
	return attempts.filter((other) => other !== attempt);
}

/** Whether a charge costs nothing. It records a contribution of noise alone. */
export function isFree({ event }: Pick<ChargeRequest, "event">): boolean {
	return leavesOf(event, 1).every(({ count }) => count === 0);
}

export function viewOf({ record, at, live, dead, final, epsilonAfter }: Charge): ChargeView {
	const { type: _type, attempt: _attempt, dealing: _dealing, analyst, ...rest } = record;
	return {
		...rest,
		...(analyst === undefined ? {} : { analyst }),
		at,
		state: final ? "released" : live.length > 0 ? "held" : "refunded",
		liveAttempts: [...live],
		deadAttempts: [...dead],
		epsilonAfter,
	};
}

/** Rejects an ID that is reused for a different update, which would be released without being paid for. */
function requireSame(known: ChargeRecord, record: ChargeRecord): void {
	const same =
		known.dataset === record.dataset &&
		known.partition === record.partition &&
		known.jobId === record.jobId &&
		known.round === record.round &&
		known.extraDelta === record.extraDelta &&
		known.analyst === record.analyst &&
		known.unit === record.unit &&
		known.sitesPerPerson === record.sitesPerPerson &&
		known.paired === record.paired &&
		eventKey(known.event) === eventKey(record.event);
	if (same) return;
	throw new AlthingError(
		"budget.conflict",
		`Charge ${record.chargeId} is already used for round ${known.round} of job ${known.jobId} on dataset "${known.dataset}" and cannot be reused for a different charge.`,
		{ chargeId: record.chargeId },
	);
}

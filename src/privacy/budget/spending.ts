/**
 * The spending of one dataset: event counts and running loss sums for each partition and train/test split.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { composed, type PrivacyEvent, selfComposed } from "../accounting/events.ts";
import { rdpOf } from "../accounting/rdp.ts";
import { type Loss, LossSum } from "./loss.ts";
import type { Partition } from "./records.ts";

/** An event with its privacy loss. Equal events share one object. */
export interface PricedEvent {
	readonly key: string;
	readonly event: PrivacyEvent;
	readonly loss: Loss;
}

/** Caches the privacy loss of events, because a job charges the same event in every round. */
export class PriceList {
	readonly #known = new Map<string, PricedEvent>();

	/** Adds a previously computed price. */
	learn(priced: PricedEvent): void {
		this.#known.set(priced.key, priced);
	}

	/** @throws AlthingError `privacy.unsupported_event` for an event without a Renyi bound */
	price(event: PrivacyEvent, extraDelta: number): PricedEvent {
		const key = `${eventKey(event)}/${extraDelta}`;
		return this.#known.getOrInsertComputed(key, () => ({
			key,
			event,
			loss: { curve: rdpOf(event), slackDelta: extraDelta },
		}));
	}
}

const MAXIMUM_KEYS = 4096;
/** A cache by the event's JSON, which is several times faster to produce than its canonical encoding. */
const keys = new BoundedMap<string, string>(MAXIMUM_KEYS);

/** Returns a canonical key for an event, independent of property order. */
export function eventKey(event: PrivacyEvent): string {
	return keys.getOrInsertComputed(JSON.stringify(event), () => toHex(encodeCanonical(event as never)));
}

interface TallyState {
	readonly counts: ReadonlyMap<string, { readonly priced: PricedEvent; count: number }>;
	readonly loss: Loss;
}

/** The sequential composition of events on the same records. */
class Tally {
	readonly #counts: Map<string, { readonly priced: PricedEvent; count: number }>;
	#loss: LossSum;

	/** @param from the initial state, which is copied; defaults to empty */
	constructor(from?: TallyState) {
		this.#counts = new Map([...(from?.counts ?? [])].map(([key, entry]) => [key, { ...entry }]));
		this.#loss = new LossSum(from?.loss);
	}

	get state(): TallyState {
		return { counts: this.#counts, loss: this.#loss };
	}

	get loss(): Loss {
		return this.#loss;
	}

	add(priced: PricedEvent): void {
		const known = this.#counts.get(priced.key);
		if (known === undefined) this.#counts.set(priced.key, { priced, count: 1 });
		else known.count++;
		this.#loss.add(priced.loss);
	}

	/** Removes an event and recomputes the sum. Subtraction could leave rounding errors in either direction. */
	remove(priced: PricedEvent): void {
		const known = this.#counts.get(priced.key);
		if (known === undefined) return;
		known.count--;
		if (known.count === 0) this.#counts.delete(priced.key);
		this.#loss = new LossSum();
		for (const one of this.#counts.values()) this.#loss.add(one.priced.loss, one.count);
	}

	/** The composition of all events, with equal ones grouped in a canonical order. */
	get event(): PrivacyEvent {
		const groups = new Map<string, { event: PrivacyEvent; count: number }>();
		for (const { priced, count } of this.#counts.values()) {
			const key = eventKey(priced.event);
			const group = groups.get(key);
			if (group === undefined) groups.set(key, { event: priced.event, count });
			else group.count += count;
		}
		return composed(
			...[...groups]
				.sort(([a], [b]) => (a < b ? -1 : 1))
				.map(([, { event, count }]) => selfComposed(event, count)),
		);
	}
}

interface SplitState {
	readonly train: TallyState;
	readonly heldOut: TallyState;
	readonly envelope: Loss;
}

/**
 * The parallel composition of the training and test sets under one split.
 *
 * The sets are disjoint, and a record's partition depends only on its own bytes and the node's key
 * (src/data/split/partition.ts). Adding or removing a record therefore changes the input of only one
 * partition's mechanisms. The other outputs depend only on unchanged data and earlier releases. The dataset's
 * epsilon is the maximum over the two partitions, not the sum.
 */
class SplitSpending {
	readonly #parts: Readonly<Record<Partition, Tally>>;
	#envelope: LossSum;

	/** @param from the initial state, which is copied; defaults to empty */
	constructor(from?: SplitState) {
		this.#parts = { train: new Tally(from?.train), heldOut: new Tally(from?.heldOut) };
		this.#envelope = new LossSum(from?.envelope);
	}

	/** A live view of the state as plain data. */
	get state(): SplitState {
		const { train, heldOut } = this.#parts;
		return { train: train.state, heldOut: heldOut.state, envelope: this.#envelope };
	}

	/** @param growth receives the increase of the envelope */
	add(partition: Partition, priced: PricedEvent, growth: LossSum): void {
		const part = this.#parts[partition];
		part.add(priced);
		this.#envelope.raise(part.loss, growth);
	}

	remove(partition: Partition, priced: PricedEvent): void {
		this.#parts[partition].remove(priced);
		this.#envelope = new LossSum();
		for (const part of this.parts) this.#envelope.raise(part, new LossSum());
	}

	get parts(): readonly Loss[] {
		return [this.#parts.train.loss, this.#parts.heldOut.loss];
	}

	/** The pointwise maximum of both partitions, which bounds the loss of any record. */
	get envelope(): Loss {
		return this.#envelope;
	}

	get events(): readonly PrivacyEvent[] {
		return [this.#parts.train.event, this.#parts.heldOut.event];
	}
}

export interface SpendingState {
	readonly dealings: ReadonlyMap<string, SplitState>;
	readonly sum: Loss | undefined;
}

/** The key for charges that have no recorded split. */
const UNNAMED = "";

/**
 * The spending of a dataset. Under one train/test split, the partitions compose in parallel. After a new
 * split, a record may have been in both partitions, so the bounds of all splits add up.
 */
export class DatasetSpending {
	readonly #dealings: Map<string, SplitSpending>;
	/** The sum of the splits' envelopes, if there are several. */
	#sum: LossSum | undefined;

	/** @param from the initial state, which is copied; defaults to empty */
	constructor(from?: SpendingState) {
		this.#dealings = new Map(
			[...(from?.dealings ?? [])].map(([dealing, spent]) => [dealing, new SplitSpending(spent)]),
		);
		this.#sum = from?.sum && new LossSum(from.sum);
	}

	/** A live view of the state as plain data. */
	get state(): SpendingState {
		return {
			dealings: new Map([...this.#dealings].map(([dealing, spent]) => [dealing, spent.state])),
			sum: this.#sum,
		};
	}

	/** @param growth receives the increase of the envelope */
	add(partition: Partition, priced: PricedEvent, dealing = UNNAMED, growth = new LossSum()): void {
		let dealt = this.#dealings.get(dealing);
		if (dealt === undefined) {
			dealt = new SplitSpending();
			this.#dealings.set(dealing, dealt);
			if (this.#dealings.size > 1) this.#addUp();
		}
		dealt.add(partition, priced, growth);
		this.#sum?.add(growth);
	}

	remove(partition: Partition, priced: PricedEvent, dealing = UNNAMED): void {
		this.#dealings.get(dealing)?.remove(partition, priced);
		if (this.#sum !== undefined) this.#addUp();
	}

	#addUp(): void {
		this.#sum = new LossSum();
		for (const { envelope } of this.#dealings.values()) this.#sum.add(envelope);
	}

	/** The loss of each partition or, with several splits, a single loss that covers every record. */
	get parts(): readonly Loss[] {
		return this.#sum === undefined ? this.#only.parts : [this.#sum];
	}

	/** A bound on the loss of any record in either partition. Parent accounts compose this bound. */
	get envelope(): Loss {
		return this.#sum ?? this.#only.envelope;
	}

	/** The composed event for each entry of {@link parts}. */
	get events(): readonly PrivacyEvent[] {
		if (this.#sum === undefined) return this.#only.events;
		return [composed(...[...this.#dealings.values()].flatMap(({ events }) => events))];
	}

	get #only(): SplitSpending {
		const [first = new SplitSpending()] = this.#dealings.values();
		return first;
	}
}

/** What was charged to the records of one data set, or of a part of it: events counted, losses summed as they come. */
import { encodeCanonical, toHex } from "../../../crypto/encoding/cbor.ts";
import { composed, type PrivacyEvent, selfComposed } from "../accounting/events.ts";
import { rdpOf } from "../accounting/rdp.ts";
import { type Loss, LossSum } from "./loss.ts";
import type { Partition } from "./records.ts";

/** An event with its price; equal events share one. */
export interface PricedEvent {
	readonly key: string;
	readonly event: PrivacyEvent;
	readonly loss: Loss;
}

/** Prices events once each: a job charges the same one in every round. */
export class PriceList {
	readonly #known = new Map<string, PricedEvent>();

	/** Takes a price that was worked out before. */
	learn(priced: PricedEvent): void {
		this.#known.set(priced.key, priced);
	}

	/** @throws AlthingError `privacy.unsupported_event` for an event without a Renyi bound */
	price(event: PrivacyEvent, extraDelta: number): PricedEvent {
		const key = `${eventKey(event)}/${extraDelta}`;
		let priced = this.#known.get(key);
		if (priced === undefined) {
			priced = { key, event, loss: { curve: rdpOf(event), slackDelta: extraDelta } };
			this.#known.set(key, priced);
		}
		return priced;
	}
}

const MAXIMUM_KEYS = 4096;
/** By the event's text, which is made several times as fast as its encoding. */
const keys = new Map<string, string>();

/** The same text for the same event, whatever the order of its keys after decoding. */
export function eventKey(event: PrivacyEvent): string {
	const text = JSON.stringify(event);
	const known = keys.get(text);
	if (known !== undefined) return known;
	const key = toHex(encodeCanonical(event as never));
	if (keys.size >= MAXIMUM_KEYS) keys.clear();
	keys.set(text, key);
	return key;
}

interface TallyState {
	readonly counts: ReadonlyMap<string, { readonly priced: PricedEvent; count: number }>;
	readonly loss: Loss;
}

/** Sequential composition: every event on the same records. */
class Tally {
	readonly #counts: Map<string, { readonly priced: PricedEvent; count: number }>;
	#loss: LossSum;

	/** @param from copied; default nothing */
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

	/** Sums up afresh: subtracting would leave rounding errors behind, in either direction. */
	remove(priced: PricedEvent): void {
		const known = this.#counts.get(priced.key);
		if (known === undefined) return;
		known.count--;
		if (known.count === 0) this.#counts.delete(priced.key);
		this.#loss = new LossSum();
		for (const one of this.#counts.values()) this.#loss.add(one.priced.loss, one.count);
	}

	/** One event that stands for all of them: equal ones grouped, in an order that does not depend on theirs. */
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

interface DealtState {
	readonly train: TallyState;
	readonly heldOut: TallyState;
	readonly envelope: Loss;
}

/**
 * The two parts of a data set under one dealing, in parallel composition. Train and held-out records are disjoint,
 * and the part of a record depends on its own bytes and the site's key alone
 * (src/data/split/partition.ts), so adding or removing one record changes the input of one part's
 * mechanisms only; the others' outputs are then a function of unchanged data and of what was
 * released already. A record's loss is that of its own part, the data set's epsilon the larger of
 * the two, not their sum.
 */
class DealtSpending {
	readonly #parts: Readonly<Record<Partition, Tally>>;
	#envelope: LossSum;

	/** @param from copied; default nothing */
	constructor(from?: DealtState) {
		this.#parts = { train: new Tally(from?.train), heldOut: new Tally(from?.heldOut) };
		this.#envelope = new LossSum(from?.envelope);
	}

	/** Plain data that changes with it. */
	get state(): DealtState {
		const { train, heldOut } = this.#parts;
		return { train: train.state, heldOut: heldOut.state, envelope: this.#envelope };
	}

	/** @param growth set to how much the envelope has grown */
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

	/** The larger of both parts at each order: a bound on the loss of any record. */
	get envelope(): Loss {
		return this.#envelope;
	}

	get events(): readonly PrivacyEvent[] {
		return [this.#parts.train.event, this.#parts.heldOut.event];
	}
}

export interface SpendingState {
	readonly dealings: ReadonlyMap<string, DealtState>;
	readonly sum: Loss | undefined;
}

/** Of charges that say no dealing. */
const UNNAMED = "";

/**
 * What was charged to a data set's records. As long as every record stays in its part, the two parts compose in
 * parallel. When records are dealt anew, one may have been held out before and be trained on now: the bounds of all
 * dealings add up.
 */
export class DatasetSpending {
	readonly #dealings: Map<string, DealtSpending>;
	/** Of the dealings' envelopes, where there are several. */
	#sum: LossSum | undefined;

	/** @param from copied; default nothing */
	constructor(from?: SpendingState) {
		this.#dealings = new Map(
			[...(from?.dealings ?? [])].map(([dealing, spent]) => [dealing, new DealtSpending(spent)]),
		);
		this.#sum = from?.sum && new LossSum(from.sum);
	}

	/** Plain data that changes with it. */
	get state(): SpendingState {
		return {
			dealings: new Map([...this.#dealings].map(([dealing, spent]) => [dealing, spent.state])),
			sum: this.#sum,
		};
	}

	/** @param growth set to how much the envelope has grown */
	add(partition: Partition, priced: PricedEvent, dealing = UNNAMED, growth = new LossSum()): void {
		let dealt = this.#dealings.get(dealing);
		if (dealt === undefined) {
			dealt = new DealtSpending();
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

	/** The loss of each part's records; of several dealings one loss, for any record. */
	get parts(): readonly Loss[] {
		return this.#sum === undefined ? this.#only.parts : [this.#sum];
	}

	/** A bound on the loss of any record, whichever its part: what an account above may add to other losses. */
	get envelope(): Loss {
		return this.#sum ?? this.#only.envelope;
	}

	/** For each of {@link parts} one event that stands for all that was charged to it. */
	get events(): readonly PrivacyEvent[] {
		if (this.#sum === undefined) return this.#only.events;
		return [composed(...[...this.#dealings.values()].flatMap(({ events }) => events))];
	}

	get #only(): DealtSpending {
		const [first = new DealtSpending()] = this.#dealings.values();
		return first;
	}
}

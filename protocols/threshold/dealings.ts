/**
 * Tracks the dealings for one epoch: this member's own, those it has received, and which holders have which.
 */
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import { deal } from "../../crypto/threshold/dealing.ts";
import { copyOf, type Keyset, PURPOSES, type SecretValues } from "../../crypto/threshold/keyset.ts";
import {
	areValuesSigned,
	type Dealing,
	dealingHash,
	isDealingSigned,
	signDealing,
	signValues,
} from "./dealing.ts";
import { type EpochRecord, indexOf } from "./epoch.ts";
import { type DealingMessage, HASH_PREFIX_BYTES } from "./messages.ts";
import type { Out } from "./outputs.ts";
import { isSamePlan, type KeyPlan, planHash } from "./plan.ts";
import { convictionOf, type Proof } from "./proofs.ts";
import type { KeyRecords } from "./records.ts";

export interface DealingsOptions {
	readonly self: SigningKey;
	readonly federationId: string;
	readonly plan: KeyPlan;
	readonly holders: readonly PeerId[];
	/** The epoch that is passed on; undefined for a new key. */
	readonly previous: Keyset | undefined;
	/** What this member has written down, and writes down. */
	readonly records: KeyRecords;
	/** Holders whose repair needs approval at this member, in the new epoch too. */
	readonly withheld: () => readonly PeerId[];
}

interface Held {
	readonly dealing: Dealing;
	readonly hash: Uint8Array;
	/** Undefined until the dealer has told them. */
	readonly values: SecretValues | undefined;
	/** The dealer's {@link DealingsOptions.withheld}, which comes with the values. */
	readonly withheld?: readonly PeerId[] | undefined;
}

interface Dealt {
	readonly dealing: Dealing;
	readonly hash: Uint8Array;
	/** Of each holder, in order. */
	readonly values: readonly SecretValues[];
}

/** A holder that lacks a dealing gets it again, no more often than this. */
const DEAL_AGAIN_MS = 1500;

export class Dealings {
	/** Dealers at which a person has asked for a renewal. */
	readonly requesters = new Set<PeerId>();
	/** Who may deal: for a key that is passed on, its holders that are still members. */
	readonly #dealers: readonly PeerId[];
	readonly #options: DealingsOptions;
	readonly #planHash: Uint8Array;
	readonly #index: number;
	readonly #held = new Map<PeerId, Held>();
	/** Convicted: their dealings do not count. */
	readonly #excluded = new Set<PeerId>();
	/** What the others say they have, as {@link report} puts it. */
	readonly #reports = new Map<PeerId, Uint8Array>();
	readonly #dealtAtMs = new Map<PeerId, number>();
	readonly #shown = new Set<string>();
	#own: Dealt | undefined;

	constructor(options: DealingsOptions) {
		const { self, plan, holders, previous } = options;
		this.#options = options;
		this.#planHash = planHash(plan);
		this.#index = indexOf({ holders }, self.peer);
		this.#dealers = holders.filter((peer) => previous?.holders.includes(peer) ?? true);
	}

	/** Deals this member's part to all holders. @param share of the epoch that is passed on, if this member has it */
	start(share: SecretValues | undefined, out: Out, nowMs: number): void {
		const { self, federationId, plan, holders, records } = this.#options;
		if (records.request.sinceMs !== undefined) this.requesters.add(self.peer);
		if (!this.#mayDeal(self.peer) || (plan.passesOn && share === undefined)) return;
		const dealt = deal({
			seed: records.seedFor(plan, out),
			context: this.#planHash,
			threshold: plan.threshold,
			holders: holders.length,
			secrets: plan.passesOn ? share : undefined,
		});
		const dealing = signDealing(self, federationId, plan, dealt);
		for (const purpose of PURPOSES) for (const secret of dealt.coefficients[purpose]) secret.fill(0);
		const hash = dealingHash(federationId, dealing);
		if (!records.commitTo(this.#planHash, hash, out)) return;
		this.#own = { dealing, hash, values: dealt.values };
		this.#held.set(self.peer, { dealing, hash, values: dealt.values[this.#index - 1] });
		this.remind(out, nowMs);
	}

	/** Deals to holders that have said nothing yet: they may not know that an epoch is being made. */
	remind(out: Out, nowMs: number): void {
		const { holders, self } = this.#options;
		for (const holder of holders)
			if (holder !== self.peer && !this.#reports.has(holder)) this.#dealTo(holder, out, nowMs);
	}

	/** @returns whether this member has another dealing now */
	receive(from: PeerId, { dealing, values, isRequested, withheld = [] }: DealingMessage, out: Out): boolean {
		const { federationId, plan, self } = this.#options;
		const { dealer } = dealing;
		if (!isSamePlan(dealing.plan, plan) || !this.#mayDeal(dealer) || dealer === self.peer) return false;
		if (this.#excluded.has(dealer)) return false;
		if (isRequested && from === dealer) this.requesters.add(dealer);
		const known = this.#held.get(dealer);
		const hash = dealingHash(federationId, dealing);
		const isKnown = known !== undefined && equalBytes(known.hash, hash);
		if (isKnown && (known.values !== undefined || values === undefined)) return false;
		const isSigned =
			isDealingSigned(federationId, dealing) &&
			(values === undefined || (from === dealer && areValuesSigned(federationId, dealing, values)));
		if (!isSigned || (values !== undefined && values.index !== this.#index)) {
			const message = `${from} sent a dealing that does not match its dealer's signature.`;
			out.fault({ peer: from, code: "keys.unsigned_dealing", message, proof: false });
			return false;
		}
		const suspicion: Proof =
			known !== undefined && !isKnown
				? { kind: "two_dealings", dealings: [known.dealing, dealing] }
				: { kind: "wrong_dealing", dealing, values };
		if (this.#convicts(suspicion, out)) return false;
		this.#held.set(dealer, { dealing, hash, values: values?.values, withheld: values && withheld });
		return true;
	}

	/** What another holder has: it gets from this member what it lacks, and sees what it was told otherwise. */
	receiveReport(from: PeerId, report: Uint8Array, out: Out, nowMs: number): void {
		const { holders, self } = this.#options;
		if (!holders.includes(from) || report.length !== this.#dealers.length * HASH_PREFIX_BYTES) return;
		this.#reports.set(from, report);
		for (const [place, dealer] of this.#dealers.entries()) {
			const prefix = prefixAt(report, place);
			const held = this.#held.get(dealer);
			if (prefix.every((byte) => byte === 0)) {
				if (dealer === self.peer) this.#dealTo(from, out, nowMs);
			} else if (held !== undefined && !isHeld(held, prefix) && !this.#shown.has(`${from} ${dealer}`)) {
				this.#shown.add(`${from} ${dealer}`);
				out.send(from, { kind: "dealing", dealing: held.dealing });
			}
		}
	}

	/** What this member has, for the others: the first bytes of each dealing's hash, zeros for none. */
	report(): { plan: Uint8Array; dealings: Uint8Array } {
		const dealings = new Uint8Array(this.#dealers.length * HASH_PREFIX_BYTES);
		for (const [place, dealer] of this.#dealers.entries()) {
			const held = this.#held.get(dealer);
			if (held?.values !== undefined)
				dealings.set(held.hash.subarray(0, HASH_PREFIX_BYTES), place * HASH_PREFIX_BYTES);
		}
		return { plan: this.#planHash, dealings };
	}

	isAbout(plan: Uint8Array): boolean {
		return equalBytes(plan, this.#planHash);
	}

	/** By holder, this member included: whose dealings it has, of those that this member has, too. */
	holdings(): Map<PeerId, ReadonlySet<PeerId>> {
		const own = [this.#options.self.peer, this.report().dealings] as const;
		return new Map(
			[...this.#reports, own].map(([holder, report]) => {
				const has = (dealer: PeerId, place: number) => {
					const held = this.#held.get(dealer);
					return held?.values !== undefined && isHeld(held, prefixAt(report, place));
				};
				return [holder, new Set(this.#dealers.filter(has))];
			}),
		);
	}

	/** A dealing that this member has. */
	of(dealer: PeerId): Pick<Held, "dealing" | "hash"> {
		return this.#held.get(dealer) as Held;
	}

	/** The dealings that a record names, in its order; undefined as long as this member lacks one. */
	named({ dealings }: EpochRecord): Dealing[] | undefined {
		const found = dealings.flatMap(({ dealer, hash }) => {
			const held = this.#held.get(dealer);
			return held !== undefined && equalBytes(held.hash, hash) ? held.dealing : [];
		});
		return found.length === dealings.length ? found : undefined;
	}

	/** The holders whose repair needs approval at any dealer of a record; undefined unless each dealer has sent its list. */
	withheldBy({ dealings }: EpochRecord): PeerId[] | undefined {
		const lists = dealings.map(({ dealer }) => this.#held.get(dealer)?.withheld);
		return lists.every((list) => list !== undefined) ? lists.flat() : undefined;
	}

	/** This member's values of a dealing, from before a restart, too; undefined where it has none. */
	valuesOf(dealer: PeerId, hash: Uint8Array): SecretValues | undefined {
		const held = this.#held.get(dealer);
		if (held !== undefined && equalBytes(held.hash, hash)) return held.values;
		return this.#options.records.dealt.get(toHex(hash));
	}

	/** A member was convicted: its dealing is not chosen any more. @returns whether that is news */
	exclude(peer: PeerId): boolean {
		const isNews = !this.#excluded.has(peer);
		this.#excluded.add(peer);
		this.#held.delete(peer);
		return isNews;
	}

	/** Overwrites all values. */
	erase(): void {
		const received = [...this.#held.values()].map(({ values }) => values);
		for (const values of [...(this.#own?.values ?? []), ...received])
			for (const purpose of PURPOSES) values?.[purpose].fill(0);
	}

	#mayDeal(peer: PeerId): boolean {
		return this.#dealers.includes(peer);
	}

	#dealTo(holder: PeerId, out: Out, nowMs: number): void {
		const { self, holders } = this.#options;
		const dealtAtMs = this.#dealtAtMs.get(holder) ?? Number.NEGATIVE_INFINITY;
		if (this.#own === undefined || nowMs - dealtAtMs < DEAL_AGAIN_MS) return;
		this.#dealtAtMs.set(holder, nowMs);
		const { dealing, hash, values } = this.#own;
		const index = indexOf({ holders }, holder);
		// A copy, which may leave after the others were overwritten.
		const own = signValues(self, hash, index, copyOf(values[index - 1] as SecretValues));
		const isRequested = this.requesters.has(self.peer) || undefined;
		const withheld = this.#options.withheld();
		out.send(holder, { kind: "dealing", dealing, values: own, isRequested, withheld: [...withheld] });
	}

	/** @returns whether this proves somebody guilty: then everybody gets it */
	#convicts(proof: Proof, out: Out): boolean {
		const { federationId, previous, records, holders, self } = this.#options;
		const conviction = convictionOf(federationId, proof, () => previous);
		if (conviction === undefined) return false;
		this.exclude(conviction.peer);
		records.convict(proof, conviction, out);
		out.sendAll(
			holders.filter((peer) => peer !== self.peer),
			{ kind: "proof", proof },
		);
		return true;
	}
}

function prefixAt(report: Uint8Array, place: number): Uint8Array {
	return report.subarray(place * HASH_PREFIX_BYTES, (place + 1) * HASH_PREFIX_BYTES);
}

function isHeld({ hash }: Held, prefix: Uint8Array): boolean {
	return equalBytes(prefix, hash.subarray(0, HASH_PREFIX_BYTES));
}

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
	/** The epoch being reshared; undefined for a new key. */
	readonly previous: Keyset | undefined;
	/** This member's persistent state. */
	readonly records: KeyRecords;
	/** Holders whose repair needs approval at this member, in the new epoch too. */
	readonly withheld: () => readonly PeerId[];
}

interface Held {
	readonly dealing: Dealing;
	readonly hash: Uint8Array;
	/** Undefined until the dealer has sent them. */
	readonly values: SecretValues | undefined;
	/** The dealer's {@link DealingsOptions.withheld}, which comes with the values. */
	readonly withheld?: readonly PeerId[] | undefined;
}

interface Dealt {
	readonly dealing: Dealing;
	readonly hash: Uint8Array;
	/** The values for each holder, in order. */
	readonly values: readonly SecretValues[];
}

/** The minimum interval between resending a dealing to a holder. */
const DEAL_AGAIN_MS = 1500;

export class Dealings {
	/** The dealers whose operator requested a renewal. */
	readonly requesters = new Set<PeerId>();
	/** The members that may deal. For a resharing, these are the holders that are still members. */
	readonly #dealers: readonly PeerId[];
	readonly #options: DealingsOptions;
	readonly #planHash: Uint8Array;
	readonly #index: number;
	readonly #held = new Map<PeerId, Held>();
	/** Convicted dealers, whose dealings are ignored. */
	readonly #excluded = new Set<PeerId>();
	/** The other holders' latest {@link report}s. */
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

	/**
	 * Sends this member's dealing to all holders.
	 * @param share this member's share of the epoch being reshared, if it has one
	 */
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

	/** Resends the dealing to holders that have not reported, since they may not know about the epoch. */
	remind(out: Out, nowMs: number): void {
		const { holders, self } = this.#options;
		for (const holder of holders)
			if (holder !== self.peer && !this.#reports.has(holder)) this.#dealTo(holder, out, nowMs);
	}

	/**
	 * Validates and stores a dealing.
	 * @returns whether it was new
	 */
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

	/**
	 * Handles another holder's report: resends this member's dealing if it is missing, and forwards any dealing
	 * that conflicts with the report.
	 */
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

	/** Returns this member's report: a prefix of each dealing's hash, or zeros for a missing one. */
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

	/**
	 * Returns, for each holder including this member, the dealers whose dealings both it and this member have.
	 */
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

	/** Returns a dealing that this member holds. */
	of(dealer: PeerId): Pick<Held, "dealing" | "hash"> {
		return this.#held.get(dealer) as Held;
	}

	/** Returns the dealings that a record names, in order, or undefined while any is missing. */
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

	/** Returns this member's values from a dealing, including ones stored before a restart. */
	valuesOf(dealer: PeerId, hash: Uint8Array): SecretValues | undefined {
		const held = this.#held.get(dealer);
		if (held !== undefined && equalBytes(held.hash, hash)) return held.values;
		return this.#options.records.dealt.get(toHex(hash));
	}

	/**
	 * Excludes a convicted member's dealing.
	 * @returns whether it was not excluded before
	 */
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
		// Send a copy, because the message may leave after the originals are erased.
		const own = signValues(self, hash, index, copyOf(values[index - 1] as SecretValues));
		const isRequested = this.requesters.has(self.peer) || undefined;
		const withheld = this.#options.withheld();
		out.send(holder, { kind: "dealing", dealing, values: own, isRequested, withheld: [...withheld] });
	}

	/**
	 * Checks a proof of misbehavior, and broadcasts it if it is valid.
	 * @returns whether it was valid
	 */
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

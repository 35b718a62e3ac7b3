/**
 * A member's persistent key state: epochs, votes, its own dealings, proofs of misbehavior, and secrets. Every
 * change is persisted in the step that makes it.
 */
import { equalBytes, fromHex, toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { ELEMENT_BYTES } from "../../crypto/primitives/ristretto255.ts";
import { copyOf, type SecretValues } from "../../crypto/threshold/keyset.ts";
import type { Fault, RandomBytes } from "../contract.ts";
import type { Dealing } from "./dealing.ts";
import { type CertifiedEpoch, indexOf, isLater, type KnownEpoch, recordHash, shareOf } from "./epoch.ts";
import type { CurrentKey } from "./outputs.ts";
import { type KeyPlan, planHash } from "./plan.ts";
import { type Conviction, faultOf, type Proof } from "./proofs.ts";
import { RefreshRequest } from "./refreshRequest.ts";
import {
	type DecisionWriteAhead,
	decodeKeyWriteAhead,
	encodeKeyWriteAhead,
	type KeySecrets,
	type KeyWriteAhead,
} from "./writeAhead.ts";

/** A member that violated the protocol, with its signed messages as proof. */
export interface Convicted extends Conviction {
	readonly proof: Proof;
}

/** The evidence from which a member verifies an epoch. */
export interface Evidence {
	/** The previous epoch. Undefined for the first. */
	readonly previous: CertifiedEpoch | undefined;
	/** The dealings in record order. Empty for epochs of earlier releases. */
	readonly dealings: readonly Dealing[];
}

export interface EvidencedEpoch {
	readonly epoch: KnownEpoch;
	readonly evidence: Evidence;
}

/** The part of a step that records use. */
interface Sink {
	persist(record: Uint8Array): void;
	fault(fault: Fault): void;
}

/** Enough epochs for a resharing and for the hourly renewal limit. */
const REMEMBERED_EPOCHS = 16;

/** Returns the public sealing key in hex. A resharing keeps it, and a new key does not. */
function identifyKey({ record }: CertifiedEpoch): string {
	return toHex(record.commitments.sealing.subarray(0, ELEMENT_BYTES));
}

export class KeyRecords {
	readonly request: RefreshRequest;
	readonly #self: PeerId;
	readonly #random: RandomBytes;
	#latest: KnownEpoch | undefined;
	#evidence: Evidence = { previous: undefined, dealings: [] };
	/** The known epochs by hex hash. */
	readonly #epochs = new Map<string, KnownEpoch>();
	/** The lowest threshold of each key, by {@link identifyKey}. Unlike the epochs, these are never dropped. */
	readonly #lowestThresholds = new Map<string, number>();
	#decisions: DecisionWriteAhead[];
	/** Hashes of this member's dealings by plan, in hex. */
	readonly #dealings = new Map<string, string>();
	readonly #convicted: Convicted[] = [];
	#secrets: KeySecrets;

	/**
	 * @param known every public record, in order
	 * @param secrets the latest secrets record; undefined initially or after a loss
	 * @param verify verifies an epoch, since the local disk is not trusted either
	 * @throws AlthingError `keys.corrupt_promise`
	 */
	constructor(
		self: PeerId,
		random: RandomBytes,
		known: readonly KeyWriteAhead[],
		secrets: Uint8Array | undefined,
		verify: (certified: CertifiedEpoch, sinceMs: number) => KnownEpoch | undefined,
	) {
		this.#self = self;
		this.#random = random;
		this.request = new RefreshRequest(known);
		const epochs = known.filter((writeAhead) => writeAhead.kind === "epoch");
		for (const { certified, previous } of epochs) this.#noteThresholds(certified, previous);
		for (const { certified, sinceMs, previous, dealings = [] } of epochs.slice(-REMEMBERED_EPOCHS)) {
			const epoch = verify(certified, sinceMs);
			if (epoch !== undefined) this.#remember({ epoch, evidence: { previous, dealings } });
		}
		this.#decisions = known
			.filter((writeAhead) => writeAhead.kind === "decision")
			.filter((writeAhead) => isLater(writeAhead, this.#latest?.keyset));
		for (const writeAhead of known) {
			if (writeAhead.kind === "proof") this.#convicted.push(writeAhead);
			if (writeAhead.kind === "dealt") this.#dealings.set(toHex(writeAhead.plan), toHex(writeAhead.dealing));
		}
		const kept = secrets && decodeKeyWriteAhead(secrets);
		this.#secrets = kept?.kind === "secrets" ? kept : this.#freshSecrets();
	}

	/** The current epoch. */
	get latest(): KnownEpoch | undefined {
		return this.#latest;
	}

	/** The evidence for {@link latest}. */
	get evidence(): Evidence {
		return this.#evidence;
	}

	/** This node's view of the key, or undefined if there is no key yet. */
	get current(): CurrentKey | undefined {
		const latest = this.#latest;
		if (latest === undefined) return undefined;
		const { share } = this.#secrets;
		const isOwn = share !== null && equalBytes(share.epoch, latest.hash);
		const { epoch } = latest.keyset;
		return {
			keyset: latest.keyset,
			share: isOwn ? { epoch, index: share.index, values: share.values } : undefined,
		};
	}

	get convicted(): readonly Convicted[] {
		return this.#convicted;
	}

	hasDealt(plan: KeyPlan): boolean {
		return this.#dealings.has(toHex(planHash(plan)));
	}

	/**
	 * Returns the seed of this member's dealing for a plan, and persists it before the dealing is sent. The
	 * seed is drawn on demand, so that an earlier copy of the disk cannot predict the dealing.
	 */
	seedFor(plan: KeyPlan, out: Sink): Uint8Array {
		if (!this.hasDealt(plan)) this.#keepSecrets({ ...this.#secrets, seed: this.#random(32) }, out);
		return this.#secrets.seed;
	}

	/** Values behind this member's votes, by the hex of their dealing's hash. */
	get dealt(): ReadonlyMap<string, SecretValues> {
		return new Map(this.#secrets.dealt.map(({ dealing, values }) => [toHex(dealing), values]));
	}

	epoch(hash: Uint8Array): KnownEpoch | undefined {
		return this.#epochs.get(toHex(hash));
	}

	/** The lowest threshold that the latest key has had in any epoch that this member has seen. */
	get lowestThreshold(): number | undefined {
		return this.#latest && this.#lowestThresholds.get(identifyKey(this.#latest.certified));
	}

	/** Returns the number of epochs adopted after this Unix time in ms. */
	epochsSince(unixMs: number): number {
		return [...this.#epochs.values()].filter(({ sinceMs }) => sinceMs > unixMs).length;
	}

	decisionsOn({ charterVersion, epoch }: KeyPlan): DecisionWriteAhead[] {
		return this.#decisions.filter(
			(writeAhead) => writeAhead.charterVersion === charterVersion && writeAhead.epoch === epoch,
		);
	}

	/** The dealings of a record that this member voted for, by the record's hash. */
	votedDealings(hash: Uint8Array): readonly Dealing[] | undefined {
		const isIt = ({ record, dealings }: DecisionWriteAhead) =>
			record !== undefined && dealings !== undefined && equalBytes(recordHash(record), hash);
		return this.#decisions.find(isIt)?.dealings;
	}

	/**
	 * Persists a consensus record, and keeps it in memory because the instance may resume under another plan.
	 */
	keepDecision(writeAhead: DecisionWriteAhead, out: Sink): void {
		this.#decisions.push(writeAhead);
		out.persist(encodeKeyWriteAhead(writeAhead));
	}

	/**
	 * Records this member's dealing for a plan.
	 * @returns false if it already made a different one, whose seed was lost
	 */
	commitTo(plan: Uint8Array, dealing: Uint8Array, out: Sink): boolean {
		const known = this.#dealings.get(toHex(plan));
		if (known !== undefined) return known === toHex(dealing);
		this.#dealings.set(toHex(plan), toHex(dealing));
		this.#write({ kind: "dealt", plan, dealing }, out);
		return true;
	}

	/**
	 * Reports a conviction. Only one proof of each kind is stored per member, so that a repeat offender cannot
	 * fill the journal.
	 */
	convict(proof: Proof, { peer, what }: Conviction, out: Sink): void {
		out.fault(faultOf(proof, { peer, what }));
		if (this.#convicted.some((one) => one.peer === peer && one.proof.kind === proof.kind)) return;
		this.#convicted.push({ peer, what, proof });
		out.persist(encodeKeyWriteAhead({ kind: "proof", proof, peer, what }));
	}

	/** Makes an epoch the current one. */
	adopt({ epoch, evidence }: EvidencedEpoch, out: Sink): void {
		this.#remember({ epoch, evidence });
		for (const hash of [...this.#epochs.keys()].slice(0, -REMEMBERED_EPOCHS)) this.#epochs.delete(hash);
		this.#decisions = this.#decisions.filter((writeAhead) => isLater(writeAhead, epoch.keyset));
		const { certified, sinceMs } = epoch;
		const { previous, dealings } = evidence;
		this.#noteThresholds(certified, previous);
		this.#write({ kind: "epoch", certified, sinceMs, previous, dealings: [...dealings] }, out);
	}

	/** Derives this node's share of an epoch from the values stored with its votes. */
	shareFromVotes({ certified, keyset }: KnownEpoch): SecretValues | undefined {
		const { plan } = certified.record;
		const index = indexOf(keyset, this.#self);
		const previous = plan.previous === null ? undefined : this.epoch(plan.previous)?.keyset;
		if (index === 0 || (plan.passesOn && previous === undefined)) return undefined;
		const { dealt } = this;
		const passedOn = plan.passesOn ? previous : undefined;
		return shareOf(certified.record, keyset.commitments, passedOn, index, (_, hash) =>
			dealt.get(toHex(hash)),
		);
	}

	/** Stores a new share, and erases everything that could reveal an older one. */
	takeShare({ keyset, hash }: KnownEpoch, values: SecretValues, out: Sink): void {
		const index = indexOf(keyset, this.#self);
		this.#keepSecrets({ ...this.#freshSecrets(), share: { epoch: hash, index, values } }, out);
	}

	/** Erases an earlier epoch's share, which is useless while awaiting repair but valuable to a thief. */
	dropShare(out: Sink): void {
		const { share, dealt } = this.#secrets;
		// Keep the values while a vote for a later epoch depends on them.
		const needed = this.#decisions.length > 0 ? dealt : [];
		if (share !== null) this.#keepSecrets({ ...this.#freshSecrets(), dealt: needed }, out);
	}

	/** Adds values to {@link dealt}. */
	store(values: ReadonlyMap<string, SecretValues>, out: Sink): void {
		const known = this.dealt;
		const added = [...values].filter(([hash]) => !known.has(hash));
		if (added.length === 0) return;
		// Copy the values, because the originals are erased when generation ends.
		const dealt = added.map(([hash, value]) => ({ dealing: fromHex(hash), values: copyOf(value) }));
		this.#keepSecrets({ ...this.#secrets, dealt: [...this.#secrets.dealt, ...dealt] }, out);
	}

	#remember({ epoch, evidence }: EvidencedEpoch): void {
		this.#epochs.set(toHex(epoch.hash), epoch);
		if (!isLater(epoch.keyset, this.#latest?.keyset)) return;
		this.#latest = epoch;
		this.#evidence = evidence;
	}

	#noteThresholds(certified: CertifiedEpoch, previous: CertifiedEpoch | undefined): void {
		for (const epoch of [certified, previous ?? certified]) {
			const key = identifyKey(epoch);
			const { threshold } = epoch.record.plan;
			this.#lowestThresholds.set(key, Math.min(threshold, this.#lowestThresholds.get(key) ?? threshold));
		}
	}

	#write(writeAhead: KeyWriteAhead, out: Sink): void {
		this.request.follow(writeAhead);
		out.persist(encodeKeyWriteAhead(writeAhead));
	}

	#freshSecrets(): KeySecrets {
		return { kind: "secrets", seed: this.#random(32), share: null, dealt: [] };
	}

	#keepSecrets(secrets: KeySecrets, out: Sink): void {
		this.#secrets = secrets;
		out.persist(encodeKeyWriteAhead(secrets));
	}
}

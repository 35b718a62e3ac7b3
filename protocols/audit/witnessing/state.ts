/**
 * A member's durable state for its own log and the logs that it witnesses. It changes only by applying
 * records.
 */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import type { EffectCollector } from "../../effects.ts";
import { type AuditKeys, areSameKeys } from "./keys.ts";
import {
	type Alarm,
	type CosignedHead,
	decodeWitnessRecord,
	type MemberKeys,
	type SignedHead,
	type WitnessMessage,
	type WitnessRecord,
} from "./messages.ts";

/** A request for consistency proofs in this node's log, from each size in `from`. No size exceeds `to`. */
export interface ProofTask {
	readonly from: readonly number[];
	readonly to: number;
}

export type WitnessOutput =
	/** This node's latest checkpoint is durable, or has one more cosignature. */
	| { readonly kind: "checkpoint"; readonly checkpoint: CosignedHead }
	/** The checkpoint has enough cosignatures. Reported once. */
	| { readonly kind: "witnessed"; readonly checkpoint: CosignedHead; readonly required: number }
	| { readonly kind: "alarm"; readonly alarm: Alarm };

export type Step = EffectCollector<WitnessMessage, ProofTask, WitnessOutput, Uint8Array>;

export interface WitnessingOptions {
	readonly keys: AuditKeys;
	/** The records persisted by earlier runs. */
	readonly records: readonly Uint8Array[];
	/** The wall clock, for cosignatures and alarms. */
	readonly unixMs: () => number;
}

export class WitnessingState {
	readonly own: AuditKeys;
	readonly unixMs: () => number;
	signed: SignedHead | undefined;
	witnessed: CosignedHead | undefined;
	readonly cosigned = new Map<PeerId, SignedHead>();
	readonly keys = new Map<PeerId, MemberKeys>();
	/** The first alarm for each log, including this node's own. Alarms are never cleared. */
	readonly alarms = new Map<PeerId, Alarm>();

	constructor({ keys, records, unixMs }: WitnessingOptions) {
		this.own = keys;
		this.unixMs = unixMs;
		this.keys.set(this.self, keys.published);
		for (const record of records) this.#apply(decodeWitnessRecord(record));
	}

	get self(): PeerId {
		return this.own.published.member;
	}

	write(step: Step, record: WitnessRecord): void {
		this.#apply(record);
		step.persist(encodeCanonical(record));
	}

	/**
	 * Pins the first keys that a member presents.
	 * @returns false if the keys conflict with pinned ones
	 */
	pin(step: Step, keys: MemberKeys): boolean {
		const pinned = this.keys.get(keys.member);
		if (pinned !== undefined) return areSameKeys(pinned, keys);
		// Two members that share a key would make every policy that lists them invalid.
		if ([...this.keys.values()].some(({ witness }) => witness === keys.witness)) return false;
		this.write(step, { kind: "keys", keys });
		return true;
	}

	/** Raises an alarm: a log has presented a head that is inconsistent with another head that it signed. */
	raise(step: Step, known: SignedHead, shown: SignedHead): void {
		if (this.alarms.has(known.keys.member)) return;
		const isSplit = known.size === shown.size || !areSameKeys(known.keys, shown.keys);
		const reason = isSplit ? "split_view" : shown.size < known.size ? "rollback" : "fork";
		const alarm: Alarm = { reason, known, shown, unixMs: Math.floor(this.unixMs()) };
		this.write(step, { kind: "alarm", alarm });
		step.output({ kind: "alarm", alarm });
	}

	#apply(record: WitnessRecord): void {
		if (record.kind === "signed") this.signed = record.head;
		else if (record.kind === "witnessed") this.witnessed = record.checkpoint;
		else if (record.kind === "cosigned") this.cosigned.set(record.head.keys.member, record.head);
		else if (record.kind === "keys") this.keys.set(record.keys.member, record.keys);
		else this.alarms.set(record.alarm.known.keys.member, record.alarm);
	}
}

export function blame(step: Step, peer: PeerId, what: string): void {
	step.fault({ peer, code: "witnessing.bad_signature", message: `${what} does not verify.`, proof: false });
}

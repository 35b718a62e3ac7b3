/** The witness's role: cosigns a tree head only if it is consistent with every known head of that log. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { cosign } from "#src/audit/notes/signedNote.ts";
import { verifyConsistency } from "#src/audit/tree/consistency.ts";
import type { PeerId } from "../../contract.ts";
import { areSameKeys, isAuthentic, textOf } from "./keys.ts";
import { type ConsistencyProof, MAX_HEADS, type SignedHead } from "./messages.ts";
import { blame, type Step, type WitnessingState } from "./state.ts";

/**
 * Rate limit that keeps a log from filling its witnesses' disks. After a burst, one new head is written per
 * second.
 */
const WRITE_INTERVAL_MS = 1000;
const WRITE_BURST = 60;

export class Witness {
	readonly #state: WitnessingState;
	/**
	 * Relayed heads that await a consistency proof, by log and relaying member. No member can evict another's.
	 */
	readonly #relayed = new Map<PeerId, Map<PeerId, SignedHead>>();
	readonly #writesPaidUntilMs = new Map<PeerId, number>();

	constructor(state: WitnessingState) {
		this.#state = state;
	}

	submitted(
		step: Step,
		log: PeerId,
		head: SignedHead,
		proofs: readonly ConsistencyProof[],
		nowMs: number,
	): void {
		if (head.keys.member !== log || !isAuthentic(head)) {
			blame(step, log, "A checkpoint");
			return;
		}
		this.#compare(step, head);
		const known = this.#known(log);
		let isAccountedFor = true;
		for (const earlier of known.filter((one) => !isSameHead(one, head))) {
			// Only a proof for exactly this size can count against the log. A delayed message has none.
			const proof = proofs.find(({ from }) => from === earlier.size);
			if (proof === undefined) isAccountedFor = false;
			else if (!verifyConsistency(earlier, head, proof.hashes)) this.#state.raise(step, earlier, head);
		}
		if (!isAccountedFor) step.send(log, { kind: "challenge", heads: known });
		else if (!this.#state.alarms.has(log) && this.#state.pin(step, head.keys))
			this.#cosign(step, head, nowMs);
	}

	/** Handles a head that another witness relayed. If it is new, the log must prove that it is consistent. */
	relayed(step: Step, from: PeerId, head: SignedHead): void {
		const log = head.keys.member;
		const known = this.#known(log);
		if (this.#state.alarms.has(log) || known.some((one) => isSameHead(one, head))) return;
		if (!isAuthentic(head)) {
			blame(step, from, "A relayed checkpoint");
			return;
		}
		this.#compare(step, head);
		const open = this.#relayed.get(log) ?? new Map<PeerId, SignedHead>();
		if (!open.has(from) && known.length < MAX_HEADS) this.#relayed.set(log, open.set(from, head));
		step.send(log, { kind: "challenge", heads: this.#known(log) });
	}

	/** Returns the heads of a log to relay to other witnesses. */
	seen(log: PeerId): SignedHead[] {
		const alarm = this.#state.alarms.get(log);
		const head = this.#state.cosigned.get(log);
		if (alarm !== undefined) return [alarm.known, alarm.shown];
		return head === undefined ? [] : [head];
	}

	#known(log: PeerId): SignedHead[] {
		const relayed = this.#state.alarms.has(log) ? undefined : this.#relayed.get(log);
		return [...this.seen(log), ...(relayed?.values() ?? [])];
	}

	/** Raises an alarm for heads that conflict outright, which no proof could reconcile. */
	#compare(step: Step, head: SignedHead): void {
		for (const known of this.#known(head.keys.member)) {
			const isOtherRoot = known.size === head.size && !equalBytes(known.root, head.root);
			if (isOtherRoot || !areSameKeys(known.keys, head.keys)) this.#state.raise(step, known, head);
		}
	}

	#cosign(step: Step, head: SignedHead, nowMs: number): void {
		const { own, cosigned, unixMs } = this.#state;
		const log = head.keys.member;
		if (cosigned.get(log)?.size !== head.size) {
			const paidUntilMs = Math.max(nowMs, this.#writesPaidUntilMs.get(log) ?? 0) + WRITE_INTERVAL_MS;
			if (paidUntilMs > nowMs + WRITE_BURST * WRITE_INTERVAL_MS) return;
			this.#writesPaidUntilMs.set(log, paidUntilMs);
			// Persist before sending the cosignature, so that a restart cannot make this witness sign a second
			// branch.
			this.#state.write(step, { kind: "cosigned", head });
		}
		this.#relayed.delete(log);
		const signature = cosign(own.witness, textOf(head), Math.floor(unixMs() / 1000));
		step.send(log, { kind: "cosign", size: head.size, cosignature: { keys: own.published, signature } });
	}
}

function isSameHead(a: SignedHead, b: SignedHead): boolean {
	return a.size === b.size && equalBytes(a.root, b.root) && areSameKeys(a.keys, b.keys);
}

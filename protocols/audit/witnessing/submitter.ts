/**
 * The log owner's role: signs tree heads, proves their consistency to each witness, and collects
 * cosignatures.
 */
import { isSignedBy } from "#src/audit/notes/signedNote.ts";
import { verifyConsistency } from "#src/audit/tree/consistency.ts";
import type { TreeHead } from "#src/audit/tree/frontier.ts";
import type { PeerId } from "../../contract.ts";
import { areBound, isAuthentic, signHead, textOf, witnessKeyOf } from "./keys.ts";
import type { ConsistencyProof, Cosignature, SignedHead } from "./messages.ts";
import { blame, type Step, type WitnessingState } from "./state.ts";

export class Submitter {
	readonly #state: WitnessingState;
	#required = 0;
	/**
	 * The cosignatures of the latest head. They are deliberately lost on restart: requesting them again is how
	 * a node detects that it was rolled back.
	 */
	readonly #cosignatures = new Map<PeerId, Cosignature>();
	/** The heads that each witness last cosigned or asked about. */
	readonly #knownTo = new Map<PeerId, readonly SignedHead[]>();
	/** The running proof tasks: at most one per witness, however often it asks. */
	readonly #proving = new Map<PeerId, { head: SignedHead; known: readonly SignedHead[] | undefined }>();

	constructor(state: WitnessingState) {
		this.#state = state;
	}

	hasCosigned(witness: PeerId): boolean {
		return this.#cosignatures.has(witness);
	}

	witnessesChanged(witnesses: ReadonlySet<PeerId>, required: number): void {
		this.#required = required;
		for (const witness of this.#cosignatures.keys())
			if (!witnesses.has(witness)) this.#cosignatures.delete(witness);
	}

	/** Signs a head that is larger than the last one. A log that has contradicted itself stops signing. */
	sign(step: Step, head: TreeHead): void {
		const state = this.#state;
		if (!state.alarms.has(state.self) && head.size > (state.signed?.size ?? 0)) {
			state.write(step, { kind: "signed", head: signHead(state.own, head) });
			this.#cosignatures.clear();
		}
		this.#report(step);
	}

	submit(step: Step, witness: PeerId): void {
		const head = this.#state.signed;
		if (head === undefined || this.#proving.has(witness)) return;
		const known = this.#knownTo.get(witness);
		this.#proving.set(witness, { head, known });
		const from = (known ?? []).map(({ size }) => size).filter((size) => size < head.size);
		step.work(witness, { from, to: head.size });
	}

	/** A task that failed sends nothing, since a wrong proof would raise an alarm. The next round asks again. */
	proven(step: Step, witness: PeerId, result: readonly ConsistencyProof[] | Error): void {
		const asked = this.#proving.get(witness);
		this.#proving.delete(witness);
		if (asked === undefined || result instanceof Error) return;
		const { head, known } = asked;
		const proofs = (known ?? []).map((earlier) => {
			const hashes = result.find(({ from }) => from === earlier.size)?.hashes ?? [];
			if (!verifyConsistency(earlier, head, hashes)) this.#state.raise(step, earlier, head);
			return { from: earlier.size, hashes };
		});
		step.send(witness, { kind: "submit", head, proofs });
		if (head !== this.#state.signed || known !== this.#knownTo.get(witness)) this.submit(step, witness);
	}

	/**
	 * Handles a challenge. Only heads with this node's own signature count, so a witness cannot trick it into
	 * halting.
	 */
	challenged(step: Step, witness: PeerId, heads: readonly SignedHead[]): void {
		if (!heads.every((head) => head.keys.member === this.#state.self && isAuthentic(head))) {
			blame(step, witness, "A checkpoint said to be this node's");
			return;
		}
		this.#knownTo.set(witness, heads);
		this.submit(step, witness);
	}

	cosigned(step: Step, witness: PeerId, size: number, cosignature: Cosignature): void {
		const head = this.#state.signed;
		if (head?.size !== size) return;
		const { keys, signature } = cosignature;
		const isSigned =
			keys.member === witness && areBound(keys) && isSignedBy(witnessKeyOf(keys), textOf(head), signature);
		if (!isSigned || !this.#state.pin(step, keys)) {
			blame(step, witness, "A cosignature");
			return;
		}
		// A proof in progress answers a later request than this cosignature does.
		if (!this.#proving.has(witness)) this.#knownTo.set(witness, [head]);
		if (this.hasCosigned(witness)) return;
		this.#cosignatures.set(witness, cosignature);
		this.#report(step);
	}

	#report(step: Step): void {
		const { signed: head, witnessed } = this.#state;
		if (head === undefined) return;
		const checkpoint = { head, cosignatures: [...this.#cosignatures.values()] };
		if (this.#cosignatures.size >= this.#required && witnessed?.head.size !== head.size) {
			this.#state.write(step, { kind: "witnessed", checkpoint });
			step.output({ kind: "witnessed", checkpoint, required: this.#required });
		}
		step.output({ kind: "checkpoint", checkpoint });
	}
}

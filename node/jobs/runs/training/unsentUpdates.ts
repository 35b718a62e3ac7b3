/**
 * Error feedback: carries the part of an update that was not sent into the next round. The residual depends
 * on the records, so it stays in memory and is valid for one round only. After a restart or a missed round it
 * is dropped, which is safe and costs only some accuracy.
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import { discard } from "#src/privacy/values.ts";
import type { SettledRound } from "../../tasks/localStates.ts";

interface Unsent {
	/** The residual of the last round whose sum included this node. */
	readonly kept: Float32Array | undefined;
	/** The residual of the last contribution, until its round is decided. */
	readonly pending?: { readonly round: number; readonly unsent: Float32Array };
}

export class UnsentUpdates {
	readonly #self: PeerId;
	readonly #jobs = new Map<string, Unsent>();

	constructor(self: PeerId) {
		this.#self = self;
	}

	/**
	 * Returns the residual to add to the contribution to `round`. The next call may free it.
	 * @param last the round that it starts from
	 */
	settleBefore(jobId: string, round: number, last: SettledRound | undefined): Float32Array | undefined {
		const unsent = this.#jobs.get(jobId);
		if (unsent?.pending === undefined || unsent.pending.round === round) return unsent?.kept;
		if (last?.round !== unsent.pending.round || round !== last.round + 1) {
			this.#jobs.delete(jobId);
			return undefined;
		}
		const sent = last.outcome === "released" && last.survivors.includes(this.#self);
		const kept = sent ? unsent.pending.unsent : unsent.kept;
		const spent = sent ? unsent.kept : unsent.pending.unsent;
		if (spent !== undefined) discard(spent);
		this.#jobs.set(jobId, { kept });
		return kept;
	}

	/** Sets the residual that {@link settleBefore} returns: to undefined while a worker has it, and then again. */
	replaceKept(jobId: string, kept: Float32Array | undefined): void {
		this.#jobs.set(jobId, { ...this.#jobs.get(jobId), kept });
	}

	/** Stores the residual of the contribution to `round`. It counts only if that contribution is summed. */
	keepAfter(jobId: string, round: number, unsent: Float32Array): void {
		this.#jobs.set(jobId, { kept: this.#jobs.get(jobId)?.kept, pending: { round, unsent } });
	}

	forget(jobId: string): void {
		const { kept, pending } = this.#jobs.get(jobId) ?? {};
		for (const vector of [kept, pending?.unsent]) if (vector !== undefined) discard(vector);
		this.#jobs.delete(jobId);
	}
}

/**
 * Buffered rounds: this node trains at its own pace from the newest model version. It offers the update to
 * each following round until one accepts it or it becomes too stale.
 */
import type { Checkpoint } from "../checkpoint.ts";
import type { Collector } from "../contract.ts";
import type { JobState } from "../jobState.ts";

export class Preparation {
	/** The oldest version that the current round admits from this node. */
	#oldest = 0;
	/** The newest model. Its version is the number of the round that starts from it. */
	#newest: { readonly version: number; readonly state: JobState } | undefined;
	/** The version that is being trained from. */
	#running: number | undefined;
	/** The version of the prepared update. */
	#ready: number | undefined;
	/**
	 * Whether the update was handed over in this round. It is then never used in another, whatever the outcome.
	 */
	#handedOver = false;

	/** The version of the prepared update, if there is one. */
	get ready(): number | undefined {
		return this.#ready;
	}

	/**
	 * Starts training from the round's checkpoint, unless an update is in progress or ready.
	 * @param oldestVersion the round's limit for this node. After a restart, it also rules out a version that
	 *   the node retrained from before learning that its earlier update was summed.
	 */
	begin(out: Collector, { round, state }: Checkpoint, oldestVersion: number): void {
		this.#oldest = oldestVersion;
		this.#newest = { version: round, state };
		if (this.#handedOver || this.#tooStale(this.#ready)) this.#ready = undefined;
		this.#handedOver = false;
		this.ensure(out);
	}

	/**
	 * Records that training finished.
	 * @returns whether the update may be offered
	 */
	prepared(out: Collector, version: number): boolean {
		if (version !== this.#running) return false;
		this.#running = undefined;
		if (this.#tooStale(version)) {
			this.#start(out);
			return false;
		}
		this.#ready = version;
		return true;
	}

	/** Records that training failed. The next round retries. */
	failed(): void {
		this.#running = undefined;
	}

	/** Starts training, unless an update is in progress or was made. */
	ensure(out: Collector): void {
		if (this.#ready === undefined && this.#running === undefined) this.#start(out);
	}

	/** Marks the update as used: it was sent to this round's sum, or lost on the way. */
	spend(): void {
		this.#handedOver = true;
	}

	#start(out: Collector): void {
		if (this.#newest === undefined) return;
		const { version, state } = this.#newest;
		this.#running = version;
		out.work(`prepare/${version}`, { kind: "prepare", version, state });
	}

	#tooStale(version: number | undefined): boolean {
		return version !== undefined && version < this.#oldest;
	}
}

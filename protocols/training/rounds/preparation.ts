/**
 * Buffered rounds: this node trains at its own pace from the newest model version. It offers the update to
 * each following round until one accepts it or it becomes too stale.
 */
import type { Checkpoint } from "../checkpoint.ts";
import type { Collector } from "../contract.ts";
import type { JobState } from "../jobState.ts";

export class Preparation {
	/** The oldest version that the present round admits from this site. */
	#oldest = 0;
	/** The number of the round that starts from it, and the state. */
	#newest: { readonly version: number; readonly state: JobState } | undefined;
	/** Version that a training under way began from. */
	#running: number | undefined;
	/** Version that a contribution, ready to be taken, was trained from. */
	#ready: number | undefined;
	/** It was handed over in the present round: whatever becomes of that, it is never used in another one. */
	#handedOver = false;

	/** The version that the contribution at hand was trained from, if there is one. */
	get ready(): number | undefined {
		return this.#ready;
	}

	get handedOver(): boolean {
		return this.#handedOver;
	}

	/**
	 * A round begins: from the state of its checkpoint, unless something is under way or still to be taken.
	 * @param oldestVersion the round's rule for this site. After a restart it also rules out a version that the site
	 *   trained from again before it learned that its earlier contribution was summed.
	 */
	begin(out: Collector, { round, state }: Checkpoint, oldestVersion: number): void {
		this.#oldest = oldestVersion;
		this.#newest = { version: round, state };
		if (this.#handedOver || this.#tooStale(this.#ready)) this.#ready = undefined;
		this.#handedOver = false;
		if (this.#ready === undefined && this.#running === undefined) this.#start(out);
	}

	/** A training has ended. @returns true when its outcome may be offered */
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

	/** A training failed; the next round tries again. */
	failed(): void {
		this.#running = undefined;
	}

	/** The contribution is on its way into this round's sum, or was lost on the way there. */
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

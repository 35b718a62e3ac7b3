/**
 * Deletes the blobs that a job's rounds leave behind when they do not end as usual: after a crash, a catch-up or a
 * replaced result. Each can be as large as the model. The protocol deletes the secrets of the rounds that it has open,
 * and the model's record deletes the states that it has named.
 */

import type { Blobs } from "#node/store/blobs.ts";
import type { NamedBlob } from "#protocols/training/index.ts";

export class RoundBlobs {
	readonly #blobs: Pick<Blobs, "hold">;
	readonly #holder: string;
	readonly #hasModel: boolean;
	#kept: NamedBlob[] = [];

	/**
	 * @param hasModel whether the job's states are recorded as a model. Other states stay, because an ended job may have
	 *   the same bytes as its answer, and nothing would hold them
	 */
	constructor(blobs: Pick<Blobs, "hold">, jobId: string, hasModel: boolean) {
		this.#blobs = blobs;
		this.#holder = `rounds of ${jobId}`;
		this.#hasModel = hasModel;
	}

	note(blob: NamedBlob): void {
		if (this.#hasModel || blob.kind === "secrets") this.#kept.push(blob);
	}

	/**
	 * Deletes what only the rounds before a certified one needed, unless a model holds it. Call it once that round is
	 * recorded.
	 * @param isLast whether the job has ended, so that no secrets are needed
	 */
	async releaseBefore(certified: number, isLast: boolean): Promise<void> {
		// Only a blob that was held is deleted on its release.
		await this.#holdKept();
		this.#kept = this.#kept.filter(({ kind, round }) => round >= certified && (kind === "state" || !isLast));
		await this.#holdKept();
	}

	#holdKept(): Promise<void> {
		return this.#blobs.hold(this.#holder, [...new Set(this.#kept.map(({ hash }) => hash))]);
	}
}

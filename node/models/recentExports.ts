/**
 * Keeps the files of recent exports. A client lists the files with their hashes and then fetches them one by one, so it
 * must get the same bytes even if the job advances or another client exports in between.
 */
import type { ModelFile } from "../api/jobs/models.ts";
import { hashesOf } from "./exportedFiles.ts";

const KEPT_MS = 10 * 60_000;
const MAX_EARLIER_EXPORTS = 256;
const MAX_EARLIER_BYTES = 64 * 2 ** 20;

interface Export {
	/** The model's id, a slash, and the variant of its files. */
	readonly key: string;
	readonly jobId: string;
	/** What can change about the model while its id stays the same. */
	readonly facts: string;
	readonly artifacts: readonly ModelFile[];
	/** Whether it stays current after the next export. The card of an unfinished job can differ each time it is written. */
	readonly outlastsNext: boolean;
}

interface Kept extends Export {
	readonly hashes: readonly string[];
	readonly expiry: NodeJS.Timeout;
	/** If not, it is served only to clients that have listed it. */
	isCurrent: boolean;
}

export class RecentExports {
	/** The oldest first. */
	readonly #kept = new Set<Kept>();

	/** @param sha256 the hash of a listed file. Without it, only a current export is found */
	find(key: string, sha256?: string): Export | undefined {
		const fits = (one: Kept) => (sha256 === undefined ? one.isCurrent : one.hashes.includes(sha256));
		const found = this.#kept.values().find((one) => one.key === key && fits(one));
		found?.expiry.refresh();
		return found;
	}

	keep(exported: Export): void {
		this.outdate((one) => one.key === exported.key || !one.outlastsNext);
		this.#dropOldest();
		const kept: Kept = {
			...exported,
			hashes: Object.values(hashesOf(exported.artifacts)),
			expiry: setTimeout(() => this.#drop(kept), KEPT_MS).unref(),
			isCurrent: true,
		};
		this.#kept.add(kept);
	}

	outdate(matches: (exported: Export) => boolean): void {
		for (const one of this.#kept) if (matches(one)) one.isCurrent = false;
	}

	forgetJob(jobId: string): void {
		for (const one of this.#kept) if (one.jobId === jobId) this.#drop(one);
	}

	#dropOldest(): void {
		for (const oldest of this.#kept) {
			const files = [...this.#kept].flatMap(({ artifacts }) => artifacts);
			const sizeBytes = files.reduce((sum, { bytes }) => sum + bytes.byteLength, 0);
			if (this.#kept.size <= MAX_EARLIER_EXPORTS && sizeBytes <= MAX_EARLIER_BYTES) return;
			this.#drop(oldest);
		}
	}

	#drop(kept: Kept): void {
		clearTimeout(kept.expiry);
		this.#kept.delete(kept);
	}
}

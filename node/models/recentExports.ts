/**
 * Keeps the files of recent exports. A client lists the files with their hashes and then fetches them one by one, so it
 * must get the same bytes even if the job advances or another client exports in between.
 */
import type { ModelFile } from "../api/jobs/models.ts";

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
	/** Whether to keep it after the next export. The card of an unfinished job can differ each time it is written. */
	readonly outlastsNext: boolean;
}

export class RecentExports {
	#latest: Export | undefined;
	/** By key, the oldest first. */
	readonly #earlier = new Map<string, Export & { readonly expiry: NodeJS.Timeout }>();

	find(key: string): Export | undefined {
		return this.#latest?.key === key ? this.#latest : this.#earlier.get(key);
	}

	keep(exported: Export): void {
		this.forget(({ key }) => key === exported.key);
		if (this.#latest?.outlastsNext) this.#keepEarlier(this.#latest);
		this.#latest = exported;
	}

	forget(matches: (exported: Export) => boolean): void {
		if (this.#latest !== undefined && matches(this.#latest)) this.#latest = undefined;
		for (const one of this.#earlier.values()) if (matches(one)) this.#forgetEarlier(one.key);
	}

	#keepEarlier(exported: Export): void {
		const { key } = exported;
		this.#earlier.set(key, {
			...exported,
			expiry: setTimeout(() => this.#forgetEarlier(key), KEPT_MS).unref(),
		});

		for (const oldest of this.#earlier.keys()) {
			const files = [...this.#earlier.values()].flatMap(({ artifacts }) => artifacts);
			const sizeBytes = files.reduce((sum, { bytes }) => sum + bytes.byteLength, 0);
			if (this.#earlier.size <= MAX_EARLIER_EXPORTS && sizeBytes <= MAX_EARLIER_BYTES) return;
			this.#forgetEarlier(oldest);
		}
	}

	#forgetEarlier(key: string): void {
		clearTimeout(this.#earlier.get(key)?.expiry);
		this.#earlier.delete(key);
	}
}

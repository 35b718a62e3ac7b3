/**
 * A worker's LRU cache of job state, bounded in bytes. An evicted job is reopened on its next task, so a
 * hundred jobs that take turns need no more memory than the few that fit. A job in use is kept regardless of
 * its size.
 */

/** The limit for one worker, across all techniques. */
export const WARM_BYTES = 256 * 2 ** 20;

export interface CachedJob {
	/** An estimate of the memory that it holds. */
	readonly bytes: number;
	/** Releases its resources. It is called once, and never while the job is in use. */
	close(): Promise<void>;
}

/** Identifies a job and one of its plans. */
export interface PlannedJobKey {
	readonly jobId: string;
	readonly planHash: string;
}

export class JobCache {
	readonly #maximumBytes: number;
	/** Ordered from the least to the most recently used. */
	readonly #sites = new Map<string, Promise<CachedJob>>();
	readonly #inUse = new Map<string, number>();
	/** Entries to close when their current use ends. */
	readonly #forgotten = new Map<string, Promise<CachedJob>>();

	constructor(maximumBytes: number) {
		this.#maximumBytes = maximumBytes;
	}

	get size(): number {
		return this.#sites.size;
	}

	/**
	 * Runs `work` on a job's cached state, and opens the state first if needed. Entries are kept per plan,
	 * because noise and encoding depend on the plan, which changes when organizations join. Pass the same
	 * `open` for the same job and plan. A failure to open is not cached.
	 */
	async use<Site extends CachedJob, R>(
		{ jobId, planHash }: PlannedJobKey,
		open: () => Promise<Site>,
		work: (site: Site) => Promise<R>,
	): Promise<R> {
		const name = `${jobId}/${planHash}`;
		const site = (this.#sites.get(name) as Promise<Site> | undefined) ?? open();
		this.#sites.delete(name);
		this.#sites.set(name, site);
		this.#inUse.set(name, (this.#inUse.get(name) ?? 0) + 1);
		try {
			const opened = await site;
			await this.#makeRoom();
			return await work(opened);
		} catch (error) {
			await site.catch(() => {
				if (this.#sites.get(name) === site) this.#sites.delete(name);
			});
			throw error;
		} finally {
			const left = (this.#inUse.get(name) ?? 1) - 1;
			if (left > 0) this.#inUse.set(name, left);
			else {
				this.#inUse.delete(name);
				await this.#closeForgotten(name);
			}
		}
	}

	/** Closes a job's entries, either now or when their current use ends. A later task opens the job again. */
	async forget(jobId: string): Promise<void> {
		const entries = [...this.#sites].filter(([name]) => name.startsWith(`${jobId}/`));
		for (const [name, site] of entries) {
			this.#sites.delete(name);
			this.#forgotten.set(name, site);
		}
		for (const [name] of entries) if (!this.#inUse.has(name)) await this.#closeForgotten(name);
	}

	async #closeForgotten(name: string): Promise<void> {
		const site = this.#forgotten.get(name);
		this.#forgotten.delete(name);
		await (await site?.catch(() => undefined))?.close();
	}

	async #makeRoom(): Promise<void> {
		const idle: { readonly name: string; readonly site: CachedJob }[] = [];
		let held = 0;
		for (const [name, promised] of [...this.#sites]) {
			const site = await promised.catch(() => undefined);
			if (site === undefined) continue;
			held += site.bytes;
			if (!this.#inUse.has(name)) idle.push({ name, site });
		}
		for (const { name, site } of idle) {
			if (held <= this.#maximumBytes) return;
			held -= site.bytes;
			this.#sites.delete(name);
			await site.close();
		}
	}
}

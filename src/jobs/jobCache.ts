/**
 * What a worker keeps of the jobs it has taken up, within a bound: the least recently used are
 * closed first, and opened anew when their turn comes. So a hundred jobs that take turns cost no
 * more memory than the few that fit; the one at work is kept whatever it takes.
 */

/** In one worker, for jobs of all techniques. */
export const WARM_BYTES = 256 * 2 ** 20;

export interface CachedJob {
	/** What it holds in memory, roughly. */
	readonly bytes: number;
	/** Gives everything back; called once, and never while the site is in use. */
	close(): Promise<void>;
}

/** A job, and which of its plans. */
export interface PlannedSite {
	readonly jobId: string;
	readonly planHash: string;
}

export class JobCache {
	readonly #maximumBytes: number;
	/** From the least to the most recently used. */
	readonly #sites = new Map<string, Promise<CachedJob>>();
	readonly #inUse = new Map<string, number>();
	/** To be closed when their use ends. */
	readonly #forgotten = new Map<string, Promise<CachedJob>>();

	constructor(maximumBytes: number) {
		this.#maximumBytes = maximumBytes;
	}

	get size(): number {
		return this.#sites.size;
	}

	/**
	 * Runs `work` on the job's site, opened if it is not warm; always by the same `open` for one job and plan: noise
	 * and encoding are made for a plan, and another one follows when organizations join. A site that failed to open is
	 * not remembered.
	 */
	async use<Site extends CachedJob, R>(
		{ jobId, planHash }: PlannedSite,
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

	/** The job has ended: its sites are closed now, or when their present use ends. */
	async forget(jobId: string): Promise<void> {
		for (const [name, site] of [...this.#sites]) {
			if (!name.startsWith(`${jobId}/`)) continue;
			this.#sites.delete(name);
			this.#forgotten.set(name, site);
			if (!this.#inUse.has(name)) await this.#closeForgotten(name);
		}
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

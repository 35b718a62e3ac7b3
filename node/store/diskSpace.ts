/**
 * Keeps a node working on a full disk. See README.md for the design.
 *
 *     const space = new DiskSpace(directory);
 *     await space.prepare();
 *     const stopWatching = space.watch(onError);
 *     await space.persist(() => writeDurably(file, bytes, offset));
 *
 * The reserve is released in small slices and only when a write has failed, because another program that is filling
 * the disk would take anything more.
 */
import { isDiskFull } from "../api/diskFull.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { type DiskSize, measureDisk } from "./freeSpace.ts";
import { ReserveFile } from "./reserveFile.ts";

const MAX_RESERVE_BYTES = 8 * 2 ** 20;
/**
 * Half of this is enough for a start. The reserve cannot follow a disk's size all the way down, because ZFS reports a
 * smaller size as other datasets fill the pool.
 */
const MIN_RESERVE_BYTES = 512 * 1024;
/** The share of a small disk that the reserve takes. */
const RESERVE_SHARE = 1 / 8;
/** A disk is no longer full once the reserve and the free space together are this many whole reserves. */
const AMPLE_RESERVES = 1.5;
const SLICE_BYTES = 32 * 1024;
/** Left free when the reserve grows, and freed for a start, whose libraries write without {@link DiskSpace.persist}. */
const SLACK_BYTES = 128 * 1024;
const CHECK_MS = 2000;
/** How long the whole reserve is available after {@link DiskSpace.openReserve}. */
const OPEN_MS = 60_000;

export class DiskSpace {
	readonly #directory: string;
	readonly #reserve: ReserveFile;
	readonly #inTurn = oneAtATime();
	readonly #listeners = new Set<(isFull: boolean) => void>();
	/** Are called when a write begins to wait or fails again, and when the last waiting write has ended. */
	readonly #stallListeners = new Set<() => void>();
	#reserveBytes = 0;
	/** The part of the reserve that was unspent when it last changed. */
	#heldBytes = 0;
	#isFull = false;
	#wasFull = false;
	#failures = 0;
	#isWatched = false;
	#openUntilMs = -Infinity;
	#waitingWrites = 0;
	/** Resolves when the waiting writes should try again. */
	#retry = Promise.withResolvers<void>();

	/** @param directory holds the reserve file, once {@link prepare} has made it */
	constructor(directory: string) {
		this.#directory = directory;
		this.#reserve = new ReserveFile(directory);
	}

	/** True from a failed write until the reserve is whole again and half as much is free beside it. */
	get isFull(): boolean {
		return this.#isFull;
	}

	/** Whether the disk was full at the start, or the previous run ended with a part of the reserve spent. */
	get wasFull(): boolean {
		return this.#wasFull;
	}

	/** Whether writes are waiting for space, because their half of the reserve is spent. */
	get isStalled(): boolean {
		return this.#waitingWrites > 0;
	}

	/** Creates or refills the reserve. Call it once the data directory is locked. */
	prepare(): Promise<void> {
		return this.#inTurn(async () => {
			const foundBytes = await this.#reserve.measure();
			this.#setFull(!(await this.#refill()));
			this.#wasFull = this.#isFull || (foundBytes ?? Infinity) < this.#reserveBytes;

			if (this.#isFull && (await this.#measure()).freeBytes < SLACK_BYTES)
				await this.#release(SLACK_BYTES, 0);
		});
	}

	/**
	 * Looks for new space while the disk is full. Before and after, which is while the node starts and stops, a write
	 * may spend the whole reserve and then fails instead of waiting.
	 * @returns a function that stops watching
	 */
	watch(onError: (error: unknown) => void): () => Promise<void> {
		let checking: Promise<void> | undefined;
		const timer = setInterval(() => {
			checking ??= this.check()
				.catch(onError)
				.finally(() => {
					checking = undefined;
				});
		}, CHECK_MS).unref();
		this.#isWatched = true;

		return async () => {
			clearInterval(timer);
			this.#isWatched = false;
			this.#retryWrites();
			await checking;
		};
	}

	/** Repeats the waiting writes, and finds out whether a full disk has room again. */
	async check(): Promise<void> {
		if (!this.#isFull) return;
		// The waiting writes get new space before the reserve does.
		if (this.isStalled) return this.#retryWrites();

		const failures = this.#failures;
		const hasRoom = await this.#inTurn(() => this.#refill());
		if (hasRoom && failures === this.#failures) this.#setFull(false);
	}

	/**
	 * Runs a small write that the node cannot do without. While the disk is full, it releases a slice of the reserve and
	 * repeats the write. When only the operator's half is left, it waits for space.
	 * @param write must be safe to repeat after it has failed halfway
	 * @param options.isUrgent lets the write spend the operator's half too
	 */
	async persist<Result>(write: () => Promise<Result>, { isUrgent = false } = {}): Promise<Result> {
		let hasWaited = false;
		try {
			for (;;) {
				try {
					return await write();
				} catch (error) {
					if (!isDiskFull(error)) throw error;
					this.noteFull();

					const retry = this.#retry.promise;
					const mayUseAll = isUrgent || !this.#isWatched || performance.now() < this.#openUntilMs;
					const keptBytes = mayUseAll ? 0 : this.#reserveBytes / 2;
					const wasWatched = this.#isWatched;
					if (await this.#inTurn(() => this.#release(SLICE_BYTES, keptBytes))) continue;
					if (!wasWatched) throw error;

					if (!hasWaited) this.#waitingWrites += 1;
					hasWaited = true;
					for (const listener of this.#stallListeners) listener();
					await retry;
				}
			}
		} finally {
			if (hasWaited) this.#waitingWrites -= 1;
			if (hasWaited && !this.isStalled) for (const listener of this.#stallListeners) listener();
		}
	}

	/** Repeats the waiting writes now, because space may just have been freed. Returns whether one must wait again. */
	async confirmStall(): Promise<boolean> {
		if (!this.isStalled) return false;

		const { promise: tried, resolve } = Promise.withResolvers<void>();
		this.#stallListeners.add(resolve);
		this.#retryWrites();
		await tried;
		this.#stallListeners.delete(resolve);
		return this.isStalled;
	}

	/** Reports a write that failed for lack of space. The listeners have run when it returns. */
	noteFull(): void {
		this.#failures += 1;
		this.#setFull(true);
	}

	/** Lets writes spend the whole reserve for a minute, because the operator is freeing space. */
	openReserve(): void {
		this.#openUntilMs = performance.now() + OPEN_MS;
		this.#retryWrites();
	}

	/** Whether the disk is not full, and this many bytes can be written without making it so. */
	async hasRoomFor(sizeBytes: number): Promise<boolean> {
		return (await this.#measure()).freeBytes >= sizeBytes + this.#reserveBytes / 2 && !this.#isFull;
	}

	/** Returns the free space with which a full disk counts as having room for this many bytes again. */
	findNeededBytes(sizeBytes: number): number {
		return AMPLE_RESERVES * this.#reserveBytes - this.#heldBytes + sizeBytes;
	}

	/** Resolves once a write has finished, or as soon as writes are waiting for space. The write may then still fail. */
	async awaitUnlessStalled(written: Promise<unknown>): Promise<void> {
		// A race would stay in memory for as long as the write waits.
		if (this.isStalled) return;

		const { promise: stalled, resolve } = Promise.withResolvers<void>();
		this.#stallListeners.add(resolve);
		await Promise.race([written, stalled]).finally(() => this.#stallListeners.delete(resolve));
	}

	/** @returns a function that removes the listener */
	onChange(listener: (isFull: boolean) => void): () => void {
		this.#listeners.add(listener);
		return () => void this.#listeners.delete(listener);
	}

	/**
	 * Calls the listener when a write begins to wait for space, and each time that it fails again.
	 * @returns a function that removes the listener
	 */
	onStall(listener: () => void): () => void {
		const notify = (): void => {
			if (this.isStalled) listener();
		};
		this.#stallListeners.add(notify);
		return () => void this.#stallListeners.delete(notify);
	}

	#setFull(isFull: boolean): void {
		if (this.#isFull === isFull) return;
		this.#isFull = isFull;
		for (const listener of [...this.#listeners]) listener(isFull);
	}

	#retryWrites(): void {
		this.#retry.resolve();
		this.#retry = Promise.withResolvers();
	}

	async #release(sizeBytes: number, keptBytes: number): Promise<boolean> {
		const heldBytes = (await this.#reserve.measure()) ?? 0;
		const leftBytes = Math.floor(Math.max(keptBytes, heldBytes - sizeBytes));
		const isShrunk = await this.#reserve.shrink(leftBytes);
		this.#heldBytes = isShrunk ? leftBytes : heldBytes;
		return isShrunk;
	}

	/** Grows the reserve as far as the disk allows. Returns whether it is whole, with room to spare. */
	async #refill(): Promise<boolean> {
		const { freeBytes, sizeBytes } = await this.#measure();
		// In whole slices, so that it stays the same where a file system's size varies a little.
		const slices = Math.floor(Math.min(MAX_RESERVE_BYTES, sizeBytes * RESERVE_SHARE) / SLICE_BYTES);
		const wholeBytes = Math.max(MIN_RESERVE_BYTES, slices * SLICE_BYTES);
		this.#reserveBytes = wholeBytes;

		const heldBytes = (await this.#reserve.measure()) ?? 0;
		const ampleBytes = AMPLE_RESERVES * wholeBytes;
		const isAmple = heldBytes + freeBytes >= ampleBytes;
		// Only a write shows that an exhausted quota has room again.
		const wantedBytes =
			isAmple && this.#isFull ? ampleBytes : Math.min(wholeBytes, heldBytes + freeBytes - SLACK_BYTES);
		const isGrown = wantedBytes <= heldBytes || (await this.#reserve.grow(wantedBytes));

		const reachedBytes = (await this.#reserve.measure()) ?? 0;
		const keptBytes = isGrown ? reachedBytes : Math.max(heldBytes, reachedBytes - SLACK_BYTES);
		await this.#reserve.shrink(Math.min(wholeBytes, keptBytes));
		this.#heldBytes = Math.min(wholeBytes, keptBytes);
		return isAmple && isGrown;
	}

	/** A file system that does not report its size counts as endless, until a write fails. */
	async #measure(): Promise<DiskSize> {
		const found = await measureDisk(this.#directory).catch(() => undefined);
		return found !== undefined && found.sizeBytes > 0 ? found : { freeBytes: Infinity, sizeBytes: Infinity };
	}
}

/** One site's disk: a real folder with a simulated capacity, write errors and page cache. */
import fs from "node:fs";
import { join, sep } from "node:path";
import { createSystemError, type System } from "../system/process.ts";

/** The functions of `node:fs` from before any was replaced. */
export const realFs = { ...fs };

export const BLOCK_BYTES = 4096;
const DEFAULT_CAPACITY_BYTES = 100 * 2 ** 30;
/** Linux writes dirty pages back after 30 s, and looks for them every 5 s. */
const WRITEBACK_MS = 35_000;

/** What a power cut does to the writes that were not synced. `random` chooses for each file. */
export type UnsyncedFate = "lost" | "torn" | "kept" | "random";

/** A write that is only in the page cache. */
interface UnsyncedWrite {
	readonly atMs: number;
	readonly offset: number;
	readonly length: number;
	readonly sizeBefore: number;
	readonly overwritten: Buffer;
}

const mounted = new Set<Disk>();

/** Returns the simulated disk that holds an absolute path. */
export function findDisk(path: unknown): Disk | undefined {
	if (typeof path !== "string") return undefined;
	for (const disk of mounted) if (path === disk.folder || path.startsWith(disk.folder + sep)) return disk;
	return undefined;
}

function roundToBlocks(sizeBytes: number): number {
	return BLOCK_BYTES * Math.ceil(sizeBytes / BLOCK_BYTES);
}

export class Disk {
	readonly folder: string;
	/** A write that needs more fails with ENOSPC, after the part that fits. `statfs` reports it. */
	capacityBytes = DEFAULT_CAPACITY_BYTES;
	/** The space of other programs, which `statfs` adds to the size. A node keeps a smaller reserve on a small disk. */
	foreignBytes = 0;
	/** The number of coming writes that fail with EIO. `Infinity` is a broken disk. */
	failingWrites = 0;
	/** The simulated duration of an fsync or a synchronous write. */
	syncMs = 1;
	/** Counts the injected faults that took effect. */
	readonly faults = { noSpace: 0, ioErrors: 0, lostWrites: 0, tornWrites: 0 };
	/** Is called for each write and each finished sync, in the event that performs it. */
	onWrite = (): void => {};
	readonly #system: System;
	/** By inode. */
	readonly #unsynced = new Map<number, UnsyncedWrite[]>();

	constructor(folder: string, system: System) {
		this.folder = folder;
		this.#system = system;
		realFs.mkdirSync(folder, { recursive: true, mode: 0o700 });
		mounted.add(this);
	}

	unmount(): void {
		mounted.delete(this);
	}

	/** Returns the absolute paths of all files, in a fixed order. */
	listFiles(): string[] {
		const entries = realFs.readdirSync(this.folder, { recursive: true, withFileTypes: true });
		return entries.flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : [])).sort();
	}

	get usedBytes(): number {
		return this.listFiles().reduce((sum, path) => sum + roundToBlocks(realFs.statSync(path).size), 0);
	}

	get freeBytes(): number {
		return Math.max(0, this.capacityBytes - this.usedBytes);
	}

	/** Sets the capacity so that this much is free now, as if another program had taken or released the rest. */
	leaveFree(freeBytes: number): void {
		this.capacityBytes = this.usedBytes + freeBytes;
	}

	/** Inverts one bit of a file, by default at a seeded position. Returns the offset of its byte. */
	flipBit(path: string, offset = this.#system.random.below(realFs.statSync(path).size)): number {
		const file = realFs.openSync(path, "r+");
		const byte = Buffer.alloc(1);
		const isInside = realFs.readSync(file, byte, 0, 1, offset) === 1;
		if (isInside)
			realFs.writeSync(file, Buffer.of(byte[0]! ^ (1 << this.#system.random.below(8))), 0, 1, offset);
		realFs.closeSync(file);
		if (!isInside) throw new Error(`${path} has no byte at ${offset}.`);
		return offset;
	}

	/**
	 * Writes into the page cache, and returns the number of bytes that fit.
	 * @param offset undefined appends
	 */
	write(descriptor: number, bytes: Uint8Array, offset: number | undefined): number {
		if (bytes.length === 0) return 0;
		if (this.failingWrites > 0) {
			this.failingWrites--;
			this.faults.ioErrors++;
			throw createSystemError("EIO", "i/o error", "write");
		}
		const { ino, size } = realFs.fstatSync(descriptor);
		offset ??= size;
		const length = this.#fit(size, offset, bytes.length);

		const overwritten = Buffer.alloc(Math.max(0, Math.min(length, size - offset)));
		if (overwritten.length > 0) realFs.readSync(descriptor, overwritten, 0, overwritten.length, offset);
		const writes = this.#unsynced.get(ino) ?? [];
		writes.push({ atMs: this.#system.scheduler.nowMs, offset, length, sizeBefore: size, overwritten });
		this.#unsynced.set(ino, writes);
		this.onWrite();
		return realFs.writeSync(descriptor, bytes, 0, length, offset);
	}

	/** Begins a sync of a file's writes so far. They are durable once the returned function is called. */
	beginSync(descriptor: number): () => void {
		const writes = this.#unsynced.get(realFs.fstatSync(descriptor).ino) ?? [];
		const last = writes.at(-1);
		return () => {
			writes.splice(0, last === undefined ? 0 : writes.indexOf(last) + 1);
			this.onWrite();
		};
	}

	/** Applies a power cut to the page cache. */
	losePower(fate: UnsyncedFate): void {
		const { random, scheduler } = this.#system;
		for (const path of this.listFiles()) {
			const all = this.#unsynced.get(realFs.statSync(path).ino) ?? [];
			const writes = all.filter(({ atMs }) => scheduler.nowMs - atMs < WRITEBACK_MS);
			if (writes.length === 0) continue;

			const totalBytes = writes.reduce((sum, { length }) => sum + length, 0);
			const chosen = fate === "random" ? (["lost", "torn", "kept"] as const)[random.below(3)]! : fate;
			const lostBytes = { lost: totalBytes, torn: 1 + random.below(totalBytes - 1), kept: 0 }[chosen];
			this.#undo(path, writes, lostBytes);
		}
		this.#unsynced.clear();
	}

	/** Takes back the last bytes that were written. */
	#undo(path: string, writes: readonly UnsyncedWrite[], lostBytes: number): void {
		const file = realFs.openSync(path, "r+");
		for (const { offset, length, sizeBefore, overwritten } of writes.toReversed()) {
			if (lostBytes <= 0) break;
			const keptBytes = Math.max(0, length - lostBytes);
			lostBytes -= length;
			this.faults[keptBytes === 0 ? "lostWrites" : "tornWrites"]++;
			const restored = overwritten.subarray(keptBytes);
			const size = Math.max(sizeBefore, keptBytes === 0 ? 0 : offset + keptBytes);
			realFs.ftruncateSync(file, Math.min(size, realFs.fstatSync(file).size));
			realFs.writeSync(file, restored, 0, restored.length, offset + keptBytes);
		}
		realFs.closeSync(file);
	}

	#fit(size: number, offset: number, length: number): number {
		const allocatedBytes = roundToBlocks(size);
		if (offset + length <= allocatedBytes || this.capacityBytes >= DEFAULT_CAPACITY_BYTES) return length;
		const roomBytes = allocatedBytes + BLOCK_BYTES * Math.floor(this.freeBytes / BLOCK_BYTES) - offset;
		if (roomBytes > 0) return Math.min(length, roomBytes);
		this.faults.noSpace++;
		throw createSystemError("ENOSPC", "no space left on device", "write");
	}
}

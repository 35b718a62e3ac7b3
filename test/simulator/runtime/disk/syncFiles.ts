/** Sends the synchronous writes of simulated processes through their {@link Disk}. */
import fs from "node:fs";
import { createSystemError, intercept, type SimulatedProcess } from "../system/process.ts";
import { BLOCK_BYTES, type Disk, findDisk, realFs } from "./disk.ts";

const { O_APPEND, O_DSYNC, COPYFILE_EXCL } = fs.constants;

interface OpenFile {
	readonly owner: SimulatedProcess;
	readonly disk: Disk | undefined;
	/** Whether it was opened with O_DSYNC. */
	readonly syncsWrites: boolean;
	readonly forget: () => void;
	/** Where a write without an offset goes. Undefined appends. */
	position: number | undefined;
	isWritten: boolean;
}

/** The files that simulated processes hold open, by descriptor. */
export const openFiles = new Map<number, OpenFile>();

function requireAlive(process: SimulatedProcess): void {
	if (!process.isAlive) throw createSystemError("EINTR", "the process has ended", "write");
}

function open(owner: SimulatedProcess, path: string, flags: string | number = "r", mode?: number): number {
	const disk = findDisk(path);
	if (disk !== undefined) requireAlive(owner);
	const isNumeric = typeof flags === "number";
	const descriptor = realFs.openSync(path, isNumeric ? flags & ~O_DSYNC : flags, mode);
	const appends = isNumeric ? (flags & O_APPEND) !== 0 : flags.includes("a");
	openFiles.set(descriptor, {
		owner,
		disk,
		syncsWrites: isNumeric && (flags & O_DSYNC) !== 0,
		forget: owner.onEnd(() => close(descriptor)),
		position: appends ? undefined : 0,
		isWritten: false,
	});
	return descriptor;
}

function close(descriptor: number): void {
	const file = openFiles.get(descriptor);
	openFiles.delete(descriptor);
	file?.forget();
	if (file?.isWritten) {
		const { system, clockOffsetMs } = file.owner.host;
		const seconds = Math.floor(system.epochMs + system.scheduler.nowMs + clockOffsetMs) / 1000;
		realFs.futimesSync(descriptor, seconds, seconds);
	}
	realFs.closeSync(descriptor);
}

/** Accepts both forms of `fs.writeSync`: (text, position) and (bytes, offset, length, position). */
function write(process: SimulatedProcess, descriptor: number, data: string | Uint8Array, ...rest: number[]) {
	const isText = typeof data === "string";
	const start = isText ? 0 : (rest[0] ?? 0);
	const bytes = isText ? Buffer.from(data) : data.subarray(start, start + (rest[1] ?? data.length));
	const position = isText ? rest[0] : rest[2];
	if (descriptor === 1 || descriptor === 2) {
		if (process.isAlive)
			process.main.onOutput(descriptor === 1 ? "stdout" : "stderr", Buffer.from(bytes).toString());
		return bytes.length;
	}

	requireAlive(process);
	const file = openFiles.get(descriptor);
	if (file !== undefined) file.isWritten = true;
	if (file?.disk === undefined) return realFs.writeSync(descriptor, bytes, 0, bytes.length, position);
	if (file.position === undefined) return file.disk.write(descriptor, bytes, undefined);
	const written = file.disk.write(descriptor, bytes, position ?? file.position);
	if (typeof position !== "number") file.position += written;
	return written;
}

function writeFile(
	target: string | number,
	data: string | NodeJS.ArrayBufferView,
	options?: fs.WriteFileOptions,
) {
	const {
		flag = "w",
		mode,
		flush,
		encoding,
	} = typeof options === "string" ? { encoding: options } : { ...options };
	const bytes =
		typeof data === "string"
			? Buffer.from(data, encoding ?? "utf8")
			: new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
	const descriptor = typeof target === "number" ? target : fs.openSync(target, flag, mode);
	try {
		for (let written = 0; written < bytes.length;) written += fs.writeSync(descriptor, bytes, written);
		if (flush) fs.fsyncSync(descriptor);
	} finally {
		if (descriptor !== target) fs.closeSync(descriptor);
	}
}

export function simulateSyncFiles(): void {
	intercept(fs, "openSync", open);
	intercept(fs, "closeSync", (process, descriptor) => {
		// An ended process's files are closed, and their descriptors may belong to others by now.
		if (process.isAlive || openFiles.get(descriptor)?.owner === process) close(descriptor);
	});
	intercept(fs, "writeSync", write);
	intercept(fs, "writeFileSync", (_, target, data, options) => writeFile(target, data, options));
	for (const name of ["fsyncSync", "fdatasyncSync"] as const)
		intercept(fs, name, (process, descriptor) => {
			requireAlive(process);
			openFiles.get(descriptor)?.disk?.beginSync(descriptor)();
		});
	intercept(fs, "copyFileSync", (_, from, to, mode = 0) => {
		const flag = mode & COPYFILE_EXCL ? "wx" : "w";
		writeFile(to, realFs.readFileSync(from), { flag, mode: realFs.statSync(from).mode & 0o777 });
	});
	// A node stores the times of its data files. Real fractions vary in length, and so would the size of a backup.
	intercept(fs, "statSync", (_, path, options) => {
		const stats = realFs.statSync(path, options);
		if (typeof stats?.ctimeMs !== "number") return stats;
		return Object.assign(stats, {
			ctimeMs: Math.floor(stats.ctimeMs),
			mtimeMs: Math.floor(Number(stats.mtimeMs)),
		});
	});
	intercept(fs, "statfsSync", (_, path, options) => {
		const real = realFs.statfsSync(path);
		const disk = findDisk(path);
		const [blocks, free] = [disk && disk.capacityBytes + disk.foreignBytes, disk?.freeBytes].map(
			(sizeBytes = 2 ** 40) => Math.floor(sizeBytes / BLOCK_BYTES),
		);
		const stats = { ...real, bsize: BLOCK_BYTES, frsize: BLOCK_BYTES, blocks, bfree: free, bavail: free };
		if (!options?.bigint) return stats;
		return Object.fromEntries(Object.entries(stats).map(([name, value]) => [name, BigInt(value as number)]));
	});
}

/** Performs the asynchronous file operations of simulated processes synchronously, each in an event of its own. */
import fs from "node:fs";
import promised from "node:fs/promises";
import { createSystemError, intercept, type SimulatedProcess } from "../system/process.ts";
import { openFiles } from "./syncFiles.ts";

const OPERATION_MS = 0.02;

// biome-ignore format: a plain list
const PROMISED = [
	"access", "appendFile", "chmod", "chown", "copyFile", "link", "lstat", "mkdir", "mkdtemp", "readFile", "readdir",
	"readlink", "realpath", "rename", "rm", "rmdir", "stat", "statfs", "symlink", "truncate", "unlink", "utimes",
] as const;

function callSync(name: string, ...given: unknown[]): unknown {
	return (fs as unknown as Record<string, (...given: unknown[]) => unknown>)[`${name}Sync`]?.(...given);
}

/** The writes stay exposed to a power cut until the disk has had its time. */
function sync(process: SimulatedProcess, descriptor: number): Promise<void> {
	const disk = openFiles.get(descriptor)?.disk;
	return process.later(disk?.syncMs ?? OPERATION_MS, disk?.beginSync(descriptor) ?? (() => {}));
}

type Content = string | Uint8Array | Iterable<string | Uint8Array> | AsyncIterable<string | Uint8Array>;

async function joinContent(content: Content): Promise<string | Uint8Array> {
	if (typeof content === "string" || ArrayBuffer.isView(content)) return content as string | Uint8Array;
	return Buffer.concat(await Array.fromAsync(content, (chunk) => Buffer.from(chunk)));
}

/** The part of Node.js's `FileHandle` that the product uses. */
class FileHandle {
	fd: number;
	readonly #process: SimulatedProcess;

	constructor(process: SimulatedProcess, descriptor: number) {
		this.#process = process;
		this.fd = descriptor;
	}

	async read(buffer: Uint8Array, ...rest: unknown[]) {
		return { bytesRead: await this.#perform("read", buffer, ...rest), buffer };
	}

	async write(buffer: Uint8Array | string, ...rest: unknown[]) {
		const bytesWritten = await this.#perform("write", buffer, ...rest);
		if (openFiles.get(this.fd)?.syncsWrites) await this.sync();
		return { bytesWritten, buffer };
	}

	async writeFile(content: Content, options?: unknown) {
		await this.#perform("writeFile", await joinContent(content), options);
		if (openFiles.get(this.fd)?.syncsWrites) await this.sync();
	}

	appendFile = this.writeFile;
	readFile = (options?: unknown) => this.#perform("readFile", options);
	stat = (options?: unknown) => this.#perform("fstat", options);
	truncate = (length?: number) => this.#perform("ftruncate", length);
	chmod = (mode: number) => this.#perform("fchmod", mode);
	chown = (uid: number, gid: number) => this.#perform("fchown", uid, gid);
	sync = () => sync(this.#process, this.fd);
	datasync = this.sync;

	createReadStream(options?: object): fs.ReadStream {
		const close = (_: number, done: () => void) => void this.close().then(done);
		return fs.createReadStream("", { ...options, fd: this.fd, fs: { read: fs.read, close } });
	}

	close(): Promise<void> {
		return this.#process.later(OPERATION_MS, () => {
			if (this.fd >= 0) fs.closeSync(this.fd);
			this.fd = -1;
		});
	}

	[Symbol.asyncDispose] = this.close;

	#perform(name: string, ...given: unknown[]): Promise<unknown> {
		return this.#process.later(OPERATION_MS, () => {
			if (this.fd < 0) throw createSystemError("EBADF", "file closed", name);
			return callSync(name, this.fd, ...given);
		});
	}
}

export function simulateAsyncFiles(): void {
	for (const name of PROMISED)
		intercept(promised, name, (process, target, ...rest) =>
			process.later(OPERATION_MS, () =>
				callSync(name, target instanceof FileHandle ? target.fd : target, ...rest),
			),
		);
	intercept(promised, "writeFile", async (process, target, content, options) => {
		const joined = await joinContent(content);
		const file = target instanceof FileHandle ? target.fd : target;
		await process.later(OPERATION_MS, () => fs.writeFileSync(file, joined, options));
	});
	intercept(promised, "open", (process, path, flags = "r", mode) =>
		process.later(OPERATION_MS, () => new FileHandle(process, fs.openSync(path, flags, mode))),
	);

	// File streams and the store's syncs use the forms with a callback.
	function answer(outcome: Promise<unknown>, done: (...outcome: unknown[]) => void, buffer?: unknown): void {
		void outcome.then((result) => done(null, result, buffer), done);
	}
	for (const name of ["open", "close", "read", "write", "fstat"] as const)
		intercept(fs, name, (process, ...given) => {
			const done = typeof given.at(-1) === "function" ? given.pop() : () => {};
			const outcome = process.later(OPERATION_MS, () => callSync(name, ...given));
			answer(outcome, done, given[1]);
		});
	for (const name of ["fsync", "fdatasync"] as const)
		intercept(fs, name, (process, descriptor, done) => answer(sync(process, descriptor), done));
}

/** A disk that takes only so many operations: the next write is torn, and nothing after it happens. */
import fs from "node:fs";
import promises, { open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";

const ON_HANDLES = ["write", "truncate", "sync", "datasync"] as const;

/**
 * Runs `work` until the disk has taken `operations` that change it.
 * @returns whether the disk died before `work` was done
 */
export async function untilDiskDies(operations: number, work: () => Promise<unknown>): Promise<boolean> {
	const handle = await open("/dev/null", "r");
	const prototype = Object.getPrototypeOf(handle);
	await handle.close();
	const { rename } = promises;
	const { fsync } = fs;
	const originals = ON_HANDLES.map((name) => [name, prototype[name]] as const);
	let left = operations;
	const isAlive = () => left-- > 0;
	const died = () => new Error("the disk is gone");
	for (const [name, original] of originals) {
		prototype[name] = async function (...args: unknown[]) {
			if (isAlive()) {
				const result = await original.apply(this, args);
				// A write that syncs may fail after all its bytes are there.
				if (name === "write" && !isAlive()) throw died();
				return result;
			}
			if (name === "write" && left === -1) {
				const [bytes, from, length, at] = args as [Uint8Array, number, number, number];
				await original.call(this, bytes, from, Math.floor(length / 2), at);
			}
			throw died();
		};
	}
	promises.rename = async (...args) => {
		if (isAlive()) return rename(...args);
		throw died();
	};
	fs.fsync = ((descriptor, done) => (isAlive() ? fsync(descriptor, done) : done(died()))) as typeof fsync;
	syncBuiltinESMExports();
	try {
		await work();
	} catch (error) {
		if (left >= 0) throw error;
	} finally {
		for (const [name, original] of originals) prototype[name] = original;
		promises.rename = rename;
		fs.fsync = fsync;
		syncBuiltinESMExports();
	}
	return left < 0;
}

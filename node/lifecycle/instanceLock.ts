/**
 * Allows one daemon per data directory. The lock is a file that names its process, created atomically by
 * hard-linking a complete file. A dead process's lock is taken over, so a crash needs no manual cleanup. The
 * store's kernel lock covers cases that process IDs cannot detect, such as two containers that share a
 * directory.
 */
import { readFileSync } from "node:fs";
import { link, unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError, unlessThrown } from "../../crypto/error.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { orIfAbsent, readIfPresent } from "../files.ts";

export interface InstanceLock extends AsyncDisposable {
	readonly path: string;
	/** Whether a stale lock was taken over, which means that the last run crashed. */
	readonly tookOver: boolean;
	release(): Promise<void>;
}

const ownerSchema = z.object({
	pid: z.int().positive(),
	/** The process's start time. It detects PID reuse, which always happens for PID 1 in a container. */
	started: z.string().nullable(),
	token: z.string(),
});
type Owner = z.infer<typeof ownerSchema>;

export const LOCK_FILE = defineDataFile("daemon.lock", "discard");
/** An attempt fails only when it races with another process, so a few attempts normally suffice. */
const MAX_TRIES = 50;

/**
 * Locks a data directory. Throws `lifecycle.already_running`, with the holder's PID and the directory.
 * @param name the lock's file, if it is to guard something other than the running node
 */
export async function acquireInstanceLock(
	directory: string,
	name: string = LOCK_FILE,
): Promise<InstanceLock> {
	const path = join(directory, name);
	const own: Owner = { pid: process.pid, started: startOf(process.pid), token: toHex(randomBytes(8)) };
	const prepared = `${path}.${own.token}`;
	let tookOver = false;
	try {
		await writeFile(prepared, JSON.stringify(own), { mode: 0o600, flag: "wx" });
		for (let attempt = 0; attempt < MAX_TRIES; attempt += 1) {
			if (await linked(prepared, path)) return new FileLock(path, own, tookOver);
			const text = await readIfPresent(path);
			if (text === undefined) continue;
			const owner = parseOwner(text);
			if (owner && isRunning(owner)) throw alreadyRunning(directory, owner.pid);
			tookOver = (await takeOver(path, text, prepared)) || tookOver;
		}
	} finally {
		await unlink(prepared).catch(orIfAbsent(undefined));
	}
	throw alreadyRunning(directory, undefined);
}

class FileLock implements InstanceLock {
	readonly path: string;
	readonly tookOver: boolean;
	readonly #own: Owner;

	constructor(path: string, own: Owner, tookOver: boolean) {
		this.path = path;
		this.#own = own;
		this.tookOver = tookOver;
	}

	async release(): Promise<void> {
		const text = await readIfPresent(this.path);
		if (text !== undefined && parseOwner(text)?.token === this.#own.token) await unlink(this.path);
	}

	[Symbol.asyncDispose] = this.release;
}

/**
 * Removes a stale lock while holding a second lock. Without the second lock, two processes that both read the
 * stale lock could remove each other's new one.
 * @returns false if another process was faster, in which case the caller retries
 */
async function takeOver(path: string, expected: string, prepared: string): Promise<boolean> {
	const guard = `${path}.takeover`;
	if (!(await linked(prepared, guard))) {
		const text = await readIfPresent(guard);
		const holder = text === undefined ? undefined : parseOwner(text);
		// The guard's holder died inside this function.
		if (text !== undefined && !(holder && isRunning(holder)))
			await unlink(guard).catch(orIfAbsent(undefined));
		return false;
	}
	try {
		if ((await readIfPresent(path)) !== expected) return false;
		await unlink(path);
		return true;
	} finally {
		await unlink(guard).catch(orIfAbsent(undefined));
	}
}

async function linked(from: string, to: string): Promise<boolean> {
	try {
		await link(from, to);
		return true;
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
		throw error;
	}
}

/** Returns undefined for an unreadable lock. A power failure can leave an empty file. */
function parseOwner(text: string): Owner | undefined {
	return unlessThrown(() => ownerSchema.parse(JSON.parse(text)));
}

function isRunning(owner: Owner): boolean {
	try {
		process.kill(owner.pid, 0);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === "ESRCH") return false;
	}
	const started = startOf(owner.pid);
	return started === null || owner.started === null || started === owner.started;
}

/** Returns the boot ID and the process's start time in ticks since boot, or null without /proc. */
function startOf(pid: number): string | null {
	try {
		const boot = readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
		const status = readFileSync(`/proc/${pid}/stat`, "utf8");
		// The second field is the program name in parentheses, and may contain any character.
		const afterName = status.slice(status.lastIndexOf(")") + 2).split(" ");
		return `${boot}/${afterName[19]}`;
	} catch {
		return null;
	}
}

function alreadyRunning(directory: string, pid: number | undefined): AlthingError {
	return new AlthingError(
		"lifecycle.already_running",
		`A node with the data directory ${directory} is running already${pid === undefined ? "" : ` as process ${pid}`}. Stop it first, or give this one its own --data-dir.`,
		{ directory, pid },
	);
}

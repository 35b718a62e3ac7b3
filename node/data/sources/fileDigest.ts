/** The digest of a data file's bytes, and the check that a file still has its registered ones. */
import { createHash } from "node:crypto";
import { chunksOf, requireReadable, stat } from "../files/fileCalls.ts";
import { labelsBeside } from "./idxSource.ts";

export interface DataFile {
	readonly kind: string;
	readonly path: string;
}

/** A file as it was registered. Without a digest, its size and modification time identify it. */
interface KnownFile extends DataFile {
	readonly sizeBytes: number;
	readonly modifiedMs: number;
	readonly digest?: string | undefined;
	readonly version?: string | undefined;
}

/** What is wrong with a file, as the rest of a sentence about it. */
export const FAULTS = {
	gone: "is gone",
	unreadable: "cannot be read",
	changed: "has changed since it was registered",
	touched: "has a new modification time, and no digest to show that its content is the same",
} as const;
export type FileFault = keyof typeof FAULTS;

export interface LostFile {
	/** Its path, without partition values. */
	readonly shown: string;
	readonly fault: FileFault;
}

/**
 * Returns the SHA-256 of a file in hex, followed by that of its label file if it holds IDX images. It reads every byte,
 * so it belongs on a streaming thread. The digest would confirm a guess of the records, and must stay on this node.
 * @returns undefined if the file cannot be read, is written to meanwhile, or the signal aborts
 */
export async function digestOf(file: DataFile, signal?: AbortSignal): Promise<string | undefined> {
	const before = await versionOf(file);
	let digest = "";
	try {
		for (const path of pathsOf(file)) {
			const hash = createHash("sha256");
			for await (const chunk of chunksOf(path, true)) {
				signal?.throwIfAborted();
				hash.update(chunk);
			}
			digest += hash.digest("hex");
		}
	} catch {
		return undefined;
	}
	return (await versionOf(file)) === before ? digest : undefined;
}

/** Keeps each file's last digest until the file is touched, so that it is read once whatever the outcome. */
export class FileDigests {
	readonly #compute: (file: DataFile) => Promise<string | undefined>;
	readonly #last = new Map<string, { version: string | undefined; digest: Promise<string | undefined> }>();

	constructor(compute: (file: DataFile) => Promise<string | undefined>) {
		this.#compute = compute;
	}

	/** @returns as {@link digestOf} */
	async of({ kind, path }: DataFile): Promise<string | undefined> {
		const version = await versionOf({ kind, path });
		const last = this.#last.get(path);
		if (last !== undefined && last.version === version) return last.digest;
		const digest = this.#compute({ kind, path });
		this.#last.set(path, { version, digest });
		const forget = () => this.#last.delete(path);
		digest.then((found) => found ?? forget(), forget);
		return digest;
	}
}

/** Checks that a file can be read and has its size. Unlike its version, these are the same on every machine. */
export async function faultOf(file: Omit<KnownFile, "modifiedMs">): Promise<FileFault | undefined> {
	try {
		for (const path of pathsOf(file)) await requireReadable(path);
		return (await stat(file.path)).size === file.sizeBytes ? undefined : "changed";
	} catch (error) {
		return ["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "")
			? "gone"
			: "unreadable";
	}
}

/** Returns the present version of a file that still has its registered bytes. It is read only if it was touched. */
export async function checkFile(
	file: KnownFile,
	digests: FileDigests,
): Promise<{ version: string; fault?: undefined } | { fault: FileFault }> {
	const [version, fault] = await Promise.all([versionOf(file), faultOf(file)]);
	if (fault !== undefined || version === undefined) return { fault: fault ?? "gone" };

	if (file.digest === undefined) {
		const found = await stat(file.path).catch(() => undefined);
		return found?.mtimeMs === file.modifiedMs ? { version } : { fault: "touched" };
	}
	const digest = version === file.version ? file.digest : await digests.of(file);
	return digest === file.digest ? { version } : { fault: digest === undefined ? "unreadable" : "changed" };
}

/**
 * Returns a text that differs after any write or replacement, even one that restores the modification time.
 * @returns undefined if the file is missing
 */
export async function versionOf(file: DataFile): Promise<string | undefined> {
	const found = await Promise.all(pathsOf(file).map((path) => stat(path))).catch(() => undefined);
	return found?.map(({ ino, size, mtimeMs, ctimeMs }) => [ino, size, mtimeMs, ctimeMs].join("/")).join();
}

function pathsOf({ kind, path }: DataFile): string[] {
	return kind === "idx" ? [path, labelsBeside(path)] : [path];
}

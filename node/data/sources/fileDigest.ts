/** The digest of a data file's bytes, by which a copied or restored file is recognized. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { labelsBeside } from "./idxSource.ts";

export interface DataFile {
	readonly kind: string;
	readonly path: string;
}

const CHUNK_BYTES = 2 ** 20;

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
			for await (const chunk of createReadStream(path, { highWaterMark: CHUNK_BYTES, signal }))
				hash.update(chunk);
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

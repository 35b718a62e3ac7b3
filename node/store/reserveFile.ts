/** A file that only occupies space, so that the node has some to give back when its disk is full. */
import { constants } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";
import { join } from "node:path";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { isDiskFull } from "../api/diskFull.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { orIfAbsent } from "../files.ts";
import { writeFully } from "./fileBytes.ts";

const RESERVE_FILE = defineDataFile("disk.reserve", "discard");
const PIECE_BYTES = 64 * 1024;

/** Calls must not overlap. */
export class ReserveFile {
	readonly #path: string;

	constructor(directory: string) {
		this.#path = join(directory, RESERVE_FILE);
	}

	/** Returns undefined if the file does not exist. */
	async measure(): Promise<number | undefined> {
		return (await stat(this.#path).catch(orIfAbsent(undefined)))?.size;
	}

	/** Grows the file to this size, or until the disk is full. Returns whether it reached the size. */
	async grow(toBytes: number): Promise<boolean> {
		try {
			await this.#use(constants.O_CREAT, async (file) => {
				// Random bytes, because a file system may compress or deduplicate any others.
				for (let at = (await file.stat()).size; at < toBytes; at += PIECE_BYTES)
					await writeFully(file, randomBytes(Math.min(PIECE_BYTES, toBytes - at)), at);
				await file.sync();
			});
			return true;
		} catch (error) {
			if (isDiskFull(error)) return false;
			throw error;
		}
	}

	/** Shrinks the file to this size. Returns whether that freed anything. */
	async shrink(toBytes: number): Promise<boolean> {
		if (((await this.measure()) ?? 0) <= toBytes) return false;
		try {
			await this.#use(0, async (file) => {
				await file.truncate(toBytes);
				// A journaling file system reuses the blocks only after it has committed their release.
				await file.sync();
			});
			return true;
		} catch (error) {
			// A copy-on-write file system needs space even for this.
			if (isDiskFull(error)) return false;
			throw error;
		}
	}

	async #use(flags: number, work: (file: FileHandle) => Promise<void>): Promise<void> {
		const file = await open(this.#path, constants.O_WRONLY | constants.O_NOFOLLOW | flags, 0o600);
		try {
			await work(file);
		} finally {
			await file.close();
		}
	}
}

/**
 * Content-addressed storage for large byte strings. Each blob is one encrypted file, written atomically. The
 * file name is a hash of the plaintext (blobName.ts), so anyone who can read the disk can test whether known content
 * is present.
 */
import { closeSync, existsSync, openSync, renameSync, statSync, writeFileSync } from "node:fs";
import { type FileHandle, mkdir, open as openFile, readdir, rename, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type ByteParts, partsOf } from "../../crypto/encoding/byteParts.ts";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { releaseMemory } from "../../crypto/encoding/releaseMemory.ts";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { AEAD_TAG_BYTES } from "../../crypto/primitives/aead.ts";
import { Opening, sealInPieces } from "../../crypto/primitives/aeadInPieces.ts";
import { blobName } from "../../crypto/primitives/blobName.ts";
import { hashInTurns, LARGE_BYTES } from "../../crypto/primitives/hash.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { DiskFull, isDiskFull } from "../api/diskFull.ts";
import { isAbsent, orIfAbsent } from "../files.ts";
import { syncDescriptor, syncDirectory } from "./directorySync.ts";
import type { DiskSpace } from "./diskSpace.ts";
import { createFolder } from "./durableFiles.ts";
import { writeFully } from "./fileBytes.ts";
import { StoreFailure } from "./storeFailure.ts";

export interface Blobs {
	/**
	 * Stores the bytes durably and returns their hash as 64 lowercase hex digits. The bytes are not copied, so
	 * do not modify them until the promise resolves.
	 * @throws AlthingError `store.disk_full`, after which the store remains usable
	 */
	put(bytes: ByteParts): Promise<string>;
	/**
	 * Returns the bytes, or undefined if absent. A damaged file is set aside and treated as absent, so the same
	 * bytes can be stored again.
	 */
	get(hash: string): Promise<Uint8Array | undefined>;
	has(hash: string): Promise<boolean>;
	/** Removes the blob; removing an absent one does nothing. */
	delete(hash: string): Promise<void>;
	/**
	 * Replaces the set of blobs that `holder` needs, and deletes those it released unless another holder needs
	 * them. Holds are kept in memory only.
	 */
	hold(holder: string, hashes: readonly string[]): Promise<void>;
	/** Returns the hashes that each holder needs. */
	holds(): ReadonlyMap<string, readonly string[]>;
	/** Returns the size on disk of every blob, in bytes, by hash. */
	sizes(): Promise<Map<string, number>>;
	/**
	 * Removes a blob whatever holds it, unless {@link put} has found it present since this time, which shows a new user.
	 * @param sinceMs by `performance.now`, and at most {@link REUSE_WINDOW_MS} before the caller began to look for users
	 * @returns whether it was removed
	 */
	deleteUnlessReused(hash: string, sinceMs: number): Promise<boolean>;
	/** Makes the removal of these blobs durable. */
	sync(hashes: Iterable<string>): Promise<void>;
}

/** A record that names a blob is written within this time of the blob. */
export const REUSE_WINDOW_MS = 60_000;
/** Far longer than a removal takes. */
const REUSE_KEPT_MS = 24 * 3_600_000;
const HASH = /^[0-9a-f]{64}$/;

const NONCE_BYTES = 12;
/** Bytes encrypted or decrypted at a time, so that a large model does not block the event loop. */
const PIECE_BYTES = 2 ** 20;
/** A blob up to this size, such as a removed job's answer, may use the disk's reserve. */
const SMALL_BYTES = 256 * 1024;
const TEMPORARY = ".writing-";
/** The suffix of a blob that failed to decrypt. The file is kept for inspection. */
const DAMAGED = ".damaged";

/**
 * Opens the blob store in `directory`, creating it and removing interrupted writes.
 * @param onDamaged called with the hash of each damaged blob
 */
export async function openBlobs(
	directory: string,
	key: Uint8Array,
	onDamaged: (hash: string) => void = () => undefined,
	space?: DiskSpace,
): Promise<Blobs> {
	await createFolder(directory);
	for (const name of await readdir(directory)) {
		if (name.startsWith(TEMPORARY)) await unlink(join(directory, name));
	}
	return new FileBlobs(directory, key, onDamaged, space);
}

/** Opens existing blobs in order to verify them. Nothing is created, deleted or set aside. */
export function inspectBlobs(directory: string, key: Uint8Array): Pick<FileBlobs, "sizes" | "inspect"> {
	return new FileBlobs(directory, key, () => undefined, undefined);
}

class FileBlobs implements Blobs {
	readonly #directory: string;
	readonly #key: Uint8Array;
	readonly #onDamaged: (hash: string) => void;
	readonly #space: DiskSpace | undefined;
	readonly #held = new Map<string, readonly string[]>();
	/** Blobs that are being removed. Storing the same bytes again waits for the removal. */
	readonly #leaving = new Map<string, Promise<void>>();
	/** When blobs were last stored although they were present, oldest first. */
	readonly #reusedMs = new Map<string, number>();

	constructor(
		directory: string,
		key: Uint8Array,
		onDamaged: (hash: string) => void,
		space: DiskSpace | undefined,
	) {
		this.#space = space;
		this.#directory = directory;
		this.#key = key;
		this.#onDamaged = onDamaged;
	}

	async put(bytes: ByteParts): Promise<string> {
		const parts = partsOf(bytes);
		for (const part of parts) if (part.length > PIECE_BYTES) await hashInTurns(part);
		const hash = toHex(blobName(bytes));
		const path = this.#pathOf(hash);
		await this.#leaving.get(hash)?.catch(() => undefined);
		// An existing file may be damaged. The synchronous lookup is much faster than the thread pool.
		if (existsSync(path)) {
			this.#noteReuse(hash);
			if ((await this.#read(hash, NOTHING_KEPT)) !== undefined) return hash;
		}

		const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
		const write = () => this.#write(hash, parts, sizeBytes);
		try {
			await (sizeBytes <= SMALL_BYTES && this.#space ? this.#space.persist(write) : write());
		} catch (cause) {
			if (isDiskFull(cause)) {
				this.#space?.noteFull();
				throw new DiskFull(cause);
			}
			throw new StoreFailure(
				"store.write_failed",
				`Writing the blob ${hash} failed: ${cause instanceof Error ? cause.message : cause}. Check the disk, then restart the node.`,
				{ hash },
				{ cause },
			);
		}
		return hash;
	}

	async #write(hash: string, parts: readonly Uint8Array[], sizeBytes: number): Promise<void> {
		const path = this.#pathOf(hash);
		const temporary = join(this.#directory, `${TEMPORARY}${toHex(randomBytes(8))}`);
		const folder = this.#createFolder(dirname(path));
		// A failure is reported below, once the file is written.
		folder.catch(() => undefined);
		try {
			await (sizeBytes <= PIECE_BYTES ? writeShort : writeLong)(temporary, this.#sealed(hash, parts));
			await folder;
			renameSync(temporary, path);
			await syncDirectory(dirname(path));
		} catch (error) {
			await unlink(temporary).catch(() => undefined);
			throw error;
		}
	}

	#noteReuse(hash: string): void {
		const nowMs = performance.now();
		this.#reusedMs.delete(hash);
		this.#reusedMs.set(hash, nowMs);
		for (const [oldest, atMs] of this.#reusedMs) {
			if (nowMs - atMs < REUSE_KEPT_MS) break;
			this.#reusedMs.delete(oldest);
		}
	}

	async #createFolder(path: string): Promise<void> {
		if (existsSync(path)) return;
		if ((await mkdir(path, { recursive: true, mode: 0o700 })) !== undefined)
			await syncDirectory(this.#directory);
	}

	*#sealed(hash: string, parts: readonly Uint8Array[]): Generator<Uint8Array, void> {
		const nonce = randomBytes(NONCE_BYTES);
		yield nonce;
		yield* sealInPieces(this.#key, nonce, parts, associatedData(hash), PIECE_BYTES);
	}

	get(hash: string): Promise<Uint8Array | undefined> {
		return this.#read(hash, KEPT);
	}

	async inspect(hash: string): Promise<"intact" | "absent" | "damaged"> {
		const found = await this.#decrypt(hash, NOTHING_KEPT);
		return typeof found === "string" ? found : "intact";
	}

	async #read<Target extends Plaintext>(
		hash: string,
		into: (sizeBytes: number) => Target,
	): Promise<Target | undefined> {
		const found = await this.#decrypt(hash, into);
		if (found === "absent") return undefined;
		if (found !== "damaged") return found;

		const path = this.#pathOf(hash);
		await rename(path, `${path}${DAMAGED}`);
		this.#onDamaged(hash);
		return undefined;
	}

	/** @param into allocates the target for the plaintext */
	async #decrypt<Target extends Plaintext>(
		hash: string,
		into: (sizeBytes: number) => Target,
	): Promise<Target | "absent" | "damaged"> {
		try {
			await using file = await openFile(this.#pathOf(hash), "r");
			return await this.#opened(hash, file, into);
		} catch (cause) {
			if (isAbsent(cause)) return "absent";
			// An unreadable sector also counts as damage. Other system errors do not.
			const isDamage =
				hasCode(cause, "crypto.not_authentic") || (cause as NodeJS.ErrnoException).code === "EIO";
			if (!isDamage) throw cause;
			return "damaged";
		}
	}

	async #opened<Target extends Plaintext>(
		hash: string,
		file: FileHandle,
		into: (sizeBytes: number) => Target,
	): Promise<Target> {
		const { size } = await file.stat();
		const plainBytes = Math.max(0, size - NONCE_BYTES - AEAD_TAG_BYTES);
		const plaintext = into(plainBytes);
		// If the file is too short for any blob, the missing bytes stay zero and fail like any other damage.
		const piece = new Uint8Array(NONCE_BYTES + Math.min(PIECE_BYTES, plainBytes) + AEAD_TAG_BYTES);
		let opening: Opening | undefined;
		let at = 0;
		try {
			do {
				const count = Math.min(PIECE_BYTES, plainBytes - at);
				const isLast = at + count === plainBytes;
				// The nonce comes with the first piece, the tag with the last.
				const from = opening === undefined ? 0 : NONCE_BYTES;
				const to = NONCE_BYTES + count;
				await readInto(file, piece.subarray(from, to + (isLast ? AEAD_TAG_BYTES : 0)), at + from);
				opening ??= new Opening(this.#key, piece.slice(0, NONCE_BYTES), associatedData(hash));
				const opened = opening.next(piece.subarray(NONCE_BYTES, to));
				plaintext.set(opened, at);
				if (count >= LARGE_BYTES) releaseMemory(opened);
				if (isLast) opening.finish(piece.subarray(to, to + AEAD_TAG_BYTES));
				at += count;
			} while (at < plainBytes);
		} catch (error) {
			plaintext.fill(0);
			throw error;
		}
		return plaintext;
	}

	async has(hash: string): Promise<boolean> {
		return statSync(this.#pathOf(hash), { throwIfNoEntry: false }) !== undefined;
	}

	async delete(hash: string): Promise<void> {
		const leaving = remove(this.#pathOf(hash));
		this.#leaving.set(hash, leaving);
		try {
			await leaving;
		} finally {
			if (this.#leaving.get(hash) === leaving) this.#leaving.delete(hash);
		}
	}

	async hold(holder: string, hashes: readonly string[]): Promise<void> {
		const before = this.#held.get(holder) ?? [];
		if (hashes.length > 0) this.#held.set(holder, hashes);
		else this.#held.delete(holder);
		for (const hash of before) if (!this.#isHeld(hash)) await this.delete(hash);
	}

	holds(): ReadonlyMap<string, readonly string[]> {
		return this.#held;
	}

	async sizes(): Promise<Map<string, number>> {
		const sizes = new Map<string, number>();
		for (const folder of (await readdir(this.#directory)).filter((name) => /^[0-9a-f]{2}$/.test(name))) {
			for (const hash of (await readdir(join(this.#directory, folder))).filter((name) => HASH.test(name))) {
				const found = statSync(this.#pathOf(hash), { throwIfNoEntry: false });
				if (found !== undefined) sizes.set(hash, found.size);
			}
		}
		return sizes;
	}

	async deleteUnlessReused(hash: string, sinceMs: number): Promise<boolean> {
		if ((this.#reusedMs.get(hash) ?? -Infinity) >= sinceMs) return false;
		await this.delete(hash);
		return true;
	}

	async sync(hashes: Iterable<string>): Promise<void> {
		for (const folder of new Set([...hashes].map((hash) => dirname(this.#pathOf(hash)))))
			await syncDirectory(folder);
	}

	#isHeld(hash: string): boolean {
		for (const hashes of this.#held.values()) if (hashes.includes(hash)) return true;
		return false;
	}

	/** The pattern also keeps a hash from a peer from naming a file outside the directory. */
	#pathOf(hash: string): string {
		if (!HASH.test(hash)) {
			throw new AlthingError("store.bad_hash", "A blob's hash has 64 lower-case hexadecimal digits.", {
				length: hash.length,
			});
		}
		return join(this.#directory, hash.slice(0, 2), hash);
	}
}

/**
 * Writes a new file, and resolves once it is durable. Only the sync waits for the disk. The other calls take less time
 * than handing them to a thread.
 * @param sealed the encrypted chunks, which are consumed. Leaving one model per round to the garbage
 *   collector would cause repeated full collections.
 */
async function writeShort(path: string, sealed: Iterable<Uint8Array>): Promise<void> {
	const descriptor = openSync(path, "wx", 0o600);
	try {
		const pieces = [...sealed];
		const bytes = Buffer.concat(pieces);
		writeFileSync(descriptor, bytes);
		if (bytes.length >= LARGE_BYTES) [bytes, ...pieces].forEach(releaseMemory);
		await syncDescriptor(descriptor);
	} finally {
		closeSync(descriptor);
	}
}

/** Like {@link writeShort}, with one chunk in memory at a time. */
async function writeLong(path: string, sealed: Iterable<Uint8Array>): Promise<void> {
	const file = await openFile(path, "wx", 0o600);
	try {
		let at = 0;
		for (const piece of sealed) {
			await writeFully(file, piece, at);
			at += piece.length;
			if (piece.length >= LARGE_BYTES) releaseMemory(piece);
		}
		await file.sync();
	} finally {
		await file.close();
	}
}

interface Plaintext {
	set(bytes: Uint8Array, at: number): void;
	fill(value: 0): unknown;
}

const KEPT = (sizeBytes: number) => new Uint8Array(sizeBytes);
/** Discards the plaintext, for integrity checks. */
const NOTHING_KEPT = (): Plaintext => ({ set: () => undefined, fill: () => undefined });

/** If the file is truncated, the rest of `target` stays zero. */
async function readInto(file: FileHandle, target: Uint8Array, position: number): Promise<void> {
	let filled = 0;
	while (filled < target.length) {
		const { bytesRead } = await file.read(target, filled, target.length - filled, position + filled);
		if (bytesRead === 0) break;
		filled += bytesRead;
	}
	target.fill(0, filled);
}

function associatedData(hash: string): Uint8Array {
	return new TextEncoder().encode(`althing/store/blob/v1|${hash}`);
}

function remove(path: string): Promise<void> {
	return unlink(path).catch(orIfAbsent(undefined));
}

/**
 * Stores this node's threshold key secrets so that old ones can be erased. The journal is append-only and the
 * database leaves old tables behind, so neither is suitable.
 *
 *     share-a, share-b     sequence 8 | nonce 12 | length 4 | ciphertext, tag 16 | zeros
 *
 * Writes alternate between the two files, and the new content is synced before the old file is zeroed. If a
 * crash leaves both, the next start keeps the newer one and zeroes the other. Copy-on-write file systems and
 * SSDs may retain overwritten data, which can be decrypted only with the node's store key.
 */
import { type FileHandle, open, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { open as openSealed, seal } from "../../crypto/primitives/aead.ts";
import { deriveKey } from "../../crypto/primitives/keyAgreement.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { orIfAbsent } from "../files.ts";
import { syncDirectory } from "../store/directorySync.ts";
import type { DiskSpace } from "../store/diskSpace.ts";
import { createFolder } from "../store/durableFiles.ts";

const NAMES = ["share-a", "share-b"] as const;
const SEQUENCE_BYTES = 8;
const NONCE_BYTES = 12;
const HEADER_BYTES = SEQUENCE_BYTES + NONCE_BYTES + 4;

type Name = (typeof NAMES)[number];

interface Found {
	readonly name: Name;
	readonly sequence: number;
	readonly content: Uint8Array;
}

export class ShareFile {
	readonly #directory: string;
	readonly #key: Uint8Array;
	readonly #space: DiskSpace | undefined;
	#current: { readonly name: Name; readonly sequence: number } | undefined;

	private constructor(directory: string, key: Uint8Array, space: DiskSpace | undefined) {
		this.#space = space;
		this.#directory = directory;
		this.#key = key;
	}

	/**
	 * Opens the share files, creating their directory if needed.
	 * @param storeKey the store's master key, from which the encryption key is derived
	 * @param space lets writes outlast a full disk
	 * @returns `content`, which is undefined if there is none, and `isDamaged` if the files cannot be read
	 */
	static async open(
		directory: string,
		storeKey: Uint8Array,
		space?: DiskSpace,
	): Promise<{ file: ShareFile; content: Uint8Array | undefined; isDamaged: boolean }> {
		await (space?.persist(() => createFolder(directory)) ?? createFolder(directory));
		const key = deriveKey(storeKey, new Uint8Array(0), "althing/key-shares/v1", 32);
		const file = new ShareFile(directory, key, space);
		const read = await Promise.all(NAMES.map((name) => file.#read(name)));
		const [newest, older] = read
			.filter((one) => typeof one === "object")
			.sort((a, b) => b.sequence - a.sequence);
		file.#current = newest;
		if (older !== undefined) {
			older.content.fill(0);
			await file.#overwrite(older.name, new Uint8Array(0));
		}
		return { file, content: newest?.content, isDamaged: newest === undefined && read.includes("damaged") };
	}

	/** Replaces the content. Resolves once the new content is synced and the old content is overwritten. */
	async write(content: Uint8Array): Promise<void> {
		const [old, name] = this.#current?.name === NAMES[0] ? NAMES : [NAMES[1], NAMES[0]];
		const sequence = (this.#current?.sequence ?? 0) + 1;
		await this.#overwrite(name, this.#sealed(sequence, content));
		this.#current = { name, sequence };
		await this.#overwrite(old, new Uint8Array(0));
	}

	/** Overwrites and deletes both files. */
	async erase(): Promise<void> {
		for (const name of NAMES) {
			await this.#overwrite(name, new Uint8Array(0));
			await rm(join(this.#directory, name), { force: true });
		}
		await syncDirectory(this.#directory);
		this.#current = undefined;
	}

	#sealed(sequence: number, content: Uint8Array): Uint8Array {
		const nonce = randomBytes(NONCE_BYTES);
		const sealed = seal(this.#key, nonce, content, boundTo(sequence));
		const whole = new Uint8Array(HEADER_BYTES + sealed.length);
		const view = new DataView(whole.buffer);
		view.setBigUint64(0, BigInt(sequence));
		whole.set(nonce, SEQUENCE_BYTES);
		view.setUint32(SEQUENCE_BYTES + NONCE_BYTES, sealed.length);
		whole.set(sealed, HEADER_BYTES);
		return whole;
	}

	async #read(name: Name): Promise<Found | "empty" | "damaged"> {
		const bytes = await readFile(join(this.#directory, name)).catch(orIfAbsent(undefined));
		if (bytes === undefined || bytes.every((byte) => byte === 0)) return "empty";
		try {
			const sequence = Number(bytes.readBigUInt64BE(0));
			const length = bytes.readUInt32BE(SEQUENCE_BYTES + NONCE_BYTES);
			const content = openSealed(
				this.#key,
				bytes.subarray(SEQUENCE_BYTES, SEQUENCE_BYTES + NONCE_BYTES),
				bytes.subarray(HEADER_BYTES, HEADER_BYTES + length),
				boundTo(sequence),
			);
			return { name, sequence, content };
		} catch {
			return "damaged";
		}
	}

	/** Writes from offset 0, and zeroes the rest of the previous content. */
	#overwrite(name: Name, bytes: Uint8Array): Promise<void> {
		const write = () => this.#overwriteOnce(name, bytes);
		return this.#space?.persist(write) ?? write();
	}

	async #overwriteOnce(name: Name, bytes: Uint8Array): Promise<void> {
		const path = join(this.#directory, name);
		let file: FileHandle;
		try {
			file = await open(path, "r+");
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
			if (bytes.length === 0) return;
			file = await open(path, "wx+", 0o600);
		}
		try {
			const { size } = await file.stat();
			const whole = new Uint8Array(Math.max(size, bytes.length));
			whole.set(bytes);
			await file.writeFile(whole);
			await file.sync();
		} finally {
			await file.close();
		}
		// Also for a file that exists, because an attempt that failed may have created it.
		if (bytes.length > 0) await syncDirectory(this.#directory);
	}
}

function boundTo(sequence: number): Uint8Array {
	return encodeCanonical(["althing/key-shares/v1", sequence]);
}

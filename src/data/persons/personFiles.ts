/**
 * Partitions rows into scratch files by person. Each file is encrypted with AES-256-GCM under a key that exists only
 * in memory, so the files that a crash leaves behind cannot be read.
 */
import { createCipheriv, createDecipheriv } from "node:crypto";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { SipHash } from "#crypto/primitives/sipHash.ts";
import { PERSON_WORDS } from "./personIds.ts";

const FILES = 64;
const MAX_BUFFER_BYTES = 2 ** 18;
const WORD_BYTES = Uint32Array.BYTES_PER_ELEMENT;
/** Each key encrypts one file. */
const NONCE = new Uint8Array(12);

export class PersonFiles {
	readonly #folder: string;
	readonly #entryWords: number;
	readonly #hash = new SipHash(randomBytes(16));
	readonly #files: readonly ScratchFile[];

	/**
	 * @param parent the directory in which a private one is created
	 * @param entryWords the length of a row's entry, which begins with the person's hash
	 * @param memoryBytes the limit for all write buffers together; each holds at least one entry
	 * @throws AlthingError `data.scratch_failed`, as do all methods
	 */
	constructor(parent: string, entryWords: number, memoryBytes: number) {
		try {
			this.#folder = mkdtempSync(join(parent, "althing-persons-"));
		} catch (error) {
			throw scratchFailed(parent, error);
		}
		this.#entryWords = entryWords;
		const bufferBytes = Math.min(MAX_BUFFER_BYTES, memoryBytes / FILES);
		const words = entryWords * Math.max(1, Math.floor(bufferBytes / WORD_BYTES / entryWords));
		this.#files = Array.from({ length: FILES }, (_, i) => new ScratchFile(join(this.#folder, `${i}`), words));
	}

	add(entries: Uint32Array): void {
		for (let at = 0; at < entries.length; at += this.#entryWords) {
			const file = this.#hash.uint48(entries.subarray(at, at + PERSON_WORDS)) % FILES;
			this.#files[file]!.add(entries.subarray(at, at + this.#entryWords));
		}
	}

	/** Ends writing, and returns the entries of each file. A file is authenticated when its last entry has been read. */
	finish(): AsyncIterable<Uint32Array>[] {
		return this.#files.map((file) => file.finish());
	}

	/** Synchronous, because the thread may exit right afterward. */
	remove(): void {
		rmSync(this.#folder, { recursive: true, force: true });
	}
}

class ScratchFile {
	readonly #path: string;
	readonly #key = randomBytes(32);
	readonly #cipher = createCipheriv("aes-256-gcm", this.#key, NONCE);
	#buffer: Uint32Array;
	#filled = 0;
	#writtenBytes = 0;

	constructor(path: string, bufferWords: number) {
		this.#path = path;
		this.#buffer = new Uint32Array(bufferWords);
	}

	add(entry: Uint32Array): void {
		if (this.#filled === this.#buffer.length) this.#flush();
		this.#buffer.set(entry, this.#filled);
		this.#filled += entry.length;
	}

	finish(): AsyncIterable<Uint32Array> {
		this.#flush();
		this.#cipher.final();
		const blockBytes = this.#buffer.byteLength;
		this.#buffer = new Uint32Array();
		return this.#read(blockBytes);
	}

	#flush(): void {
		const sealed = this.#cipher.update(this.#buffer.subarray(0, this.#filled));
		try {
			appendFileSync(this.#path, sealed, { mode: 0o600 });
		} catch (error) {
			throw scratchFailed(this.#path, error);
		}
		this.#writtenBytes += sealed.length;
		this.#filled = 0;
	}

	async *#read(blockBytes: number): AsyncIterable<Uint32Array> {
		const decipher = createDecipheriv("aes-256-gcm", this.#key, NONCE).setAuthTag(this.#cipher.getAuthTag());
		try {
			await using file = await open(this.#path);
			for (let at = 0; at < this.#writtenBytes; at += blockBytes) {
				const block = new Uint8Array(Math.min(blockBytes, this.#writtenBytes - at));
				await file.read(block, 0, block.length, at);
				block.set(decipher.update(block));
				yield new Uint32Array(block.buffer);
			}
			decipher.final();
			rmSync(this.#path);
		} catch (error) {
			throw scratchFailed(this.#path, error);
		}
	}
}

function scratchFailed(path: string, error: unknown): AlthingError {
	const { code = "the file was altered" } = error as NodeJS.ErrnoException;
	return new AlthingError(
		"data.scratch_failed",
		`Could not group the records by person in ${path} (${code}). Check that the disk has room for 8 bytes per cell.`,
		{ path },
	);
}

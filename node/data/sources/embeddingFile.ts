/**
 * The encrypted file with the embeddings of one column's distinct cells. Each embedding is sealed on its own, so a pass
 * reads only those that it samples. The sealed digests of the cells follow, in the same order.
 */
import { hash } from "node:crypto";
import { closeSync, openSync, readSync } from "node:fs";
import { type FileHandle, open as openFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as yieldTurn } from "node:timers/promises";
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import { AEAD_TAG_BYTES, open, seal } from "#crypto/primitives/aead.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { closing } from "#src/resources.ts";
import { defineDataFile } from "../../api/restoreRules.ts";
import { syncDirectory } from "../../store/directorySync.ts";
import { createFolder } from "../../store/durableFiles.ts";

const FOLDER = defineDataFile("embeddings", "keep");

export const storedEmbeddingsSchema = z.strictObject({
	/** The column's name in the schema. */
	column: z.string(),
	/** Relative to the node's folder of embeddings. */
	file: z.string(),
	/** 32 bytes, used for this file only. */
	key: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
	cells: z.int(),
});
export type StoredEmbeddings = z.infer<typeof storedEmbeddingsSchema>;

/** The most cells of a column, in all deliveries. Some passes round codes to float32, which holds no larger ones. */
export const MAX_CELLS = 2 ** 24 - 1;

const DIGEST_BYTES = 32;
const EMBEDDINGS_PER_TURN = 256;
const NO_DATA = new Uint8Array();

export function embeddingsFolderOf(dataDirectory: string): string {
	return join(dataDirectory, FOLDER);
}

function digestOf(cell: string): string {
	return hash("sha256", cell, "buffer").toString("latin1");
}

function nonceOf(place: number): Uint8Array {
	const nonce = Buffer.alloc(12);
	nonce.writeUInt32BE(place);
	return nonce;
}

/** Numbers a column's distinct cells in the order of their appearance. */
export class CellNumbers {
	readonly #numbers = new Map<string, number>();

	/** @param digests from {@link toBytes} */
	constructor(digests: Buffer = Buffer.alloc(0)) {
		for (let at = 0; at < digests.length; at += DIGEST_BYTES)
			this.#numbers.set(digests.toString("latin1", at, at + DIGEST_BYTES), at / DIGEST_BYTES);
	}

	get size(): number {
		return this.#numbers.size;
	}

	find(cell: string): number | undefined {
		return this.#numbers.get(digestOf(cell));
	}

	/** @param cell one that {@link find} does not know */
	add(cell: string): number {
		return this.#numbers.set(digestOf(cell), this.size).size - 1;
	}

	toBytes(): Buffer {
		return Buffer.from([...this.#numbers.keys()].join(""), "latin1");
	}
}

export class EmbeddingWriter {
	readonly #handle: FileHandle;
	readonly #file: string;
	readonly #key = randomBytes(32);
	#count = 0;

	private constructor(handle: FileHandle, file: string) {
		this.#handle = handle;
		this.#file = file;
	}

	/** Creates a file with a random name in the dataset's subfolder. */
	static async create(folder: string, dataset: string): Promise<EmbeddingWriter> {
		const file = join(dataset, toHex(randomBytes(16)));
		await createFolder(join(folder, dataset));
		const handle = await openFile(join(folder, file), "wx", 0o600);
		await syncDirectory(join(folder, dataset));
		return new EmbeddingWriter(handle, file);
	}

	append({ buffer, byteOffset, byteLength }: Float32Array): Promise<void> {
		return this.#append(new Uint8Array(buffer, byteOffset, byteLength));
	}

	/** Makes the file durable. @param cells those of the appended embeddings */
	async finish(column: string, cells: CellNumbers): Promise<StoredEmbeddings> {
		await this.#append(cells.toBytes());
		await this.#handle.sync();
		return { column, file: this.#file, key: this.#key, cells: cells.size };
	}

	close(): Promise<void> {
		return this.#handle.close();
	}

	#append(bytes: Uint8Array): Promise<void> {
		return this.#handle.appendFile(seal(this.#key, nonceOf(this.#count++), bytes, NO_DATA));
	}
}

/** It reads synchronously, because records are encoded one at a time within a reader's thread. */
export class EmbeddingReader {
	readonly cells: CellNumbers;
	readonly #descriptor: number;
	readonly #key: Uint8Array;
	readonly #embeddingBytes: number;

	/** @throws the file system's errors; AlthingError `crypto.not_authentic` */
	constructor(folder: string, { file, key, cells }: StoredEmbeddings, width: number) {
		this.#key = key;
		this.#embeddingBytes = width * Float32Array.BYTES_PER_ELEMENT;
		this.#descriptor = openSync(join(folder, file), "r");
		try {
			this.cells = new CellNumbers(Buffer.from(this.#read(cells, cells * DIGEST_BYTES)));
		} catch (error) {
			this.close();
			throw error;
		}
	}

	/** @throws as the constructor */
	embedding(cell: number): Float32Array {
		return new Float32Array(new Uint8Array(this.#read(cell, this.#embeddingBytes)).buffer);
	}

	close(): void {
		closeSync(this.#descriptor);
	}

	#read(place: number, plainBytes: number): Uint8Array {
		const sealed = new Uint8Array(plainBytes + AEAD_TAG_BYTES);
		readSync(this.#descriptor, sealed, { position: place * (this.#embeddingBytes + AEAD_TAG_BYTES) });
		return open(this.#key, nonceOf(place), sealed, NO_DATA);
	}
}

/** Whether a file exists and all of it authenticates. The width of its embeddings follows from its size. */
export async function hasIntactEmbeddings(folder: string, stored: StoredEmbeddings): Promise<boolean> {
	const { file, cells } = stored;
	try {
		const { size } = await stat(join(folder, file));
		const embeddingsBytes = size - cells * (DIGEST_BYTES + AEAD_TAG_BYTES) - AEAD_TAG_BYTES;
		const width = embeddingsBytes / Math.max(1, cells) / Float32Array.BYTES_PER_ELEMENT;
		if (!Number.isInteger(width) || width < 0) return false;

		await using reader = closing(new EmbeddingReader(folder, stored, width));
		for (let cell = 0; cell < cells; cell++) {
			reader.embedding(cell);
			if (cell % EMBEDDINGS_PER_TURN === 0) await yieldTurn();
		}
		return true;
	} catch (error) {
		if (hasCode(error, "crypto.not_authentic") || (error as NodeJS.ErrnoException).code === "ENOENT")
			return false;
		throw error;
	}
}

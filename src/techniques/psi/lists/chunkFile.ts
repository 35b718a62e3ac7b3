/**
 * Stores the chunks of a list on disk, in any order. Each chunk has a hash, so a chunk that a crash left
 * half-written is ignored.
 */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";

const LENGTH_BYTES = 4;
const HASH_BYTES = 16;
const HEADER_BYTES = LENGTH_BYTES + HASH_BYTES;

export class ChunkFile {
	readonly #file: FileHandle;
	readonly #chunkBytes: number;
	readonly #chunks = new Set<number>();

	private constructor(file: FileHandle, chunkBytes: number) {
		this.#file = file;
		this.#chunkBytes = chunkBytes;
	}

	/**
	 * Opens the file, or creates it with owner-only permissions.
	 * @param chunkBytes the size of the largest chunk
	 */
	static async open(path: string, chunkBytes: number): Promise<ChunkFile> {
		const file = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
		const chunks = new ChunkFile(file, chunkBytes);
		const { size } = await file.stat();
		for (let chunk = 0; chunk * (HEADER_BYTES + chunkBytes) < size; chunk++)
			if ((await readChunk(file, chunk, chunkBytes)) !== undefined) chunks.#chunks.add(chunk);
		return chunks;
	}

	/** The numbers of the stored chunks. */
	get chunks(): ReadonlySet<number> {
		return this.#chunks;
	}

	async write(chunk: number, content: Uint8Array): Promise<void> {
		await writeChunk(this.#file, chunk, content, this.#chunkBytes);
		this.#chunks.add(chunk);
	}

	/** Resolves when the chunks written so far would survive a power loss. */
	sync(): Promise<void> {
		return this.#file.datasync();
	}

	/** @returns undefined if the chunk is missing */
	async read(chunk: number): Promise<Uint8Array | undefined> {
		return this.#chunks.has(chunk) ? readChunk(this.#file, chunk, this.#chunkBytes) : undefined;
	}

	close(): Promise<void> {
		return this.#file.close();
	}
}

/** Reads the chunks of a file that is open elsewhere, up to the first missing one. */
export async function* chunksOf(path: string, chunkBytes: number): AsyncIterable<Uint8Array> {
	await using file = await open(path);
	for (let chunk = 0; ; chunk++) {
		const content = await readChunk(file, chunk, chunkBytes);
		if (content === undefined) return;
		yield content;
	}
}

/** Reads one chunk, or returns undefined if it is missing. */
export async function chunkOf(
	path: string,
	chunk: number,
	chunkBytes: number,
): Promise<Uint8Array | undefined> {
	await using file = await open(path);
	return await readChunk(file, chunk, chunkBytes);
}

/** Writes one chunk to an existing file. */
export async function putChunk(
	path: string,
	chunk: number,
	content: Uint8Array,
	chunkBytes: number,
): Promise<void> {
	await using file = await open(path, "r+");
	await writeChunk(file, chunk, content, chunkBytes);
}

async function writeChunk(
	file: FileHandle,
	chunk: number,
	content: Uint8Array,
	chunkBytes: number,
): Promise<void> {
	const slot = new Uint8Array(HEADER_BYTES + content.length);
	new DataView(slot.buffer).setUint32(0, content.length, true);
	slot.set(sha256(content).subarray(0, HASH_BYTES), LENGTH_BYTES);
	slot.set(content, HEADER_BYTES);
	await file.write(slot, 0, slot.length, chunk * (HEADER_BYTES + chunkBytes));
}

async function readChunk(
	file: FileHandle,
	chunk: number,
	chunkBytes: number,
): Promise<Uint8Array | undefined> {
	const slot = new Uint8Array(HEADER_BYTES + chunkBytes);
	const { bytesRead } = await file.read(slot, 0, slot.length, chunk * slot.length);
	if (bytesRead <= HEADER_BYTES) return undefined;
	const length = new DataView(slot.buffer).getUint32(0, true);
	const content = slot.subarray(HEADER_BYTES, HEADER_BYTES + length);
	const isWhole = equalBytes(
		sha256(content).subarray(0, HASH_BYTES),
		slot.subarray(LENGTH_BYTES, HEADER_BYTES),
	);
	return length > 0 && isWhole ? content : undefined;
}

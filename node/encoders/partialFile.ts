/** A file that is being downloaded. Its name holds a digest of its version, so a later run never extends another version. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { open, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { sha256Hex } from "./recipe.ts";

const digestOf = (text: string) => sha256Hex(Buffer.from(text)).slice(0, 24);

export class PartialFile {
	readonly #folder: string;
	readonly #prefix: string;
	#name: string | undefined;
	sizeBytes = 0;

	private constructor(folder: string, prefix: string) {
		this.#folder = folder;
		this.#prefix = prefix;
	}

	/** Finds what an earlier run has left of the file with this name. */
	static async open(folder: string, name: string): Promise<PartialFile> {
		const file = new PartialFile(folder, `${digestOf(name)}.`);
		file.#name = (await readdir(folder)).find((entry) => entry.startsWith(file.#prefix));
		if (file.#name !== undefined) file.sizeBytes = (await stat(file.path)).size;
		// Nothing could show that the server's file is still the same.
		if (file.#name === file.#prefix) await file.discard();
		return file;
	}

	get path(): string {
		return join(this.#folder, this.#name ?? this.#prefix);
	}

	/** Where a request can resume. A file of an unknown version starts again. */
	get resumesAt(): number {
		return this.#name === this.#prefix ? 0 : this.sizeBytes;
	}

	isOf(version: string | undefined): boolean {
		return version !== undefined && this.#name === this.#prefix + digestOf(version);
	}

	async restart(version: string | undefined): Promise<void> {
		await this.discard();
		this.#name = this.#prefix + (version === undefined ? "" : digestOf(version));
	}

	async discard(): Promise<void> {
		await rm(this.path, { force: true });
		this.#name = undefined;
		this.sizeBytes = 0;
	}

	/** Keeps what has arrived, also if the chunks end with an error. */
	async append(chunks: AsyncIterable<Buffer>): Promise<void> {
		await using file = await open(this.path, "a", 0o600);
		for await (const chunk of chunks) {
			await file.appendFile(chunk);
			this.sizeBytes += chunk.length;
		}
	}

	/** Returns the hex SHA-256 of the bytes on disk. */
	async sha256(): Promise<string> {
		const hash = createHash("sha256");
		await pipeline(createReadStream(this.path), hash);
		return hash.digest("hex");
	}
}

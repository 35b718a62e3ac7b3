/**
 * Takes the place of LevelDB in the store's index, whose native threads no simulated fault would reach. It keeps a map in
 * memory and a checksummed log of batches on the simulated disk. Like LevelDB, it drops a torn last batch and reports
 * other damage.
 */
import fs from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { currentProcess, type SimulatedProcess } from "../system/process.ts";

type Operation = { type: "put"; key: Uint8Array; value: Uint8Array } | { type: "del"; key: Uint8Array };

const HEADER_BYTES = 8;
const DELETED = 0xffffffff;
const OPERATION_MS = 0.05;

/** The folders that a running process has open. */
const locked = new Set<string>();

/** Latin-1 strings sort as their bytes do. */
function toKey(key: string | Uint8Array): string {
	return Buffer.from(key).toString("latin1");
}

function encodePair(first: number, second: number): Buffer {
	const bytes = Buffer.alloc(HEADER_BYTES);
	bytes.writeUInt32LE(first, 0);
	bytes.writeUInt32LE(second, 4);
	return bytes;
}

function encodeBatch(operations: readonly Operation[]): Buffer {
	const body = Buffer.concat(
		operations.flatMap((operation) =>
			operation.type === "put"
				? [encodePair(operation.key.length, operation.value.length), operation.key, operation.value]
				: [encodePair(operation.key.length, DELETED), operation.key],
		),
	);
	return Buffer.concat([encodePair(body.length, crc32(body)), body]);
}

export class Level {
	readonly #directory: string;
	readonly #path: string;
	readonly #process = currentProcess() as SimulatedProcess;
	readonly #values = new Map<string, Uint8Array>();
	#log: number | undefined;
	#unlock = () => {};
	/** After a failed write, the log may end in a partial batch, so writes fail until it is reopened. */
	#failure: Error | undefined;

	constructor(directory: string) {
		this.#directory = directory;
		this.#path = join(directory, "000001.log");
	}

	open(): Promise<void> {
		return this.#perform(() => {
			if (locked.has(this.#directory))
				throw Object.assign(new Error("IO error: lock already held"), { code: "LEVEL_LOCKED" });
			fs.mkdirSync(this.#directory, { recursive: true });
			this.#log = fs.openSync(this.#path, "a");
			locked.add(this.#directory);
			const forget = this.#process.onEnd(() => locked.delete(this.#directory));
			this.#unlock = () => {
				forget();
				locked.delete(this.#directory);
			};
			fs.ftruncateSync(this.#log, this.#replay(fs.readFileSync(this.#path)));
			fs.fsyncSync(this.#log);
			this.#failure = undefined;
		});
	}

	getSync(key: string): Uint8Array | undefined {
		if (this.#log === undefined) throw new Error("Database is not open");
		const value = this.#values.get(toKey(key));
		return value && new Uint8Array(value);
	}

	get(key: string): Promise<Uint8Array | undefined> {
		return this.#perform(() => this.getSync(key));
	}

	batch(operations: readonly Operation[], { sync = false }): Promise<void> {
		const encoded = encodeBatch(operations);
		return this.#perform(() => {
			if (this.#log === undefined) throw new Error("Database is not open");
			if (this.#failure !== undefined) throw this.#failure;
			try {
				fs.writeFileSync(this.#log, encoded, { flush: sync });
			} catch (error) {
				const isFull = (error as NodeJS.ErrnoException).code === "ENOSPC";
				const reason = isFull ? "No space left on device" : "Input/output error";
				this.#failure = Object.assign(new Error(`IO error: ${this.#path}: ${reason}`), {
					code: "LEVEL_IO_ERROR",
				});
				throw this.#failure;
			}
			this.#replay(encoded);
		});
	}

	/** Only syncs the log, so deleting values frees no space. */
	compactRange(): Promise<void> {
		return this.batch([], { sync: true });
	}

	iterator(range: ({ gte: Uint8Array } | { gt: Uint8Array }) & { lt?: Uint8Array }) {
		const from = "gt" in range ? `${toKey(range.gt)}\0` : toKey(range.gte);
		const to = range.lt && toKey(range.lt);
		const keys = [...this.#values.keys()]
			.filter((key) => key >= from && (to === undefined || key < to))
			.sort();
		const entries = keys.map((key) => [Buffer.from(key, "latin1"), new Uint8Array(this.#values.get(key)!)]);
		return { nextv: (count: number) => this.#perform(() => entries.splice(0, count)), close: async () => {} };
	}

	close(): Promise<void> {
		return this.#perform(() => {
			if (this.#log === undefined) return;
			fs.closeSync(this.#log);
			this.#log = undefined;
			this.#unlock();
		});
	}

	#perform<Result>(work: () => Result): Promise<Result> {
		return this.#process.later(OPERATION_MS, work);
	}

	/** Applies the whole batches, and returns their length. */
	#replay(log: Buffer): number {
		let at = 0;
		while (at + HEADER_BYTES <= log.length) {
			const end = at + HEADER_BYTES + log.readUInt32LE(at);
			if (end > log.length) break;
			const body = log.subarray(at + HEADER_BYTES, end);
			if (crc32(body) !== log.readUInt32LE(at + 4))
				throw Object.assign(new Error("Corruption: checksum mismatch"), { code: "LEVEL_CORRUPTION" });
			this.#apply(body);
			at = end;
		}
		return at;
	}

	#apply(body: Buffer): void {
		for (let at = 0; at < body.length;) {
			const keyEnd = at + HEADER_BYTES + body.readUInt32LE(at);
			const valueBytes = body.readUInt32LE(at + 4);
			const key = body.toString("latin1", at + HEADER_BYTES, keyEnd);
			at = valueBytes === DELETED ? keyEnd : keyEnd + valueBytes;
			if (valueBytes === DELETED) this.#values.delete(key);
			else this.#values.set(key, body.subarray(keyEnd, at));
		}
	}
}

/** An external sort of text lines by two integer keys. */
import {
	appendFileSync,
	closeSync,
	existsSync,
	fsyncSync,
	openSync,
	readFileSync,
	rmSync,
	writeSync,
} from "node:fs";

/** Lines are sorted in batches that span this many values of their first number. */
const NUMBERS_AT_ONCE = 2 ** 16;
const BUFFER_BYTES = 2 ** 16;
/** The size of a header: both numbers, and the line's length in bytes. */
const HEADER_BYTES = 12;

export class SortedLines {
	readonly #path: string;
	readonly #buffers: Buffer[];
	readonly #filled: number[];

	/**
	 * @param path the prefix of the file names
	 * @param numbers an exclusive upper bound on the lines' first numbers, which are evenly distributed
	 */
	constructor(path: string, numbers: number) {
		this.#path = path;
		const parts = Math.ceil(numbers / NUMBERS_AT_ONCE);
		this.#buffers = Array.from({ length: parts }, () => Buffer.alloc(BUFFER_BYTES));
		this.#filled = new Array(parts).fill(0);
		this.#remove();
	}

	add(first: number, second: number, line: string): void {
		const part = Math.floor(first / NUMBERS_AT_ONCE);
		const bytes = Buffer.byteLength(line);
		let buffer = this.#buffers[part] as Buffer;
		let at = this.#filled[part] as number;
		if (at + HEADER_BYTES + bytes > buffer.length) {
			appendFileSync(this.#pathOf(part), buffer.subarray(0, at), { mode: 0o600 });
			at = 0;
			if (HEADER_BYTES + bytes > buffer.length) buffer = Buffer.alloc(HEADER_BYTES + bytes);
			this.#buffers[part] = buffer;
		}
		buffer.writeUint32LE(first, at);
		buffer.writeUint32LE(second, at + 4);
		buffer.writeUint32LE(bytes, at + 8);
		buffer.write(line, at + HEADER_BYTES);
		this.#filled[part] = at + HEADER_BYTES + bytes;
	}

	/** Durably writes the sorted lines to a file that only its owner can read, and deletes all other copies. */
	write(path: string, header: string): void {
		const file = openSync(path, "w", 0o600);
		try {
			writeSync(file, header);
			for (const part of this.#buffers.keys()) writeSync(file, this.#sorted(part));
			fsyncSync(file);
		} finally {
			closeSync(file);
			this.#remove();
		}
	}

	#sorted(part: number): Buffer {
		const path = this.#pathOf(part);
		const written = existsSync(path) ? readFileSync(path) : Buffer.alloc(0);
		const whole = Buffer.concat([written, (this.#buffers[part] as Buffer).subarray(0, this.#filled[part])]);
		const lines: { readonly first: number; readonly second: number; readonly text: Buffer }[] = [];
		for (let at = 0; at < whole.length;) {
			const end = at + HEADER_BYTES + whole.readUint32LE(at + 8);
			const text = whole.subarray(at + HEADER_BYTES, end);
			lines.push({ first: whole.readUint32LE(at), second: whole.readUint32LE(at + 4), text });
			at = end;
		}
		lines.sort((a, b) => a.first - b.first || a.second - b.second);
		return Buffer.concat(lines.map(({ text }) => text));
	}

	#remove(): void {
		for (const [part, buffer] of this.#buffers.entries()) {
			rmSync(this.#pathOf(part), { force: true });
			buffer.fill(0);
		}
	}

	#pathOf(part: number): string {
		return `${this.#path}.${part}`;
	}
}

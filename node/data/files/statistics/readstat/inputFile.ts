/** Reads a file synchronously, for a parser that asks for a few bytes at a time. */
import { fstatSync, readSync } from "node:fs";

const BLOCK_BYTES = 2 ** 16;

export class InputFile {
	readonly sizeBytes: number;
	readonly #descriptor: number;
	readonly #buffer = Buffer.alloc(BLOCK_BYTES);
	#block = this.#buffer.subarray(0, 0);
	#blockStart = 0;

	constructor(descriptor: number) {
		this.#descriptor = descriptor;
		this.sizeBytes = fstatSync(descriptor).size;
	}

	/** Fills `target`, unless the file ends first. Returns the number of bytes. */
	read(target: Uint8Array, position: number): number {
		let filled = 0;
		while (filled < target.length) {
			const next = position + filled;
			if (next < this.#blockStart || next >= this.#blockStart + this.#block.length) {
				this.#block = this.#buffer.subarray(
					0,
					readSync(this.#descriptor, this.#buffer, 0, BLOCK_BYTES, next),
				);
				this.#blockStart = next;
				if (this.#block.length === 0) break;
			}
			filled += this.#block.copy(target, filled, next - this.#blockStart);
		}
		return filled;
	}

	/** Returns the position of the first occurrence of an ASCII text at or after `from`. */
	find(text: string, from = 0): number | undefined {
		const window = Buffer.alloc(BLOCK_BYTES + text.length - 1);
		for (let start = from; start < this.sizeBytes; start += BLOCK_BYTES) {
			const index = window
				.subarray(0, readSync(this.#descriptor, window, 0, window.length, start))
				.indexOf(text);
			if (index >= 0) return start + index;
		}
		return undefined;
	}
}

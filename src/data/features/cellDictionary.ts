/** Numbers the distinct cells of a column by their bytes, so that a repeated cell is parsed once and needs no string. */

const FIRST_CAPACITY = 256;
/** Enough for a century of dates. */
const MAX_CAPACITY = 2 ** 16;
/** The columns of a pass share this many entries, of about 80 bytes each. */
const SHARED_CAPACITY = 2 ** 19;
/** The room for cells, on average. */
const ENTRY_WORDS = 8;
const MAX_CELL_BYTES = 4096;
/** Every cell takes at least this many words after its length, so that all short cells take the same branches. */
const MIN_WORDS = 3;

/** The cell that is looked up: its length, and words that together cover its bytes. */
const key = new Int32Array(1 + MAX_CELL_BYTES / 4);

/** When it is full, it forgets all cells and numbers them anew. Its memory is therefore bounded. */
export class CellDictionary {
	/** Whether the last cell was unknown, so that whatever its number stood for must be replaced. */
	isNew = false;
	/** All numbers are below this. It changes only when all cells are forgotten. */
	capacity = 0;
	readonly #maxCapacity: number;
	/** Open addressing: a cell's number plus one, or 0. */
	#slots = new Int32Array(0);
	/** The keys one after the other, and the offset at which each begins. */
	#keys = new Int32Array(0);
	#starts = new Int32Array(0);
	#size = 0;

	/** @param columns the number of columns that are read at once */
	constructor(columns: number) {
		const share = 2 ** Math.floor(Math.log2(SHARED_CAPACITY / columns));
		this.#maxCapacity = Math.max(FIRST_CAPACITY, Math.min(MAX_CAPACITY, share));
		this.#clear();
	}

	/** Returns the number of the cell in [start, end). */
	numberOf(bytes: Uint8Array, start: number, end: number): number {
		this.isNew = true;
		// The last number is for cells that are too long to keep.
		if (end - start > MAX_CELL_BYTES) return this.capacity - 1;

		const words = loadKey(bytes, start, end);
		let hash = 0;
		for (let i = 0; i < words; i++) hash = Math.imul(hash ^ (hash >>> 15) ^ key[i]!, 0x9e3779b1);
		return this.#numberOfKey(words, hash);
	}

	/**
	 * Returns the number of a cell of up to 12 bytes without looking at each. All such cells must be passed in one way.
	 * @param words from index `at` on, the cell's length and three words with its bytes, padded with zeros
	 */
	numberOfShort(words: Int32Array, at: number): number {
		for (let i = 0; i <= MIN_WORDS; i++) key[i] = words[at + i]!;
		return this.#numberOfKey(1 + MIN_WORDS, hashOfShort(key[1]!, key[2]!, key[3]!));
	}

	/**
	 * Writes {@link numberOfShort} for consecutive cells of four words, as long as they are short and known.
	 * @returns the first other row, or `to`
	 */
	numberKnown(words: Int32Array, from: number, to: number, into: Int32Array): number {
		const slots = this.#slots;
		const starts = this.#starts;
		const keys = this.#keys;
		const shift = Math.clz32(slots.length) + 1;
		const mask = (slots.length - 1) | 0;
		for (let row = from; row < to; row++) {
			const length = words[row << 2]!;
			if (length > 4 * MIN_WORDS) return row;
			const a = words[(row << 2) | 1]!;
			const b = words[(row << 2) | 2]!;
			const c = words[(row << 2) | 3]!;
			for (let slot = (hashOfShort(a, b, c) >>> shift) | 0; ; slot = (slot + 1) & mask) {
				const number = slots[slot]! - 1;
				if (number < 0) return row;
				into[row] = number;
				const at = starts[number]!;
				if (((keys[at]! ^ length) | (keys[at + 1]! ^ a) | (keys[at + 2]! ^ b) | (keys[at + 3]! ^ c)) === 0)
					break;
			}
		}
		return to;
	}

	#numberOfKey(words: number, hash: number): number {
		this.isNew = true;
		const slots = this.#slots;
		const keys = this.#keys;
		let slot = hash >>> (Math.clz32(slots.length) + 1);
		for (; slots[slot] !== 0; slot = (slot + 1) & (slots.length - 1)) {
			const from = this.#starts[slots[slot]! - 1]!;
			let same = 0;
			while (same < words && keys[from + same] === key[same]) same++;
			if (same < words) continue;
			this.isNew = false;
			return slots[slot]! - 1;
		}

		const from = this.#starts[this.#size]!;
		if (this.#size === this.capacity - 1 || from + words > keys.length) {
			this.#clear();
			return this.#numberOfKey(words, hash);
		}
		for (let i = 0; i < words; i++) keys[from + i] = key[i]!;
		slots[slot] = ++this.#size;
		this.#starts[this.#size] = from + words;
		return this.#size - 1;
	}

	#clear(): void {
		this.#size = 0;
		if (this.capacity === this.#maxCapacity) {
			this.#slots.fill(0);
			return;
		}
		this.capacity = Math.min(this.#maxCapacity, 4 * this.capacity || FIRST_CAPACITY);
		this.#slots = new Int32Array(4 * this.capacity);
		this.#starts = new Int32Array(this.capacity);
		this.#keys = new Int32Array(this.capacity * ENTRY_WORDS);
	}
}

function hashOfShort(a: number, b: number, c: number): number {
	const sum =
		(Math.imul(a, 0x85ebca6b) + Math.imul(b ^ (b >>> 16), 0xc2b2ae35) + Math.imul(c, 0x27d4eb2f)) | 0;
	return Math.imul(sum ^ (sum >>> 15), 0x9e3779b1);
}

/** @returns the number of words in {@link key} */
function loadKey(bytes: Uint8Array, start: number, end: number): number {
	const length = end - start;
	key[0] = length;
	if (length < 4) {
		key[1] =
			length === 0 ? 0 : bytes[start]! | (bytes[start + (length >> 1)]! << 8) | (bytes[end - 1]! << 16);
		return 2;
	}
	const words = Math.max(MIN_WORDS, (length + 3) >> 2);
	for (let i = 0; i < words; i++) {
		const at = Math.min(start + 4 * i, end - 4);
		key[1 + i] = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
	}
	return 1 + words;
}

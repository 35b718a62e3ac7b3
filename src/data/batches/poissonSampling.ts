/**
 * Poisson sampling for DP-SGD: each record joins the batch independently with probability q.
 * The accountant's poissonSampled event describes exactly this sampler. Shuffled or fixed-size batches do not
 * get the same amplification (Chua et al. 2024). Neither the members nor the size of a batch may leave the
 * node without noise, and an empty batch still releases noise.
 */
import { randomFillSync } from "node:crypto";
import { AlthingError } from "#crypto/error.ts";

const BLOCK_RECORDS = 16_384;
/** A coin is a uniform 53-bit integer. Its first byte decides unless it equals the threshold's, once in 256 coins. */
const REST_RANGE = 2 ** 45;
/** Below this first byte of the threshold, most groups of four coins choose nothing, and are passed over at once. */
const MAX_RARE_BYTE = 16;

/**
 * Indices in [0, rows), ascending, each present independently with probability
 * floor(q 2^53) / 2^53: exact to 2^-53 and never above q.
 * @param samplingProbability q in (0, 1]
 * @param fillWords uniform words; the system CSPRNG unless a test passes a named seeded source
 * @throws AlthingError `data.bad_sampling`
 */
export function poissonSample(
	rows: number,
	samplingProbability: number,
	fillWords: (target: Uint32Array) => void = randomFillSync,
): Int32Array {
	if (!Number.isSafeInteger(rows) || rows < 0 || !(samplingProbability > 0 && samplingProbability <= 1)) {
		throw new AlthingError(
			"data.bad_sampling",
			`Poisson sampling needs a whole number of records and a probability in (0, 1], not ${rows} and ${samplingProbability}.`,
		);
	}
	const threshold = Math.floor(samplingProbability * 2 ** 53);
	const words = new Uint32Array(Math.ceil(Math.min(rows, BLOCK_RECORDS) / 4));
	const drawRest = createRestDrawer(fillWords, Math.ceil(words.length / 32));
	const coins = {
		words: new Int32Array(words.buffer),
		bytes: new Uint8Array(words.buffer),
		leading: Math.floor(threshold / REST_RANGE),
		winsTie: () => drawRest() < threshold % REST_RANGE,
	};
	let chosen = new Int32Array(Math.min(rows, Math.ceil(rows * samplingProbability) + 2 * BLOCK_RECORDS));
	let size = 0;
	for (let start = 0; start < rows; start += BLOCK_RECORDS) {
		const count = Math.min(BLOCK_RECORDS, rows - start);
		if (size + count > chosen.length) chosen = enlarge(chosen, Math.min(rows, 2 * chosen.length));
		fillWords(words);
		size += chooseInBlock(coins, start, count, chosen.subarray(size));
	}
	words.fill(0);
	return chosen.slice(0, size);
}

/** The first bytes of a block's coins, singly and in fours, and how they compare with the threshold. */
interface Coins {
	readonly words: Int32Array;
	readonly bytes: Uint8Array;
	readonly leading: number;
	winsTie(): boolean;
}

/** Writes the chosen ones of `count` records from `start` on, and returns their number. */
function chooseInBlock(
	{ words, bytes, leading, winsTie }: Coins,
	start: number,
	count: number,
	into: Int32Array,
): number {
	const isRare = leading < MAX_RARE_BYTE;
	const limits = Math.imul(leading + 1, 0x01010101);
	let size = 0;
	for (let first = 0; first < count; first += 4) {
		const word = words[first >> 2]!;
		// A byte borrows in the subtraction, without having had its top bit, only if some byte is below the limit.
		if (isRare && ((word - limits) & ~word & 0x80808080) === 0) continue;

		const end = Math.min(first + 4, count);
		for (let i = first; i < end; i++) {
			// The next record overwrites this one unless the size grows. The processor could not predict a branch.
			into[size] = start + i;
			size += (bytes[i]! - leading) >>> 31;
			if (bytes[i] === leading && winsTie()) size++;
		}
	}
	return size;
}

/** Returns the function that draws a uniform integer below {@link REST_RANGE}. It fetches words for `batch` draws at once. */
function createRestDrawer(fillWords: (target: Uint32Array) => void, batch: number): () => number {
	const words = new Uint32Array(2 * batch);
	let at = words.length;
	return () => {
		if (at === words.length) {
			fillWords(words);
			at = 0;
		}
		const rest = (words[at]! >>> 19) * 2 ** 32 + words[at + 1]!;
		words[at++] = 0;
		words[at++] = 0;
		return rest;
	};
}

function enlarge(indices: Int32Array, length: number): Int32Array<ArrayBuffer> {
	const larger = new Int32Array(length);
	larger.set(indices);
	return larger;
}

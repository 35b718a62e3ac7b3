/**
 * Poisson sampling for DP-SGD: each record joins the batch independently with probability q.
 * The accountant's poissonSampled event describes exactly this sampler. Shuffled or fixed-size batches do not
 * get the same amplification (Chua et al. 2024). Neither the members nor the size of a batch may leave the
 * node without noise, and an empty batch still releases noise.
 */
import { randomFillSync } from "node:crypto";
import { AlthingError } from "../../../crypto/error.ts";

const BLOCK_RECORDS = 16_384;
/** A coin is a uniform 53-bit integer. Its first byte decides unless it equals the threshold's, once in 256 coins. */
const REST_RANGE = 2 ** 45;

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
	const [leading, rest] = [Math.floor(threshold / REST_RANGE), threshold % REST_RANGE];
	const words = new Uint32Array(Math.ceil(Math.min(rows, BLOCK_RECORDS) / 4));
	const bytes = new Uint8Array(words.buffer);
	const drawRest = createRestDrawer(fillWords, Math.ceil(bytes.length / 128));
	let chosen = new Int32Array(Math.min(rows, Math.ceil(rows * samplingProbability) + 2 * BLOCK_RECORDS));
	let size = 0;
	for (let start = 0; start < rows; start += BLOCK_RECORDS) {
		const count = Math.min(BLOCK_RECORDS, rows - start);
		if (size + count > chosen.length) chosen = enlarge(chosen, Math.min(rows, 2 * chosen.length));
		fillWords(words);
		for (let i = 0; i < count; i++) {
			// The next record overwrites this one unless the size grows. The processor could not predict a branch.
			chosen[size] = start + i;
			size += (bytes[i]! - leading) >>> 31;
			if (bytes[i] === leading && drawRest() < rest) size++;
		}
	}
	words.fill(0);
	return chosen.slice(0, size);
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

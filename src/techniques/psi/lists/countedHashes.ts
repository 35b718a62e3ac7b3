/** The keys that represent a record in a count or a sum. */
import { hashFields } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { hashKey } from "#crypto/psi/keyHash.ts";

/** The number of keys that a count or sum remembers in order to list a repeated key only once. */
const REMEMBERED_KEYS = 65_536;

/**
 * Encodes a sum as a count. Each key is expanded to one key per step. The column's owner lists only as many
 * of them as the value has steps, so the size of the intersection is the sum.
 */
export interface SteppedKeys {
	readonly steps: number;
	/** Present only at the organization whose column is summed. */
	readonly value?: { readonly column: string; readonly largest: number } | undefined;
}

/**
 * The hashes that a record adds to a count or sum: one for each step of its value. Records of one key share their
 * hashes, so the largest value counts. Hashes that were listed recently are left out, which keeps a very frequent key
 * from ending the job with `psi.same_keys`, an error that noise would not cover.
 */
export function countedHashes(
	context: Uint8Array,
	sum: SteppedKeys | undefined,
	numberOf: (record: number) => number = () => 0,
): (key: string, record: number) => Uint8Array[] {
	const { steps = 1, value } = sum ?? {};
	const contexts = Array.from({ length: steps }, (_, step) =>
		sum === undefined ? context : hashFields("althing/psi-step/1", context, step),
	);
	const roundingKey = randomBytes(32);
	const listedSteps = new Map<string, number>();
	return (key, record) => {
		const exact = value === undefined ? steps : (numberOf(record) / value.largest) * steps;
		const reached = exact >= steps ? steps : rounded(exact, hashKey(roundingKey, key));
		const listed = listedSteps.get(key) ?? 0;
		if (listedSteps.size === REMEMBERED_KEYS) listedSteps.clear();
		listedSteps.set(key, Math.max(listed, reached));
		return contexts.slice(listed, reached).map((step) => hashKey(step, key));
	};
}

/**
 * Stochastic rounding; 0 for a negative or missing number.
 * @param coin random bytes, the same for all records of a key: the maximum of independent roundings would be biased
 */
function rounded(number: number, coin: Uint8Array): number {
	const chance = new DataView(coin.buffer, coin.byteOffset).getUint32(0) / 2 ** 32;
	return number > 0 ? Math.floor(number + chance) : 0;
}

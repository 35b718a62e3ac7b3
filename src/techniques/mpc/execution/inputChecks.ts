/** The batched check that every party's input bits are 0 or 1. It runs before any input is used. */
import type { Field } from "#crypto/mpc/fields/field.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { joined } from "./elements.ts";
import { BITS_PER_CHECK } from "./inputs.ts";
import { cheating, type Exchange, type Openings, type Sharing } from "./openings.ts";
import { checkProducts } from "./productCheck.ts";

/** Shares of some of one owner's bits. */
interface OwnedBits {
	readonly owner: number;
	readonly shares: BigUint64Array;
}

/**
 * Opens, for each owner, the sum of r x (x - 1) over its bits x, with public random factors r. The sum is 0
 * for an honest owner whatever the others shared, and for any other owner with probability 1 / p. The
 * products are checked before the sums are opened, so a wrong answer cannot make an honest owner look guilty.
 *
 * Each batch of {@link BITS_PER_CHECK} bits takes 6 to 14 rounds, with a few hundred elements in each
 * message.
 * @param bits this party's shares, by the index of their owner
 * @param coins 32 bytes that no party knew before all inputs were fixed
 * @throws AlthingError `mpc.bad_input` with the owners' indices; `mpc.wrong_product`
 */
export function* requireBits(
	bits: readonly BigUint64Array[],
	coins: Uint8Array,
	field: Field,
	openings: Openings,
	sharing: Sharing,
): Exchange<void> {
	for (const [index, batch] of batchesOf(bits, field).entries())
		yield* checkBatch(batch, hashFields("althing/mpc-bit-check/1", coins, index), field, openings, sharing);
}

/** Splits all owners' bits into consecutive batches. Only the last may be partial. */
function batchesOf(bits: readonly BigUint64Array[], { words }: Field): OwnedBits[][] {
	const batches: OwnedBits[][] = [];
	let room = 0;
	for (const [owner, all] of bits.entries())
		for (let at = 0; at < all.length;) {
			if (room === 0) {
				batches.push([]);
				room = BITS_PER_CHECK * words;
			}
			const shares = all.subarray(at, at + room);
			batches.at(-1)?.push({ owner, shares });
			at += shares.length;
			room -= shares.length;
		}
	return batches;
}

function* checkBatch(
	batch: readonly OwnedBits[],
	seed: Uint8Array,
	field: Field,
	openings: Openings,
	sharing: Sharing,
): Exchange<void> {
	const claims = batch.map(({ owner, shares }) => {
		const inner = field.lengthOf(shares);
		const left = field.multiply(shares, field.expand(seed, owner, inner));
		return { owner, left, right: field.addConstant(shares, -1n), shape: { rows: 1, inner, columns: 1 } };
	});
	const products = claims.map(({ left, right, shape }) => field.matmul(left, right, 1, shape.inner, 1));
	const masks = sharing.random(claims.length);
	const sums = field.subtract(yield* openings.openProducts(field.add(joined(products), masks)), masks);
	yield* checkProducts(
		claims.map((claim, i) => ({ ...claim, product: sums.subarray(i * field.words, (i + 1) * field.words) })),
		field,
		openings,
		sharing,
	);
	const verdicts = field.toIntegers(yield* openings.open(sums));
	const guilty = claims.filter((_, i) => verdicts[i] !== 0n).map(({ owner }) => owner);
	if (guilty.length > 0) throw cheating("bad_input", "shared numbers that are out of bounds", guilty);
}

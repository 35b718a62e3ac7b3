/**
 * Verifies all preprocessed products of a stage in one batch, before they are used.
 *
 * Fresh public coins compress the products into one inner product claim, which is then folded (Boneh, Boyle,
 * Corrigan-Gibbs, Gilboa, Ishai 2019; Goyal and Song 2020). Its vectors are cut into blocks, read as the
 * values of polynomials f and g at 1, 2, .... The value of f g at a random point is a new claim of one
 * block's length. A false claim survives a fold as a true one with probability at most (2 blocks) / p. In the
 * last fold, a random block masks the opened values. Messages have a few hundred elements, regardless of the
 * number of products.
 */
import type { Field } from "#crypto/mpc/fields/field.ts";
import { joined } from "./elements.ts";
import { cheating, type Exchange, type Openings, type Sharing } from "./openings.ts";

/** The block counts of the first and last folds. Each block costs two products per remaining element. */
const FEWEST_BLOCKS = 8;
const MAX_BLOCKS = 64;

export interface MatrixShape {
	readonly rows: number;
	readonly inner: number;
	readonly columns: number;
}

/** Shares of degree `threshold` of two factors and their claimed element-wise or matrix product. */
export interface Product {
	readonly left: BigUint64Array;
	readonly right: BigUint64Array;
	readonly product: BigUint64Array;
	readonly shape?: MatrixShape | undefined;
}

/** Shares of left and right, and of their inner product. */
interface InnerProduct {
	readonly left: BigUint64Array;
	readonly right: BigUint64Array;
	readonly sum: BigUint64Array;
}

/** @throws AlthingError `mpc.wrong_product`, and as {@link Openings.agree} does */
export function* checkProducts(
	products: readonly Product[],
	field: Field,
	openings: Openings,
	sharing: Sharing,
): Exchange<void> {
	if (products.length === 0) return;
	let claim = asOne(products, field, yield* openings.agree());
	let length = field.lengthOf(claim.left);
	for (let blocks = FEWEST_BLOCKS; length > MAX_BLOCKS; blocks = Math.min(2 * blocks, MAX_BLOCKS)) {
		claim = yield* folded(claim, blocks, false);
		length = field.lengthOf(claim.left);
	}
	const { left, right, sum } = yield* folded(claim, length, true);
	const opened = yield* openings.open(joined([left, right, sum]));
	const [a, b, c] = field.toIntegers(opened) as [bigint, bigint, bigint];
	if ((a * b - c) % field.modulus !== 0n) throw cheating("wrong_product", "sent a wrong product", []);

	function* folded(of: InnerProduct, blocks: number, isLast: boolean): Exchange<InnerProduct> {
		const width = Math.ceil(field.lengthOf(of.left) / blocks);
		const cut = (vector: BigUint64Array) => {
			const padded = new BigUint64Array(blocks * width * field.words);
			padded.set(vector);
			const parts = Array.from({ length: blocks }, (_, i) =>
				padded.subarray(i * width * field.words, (i + 1) * width * field.words),
			);
			return isLast ? [...parts, sharing.random(width)] : parts;
		};
		const [f, g] = [cut(of.left), cut(of.right)];
		const points = Array.from({ length: f.length }, (_, i) => i + 1);
		const beyond = points.slice(1).map((point) => point + f.length - 1);
		const weights = field.fromIntegers(beyond.flatMap((x) => field.weightsAt(x, points)));
		const valuesOf = (parts: BigUint64Array[]) =>
			joined(beyond.length === 0 ? parts : [...parts, ...field.combinations(parts, weights)]);
		// Evaluate at 1, 2, ... and omit the first value, which follows from the claimed sum.
		const values = field.sums(field.multiply(valuesOf(f), valuesOf(g)), width).subarray(field.words);
		const masks = sharing.random(field.lengthOf(values));
		const opened = yield* openings.openProducts(field.add(values, masks));
		const others = field.subtract(opened, masks);
		const claimed = others.subarray(0, (blocks - 1) * field.words);
		const first = blocks === 1 ? of.sum : field.subtract(of.sum, field.sums(claimed, blocks - 1));
		const coins = yield* openings.agree();
		const [x] = field.toIntegers(field.expand(coins, 0, 1)) as [bigint];
		const all = [...points, ...beyond];
		const atPoints = field.fromIntegers(field.weightsAt(x, points));
		return {
			left: field.combinations(f, atPoints)[0] as BigUint64Array,
			right: field.combinations(g, atPoints)[0] as BigUint64Array,
			sum: field.matmul(
				joined([first, others]),
				field.fromIntegers(field.weightsAt(x, all)),
				1,
				all.length,
				1,
			),
		};
	}
}

/** Compresses all products into one inner product, with random weights derived from the coins. */
function asOne(products: readonly Product[], field: Field, coins: Uint8Array): InnerProduct {
	const parts = products.map(({ left, right, product, shape }, i): InnerProduct => {
		if (shape === undefined) {
			const length = field.lengthOf(left);
			const factors = field.expand(coins, 2 * i, length);
			return {
				left: field.multiply(left, factors),
				right,
				sum: field.matmul(product, factors, 1, length, 1),
			};
		}
		// Check a matrix product as in Freivalds 1977, with one random combination of its rows and one of its
		// columns.
		const { rows, inner, columns } = shape;
		const [ofRows, ofColumns] = [field.expand(coins, 2 * i, rows), field.expand(coins, 2 * i + 1, columns)];
		return {
			left: field.matmul(ofRows, left, 1, rows, inner),
			right: field.matmul(right, ofColumns, inner, columns, 1),
			sum: field.matmul(field.matmul(ofRows, product, 1, rows, columns), ofColumns, 1, columns, 1),
		};
	});
	return {
		left: joined(parts.map(({ left }) => left)),
		right: joined(parts.map(({ right }) => right)),
		sum: parts.map(({ sum }) => sum).reduce((total, sum) => field.add(total, sum)),
	};
}

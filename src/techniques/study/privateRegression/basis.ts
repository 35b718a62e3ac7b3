/**
 * The coordinates in which a fit starts. Noisy information matrices undo only moderate correlations, so those that follow
 * from the formula are removed first: between the levels of a factor, and between a product and its parts. Any invertible
 * basis gives the same model, so a term whose name is misread only costs precision.
 */
import type { DesignTerm } from "../formula/types.ts";
import type { Location } from "./locate.ts";
import { clamp } from "./meter.ts";

/** Bounds the share of a level among the levels that follow it, which is a ratio of noisy shares. */
const MIN_SHARE = 0.03;

/** A linear combination of terms. A key lists the sorted parts of a term, and is `[]` for the constant. */
type Form = ReadonlyMap<string, number>;

const keyOf = (parts: readonly string[]) => JSON.stringify(parts.toSorted());

function partsOf({ name }: DesignTerm): string[] {
	if (/^poly\([^:]+\)2$/.test(name)) return Array(2).fill(`${name.slice(0, -1)}1`);
	const squared = /^I\(([^:]+)\^2\)$/.exec(name)?.[1];
	return squared === undefined ? name.split(":") : [squared, squared];
}

/** Returns the indices of the indicators of the factor whose main effect a term belongs to. */
export function siblingsOf(terms: readonly DesignTerm[], term: DesignTerm): number[] {
	const factorOf = ({ isIndicator, levels, columns }: DesignTerm) =>
		isIndicator && levels.length === 1 && columns.length === 1 ? levels[0]!.factor : undefined;
	const factor = factorOf(term);
	return [...terms.keys()].filter((index) => factor !== undefined && factorOf(terms[index]!) === factor);
}

/**
 * Returns a lower triangular matrix that maps a row (levels, terms) to coordinates of about unit
 * length, if the columns are independent.
 * @param terms without the intercept
 * @param levels the number of leading indicators, of which each row has one: 1 for an intercept
 */
export function startingBasis(
	terms: readonly DesignTerm[],
	locations: readonly Location[],
	levels: number,
): Float64Array {
	const keys = terms.map((term) => keyOf(partsOf(term)));
	const size = levels + terms.length;
	const basis = new Float64Array(size * size);
	for (let level = 0; level < levels; level++) basis[level * size + level] = Math.sqrt(levels / size);
	const own = terms.map((_, index) => standardized(terms, keys, locations, index));
	const isUnique = new Set(keys).size === keys.length;
	for (const [index, term] of terms.entries()) {
		const row = basis.subarray((levels + index) * size, (levels + index + 1) * size);
		const form = (isUnique && productForm(partsOf(term), keys, own, index)) || own[index]!;
		for (const [key, factor] of form) {
			if (key === keyOf([])) row.fill(factor / Math.sqrt(size), 0, levels);
			else row[levels + (key === keys[index] ? index : keys.indexOf(key))] = factor / Math.sqrt(size);
		}
	}
	return basis;
}

/** Centers and scales a term. A factor's level is centered among the rows that have none of the earlier levels. */
function standardized(
	terms: readonly DesignTerm[],
	keys: readonly string[],
	locations: readonly Location[],
	index: number,
): Form {
	const { center, spread } = locations[index]!;
	const earlier = siblingsOf(terms, terms[index]!).filter((sibling) => sibling < index);
	const left = Math.max(
		earlier.reduce((rest, sibling) => rest - locations[sibling]!.center, 1),
		MIN_SHARE,
	);
	const mean = earlier.length === 0 ? center : clamp(center / left, MIN_SHARE, 1 - MIN_SHARE);
	const scale = earlier.length === 0 ? spread : spread * Math.sqrt(Math.min(1, (1 - mean) / (1 - center)));
	return new Map([
		[keyOf([]), -mean / scale],
		...earlier.map((sibling) => [keys[sibling]!, mean / scale] as const),
		[keys[index]!, 1 / scale],
	]);
}

/** Returns the product of a term's standardized parts, if it is a combination of this term and earlier ones. */
function productForm(
	parts: readonly string[],
	keys: readonly string[],
	forms: readonly Form[],
	index: number,
): Form | undefined {
	const factors = parts.map((part) => forms[keys.indexOf(keyOf([part]))]);
	if (parts.length < 2 || !factors.every((form) => form !== undefined)) return undefined;
	const product = factors.reduce(times);
	const known = new Set([keyOf([]), ...keys.slice(0, index + 1)]);
	if (![...product.keys()].every((key) => known.has(key))) return undefined;
	if (parts[0] !== parts[1]) return product;
	// The square of a standard normal variable has the mean 1 and the variance 2.
	return new Map(
		[...product].map(([key, factor]) => [key, (factor - Number(key === keyOf([]))) / Math.SQRT2]),
	);
}

function times(one: Form, other: Form): Form {
	const product = new Map<string, number>();
	for (const [left, leftFactor] of one)
		for (const [right, rightFactor] of other) {
			const key = keyOf([...JSON.parse(left), ...JSON.parse(right)]);
			product.set(key, (product.get(key) ?? 0) + leftFactor * rightFactor);
		}
	return product;
}

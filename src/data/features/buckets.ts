/**
 * The public buckets of codes. A model learns a weight for a bucket, so nobody needs to disclose a code's text.
 *
 * FROZEN: schemas, trained models and exports depend on these results. docs/reference/data-formats.md states the rules.
 */

import { shortestDecimal } from "./categories.ts";
import { murmur3 } from "./murmur3.ts";

export const BUCKET_BITS = 12;
export const BUCKETS = 2 ** BUCKET_BITS;
/** The largest prime below {@link BUCKETS}. Codes that are numbered in any even steps then share no bucket. */
export const NUMBER_MODULUS = 4093;

/** The names of buckets, from #0000 to #4095, in the syntax that JavaScript and RE2 share. */
export const BUCKET_NAME = "#(?:[0-3]\\d{3}|40[0-8]\\d|409[0-5])";
const IS_NAME = new RegExp(`^${BUCKET_NAME}$`);

export function isBucketName(text: string): boolean {
	return IS_NAME.test(text);
}

/** Decomposes letters and folds their case. It maps one character at a time, which an exported graph can do too. */
export function foldedText(text: string): string {
	return text.normalize("NFD").toUpperCase().toLowerCase().replaceAll("ς", "σ");
}

/**
 * Returns the bucket of a text. Spellings of one category share it: case, surrounding blanks, Unicode form and trailing
 * fractional zeros do not matter. A bucket's name stands for that bucket.
 */
export function bucketOfText(text: string): number {
	const key = shortestDecimal(foldedText(text).trim());
	return isBucketName(key) ? Number(key.slice(1)) : murmur3(Buffer.from(key)) % BUCKETS;
}

/** Returns the bucket of a whole number, or undefined for any other. */
export function bucketOfNumber(value: number): number | undefined {
	return Number.isInteger(value) ? ((value % NUMBER_MODULUS) + NUMBER_MODULUS) % NUMBER_MODULUS : undefined;
}

/** Returns the code of an unlisted value in a category with `codes`. Like that of any unlisted value, it is negative. */
export function unlistedCode(bucket: number): number {
	return -2 - bucket;
}

/** Inverts {@link unlistedCode}. Other codes have no bucket. */
export function bucketOfUnlisted(code: number): number | undefined {
	return code <= -2 ? -2 - code : undefined;
}

/**
 * Returns the bucket that a record's inputs spell, or undefined if its cell has none.
 * @param at the index of the lowest bit
 */
export function bucketOfBits(inputs: ArrayLike<number>, at: number): number | undefined {
	if (inputs[at] === 0) return undefined;
	let bucket = 0;
	for (let bit = 0; bit < BUCKET_BITS; bit++) if (inputs[at + bit]! > 0) bucket |= 1 << bit;
	return bucket;
}

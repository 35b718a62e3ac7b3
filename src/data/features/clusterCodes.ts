/** Turns the labels of clusters into codes that every reader of a dataset agrees on, without a list. */
import { murmur3 } from "./murmur3.ts";

/** Labels are compared as written, but pandas writes 17 as 17.0 in a file that has an empty cell. */
export function clusterLabel(text: string): string {
	return text.replace(/^(-?\d+)\.0$/, "$1");
}

/** Returns 53 bits of the hash of a normalized text's label. Registration refuses two labels that share them. */
export function clusterCode(text: string): number {
	// The prefix keeps a palindrome from having the same hash in both directions.
	const bytes = Buffer.from(`cluster\0${clusterLabel(text)}`);
	return (murmur3(bytes) >>> 11) * 2 ** 32 + murmur3(Buffer.from(bytes).reverse());
}

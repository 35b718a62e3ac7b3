/**
 * The sentences inside exported model files. The federation signs the hashes of those files, and a member signs only if its
 * own export has the same bytes.
 */
import { BUCKETS, NUMBER_MODULUS } from "#src/data/features/buckets.ts";
import { LINEAR_BELOW } from "#src/data/features/logarithm.ts";

/** The definitions that the rules of timestamps, codes and logarithms refer to. */
export const DEFINITIONS = {
	cycle:
		"Of the wall clock as written: hour from 0, weekday from Monday = 0, month from January = 0. All 0 if the cell is missing.",
	bucketOfText: `Take the cell in Unicode form NFD, in upper and then in lower case, with σ for ς and without surrounding blanks. Write a decimal with a point, a leading digit and no trailing zeros: 4,50 is 4.5 and 4.0 is 4. The bucket is MurmurHash3 (x86, 32 bits, seed 0, unsigned) of its UTF-8 bytes, modulo ${BUCKETS}. The texts #0000 to #4095 name their own buckets. A missing cell has none.`,
	bucketOfNumber: `A whole number modulo ${NUMBER_MODULUS}, from 0, before clamping. A fraction or a missing cell has none.`,
	bitOfBucket: "1 if this bit of the bucket is set, else -1. Bit 0 is the lowest. 0 without a bucket.",
	logarithm: `sign(x) * log2(1 + ${1 / LINEAR_BELOW} * abs(x))`,
};

export function nameProbability(className: string): string {
	return `probability of ${className}`;
}

const CONVERT = "Convert the file with: althing model inputs JOB FILE";

/** The errors that an ONNX graph raises for cells that it cannot read. */
export const GRAPH_ERRORS = {
	code: (columns: readonly string[]) =>
		`A code in ${columns.join(" or ")} has rare letters, or accents in an unusual order. ${CONVERT}`,
	time: (column: string) =>
		`Column ${column} has a time that is not written as 23:59 or 11:59 PM. ${CONVERT}`,
	date: (column: string) => `Column ${column} has a date that is not written as 1980-12-31. ${CONVERT}`,
};

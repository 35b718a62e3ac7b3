/**
 * Replaces the sampled cells of records that are no longer registered by keyed digests, which still recognize the records
 * after a column has been dropped or edited. No digest covers a single cell, because trying every value would invert it.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import { columnsOf } from "./lostIds.ts";
import { Projection } from "./projection.ts";
import { PROFILE_RANGE, type Remnant, rowHash, type Sketch } from "./sketch.ts";

/** Each column is left out in turn. In a wider table, several are left out together. */
const MAX_SUBSETS = 32;
/** Columns with so few values often have equal distributions by chance, so their names must be equal too. */
const FEW_VALUES = 16;
const MIN_SAME_COLUMNS = 3;

/** @param key the node's secret 32-byte key, with which the sketch was made. It must have its detail */
export function reduceToDigests(key: Uint8Array, sketch: Sketch): Remnant {
	const columns = columnsOf(sketch);
	const subsets = Array.from({ length: Math.min(MAX_SUBSETS, columns.length) }, (_, omitted) =>
		[...columns.keys()].filter((column) => column % MAX_SUBSETS !== omitted),
	)
		.filter((kept) => kept.filter((column) => columns[column]!.isInformative).length > 1)
		.map((kept) => ({ columns: kept, digests: new Projection(sketch, rowHash(key), kept).keys }));
	return { columns, subsets, distributions: digestDistributions(key, sketch) };
}

/** Whether at least half of the narrower table's columns each hold exactly the values of a column of the other. */
export function hasSameColumns(key: Uint8Array, { remnant }: Sketch, added: Sketch): boolean {
	if (remnant === undefined) return false;
	const [first, second] = [new Set(remnant.distributions), new Set(digestDistributions(key, added))];
	const shared = first.intersection(second).size;
	return shared >= MIN_SAME_COLUMNS && 2 * shared >= Math.min(first.size, second.size);
}

/** Leaves out counters and balanced columns, such as the factors of a design, which are equal in unrelated tables too. */
function digestDistributions(key: Uint8Array, { columns, detail }: Sketch): number[] {
	return (detail?.profiles ?? []).flatMap(({ threshold, shares, isCounter }, column) => {
		// A union's shares are sums, whose last bits differ from those of one pass.
		const rounded = shares.map(([value, share]) => [value, Math.fround(share)]);
		const isBalanced = threshold === PROFILE_RANGE && new Set(rounded.map(([, share]) => share)).size <= 1;
		if (isCounter || isBalanced) return [];

		const name = shares.length > FEW_VALUES ? "" : `${columns[column]!.name}`;
		return Buffer.from(hashFields("althing/sketch-column/1", key, name, rounded.join())).readUIntLE(0, 6);
	});
}

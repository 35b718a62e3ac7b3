/**
 * The cells of a network's categories, and the parts that networkEffects.ts shows as categories of their own: the hours,
 * weekdays and months of a timestamp, and the codes of a number.
 */
import { bucketOfText, unlistedCode } from "../../data/features/buckets.ts";
import { nameCodes, nameCodesPart } from "../../data/features/codeNames.ts";
import type { CategoryColumn } from "../../data/features/featureColumns.ts";
import { type FeatureEncoder, writeBits } from "../../data/features/featureEncoder.ts";
import { CYCLE_PLACES } from "../../data/features/timestamps.ts";
import { sumOf } from "../../statistics/sumOf.ts";
import type { TypicalInputs } from "../training/quality/typicalInputs.ts";

interface Cells {
	/** Names the cells in captions. */
	readonly column: CategoryColumn;
	/** The noisy share of the records that have each value, and then the share of all others. */
	readonly weights: readonly number[];
}

export interface ProbedPart extends Cells {
	/** Sets the part's inputs for one of its values, or past the last of them for a missing cell. */
	write(value: number, into: Float32Array, offset: number): void;
}

export function listParts(
	{ columns, layout }: FeatureEncoder,
	typical: Pick<TypicalInputs, "values" | "buckets">,
): ProbedPart[] {
	return layout.flatMap(({ kind, cycles = [], firstBit }, place) => {
		const column = columns[place]!;
		const parts = cycles.map(
			({ name, first, size }): ProbedPart => ({
				column: { name: `${column.name}: ${name}`, kind: "category", values: [...CYCLE_PLACES[name]] },
				weights: [...typical.values.subarray(first, first + size), 0],
				write(value, into, offset) {
					for (let at = 0; at < size; at++) into[offset + first + at] = Number(at === value);
				},
			}),
		);
		if (kind !== "scaled" || firstBit === undefined) return parts;

		const occupied = typical.buckets?.get(firstBit) ?? [];
		if (occupied.length === 0) return parts;

		const [buckets, shares] = [occupied.map(({ bucket }) => bucket), occupied.map(({ share }) => share)];
		const codes: ProbedPart = {
			column: { name: nameCodesPart(column.name), kind: "category", values: nameCodes(column, buckets) },
			weights: [...shares, 1 - sumOf(shares)],
			write: (value, into, offset) => writeBits(buckets[value], into, offset + firstBit),
		};
		return [...parts, codes];
	});
}

/**
 * Returns a category's listed values and the unlisted ones that clearly hold records, with a code for each cell. If there
 * are unlisted ones, the most common value comes first.
 */
export function listCategoryCells(
	column: CategoryColumn,
	{ first, firstBit }: { readonly first: number; readonly firstBit?: number },
	typical: TypicalInputs,
): Cells & { readonly codes: readonly number[] } {
	const occupied = (firstBit !== undefined && typical.buckets?.get(firstBit)) || [];
	const counted = new Map(occupied.map(({ bucket, share }) => [bucket, share]));
	const listedBuckets = occupied.length === 0 ? [] : column.values.map(bucketOfText);
	// A count is more precise than a mean, which training has clipped.
	const listed = column.values.map((name, code) => ({
		name,
		code,
		share: counted.get(listedBuckets[code]!) ?? typical.values[first + code]!,
	}));
	const found = occupied.filter(({ bucket }) => !listedBuckets.includes(bucket));
	const names = nameCodes(
		{ ...column, values: [] },
		found.map(({ bucket }) => bucket),
	);
	const unlisted = found.map(({ bucket, share }, i) => ({
		name: names[i]!,
		code: unlistedCode(bucket),
		share,
	}));

	const cells = unlisted.length === 0 ? listed : [...listed, ...unlisted].sort((a, b) => b.share - a.share);
	const shares = cells.map(({ share }) => share);
	const others = occupied.length === 0 ? typical.values[first + listed.length]! : 1 - sumOf(shares);
	return {
		column: { ...column, values: cells.map(({ name }) => name) },
		codes: [...cells.map(({ code }) => code), Number.NaN],
		weights: [...shares, others],
	};
}

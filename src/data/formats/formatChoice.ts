/**
 * Chooses a column's format from the evidence in the whole file, or determines that no format can be chosen.
 *
 * Differential privacy compares a file with the same file less one record or person. If both are accepted, they must read
 * their common cells alike. So evidence never overrules a format that a part of the records would get without it: that of
 * the convention or of the other columns. A contradiction refuses the file instead. Nor does a majority decide anything,
 * because one person can have most of the rows.
 */
import type { FormatEvidence } from "./formatEvidence.ts";

export interface Witness {
	readonly evidence: Pick<FormatEvidence, "hasConventional" | "differ"> & {
		readonly against: readonly { readonly count: number }[];
		readonly open: { readonly count: number };
	};
}

/**
 * How ambiguous cells such as 1.234 or 03.04.1980 are resolved without evidence in their column: not at all,
 * or by convention. A firm one comes from a file type whose typed numbers have a point.
 */
export type Convention = "none" | "weak" | "firm";

export type FormatChoice =
	| {
			readonly kind: "chosen";
			readonly format: number;
			/** The basis for reading ambiguous cells, if the operator should check it. */
			readonly basis?: "one record" | "other columns";
	  }
	| { readonly kind: "ambiguous" }
	/** No format reads all cells; `format` reads the most. */
	| { readonly kind: "mixed"; readonly format: number };

/** The records that prove a format. One alone may be a typing error. */
export const FIRM_PROOF = 2;

/** For each format, the most records that rule it out in any one of the columns. */
export function pooledObjections(witnesses: readonly Witness[]): readonly number[] {
	return witnesses
		.map(({ evidence }) => evidence.against.map(({ count }) => count))
		.reduce((most, counts) => counts.map((count, format) => Math.max(count, most[format] ?? 0)), []);
}

/** @param pooled {@link pooledObjections} of all columns of this kind whose format is not stated, this one included */
export function chooseFormat(
	witness: Witness,
	pooled: readonly number[],
	convention: Convention,
): FormatChoice {
	const { evidence } = witness;
	const own = evidence.against.map(({ count }) => count);
	if (!own.includes(0)) return { kind: "mixed", format: own.indexOf(Math.min(...own)) };
	const undisputed = unrivalled(evidence, own, Number.POSITIVE_INFINITY);
	if (undisputed >= 0) return { kind: "chosen", format: undisputed };

	const proven = unrivalled(evidence, own, FIRM_PROOF);
	const hasConvention = convention !== "none" && evidence.hasConventional;
	if (hasConvention && evidence.open.count === 0 && (proven === 0 || pooled[0] === 0))
		return { kind: "chosen", format: 0 };
	const shown = unrivalled(evidence, pooled, 1);
	if (shown < 0 || (hasConvention && evidence.differ(0, shown))) return { kind: "ambiguous" };
	if (proven >= 0) return { kind: "chosen", format: shown };
	const basis = unrivalled(evidence, own, 1) < 0 ? "other columns" : "one record";
	return { kind: "chosen", format: shown, basis };
}

/** Returns the first format without objections whose rivals each have at least `needed`, or -1. */
function unrivalled(evidence: Witness["evidence"], counts: readonly number[], needed: number): number {
	return counts.findIndex(
		(count, format) =>
			count === 0 && counts.every((against, other) => against >= needed || !evidence.differ(format, other)),
	);
}

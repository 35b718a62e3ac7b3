import type { ExactSum, Steps } from "../contract/analysis.ts";

export interface PreciseTotal {
	readonly total: Float64Array;
	/** Rounding moved a total by at most this share of the span that was asked for. */
	readonly rounding: number;
}

/** Requests a sum in high precision, and bounds its rounding error. */
export function* preciseSum(
	sum: Pick<ExactSum, "name" | "length" | "span" | "local" | "scans">,
	organizations: number,
): Steps<ExactSum, PreciseTotal> {
	let widening = 1;
	const widened = (factor: number) => {
		widening = factor;
	};
	const total = yield { ...sum, precise: true, widened };
	// Each participant rounds to a step of span × participants / 2^46.
	return { total, rounding: (widening * organizations ** 2) / 2 ** 47 };
}

import type { ExactSum, Steps } from "../contract/analysis.ts";
import { preciseRounding } from "../contract/composition.ts";

export interface PreciseTotal {
	readonly total: Float64Array;
	/** Rounding moved a total by at most this share of the span that was asked for. */
	readonly rounding: number;
}

/** Requests a sum, and bounds its rounding error. */
export function* preciseSum(
	sum: Pick<ExactSum, "name" | "length" | "span" | "local" | "scans" | "isDispensable">,
	organizations: number,
): Steps<ExactSum, PreciseTotal> {
	let widening = 1;
	const widened = (factor: number) => {
		widening = factor;
	};
	const total = yield { ...sum, widened };
	return { total, rounding: preciseRounding(widening, organizations) };
}

/**
 * An analysis is a generator: it yields a request for a sum, receives the total, and finally returns its result. It must
 * be a deterministic function of the job and the totals, because each node rebuilds it from the certified totals.
 */
import type { LocalValues } from "./scan.ts";
import type { StudyTable } from "./table.ts";

export type Steps<Sum, Result> = Generator<Sum, Result, Float64Array>;

/** A sum without noise. */
export interface ExactSum extends LocalValues {
	/**
	 * Identifies the step, so that nodes that disagree about it never add their vectors. It is hashed with the plan and
	 * every state, so it is an identifier and not prose.
	 */
	readonly name: string;
	readonly length: number;
	/**
	 * The expected bound on one participant's values, for all coordinates or for each. The resolution is
	 * span / 2^46 or finer. If a value exceeds it, the sum is repeated with a wider span. `counts` are
	 * non-negative integers, and their total is exact.
	 */
	readonly span: "counts" | number | Float64Array;
	/** Whether every disclosure guard of the analysis has passed, so that the cohort flow may share the round. */
	readonly isPastGuards?: boolean;
	/** Whether the analysis can do without the total. If no span holds it, it is then NaN, and nothing is refused. */
	readonly isDispensable?: boolean;
	/** Is called before the total is returned, with the factor that `preciseRounding` takes. A wider span raises it. */
	widened?(factor: number): void;
}

/** A sum with Gaussian noise. Each unit's vector is clipped to `bound` before it is added. */
export interface NoisedSum {
	/** As in {@link ExactSum.name}. */
	readonly name: string;
	readonly length: number;
	/** The L2 bound on one unit's vector. */
	readonly bound: number;
	/**
	 * Returns a function that writes the vector of the unit with the rows from `start` up to `end` into `vector`, which
	 * holds zeros. The vector must depend on those rows and on public values only.
	 */
	local(table: StudyTable): (start: number, end: number, vector: Float64Array) => void;
}

/** Returns one weight per row, or NaN for a row that has none. */
export type RowWeights = (table: StudyTable) => Float64Array;

export interface ExactAnalysis<Result> {
	/** The maximum number of sums, not counting repetitions with a wider span. */
	readonly maxSums: number;
	readonly maxLength: number;
	/**
	 * @param weights the inverse-probability weights that the analysis names, if any
	 * @throws StudyRefusal to refuse this analysis only, such as when a disclosure guard fails
	 */
	steps(weights?: RowWeights): Steps<ExactSum, Result>;
}

export interface PrivateAnalysis<Result> {
	/** Each sum's share of the analysis's mu², in Gaussian differential privacy. They are fixed and add up to 1. */
	readonly shares: readonly number[];
	readonly maxLength: number;
	/**
	 * @param mu the noise of sum i has the standard deviation `bound / (mu * sqrt(shares[i]))` in each coordinate
	 * @throws StudyRefusal as {@link ExactAnalysis.steps}
	 */
	steps(mu: number): Steps<NoisedSum, Result>;
}

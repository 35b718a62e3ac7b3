/** A cell of the conformance table, and the rule that decides whether it passes. */
import { AlthingError } from "../../crypto/error.ts";

/** Every way to compute a statistic. offered.ts lists what each one offers. */
export type Protocol =
	| "local query"
	| "local query with delta"
	| "query release"
	| "query job"
	| "secret sharing"
	| "secret sharing, two parties"
	| "garbled circuits"
	| "garbled circuits, two parties"
	| "encrypted sums"
	| "encrypted regression"
	| "vertical learning"
	| "study";

/** One number of a result beside its reference. `null` means unknown, and equals only `null`. */
export interface Comparison {
	readonly name: string;
	readonly reference: number | null;
	readonly value: number | null;
	/** The deviation that is allowed without noise, in the number's own unit. */
	readonly tolerance?: number | undefined;
	/** Of a noised number, as reported: its 95 % interval, or else its standard error. */
	readonly interval?: readonly [number, number] | undefined;
	readonly standardError?: number | undefined;
}

interface Outcome {
	readonly comparisons: readonly Comparison[];
	/** The codes of the result's warnings. */
	readonly warnings?: readonly string[];
}

export interface Cell {
	readonly protocol: Protocol;
	/** The query kind, program or model, as job files name it. */
	readonly statistic: string;
	/** What is awkward about the input. */
	readonly input: string;
	/** The code of the warning that excuses a deviation. Any other deviation fails. */
	readonly excusedBy?: string;
	/** The code of the refusal that is expected in place of a result. */
	readonly refusedWith?: string;
	/** Too slow for the test suite: only `npm run bench -- conformance` runs it. */
	readonly isSlow?: boolean;
	run(): Promise<Outcome>;
}

export interface Verdict {
	readonly status: "agrees" | "warned" | "refused" | "FAILS";
	/** The warning, the refusal, or the reason for the failure. */
	readonly detail: string;
	/** The number that uses the largest share of its allowed deviation. A share above 1 is a disagreement. */
	readonly worst?: Comparison & { readonly share: number };
}

/**
 * A 95 % interval misses once in 20 runs, so a noised number may be this many half-widths away: 5.9 standard deviations
 * of Gaussian noise. coverage.test.ts checks the 95 % themselves.
 */
const HALF_WIDTHS = 3;
const NORMAL_QUANTILE = 1.96;

/** The deviation from the reference as a share of what is allowed. */
function shareOf({ reference, value, tolerance = 0, interval, standardError = 0 }: Comparison): number {
	if (value === reference) return 0;
	if (value === null || reference === null || !Number.isFinite(value)) return Number.POSITIVE_INFINITY;
	const halfWidth =
		interval === undefined
			? NORMAL_QUANTILE * standardError
			: Math.max(value - interval[0], interval[1] - value);
	const share = Math.abs(value - reference) / (tolerance + HALF_WIDTHS * halfWidth);
	return share >= 0 ? share : Number.POSITIVE_INFINITY;
}

/** Runs a cell. Errors other than an `AlthingError` are defects and propagate. */
export async function verdictOf(cell: Cell): Promise<Verdict> {
	try {
		return judged(cell, await cell.run());
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return error.code === cell.refusedWith
			? { status: "refused", detail: error.code }
			: { status: "FAILS", detail: `${error.code}: ${error.message}` };
	}
}

function judged({ excusedBy, refusedWith }: Cell, { comparisons, warnings = [] }: Outcome): Verdict {
	if (refusedWith !== undefined) return { status: "FAILS", detail: `not refused with ${refusedWith}` };
	if (comparisons.length === 0) return { status: "FAILS", detail: "nothing was compared" };
	const worst = comparisons
		.map((one) => ({ ...one, share: shareOf(one) }))
		.reduce((a, b) => (b.share > a.share ? b : a));
	if (worst.share <= 1) return { status: "agrees", detail: warnings.join(", "), worst };
	if (excusedBy !== undefined && warnings.includes(excusedBy))
		return { status: "warned", detail: excusedBy, worst };
	return { status: "FAILS", detail: `${worst.name} is ${worst.value}, not ${worst.reference}`, worst };
}

/** The codes of the warnings in a job's or a query's answer. */
export function warningsOf(answer: object): string[] {
	const { warnings = [] } = answer as { readonly warnings?: readonly { readonly code: string }[] };
	return warnings.map(({ code }) => code);
}

export function nameOf({ protocol, statistic, input }: Cell): string {
	return `${statistic} by ${protocol}: ${input}`;
}

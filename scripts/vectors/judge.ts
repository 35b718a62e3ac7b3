/** The three-way comparison rule for reference vectors (`conventions.test_rule` in their file). */
import type { Family, Figures } from "./family.ts";
import type { VectorEntry } from "./vectorFile.ts";

/** A bound below this fraction of a certified value is unsound. */
const SOUND = 1 - 2e-5;

/** For each certified value, the library's corresponding results at its default settings. */
const LIBRARY_FIGURE: Readonly<Record<string, readonly string[]>> = {
	epsilon_true: ["epsilon_pld_lib", "epsilon_pld_connect_dots"],
	sigma_true: ["sigma_pld_lib"],
};

/** The outcome of checking one entry. */
export interface Verdict {
	/**
	 * The relative error of the primary result. For results smaller than atol / rtol, it is relative to atol /
	 * rtol.
	 */
	readonly relativeError: number;
	/**
	 * How far the primary result is below a certified value, relative to that value. 0 if it is not below one.
	 */
	readonly belowTruth: number;
	/** One message per violation. Empty if the entry passes. */
	readonly violations: readonly string[];
	/**
	 * Whether the library's series between integer orders fully explains why a reference value is above ours.
	 */
	readonly isAboveBySeries: boolean;
}

/** Checks computed results against an entry. */
export function judge(entry: VectorEntry, ours: Figures, family: Family): Verdict {
	const violations: string[] = [];
	if (ours[entry.primary] === undefined || entry.expected[entry.primary] === undefined) {
		violations.push(`${entry.primary}: not a figure of "${entry.family}"`);
	}
	let isAboveBySeries = false;
	let relativeError = 0;
	let bySeries: Figures | undefined;
	for (const [name, expected] of Object.entries(entry.expected)) {
		const computed = ours[name];
		if (computed === undefined) continue;
		const pairs = pairUp(expected, computed);
		if (pairs === undefined) {
			violations.push(`${name}: got ${String(computed)}, expected ${String(expected)}`);
			continue;
		}
		for (const { got, want, index } of pairs) {
			const error = scaledError(got, want, entry);
			if (error <= entry.rtol) {
				if (name === entry.primary) relativeError = Math.max(relativeError, error);
				continue;
			}
			bySeries ??= family.byLibrarySeries?.(entry.params) ?? {};
			const series = bySeries[name];
			const explained = typeof series === "number" ? series : series?.[index];
			if (got < want && explained !== undefined && scaledError(explained, want, entry) <= entry.rtol) {
				isAboveBySeries = true;
				continue;
			}
			if (name === entry.primary) relativeError = Math.max(relativeError, error);
			violations.push(`${name}: got ${got}, expected ${want} within ${entry.rtol}`);
		}
	}
	const { belowTruth, breaches } = boundsRule(entry, ours[entry.primary]);
	return { relativeError, belowTruth, violations: [...violations, ...breaches], isAboveBySeries };
}

/** Checks that a result is neither below a certified value nor looser than the library's default. */
function boundsRule(
	entry: VectorEntry,
	got: number | readonly number[] | undefined,
): { belowTruth: number; breaches: string[] } {
	const libraryNames = LIBRARY_FIGURE[entry.primary];
	const truth = entry.expected[entry.primary];
	if (libraryNames === undefined || typeof got !== "number" || typeof truth !== "number") {
		return { belowTruth: 0, breaches: [] };
	}
	const breaches: string[] = [];
	const belowTruth = got < truth ? (truth === Number.POSITIVE_INFINITY ? 1 : (truth - got) / truth) : 0;
	if (got < truth * SOUND) {
		breaches.push(`${entry.primary}: got ${got}, below the certified ${truth}`);
	}
	const isLibraryBelow = entry.anchor_below_truth ?? entry.expected.anchor_below_truth === true;
	for (const name of libraryNames) {
		const library = entry.expected[name];
		if (typeof library === "number" && !isLibraryBelow && got > library * (1 + entry.rtol)) {
			breaches.push(`${entry.primary}: got ${got}, looser than the library's ${library}`);
		}
	}
	return { belowTruth, breaches };
}

interface Pair {
	readonly got: number;
	readonly want: number;
	readonly index: number;
}

/**
 * Pairs up results for comparison, skipping those without a reference. Returns undefined if the shapes
 * differ.
 */
function pairUp(expected: unknown, computed: number | readonly number[]): Pair[] | undefined {
	if (typeof computed === "number") {
		if (expected === null) return [];
		return typeof expected === "number" ? [{ got: computed, want: expected, index: 0 }] : undefined;
	}
	if (!Array.isArray(expected) || computed.length < expected.length) return undefined;
	return expected.flatMap((want: number | null, index) =>
		want === null ? [] : [{ got: computed[index]!, want, index }],
	);
}

function scaledError(got: number, want: number, { rtol, atol }: VectorEntry): number {
	if (got === want) return 0;
	return Math.abs(got - want) / Math.max(Math.abs(want), atol / rtol) || Number.POSITIVE_INFINITY;
}

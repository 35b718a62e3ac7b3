/**
 * Strategy matrices C for correlated noise (the matrix mechanism, DP-FTRL).
 *
 * In round t, plain DP-SGD releases x_t + noise, where x_t is the batch's clipped sum. Here, round t releases
 * y_t = sum_j C[t, t - j] x_(t-j) plus fresh noise, and all nodes decode C^-1 y = x + C^-1 noise. The decoded
 * noise is correlated over time, and largely cancels in the prefix sums that training depends on.
 *
 * Each participant combines its own past sums before adding its noise share. The added noise is therefore
 * integer-valued and independent across rounds, and dropouts need no separate argument. See
 * src/privacy/README.md for the proof.
 */
import { AlthingError } from "#crypto/error.ts";
import { squareRootCoefficients, treeLevels } from "../accounting/matrixMechanism.ts";

/**
 * `tree` is binary tree aggregation (Kairouz, McMahan, Song, Thakkar, Thakurta, Xu 2021), restarted in each
 * cycle. Round i of a cycle, counted from 1, releases the sum of the last lowbit(i) rounds, as in a Fenwick
 * tree.
 *
 * `banded` is the Toeplitz square root of the prefix-sum matrix, truncated to `bands` coefficients (Kalinin,
 * Lampert 2024).
 */
export interface CorrelationStrategy {
	readonly kind: "tree" | "banded";
	/**
	 * The number of rounds in a cycle. Each record participates once per cycle, always at the same position.
	 */
	readonly minimumSeparation: number;
	/** For `banded`, the coefficients c_0 = 1 >= c_1 >= ..., at most minimumSeparation of them. */
	readonly coefficients: Float64Array;
}

/** @throws AlthingError `privacy.bad_matrix` if the separation is below 2 or below the number of bands */
export function correlationStrategy(request: {
	readonly kind: "tree" | "banded";
	readonly minimumSeparation: number;
	/** For `banded`. Defaults to the smaller of 32 and minimumSeparation. */
	readonly bands?: number | undefined;
}): CorrelationStrategy {
	const { kind, minimumSeparation } = request;
	const refuse = (why: string): never => {
		throw new AlthingError("privacy.bad_matrix", `Correlated noise cannot be planned: ${why}.`, {
			...request,
		});
	};
	if (!Number.isSafeInteger(minimumSeparation) || minimumSeparation < 2)
		refuse(`minimumSeparation must be an integer of at least 2, not ${minimumSeparation}`);
	if (kind === "tree") return { kind, minimumSeparation, coefficients: new Float64Array() };
	const bands = request.bands ?? Math.min(32, minimumSeparation);
	// The columns of a record's participations must not overlap, so that their squared norms add exactly.
	if (bands > minimumSeparation)
		refuse(`bands (${bands}) must not exceed minimumSeparation (${minimumSeparation})`);
	return { kind, minimumSeparation, coefficients: squareRootCoefficients(bands) };
}

/** Returns a round's cycle, counted from 0. */
export function cycleOf(strategy: CorrelationStrategy, round: number): number {
	return Math.floor(round / strategy.minimumSeparation);
}

/** Returns the first job round covered by the tree node that `round` releases. */
export function firstOfNode(strategy: CorrelationStrategy, round: number): number {
	const place = (round % strategy.minimumSeparation) + 1;
	return round + 1 - (place & -place);
}

/** Bounds on the effect that one participation of one record has on the releases. */
export interface ParticipationReach {
	/** The maximum L2 norm of a column of C, which scales the record's joint effect on all releases. */
	readonly columnNorm: number;
	/** The number of releases that it affects. */
	readonly releases: number;
	/** The maximum row sum of C, which bounds a release relative to the batches' sums. */
	readonly rowSum: number;
}

/**
 * Computes the reach of a strategy. In a tree over b rounds, leaf j is in the nodes j, j + lowbit(j), ... up
 * to b. There are at most floor(log2 b) + 1 of them, each with coefficient 1.
 */
export function participationReach({
	kind,
	minimumSeparation,
	coefficients,
}: CorrelationStrategy): ParticipationReach {
	if (kind === "tree") {
		const releases = treeLevels(minimumSeparation);
		return { columnNorm: Math.sqrt(releases), releases, rowSum: 2 ** (releases - 1) };
	}
	let squares = 0;
	let rowSum = 0;
	for (const value of coefficients) {
		squares += value * value;
		rowSum += value;
	}
	return { columnNorm: Math.sqrt(squares) * (1 + 2 ** -40), releases: coefficients.length, rowSum };
}

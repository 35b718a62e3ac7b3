/**
 * Repairs a holder's lost share without revealing it to anyone else. This is the enrollment scheme of Laing
 * and Stinson (eprint 2017/1155), with commitments added.
 *
 * The lost share is sum lambda_j x_j over t helpers j. Each helper splits lambda_j x_j into t random pieces,
 * commits to them, and sends one to each helper. Each helper sends the sum of its received pieces to the
 * holder, who adds the t sums. If at least two helpers are honest, their messages reveal nothing beyond the
 * repaired share.
 */
import { equalBytes } from "../encoding/cbor.ts";
import {
	type Element,
	multiplyScalars,
	randomScalar,
	type Scalar,
	subtractScalars,
} from "../primitives/ristretto255.ts";
import { combineValues } from "./dealing.ts";
import {
	type Commitments,
	forEachPurpose,
	GROUPS,
	type Keyset,
	PURPOSES,
	publicShare,
	type SecretValues,
} from "./keyset.ts";
import { weightsAt } from "./polynomial.ts";

export interface SplitShare {
	/** One piece for each helper, in the order of their indices. */
	readonly pieces: readonly SecretValues[];
	/** The commitment to each piece. */
	readonly commitments: Commitments;
}

/**
 * Splits a helper's contribution to a lost share among all helpers, with fresh randomness.
 * @param lost the index of the holder that lost its share
 * @param helpers t ascending indices
 * @param own this helper's index, which is one of them
 */
export function splitForRepair(
	lost: number,
	helpers: readonly number[],
	own: number,
	share: SecretValues,
): SplitShare {
	const weight = weightsAt(lost, helpers)[helpers.indexOf(own)] as Scalar;
	const split = forEachPurpose((purpose) => {
		const random = Array.from({ length: helpers.length - 1 }, randomScalar);
		const rest = random.reduce(subtractScalars, multiplyScalars(weight, share[purpose]));
		return [...random, rest];
	});
	return {
		pieces: helpers.map((_, i) => forEachPurpose((purpose) => split[purpose][i] as Scalar)),
		commitments: forEachPurpose((purpose) =>
			split[purpose].map((piece) => GROUPS[purpose].multiplyBase(piece)),
		),
	};
}

/** Whether a helper's piece commitments sum to its weighted public share. */
export function isSplitOf(
	keyset: Keyset,
	lost: number,
	helpers: readonly number[],
	helper: number,
	commitments: Commitments,
): boolean {
	try {
		const weight = weightsAt(lost, helpers)[helpers.indexOf(helper)] as Scalar;
		return PURPOSES.every((purpose) => {
			const { combine, decode } = GROUPS[purpose];
			if (commitments[purpose].length !== helpers.length) return false;
			for (const commitment of commitments[purpose]) decode(commitment);
			return equalBytes(
				combine(commitments[purpose]),
				combine([publicShare(keyset, purpose, helper)], [weight]),
			);
		});
	} catch {
		return false;
	}
}

/**
 * Whether a piece matches its sender's commitment.
 * @param place the receiver's zero-based index among the helpers
 */
export function isPiece(commitments: Commitments, place: number, piece: SecretValues): boolean {
	try {
		return PURPOSES.every((purpose) =>
			equalBytes(commitments[purpose][place] as Element, GROUPS[purpose].multiplyBase(piece[purpose])),
		);
	} catch {
		return false;
	}
}

/**
 * Whether a helper's sum matches the commitments to the pieces it received.
 * @param commitments from all helpers, in order
 */
export function isSumOf(commitments: readonly Commitments[], place: number, sum: SecretValues): boolean {
	try {
		return PURPOSES.every((purpose) =>
			equalBytes(
				GROUPS[purpose].combine(commitments.map((one) => one[purpose][place] as Element)),
				GROUPS[purpose].multiplyBase(sum[purpose]),
			),
		);
	} catch {
		return false;
	}
}

/** Sums pieces. A helper applies it to its received pieces, and the holder to the helpers' sums. */
export const addPieces = (pieces: readonly SecretValues[]): SecretValues => combineValues(pieces);

/** A key as one dealer makes it, for tests alone: nobody knows a federation's key. */
import { type PeerId, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import {
	addScalars,
	multiplyScalars,
	randomScalar,
	type Scalar,
	scalarOf,
} from "#crypto/primitives/ristretto255.ts";
import { GROUPS, type KeyShare, type Keyset, PURPOSES } from "#crypto/threshold/keyset.ts";

export interface DealtKey {
	readonly keyset: Keyset;
	/** In the holders' order. */
	readonly shares: readonly KeyShare[];
	/** Coefficients by purpose, the secret first. */
	readonly polynomials: Readonly<Record<(typeof PURPOSES)[number], readonly Scalar[]>>;
}

/** @param secretsOf another epoch of the same key */
export function dealKey(options: {
	readonly holders: readonly PeerId[];
	readonly threshold: number;
	readonly epoch?: number;
	readonly secretsOf?: DealtKey;
}): DealtKey {
	const { holders, threshold, epoch = 1, secretsOf } = options;
	const byPurpose = <T>(value: (purpose: (typeof PURPOSES)[number]) => T) =>
		Object.fromEntries(PURPOSES.map((purpose) => [purpose, value(purpose)])) as Record<
			(typeof PURPOSES)[number],
			T
		>;
	const polynomials = byPurpose((purpose) =>
		Array.from({ length: threshold }, (_, k) =>
			k === 0 && secretsOf !== undefined ? (secretsOf.polynomials[purpose][0] as Scalar) : randomScalar(),
		),
	);
	return {
		keyset: {
			epoch,
			charterVersion: epoch,
			threshold,
			holders,
			commitments: byPurpose((purpose) => polynomials[purpose].map(GROUPS[purpose].multiplyBase)),
		},
		shares: holders.map((_, i) => ({
			epoch,
			index: i + 1,
			values: byPurpose((purpose) => valueAt(polynomials[purpose], i + 1)),
		})),
		polynomials,
	};
}

/** So many peer ids, sorted, the same in every run. */
export function holderNames(count: number): PeerId[] {
	return Array.from(
		{ length: count },
		(_, i) => signingKeyFromSeed(new Uint8Array(32).fill(i + 1)).peer,
	).sort();
}

function valueAt(coefficients: readonly Scalar[], x: number): Scalar {
	return coefficients.reduceRight((value, coefficient) =>
		addScalars(multiplyScalars(value, scalarOf(x)), coefficient),
	);
}

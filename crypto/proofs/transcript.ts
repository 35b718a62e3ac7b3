/**
 * Fiat-Shamir transcripts (Fiat and Shamir 1986). Challenges depend on every absorbed field, in order, so a
 * proof cannot be replayed for another purpose, session or sender.
 */
import { hashFields } from "../primitives/hash.ts";
import { randomBytes } from "../primitives/random.ts";
import { erase, hashToScalar, type Scalar } from "../primitives/ristretto255.ts";

export type Field = Uint8Array | string | number;

export class Transcript {
	#state: Uint8Array;

	/** @param domain a domain separation label, unique to each use */
	constructor(domain: string) {
		this.#state = hashFields("althing/transcript/1", domain);
	}

	/**
	 * Absorbs fields and returns this transcript. Prover and verifier must both absorb the session and the
	 * prover's identity before the first proof.
	 */
	absorb(...fields: Field[]): this {
		this.#state = hashFields("althing/transcript/absorb/1", this.#state, ...fields);
		return this;
	}

	/**
	 * Returns an independent copy. Proofs work on a fork, so one transcript can serve the prover and every
	 * verifier.
	 */
	fork(): Transcript {
		const copy = new Transcript("");
		copy.#state = this.#state;
		return copy;
	}

	/** Returns a challenge derived from everything absorbed so far, and advances the transcript. */
	challenge(): Scalar {
		const scalar = hashToScalar("althing/transcript/challenge/1", this.#state);
		this.absorb("challenge");
		return scalar;
	}

	/**
	 * Returns a hedged nonce, derived from fresh randomness, the secrets and the transcript. A repeating
	 * generator, as in a machine restored from a snapshot, therefore leaks no secret.
	 */
	nonce(...secrets: Uint8Array[]): Scalar {
		const fresh = randomBytes(32);
		const scalar = hashToScalar("althing/transcript/nonce/1", this.#state, fresh, ...secrets);
		erase(fresh);
		return scalar;
	}
}

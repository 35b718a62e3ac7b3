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

	/** @param domain what the proof is for, one for each use in the product */
	constructor(domain: string) {
		this.#state = hashFields("althing/transcript/1", domain);
	}

	/**
	 * Absorb the session and who proves before the first proof: those that verify it must do the same.
	 * @returns itself
	 */
	absorb(...fields: Field[]): this {
		this.#state = hashFields("althing/transcript/absorb/1", this.#state, ...fields);
		return this;
	}

	/** A copy that goes on alone. Proofs work on one, so that a transcript serves the prover and every verifier. */
	fork(): Transcript {
		const copy = new Transcript("");
		copy.#state = this.#state;
		return copy;
	}

	/** A scalar that nobody could choose before everything above was fixed. The next one differs. */
	challenge(): Scalar {
		const scalar = hashToScalar("althing/transcript/challenge/1", this.#state);
		this.absorb("challenge");
		return scalar;
	}

	/**
	 * A secret scalar for a prover. It depends on the secrets and the transcript beside the system's generator, so that a
	 * generator that repeats itself, as in a machine restored from a snapshot, gives no secret away.
	 */
	nonce(...secrets: Uint8Array[]): Scalar {
		const fresh = randomBytes(32);
		const scalar = hashToScalar("althing/transcript/nonce/1", this.#state, fresh, ...secrets);
		erase(fresh);
		return scalar;
	}
}

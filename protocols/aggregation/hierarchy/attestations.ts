/** Attestations: signed statements of fact by cohort members, collected into quorum certificates. */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import type { PeerId } from "../../contract.ts";
import {
	type Certificate,
	certificateOf,
	type Electorate,
	isSigned,
	quorum,
	type SignedStatement,
	type Slot,
	signStatement,
} from "../../decision/index.ts";

/**
 * Signs a statement of fact. Unlike a vote, it rules out no other statement and can be repeated after a
 * restart.
 * @param slot the subject of the statement
 */
export function attest(self: SigningKey, slot: Slot, value: Uint8Array): SignedStatement {
	return signStatement(self, slot, { kind: "final", iteration: 0, value });
}

/** Returns the value that a certificate attests to. */
export function attestedValue({ statement }: Certificate): Uint8Array {
	return "value" in statement ? statement.value : new Uint8Array();
}

export class Attestations {
	readonly #electorate: Electorate;
	readonly #slot: Slot;
	/** Signatures by hex value. Only each member's first value is kept. */
	readonly #said = new Map<
		string,
		{ readonly one: SignedStatement; readonly signatures: Map<PeerId, Uint8Array> }
	>();
	readonly #heard = new Set<PeerId>();

	constructor(electorate: Electorate, slot: Slot) {
		this.#electorate = electorate;
		this.#slot = slot;
	}

	/** Counts a member's attestation if its signature is valid. */
	add(signed: SignedStatement): void {
		const { by, statement, signature } = signed;
		if (statement.kind !== "final" || statement.iteration !== 0 || this.#heard.has(by)) return;
		if (!this.#electorate.members.includes(by) || !isSigned(this.#slot, signed)) return;
		this.#heard.add(by);
		const key = toHex(statement.value);
		this.#said.getOrInsert(key, { one: signed, signatures: new Map() }).signatures.set(by, signature);
	}

	/** Returns the certificate of a value that a quorum attested to. */
	certificate(): Certificate | undefined {
		const q = quorum(this.#electorate);
		for (const { one, signatures } of this.#said.values())
			if (signatures.size >= q) return certificateOf(this.#electorate.members, one.statement, signatures);
		return undefined;
	}
}

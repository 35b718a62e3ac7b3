/**
 * Certifies a succession where every quorum includes the lost member, as in a federation of two.
 *
 * The next version then holds that one change, and is certified by the predecessor's grant and the consent of all other
 * members. A member consents once, only if it has signed no FINAL for that version, and signs nothing else for it
 * afterwards. Consensus needs everybody's FINAL, so it cannot decide another version, whatever the lost key has signed.
 */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import { certificateOf, isSigned, type SignedStatement, signStatement } from "../decision/statements.ts";
import type { ChainLink, CharterChain } from "./charter/chain.ts";
import { type ChangeRequest, REQUEST_LIFETIME_MS } from "./charter/changeRequest.ts";
import { type Charter, charterHash } from "./charter/charter.ts";
import { handoverSlot, needsHandover, predecessorIn } from "./charter/succession.ts";
import { blame } from "./faults.ts";
import type { FederationMessage } from "./messages.ts";
import type { Out } from "./outputs.ts";
import { encodeWriteAhead, type FederationWriteAhead } from "./writeAhead.ts";

interface Consent {
	readonly request: ChangeRequest;
	readonly charter: Charter;
	/** All members but the predecessor. */
	readonly signers: readonly PeerId[];
	readonly signed: SignedStatement;
}

export class Handover {
	readonly #self: SigningKey;
	readonly #chain: CharterChain;
	readonly #version: number;
	/** Each member's latest consent. */
	readonly #heard = new Map<PeerId, SignedStatement>();
	/** The request of each member's latest consent. */
	readonly #requests = new Map<PeerId, ChangeRequest>();
	#own: Consent | undefined;

	/** @param journal this member's write-ahead records */
	constructor(self: SigningKey, chain: CharterChain, journal: readonly FederationWriteAhead[]) {
		this.#self = self;
		this.#chain = chain;
		this.#version = chain.head.version + 1;
		for (const record of journal)
			if (record.kind === "consent" && record.version === this.#version) this.#sign(record.request);
	}

	/** Whether this member has consented, and must therefore stay out of consensus on the version. */
	get isBound(): boolean {
		return this.#own !== undefined;
	}

	/** The next link of the chain, once all remaining members have consented to it. */
	get link(): ChainLink | undefined {
		if (this.#own === undefined) return undefined;

		const { charter, signers, signed } = this.#own;
		const signatures = new Map<PeerId, Uint8Array>();
		for (const peer of signers) {
			const heard = this.#heard.get(peer);
			if (heard?.statement.kind !== "final" || !equalBytes(heard.statement.value, charterHash(charter)))
				return undefined;
			signatures.set(peer, heard.signature);
		}

		const certificate = certificateOf(this.#chain.electorate.members, signed.statement, signatures);
		return { charter, founding: null, certificate };
	}

	/** Consents to a succession that all remaining members have approved. */
	consent(out: Out, request: ChangeRequest): void {
		const { signers } = this.#sign(request);
		out.persist(encodeWriteAhead({ kind: "consent", version: this.#version, request }));
		for (const peer of signers) this.repeat(out, peer);
	}

	/** Sends this member's consent, if it has given one that the peer needs. */
	repeat(out: Out, to: PeerId): void {
		if (this.#own === undefined || to === this.#self.peer || !this.#own.signers.includes(to)) return;
		out.send(to, {
			kind: "consent",
			version: this.#version,
			request: this.#own.request,
			signed: this.#own.signed,
		});
	}

	/** The requests that other members are bound to. Those members can follow no other, even once these have expired. */
	get awaited(): ChangeRequest[] {
		return [...this.#requests.values()];
	}

	/** @param from a member */
	receive(
		out: Out,
		from: PeerId,
		{ version, request, signed }: Extract<FederationMessage, { kind: "consent" }>,
	): void {
		if (version !== this.#version) return;

		const isOwn = signed.by === from && signed.statement.iteration === 0;
		if (
			!isOwn ||
			!isSigned(handoverSlot(this.#chain.federationId, version), signed) ||
			!this.#applies(request)
		) {
			out.fault(blame(from, "federation.bad_signature", "sent an invalid consent"));
			return;
		}

		this.#heard.set(from, signed);
		this.#requests.set(from, request);
	}

	#applies(request: ChangeRequest): boolean {
		const chain = this.#chain;
		const requestedMs = Date.parse(request.requestedAt);
		if (!needsHandover(chain.electorate, request)) return false;
		if (Date.parse(chain.head.createdAt) > requestedMs + REQUEST_LIFETIME_MS) return false;

		try {
			chain.next([request], chain.dateAt(requestedMs));
			return true;
		} catch {
			return false;
		}
	}

	/** The version follows from the request alone, so the members need no leader to agree on it. */
	#sign(request: ChangeRequest): Consent {
		const chain = this.#chain;
		const charter = chain.successor([request], chain.dateAt(Date.parse(request.requestedAt)));
		const statement = { kind: "final", iteration: 0, value: charterHash(charter) } as const;
		const signed = signStatement(this.#self, handoverSlot(chain.federationId, this.#version), statement);
		const signers = chain.electorate.members.filter((peer) => peer !== predecessorIn(request));

		this.#heard.set(this.#self.peer, signed);
		this.#own = { request, charter, signers, signed };
		return this.#own;
	}
}

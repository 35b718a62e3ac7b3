/**
 * Stores and fetches the unmasked parts of inputs, for rules that need every vector. Authors sign each part's
 * hash. A member votes only when it holds all parts, so any voter can serve missing ones.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import type { InputMeta } from "../wire/messages.ts";
import { vectorHash } from "../wire/sessionId.ts";
import type { Outbox } from "./outbox.ts";

/** An author and the hash of the part that it signed. */
export interface PartClaim {
	readonly author: PeerId;
	readonly hash: Uint8Array;
}

/** Returns the claims of the inputs that have a public part. */
export function claimsOf(metas: readonly InputMeta[]): PartClaim[] {
	return metas.flatMap(({ author, publicHash }) =>
		publicHash === undefined ? [] : [{ author, hash: publicHash }],
	);
}

/** The parts of the session's context that this store reads. */
interface Session {
	readonly config: { readonly publicBytes?: number | undefined };
	readonly self: PeerId;
	readonly coordinator: PeerId;
	readonly members: readonly PeerId[];
	readonly selected: readonly PeerId[];
}

export class PublicParts {
	readonly #context: Session;
	/** The first part that each author sent. */
	readonly #sent = new Map<PeerId, { readonly hash: Uint8Array; readonly part: Uint8Array }>();
	/** Requested parts, by hex hash. */
	readonly #fetched = new Map<string, Uint8Array>();
	readonly #wanted = new Map<string, PartClaim>();
	#requests = 0;
	/** The member that was asked last. */
	#asked: PeerId | undefined;

	constructor(context: Session) {
		this.#context = context;
	}

	/**
	 * Stores an author's first part or a requested part.
	 * @returns whether it was stored
	 */
	keep(author: PeerId, from: PeerId, part: Uint8Array, out: Outbox): boolean {
		if (part.length !== this.#context.config.publicBytes) {
			out.fault(
				from,
				"bad_public_part",
				`${from} sent a public part of ${part.length} bytes, which is the wrong size for this session.`,
			);
			return false;
		}
		const hash = vectorHash(part);
		const key = toHex(hash);
		if (this.#wanted.delete(key)) {
			this.#fetched.set(key, part);
			return true;
		}
		// This is not the requested part, so ask the next member.
		if (author !== from && from === this.#asked) this.#ask(out);
		if (author !== from || this.#sent.has(author) || !this.#context.selected.includes(author)) return false;
		this.#sent.set(author, { hash, part });
		return true;
	}

	/**
	 * Stores a part that matches a signed hash, regardless of what its author sent before.
	 * @returns false if it does not match
	 */
	take({ hash }: PartClaim, part: Uint8Array): boolean {
		if (part.length !== this.#context.config.publicBytes || !equalBytes(vectorHash(part), hash)) return false;
		this.#fetched.set(toHex(hash), part);
		return true;
	}

	/** Returns the part that matches a signed claim, if it has arrived. */
	partOf({ author, hash }: PartClaim): Uint8Array | undefined {
		const sent = this.#sent.get(author);
		return sent !== undefined && equalBytes(sent.hash, hash) ? sent.part : this.#fetched.get(toHex(hash));
	}

	/** Whether the parts of all these signed claims have arrived. */
	holds(claims: readonly PartClaim[]): boolean {
		return claims.every((claim) => this.partOf(claim) !== undefined);
	}

	/** Returns the parts in claim order, or undefined if any is missing. */
	partsOf(claims: readonly PartClaim[]): Uint8Array[] | undefined {
		const parts = claims.map((claim) => this.partOf(claim));
		return parts.every((part) => part !== undefined) ? parts : undefined;
	}

	/**
	 * Requests missing parts from one member: the coordinator first, then the others in turn.
	 * @returns true if none are missing
	 */
	complete(claims: readonly PartClaim[], out: Outbox): boolean {
		const missing = claims.filter((claim) => this.partOf(claim) === undefined);
		if (missing.length === 0) return true;
		this.#wanted.clear();
		for (const claim of missing) this.#wanted.set(toHex(claim.hash), claim);
		this.#ask(out);
		return false;
	}

	#ask(out: Outbox): void {
		const { coordinator, members, self } = this.#context;
		const order = [coordinator, ...members.filter((peer) => peer !== coordinator)].filter(
			(peer) => peer !== self,
		);
		const holder = order[this.#requests++ % order.length] as PeerId;
		this.#asked = holder;
		for (const { author, hash } of this.#wanted.values())
			out.send(holder, { kind: "publicPartRequest", of: "input", author, hash });
	}

	/** Answers a request. */
	serve(claim: PartClaim, to: PeerId, out: Outbox): void {
		const part = this.partOf(claim);
		if (part !== undefined) out.send(to, { kind: "publicPart", of: "input", author: claim.author }, part);
	}
}

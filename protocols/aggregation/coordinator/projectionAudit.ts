/**
 * Identifies false projections when the survivors' projections do not add up to the masked sum's. The inputs
 * are requested again, a few at a time, and checked against their signed hashes. The comparison continues
 * without survivors that do not reply.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { isPacked } from "#crypto/masking/ringPacking.ts";
import { PROJECTIONS } from "#crypto/masking/ringProjection.ts";
import type { PeerId } from "../../contract.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { MessageOf, Projection } from "../wire/messages.ts";
import { projectionSeed, vectorHash } from "../wire/sessionId.ts";
import { isAuthentic } from "../wire/statements.ts";

/** The number of inputs that are requested or projected concurrently. */
const AT_A_TIME = 4;
/** The maximum number of liars' inputs kept for the comparison. Further ones count as missing. */
const KEPT_INPUTS = 4;

/** Whether a projection is a survivor's own statement about exactly this proposal. */
export function isProjectionOf(
	projection: Projection,
	hash: Uint8Array,
	survivors: ReadonlySet<PeerId>,
	modulusBits: number,
): boolean {
	return (
		survivors.has(projection.author) &&
		equalBytes(projection.proposalHash, hash) &&
		isPacked(projection.packed, modulusBits, PROJECTIONS) &&
		isAuthentic(projection)
	);
}

export class ProjectionAudit {
	readonly #context: Context;
	readonly #workPrefix: string;
	readonly #proposalHash: Uint8Array;
	readonly #claims: ReadonlyMap<PeerId, Projection>;
	readonly #hashOf: (survivor: PeerId) => Uint8Array | undefined;
	readonly #waiting: PeerId[];
	readonly #asked = new Set<PeerId>();
	readonly #projecting = new Map<PeerId, Uint8Array>();
	readonly #liars = new Map<PeerId, Uint8Array | undefined>();
	readonly #silent = new Set<PeerId>();

	/**
	 * @param workPrefix the part of each work id before the survivor's name
	 * @param hashOf returns the input hash that a survivor signed, if this node knows it
	 */
	constructor(
		context: Context,
		workPrefix: string,
		proposalHash: Uint8Array,
		claims: readonly Projection[],
		hashOf: (survivor: PeerId) => Uint8Array | undefined,
	) {
		this.#context = context;
		this.#workPrefix = workPrefix;
		this.#proposalHash = proposalHash;
		this.#claims = new Map(claims.map((claim) => [claim.author, claim]));
		this.#hashOf = hashOf;
		this.#waiting = [...this.#claims.keys()].filter((peer) => hashOf(peer) !== undefined);
		for (const peer of this.#claims.keys()) if (hashOf(peer) === undefined) this.#silent.add(peer);
	}

	/** The survivors that lied (with their input, if kept) or did not reply. */
	get doubted(): ReadonlyMap<PeerId, Uint8Array | undefined> {
		return new Map([...[...this.#silent].map((peer) => [peer, undefined] as const), ...this.#liars]);
	}

	get done(): boolean {
		return this.#waiting.length + this.#asked.size + this.#projecting.size === 0;
	}

	/** Repeats unanswered requests and sends further ones. */
	prompt(out: Outbox): void {
		for (const peer of this.#asked) this.#ask(peer, out);
		this.#advance(out);
	}

	#advance(out: Outbox): void {
		while (this.#waiting.length > 0 && this.#asked.size + this.#projecting.size < AT_A_TIME) {
			const next = this.#waiting.shift() as PeerId;
			this.#asked.add(next);
			this.#ask(next, out);
		}
	}

	#ask(peer: PeerId, out: Outbox): void {
		out.send(peer, { kind: "inputRequest", proposalHash: this.#proposalHash });
	}

	/** Stops waiting for the survivors that were asked and have not replied. */
	deadline(out: Outbox): void {
		for (const peer of this.#asked) this.#silent.add(peer);
		this.#asked.clear();
		this.#advance(out);
	}

	take({ meta }: MessageOf<"input">, from: PeerId, blob: Uint8Array | undefined, out: Outbox): void {
		const { length, modulusBits } = this.#context.config;
		const hash = this.#hashOf(from);
		if (meta.author !== from || blob === undefined || !isPacked(blob, modulusBits, length)) return;
		if (hash === undefined || !equalBytes(vectorHash(blob), hash) || !this.#asked.delete(from)) return;
		this.#projecting.set(from, blob);
		const seed = projectionSeed(this.#proposalHash);
		out.work(this.#workPrefix + from, { kind: "project", packed: blob, seed, length, modulusBits });
	}

	projected(survivor: PeerId, actual: Uint8Array, out: Outbox): void {
		const packed = this.#projecting.get(survivor);
		const claim = this.#claims.get(survivor);
		if (packed === undefined || claim === undefined) return;
		this.#projecting.delete(survivor);
		if (!equalBytes(claim.packed, actual)) {
			this.#liars.set(survivor, this.#liars.size < KEPT_INPUTS ? packed : undefined);
			out.fault(
				survivor,
				"wrong_projection",
				`${survivor} sent a projection that does not match its masked input.`,
			);
		}
		this.#advance(out);
	}
}

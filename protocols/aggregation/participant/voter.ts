/** A participant's phase 3: checks proposals and stores the data of those that it can vote for. */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { isPacked } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import type { InputValidator, ShownSession } from "../inputValidation/index.ts";
import { evidenceFlaw, proposalFlaw, proposalHash } from "../proposal.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { claimsOf } from "../runtime/publicParts.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { Evidence, MessageOf, Projection, Proposal, Proposed } from "../wire/messages.ts";
import { projectionSeed, vectorHash } from "../wire/sessionId.ts";
import { canonical, signStatement } from "../wire/statements.ts";
import type { Contributor } from "./contributor.ts";
import { encodeHeld, type HeldPart, type HeldSession } from "./heldSession.ts";
import { RelayedPayload } from "./relayedPayload.ts";

export const PROJECT_WORK = "project:";

/** The number of distinct proposals kept. An honest coordinator makes only one. */
const MAX_PROPOSALS = 4;

export class Voter {
	readonly #context: Context;
	readonly #contributor: Contributor;
	readonly #validator: InputValidator;
	/** The received proposals, by hex hash. */
	readonly #messages = new Map<string, MessageOf<"propose">>();
	/** Decided proposals that this node did not review. */
	readonly #learned = new Map<string, { readonly proposed: Proposed; readonly evidence: Evidence }>();
	/** Masked sums, by hex of their hash. */
	readonly #sums = new Map<string, Uint8Array>();
	/** The hex hashes of acceptable proposals whose data is complete. */
	readonly #accepted = new Set<string>();
	readonly #projections = new Map<string, Projection>();
	/** The session's records, if this node is outside the roster. */
	#shown: ShownSession | undefined;
	/** The hash of an acceptable proposal for which some survivors' public parts have not arrived yet. */
	#waitingForParts: Uint8Array | undefined;
	readonly #relayed: RelayedPayload;
	/** The hash of an acceptable proposal whose masked sum a relay is to send. */
	#waitingForSum: Uint8Array | undefined;
	/** The proposal that cannot be judged yet: its proofs are being checked. */
	#waitingForProofs:
		| { readonly message: MessageOf<"propose">; readonly blob: Uint8Array | undefined }
		| undefined;

	constructor(context: Context, contributor: Contributor, validator: InputValidator) {
		this.#context = context;
		this.#contributor = contributor;
		this.#validator = validator;
		this.#relayed = new RelayedPayload(context, "sum");
	}

	/** Whether this node can vote for the proposal. */
	accepts(hash: Uint8Array): boolean {
		return this.#accepted.has(toHex(hash));
	}

	proposalOf(hash: Uint8Array): Proposed | undefined {
		const key = toHex(hash);
		return this.#messages.get(key)?.proposed ?? this.#learned.get(key)?.proposed;
	}

	/** Returns the signed inputs of this node's neighbors. It reveals nothing without them. */
	evidenceFor(hash: Uint8Array): Evidence | undefined {
		const key = toHex(hash);
		return this.#messages.get(key)?.evidence ?? this.#learned.get(key)?.evidence;
	}

	sum(sumHash: Uint8Array): Uint8Array | undefined {
		return this.#sums.get(toHex(sumHash));
	}

	/** Keeps a masked sum that some known proposal commits to, and accepts a proposal that was waiting for it. */
	keepSum(packed: Uint8Array, out: Outbox): boolean {
		const hash = vectorHash(packed);
		const known = [...this.#messages.values(), ...this.#learned.values()];
		if (!known.some(({ proposed }) => equalBytes(proposed.proposal.sumHash, hash))) return false;
		const { length, modulusBits } = this.#context.config;
		if (!isPacked(packed, modulusBits, length)) return false;
		this.#holdSum(hash, packed, out);
		const waiting = this.#waitingForSum;
		if (waiting !== undefined && !this.accepts(waiting)) this.#acceptWhenComplete(waiting, out);
		return true;
	}

	#holdSum(sumHash: Uint8Array, packed: Uint8Array, out: Outbox): void {
		this.#sums.set(toHex(sumHash), packed);
		for (const asker of this.#relayed.settle(out)) out.send(asker, { kind: "sum", sumHash }, packed);
	}

	/** Answers a request for a masked sum, now or when the proposal brings it. */
	serveSum({ sumHash }: MessageOf<"sumRequest">, from: PeerId, out: Outbox): void {
		const packed = this.sum(sumHash);
		if (packed === undefined) this.#relayed.defer(from);
		else out.send(from, { kind: "sum", sumHash }, packed);
	}

	expired(timerId: string, out: Outbox): void {
		this.#relayed.expired(timerId, out);
	}

	connectionLost(peer: PeerId, out: Outbox): void {
		this.#relayed.connectionLost(peer, out);
	}

	/**
	 * Records a decided proposal, with the signed metas of this node's neighborhood.
	 * @returns the flaw, or undefined
	 */
	learn(proposed: Proposed, evidence: Evidence): string | undefined {
		const key = toHex(proposalHash(this.#context.sidPre, proposed.proposal));
		if (this.#messages.has(key) || this.#learned.has(key)) return undefined;
		const flaw =
			proposalFlaw(this.#context, proposed, undefined) ??
			evidenceFlaw(this.#context, proposed, evidence, this.#context.self);
		if (flaw === undefined) this.#learned.set(key, { proposed, evidence });
		return flaw;
	}

	/** Restores the accepted proposal after a restart. */
	restore({ proposal, sum, shown }: HeldSession): void {
		const { proposed, screening, session = shown } = proposal;
		this.#shown = session;
		const key = toHex(proposalHash(this.#context.sidPre, proposed.proposal));
		if (session !== undefined) this.#validator.observe(proposed.proposal, session);
		if (screening !== undefined) this.#validator.learn(screening);
		this.#messages.set(key, proposal);
		this.#sums.set(toHex(proposed.proposal.sumHash), sum);
		this.#accepted.add(key);
	}

	/** Stores the session's records at a member outside the roster. */
	show({ adverts, bundles }: ShownSession): void {
		if (this.#context.config.screening !== undefined && this.#validator.scope === undefined)
			this.#shown = { adverts, bundles };
	}

	/** Checks a proposal and its masked sum, and accepts it once all its data has arrived. */
	review(message: MessageOf<"propose">, blob: Uint8Array | undefined, out: Outbox): void {
		const { proposed, evidence, screening } = message;
		const { config, sidPre, coordinator, headers, members, self } = this.#context;
		const hash = proposalHash(sidPre, proposed.proposal);
		const key = toHex(hash);
		if (this.#accepted.has(key)) {
			this.#answer(hash, out);
			return;
		}
		if (proposed.origin.author !== coordinator || !headers.note(proposed.origin, sidPre, members, out))
			return;
		if (this.#shown !== undefined && this.#contributor.sharing === undefined)
			this.#validator.observe(proposed.proposal, this.#shown);
		// Without a view of the share set, this node cannot evaluate the transcript and abstains.
		if (config.screening !== undefined && this.#validator.scope === undefined) return;
		// A voter outside the roster checks the proposal against the session that it was shown.
		const sharing = this.#validator.scope?.sharing ?? this.#contributor.sharing;
		const early =
			proposalFlaw(this.#context, proposed, sharing) ?? (screening && this.#validator.learn(screening));
		this.#waitingForProofs = undefined;
		if (early === undefined && !this.#validator.complete(proposed.proposal, out)) {
			this.#waitingForProofs = { message, blob };
			return;
		}
		const flaw =
			early ??
			this.#validator.survivorsFlaw(proposed.proposal) ??
			evidenceFlaw(this.#context, proposed, evidence, self) ??
			this.#ownFlaw(proposed, evidence);
		if (flaw !== undefined) {
			out.fault(
				coordinator,
				"bad_proposal",
				`${coordinator} proposed an unacceptable survivor set: ${flaw}.`,
			);
			return;
		}
		if (!this.#messages.has(key) && this.#messages.size >= MAX_PROPOSALS) return;
		const { sumHash } = proposed.proposal;
		if (this.sum(sumHash) === undefined && message.relay !== undefined && this.#context.isSparse) {
			this.#waitingForSum = hash;
			this.#relayed.fetch({ kind: "sumRequest", sumHash }, message.relay, coordinator, out);
		} else if (this.sum(sumHash) === undefined) {
			// Voters must hold the sum, so that it can be fetched from any of them.
			const packed = blob !== undefined && isPacked(blob, config.modulusBits, config.length);
			if (!packed || !equalBytes(vectorHash(blob), sumHash)) {
				out.fault(coordinator, "bad_sum", `${coordinator} sent a masked sum that is not the proposed one.`);
				return;
			}
			this.#holdSum(sumHash, blob, out);
		}
		this.#messages.set(key, message);
		this.#acceptWhenComplete(hash, out);
	}

	/** Handles the arrival of a public part, which may complete the proposal that was waiting for it. */
	partArrived(out: Outbox): void {
		const unjudged = this.#waitingForProofs;
		if (unjudged !== undefined && this.#validator.holdsAll(unjudged.message.proposed.proposal))
			this.review(unjudged.message, unjudged.blob, out);
		const waiting = this.#waitingForParts;
		this.#waitingForParts = undefined;
		if (waiting !== undefined) this.#acceptWhenComplete(waiting, out);
	}

	/** Voters must hold the masked sum and the survivors' public parts. */
	#acceptWhenComplete(hash: Uint8Array, out: Outbox): void {
		const message = this.#messages.get(toHex(hash));
		if (message === undefined || this.sum(message.proposed.proposal.sumHash) === undefined) return;
		if (!this.#context.parts.complete(claimsOf(message.evidence.metas), out)) {
			this.#waitingForParts = hash;
			return;
		}
		this.#accepted.add(toHex(hash));
		out.output({ kind: "phase", phase: "vote" });
		out.output({ kind: "accepted", hash, held: encodeHeld(this.#context, this.#heldFor(message)) });
		this.#answer(hash, out);
	}

	#heldFor(message: MessageOf<"propose">): HeldSession {
		const { proposal } = message.proposed;
		const parts = claimsOf(message.evidence.metas).flatMap((claim): HeldPart[] => {
			const part = this.#context.parts.partOf(claim);
			return part === undefined ? [] : [{ of: "input", ...claim, part }];
		});
		return {
			proposal: { ...message, relay: undefined },
			sum: this.#sums.get(toHex(proposal.sumHash)) as Uint8Array,
			secrets: this.#contributor.secrets,
			shown: this.#contributor.sharing === undefined ? this.#shown : undefined,
			parts,
		};
	}

	/** A proposal must include this node's input if the coordinator acknowledged it. */
	#ownFlaw({ proposal }: Proposed, evidence: Evidence): string | undefined {
		const { meta, acknowledged, rosterRoot } = this.#contributor;
		if (rosterRoot !== undefined && !equalBytes(rosterRoot, proposal.rosterRoot)) {
			return "it is based on a different roster than this node received";
		}
		if (meta === undefined || !acknowledged || this.#validator.leftOut(proposal)) return undefined;
		const listed = evidence.metas.find(({ author }) => author === this.#context.self);
		const other = listed !== undefined && !equalBytes(canonical(listed), canonical(meta));
		return other || !this.#survives(proposal) ? "it leaves out this node's confirmed input" : undefined;
	}

	#survives(proposal: Proposal): boolean {
		return this.#context.graph.isIn(proposal.survivors, this.#context.self);
	}

	/** Replies to the coordinator. A survivor includes the projections of its masked input. */
	#answer(hash: Uint8Array, out: Outbox): void {
		const key = toHex(hash);
		const proposed = this.#messages.get(key)?.proposed;
		const { packed } = this.#contributor;
		const projects = proposed !== undefined && packed !== undefined && this.#survives(proposed.proposal);
		if (projects && !this.#projections.has(key)) {
			const { length, modulusBits } = this.#context.config;
			out.work(PROJECT_WORK + key, {
				kind: "project",
				packed,
				seed: projectionSeed(hash),
				length,
				modulusBits,
			});
			return;
		}
		const projection = this.#projections.get(key);
		const holds = this.#contributor.secrets !== undefined;
		out.send(this.#context.coordinator, { kind: "judged", proposalHash: hash, holds, projection });
	}

	/** Handles a finished projection. */
	completed(hash: Uint8Array, result: AggregationTaskResult, out: Outbox): void {
		if (result.kind !== "project") return;
		const projection = signStatement<Projection>(this.#context.config.self, {
			kind: "projection",
			proposalHash: hash,
			packed: result.packed,
		});
		this.#projections.set(toHex(hash), projection);
		this.#answer(hash, out);
	}
}

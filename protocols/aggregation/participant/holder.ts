/**
 * Reveals secrets of the decided sum to any participant that asks, but only one kind of secret per member.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { openPart } from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import type { Sharing } from "../cohort/cohort.ts";
import type { Contributor } from "../participant/contributor.ts";
import { droppedOf, proposalFlaw, survivorsOf } from "../proposal.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { recordsOf } from "../unmasking/cohortRecords.ts";
import type { MessageOf, Proposal, Reveal } from "../wire/messages.ts";
import { sharingContext } from "../wire/sessionId.ts";
import { signStatement } from "../wire/statements.ts";
import type { Voter } from "./voter.ts";

export class Holder {
	readonly #context: Context;
	readonly #contributor: Contributor;
	readonly #voter: Voter;
	/** The hash of the only proposal whose secrets may ever be revealed. */
	#decided: Uint8Array | undefined;
	/** This node's view of the decided proposal's session, once it is known to be the same session. */
	#sharing: Sharing | undefined;
	#reveal: Reveal | undefined;
	#isClosed = false;

	constructor(context: Context, contributor: Contributor, voter: Voter) {
		this.#context = context;
		this.#contributor = contributor;
		this.#voter = voter;
	}

	/**
	 * Records the decision, which must already be on disk. The holder reveals a survivor's self seed or a
	 * dropped member's mask key, never both: together they would expose the input.
	 */
	decide(hash: Uint8Array): void {
		if (!this.#isClosed) this.#decided = hash;
	}

	/** Stops revealing, before this node votes that the sum is lost. */
	close(): void {
		this.#isClosed = true;
		this.#decided = undefined;
	}

	/** The decided proposal, if this node may open anything for it. */
	#openable(hash: Uint8Array): { readonly proposal: Proposal; readonly sharing: Sharing } | undefined {
		if (this.#decided === undefined || !equalBytes(this.#decided, hash)) return undefined;
		const proposed = this.#voter.proposalOf(hash);
		const { sharing } = this.#contributor;
		if (proposed === undefined || sharing === undefined) return undefined;
		// The evidence shows that this node's neighbors masked against the same share set.
		if (this.#voter.evidenceFor(hash) === undefined) return undefined;
		if (this.#sharing !== sharing) {
			if (proposalFlaw(this.#context, proposed, sharing) !== undefined) return undefined;
			this.#sharing = sharing;
		}
		return { proposal: proposed.proposal, sharing };
	}

	/** Reveals this node's own seed, if it is a survivor, and its shares of the members that dropped out. */
	reveal(hash: Uint8Array, to: PeerId, out: Outbox): void {
		const openable = this.#openable(hash);
		const { selfSeed: seed } = this.#contributor;
		const { config, graph, self } = this.#context;
		if (openable === undefined || seed === undefined) return;
		const { proposal, sharing } = openable;
		// Only the self mask hides a non-survivor's late input, so its seed stays secret.
		if (!graph.isIn(proposal.survivors, self)) return;
		this.#reveal ??= signStatement<Reveal>(config.self, { kind: "reveal", proposalHash: hash, seed });
		const parts = this.#openParts(sharing, proposal, droppedOf(graph, proposal));
		out.send(to, { kind: "reveal", reveal: this.#reveal, parts });
	}

	/** Opens shares for survivors (self seed) or dropped members (mask key), as decided. */
	openShares({ proposalHash, targets }: MessageOf<"shareRequest">, from: PeerId, out: Outbox): void {
		const openable = this.#openable(proposalHash);
		if (openable === undefined) return;
		const parts = this.#openParts(openable.sharing, openable.proposal, targets);
		if (parts.length > 0) out.send(from, { kind: "shareReply", sid: openable.sharing.roster.sid, parts });
	}

	#openParts(
		{ roster: { sid } }: Sharing,
		proposal: Proposal,
		targets: readonly PeerId[],
	): MessageOf<"shareReply">["parts"] {
		if (targets.length === 0) return [];
		const { graph } = this.#context;
		const survivors = new Set(survivorsOf(graph, proposal));
		const dropped = new Set(droppedOf(graph, proposal));
		return targets.flatMap((target) => {
			const held = this.#contributor.heldShareOf(target);
			if (held === undefined || (!survivors.has(target) && !dropped.has(target))) return [];
			const part = survivors.has(target) ? "seed" : "maskKey";
			const opened = openPart(sharingContext(sid, target), held, part);
			const { index, value, partSalt } = opened;
			return [{ target, part, index, value, partSalt, others: [...opened.others], proof: opened.proof }];
		});
	}

	/** Reveals the seeds of the edges to dropped members whose mask key cannot be reconstructed. */
	openEdges({ proposalHash, targets }: MessageOf<"edgeRequest">, from: PeerId, out: Outbox): void {
		const openable = this.#openable(proposalHash);
		if (openable === undefined) return;
		const dropped = new Set(droppedOf(this.#context.graph, openable.proposal));
		const edges = targets.flatMap((peer) => {
			const seed = dropped.has(peer) ? this.#contributor.pairSeedTo(peer) : undefined;
			return seed === undefined ? [] : [{ peer, seed }];
		});
		if (edges.length > 0) out.send(from, { kind: "edgeReply", sid: openable.sharing.roster.sid, edges });
	}

	/**
	 * Reveals a dropped member's own seeds with the survivors. Its mask key would reveal the same, and its self
	 * mask stays secret.
	 */
	openOwnEdges(hash: Uint8Array, to: PeerId, out: Outbox): void {
		const openable = this.#openable(hash);
		const { graph, self } = this.#context;
		if (openable === undefined || !droppedOf(graph, openable.proposal).includes(self)) return;
		const edges = survivorsOf(graph, openable.proposal).flatMap((peer) => {
			const seed = this.#contributor.pairSeedTo(peer);
			return seed === undefined ? [] : [{ peer, seed }];
		});
		out.send(to, { kind: "ownEdges", sid: openable.sharing.roster.sid, edges });
	}

	/** Sends the collector this node's records of its neighborhood. */
	showRecords({ targets }: MessageOf<"recordsRequest">, from: PeerId, out: Outbox): void {
		const { sharing } = this.#contributor;
		const evidence = this.#decided && this.#voter.evidenceFor(this.#decided);
		const records = sharing && recordsOf(sharing, evidence, this.#context.self, targets);
		if (records !== undefined) out.send(from, records);
	}
}

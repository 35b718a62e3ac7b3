/** The collector's store of revealed secrets and shares, each verified on arrival. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { checkPart, reconstruct, type SharedPart } from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import { hasEdge, type Sharing } from "../cohort/cohort.ts";
import { droppedOf, survivorsOf } from "../proposal.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { Bundle, MessageOf, OpenedPartMessage, Proposed } from "../wire/messages.ts";
import { sharingContext } from "../wire/sessionId.ts";
import { isAuthentic, statementHash } from "../wire/statements.ts";
import { type Conviction, listingOf } from "./conviction.ts";
import { isEdgeSeed, isMaskSecret, isSelfSeed, type UnmaskingSecrets } from "./secrets.ts";

export class SecretCollection {
	readonly #proposalHash: Uint8Array;
	readonly #sharing: Sharing;
	readonly #survivors: ReadonlySet<PeerId>;
	readonly #dropped: ReadonlySet<PeerId>;
	readonly #seeds = new Map<PeerId, Uint8Array>();
	readonly #maskSecrets = new Map<PeerId, Uint8Array>();
	/**
	 * Dropped members that shared a different mask key than they advertised, each with the proof. Their edge
	 * seeds are requested instead.
	 */
	readonly #wrongSecrets = new Map<PeerId, Conviction>();
	/** The seeds of the edges to those members, by dropped member and survivor. */
	readonly #edges = new Map<PeerId, Map<PeerId, Uint8Array>>();
	/** Verified parts of shares, by target and holder index. */
	readonly #parts = new Map<PeerId, Map<number, OpenedPartMessage>>();
	readonly #silent: Set<PeerId>;
	#conviction: Conviction | undefined;

	/** @param sharing must include the adverts and bundles of the whole cohort */
	constructor({ proposal, origin }: Proposed, sharing: Sharing) {
		this.#proposalHash = origin.proposalHash;
		this.#sharing = sharing;
		const { graph } = sharing.roster;
		this.#survivors = new Set(survivorsOf(graph, proposal));
		this.#silent = new Set(this.#survivors);
		this.#dropped = new Set(droppedOf(graph, proposal));
	}

	/** Proof that a survivor's shares do not reconstruct its seed. */
	get conviction(): Conviction | undefined {
		return this.#conviction;
	}

	/** Proof against a dropped member with a wrong mask key, as long as some survivor has not opened its edge to it. */
	get convictionOfDropped(): Conviction | undefined {
		return [...this.#wrongSecrets].find(([gone]) => !this.#hasAllEdges(gone))?.[1];
	}

	get survivors(): readonly PeerId[] {
		return [...this.#survivors];
	}

	/** The survivors that revealed their own seed, in the order of arrival. */
	revealers(): PeerId[] {
		return [...this.#seeds.keys()].filter((survivor) => !this.#silent.has(survivor));
	}

	/** Survivors whose reveal has not arrived. */
	silent(): PeerId[] {
		return [...this.#silent];
	}

	/** Accepts a survivor's own seed, and blames the survivor if it does not match the commitment. */
	reveal({ reveal, parts }: MessageOf<"reveal">, from: PeerId, out: Outbox): void {
		const { author, proposalHash, seed } = reveal;
		if (author !== from || !this.#silent.has(author)) return;
		if (!equalBytes(proposalHash, this.#proposalHash) || !isAuthentic(reveal)) return;
		this.#silent.delete(author);
		if (isSelfSeed(this.#sharing, author, seed)) this.#seeds.set(author, seed);
		else
			out.fault(author, "wrong_reveal", `${author} revealed a self seed that does not match its commitment.`);
		this.#takeParts(parts, from, out);
	}

	/** Accepts opened parts of shares, and reconstructs a secret once t of them have arrived. */
	reply({ sid, parts }: MessageOf<"shareReply">, from: PeerId, out: Outbox): void {
		if (equalBytes(sid, this.#sharing.roster.sid)) this.#takeParts(parts, from, out);
	}

	#takeParts(parts: readonly OpenedPartMessage[], from: PeerId, out: Outbox): void {
		const { roster, bundles } = this.#sharing;
		for (const opened of parts) {
			const { target, part } = opened;
			const bundle = bundles.get(target);
			if (bundle === undefined || part !== this.#partOf(target)) continue;
			const holders = roster.graph.holdersOf(target);
			const claim = {
				context: sharingContext(roster.sid, target),
				root: bundle.root,
				holders: holders.length,
				part,
				opened,
			};
			if (holders[opened.index - 1] !== from || !checkPart(claim)) {
				out.fault(from, "wrong_share", `${from} opened a share of ${target} that ${target} did not deal.`);
				continue;
			}
			if (!this.#wantsParts(target) || this.#conviction?.bundle.author === target) continue;
			const known = this.#parts.get(target) ?? new Map<number, OpenedPartMessage>();
			this.#parts.set(target, known.set(opened.index, opened));
			this.#reconstruct(target, part, known, out);
		}
	}

	#reconstruct(
		target: PeerId,
		part: SharedPart,
		parts: ReadonlyMap<number, OpenedPartMessage>,
		out: Outbox,
	): void {
		const { threshold } = this.#sharing.roster;
		if (parts.size < threshold) return;
		const shares = [...parts.values()].map(({ index, value: share }) => ({ index, share }));
		const secret = reconstruct(shares, threshold, part);
		if (part === "seed" && isSelfSeed(this.#sharing, target, secret)) this.#seeds.set(target, secret);
		else if (part === "maskKey" && isMaskSecret(this.#sharing, target, secret))
			this.#maskSecrets.set(target, secret);
		else {
			const { bundles, roster } = this.#sharing;
			const proof = { bundle: bundles.get(target) as Bundle, parts: [...parts.values()].slice(0, threshold) };
			if (part === "maskKey") this.#wrongSecrets.set(target, { ...proof, listed: listingOf(roster, target) });
			else this.#conviction ??= proof;
			out.fault(target, "wrong_secret", `${target} shared a secret that does not match its commitment.`);
		}
	}

	/** Accepts the seeds of edges to members whose mask key cannot be reconstructed. */
	edgeReply({ sid, edges }: MessageOf<"edgeReply">, from: PeerId, out: Outbox): void {
		if (!equalBytes(sid, this.#sharing.roster.sid) || !this.#survivors.has(from)) return;
		for (const { peer, seed } of edges) {
			if (!this.#wrongSecrets.has(peer)) continue;
			if (isEdgeSeed(this.#sharing, from, peer, seed)) this.#edgesOf(peer).set(from, seed);
			else
				out.fault(
					from,
					"wrong_reveal",
					`${from} revealed a seed shared with ${peer} that does not match its tag.`,
				);
		}
	}

	/** Accepts a dropped member's own seeds for its edges to the survivors. */
	ownEdges({ sid, edges }: MessageOf<"ownEdges">, from: PeerId, out: Outbox): void {
		if (!equalBytes(sid, this.#sharing.roster.sid) || !this.#dropped.has(from)) return;
		for (const { peer, seed } of edges) {
			if (!this.#survivors.has(peer) || !hasEdge(this.#sharing, peer, from)) continue;
			if (isEdgeSeed(this.#sharing, peer, from, seed)) this.#edgesOf(from).set(peer, seed);
			else
				out.fault(
					from,
					"wrong_reveal",
					`${from} revealed a seed shared with ${peer} that does not match its tag.`,
				);
		}
	}

	/** Dropped members whose masks are not known yet. */
	lost(): PeerId[] {
		return [...this.#dropped].filter((gone) => !this.#maskSecrets.has(gone) && !this.#hasAllEdges(gone));
	}

	#hasAllEdges(gone: PeerId): boolean {
		const known = this.#edges.get(gone);
		if (known === undefined) return false;
		return this.survivors.every((survivor) => known.has(survivor) || !hasEdge(this.#sharing, survivor, gone));
	}

	/** The kind of share the decision allows for a target. */
	#partOf(target: PeerId): SharedPart | undefined {
		if (this.#survivors.has(target)) return "seed";
		return this.#dropped.has(target) ? "maskKey" : undefined;
	}

	#wantsParts(target: PeerId): boolean {
		if (this.#seeds.has(target) || this.#maskSecrets.has(target) || this.#wrongSecrets.has(target))
			return false;
		return !this.#hasAllEdges(target);
	}

	/** Members whose secrets are still needed from their share holders. */
	#missingSecrets(): PeerId[] {
		return [...this.#survivors, ...this.#dropped].filter((member) => this.#wantsParts(member));
	}

	/** Returns the missing secrets for which a holder has not revealed its share. */
	wantedFrom(holder: PeerId): PeerId[] {
		const { graph } = this.#sharing.roster;
		return this.#missingSecrets().filter((target) => {
			const index = graph.holderIndex(target, holder) + 1;
			return index > 0 && !this.#parts.get(target)?.has(index);
		});
	}

	/** Members whose edge to this survivor is needed. */
	edgesWantedFrom(survivor: PeerId): PeerId[] {
		if (this.#wrongSecrets.size === 0 || !this.#survivors.has(survivor)) return [];
		return [...this.#wrongSecrets.keys()].filter(
			(gone) => hasEdge(this.#sharing, survivor, gone) && !this.#edgesOf(gone).has(survivor),
		);
	}

	#edgesOf(gone: PeerId): Map<PeerId, Uint8Array> {
		return this.#edges.getOrInsert(gone, new Map());
	}

	/** Returns the complete secrets, or a description of what is missing. */
	opening(): UnmaskingSecrets | { readonly lacks: string } {
		const { roster, bundles, cohort } = this.#sharing;
		const { graph } = roster;
		const secrets = this.#missingSecrets();
		const edges = this.survivors.filter((survivor) => this.edgesWantedFrom(survivor).length > 0);
		if (secrets.length + edges.length > 0)
			return { lacks: `secrets of ${[...secrets, ...edges].join(", ")}` };
		return {
			seeds: this.survivors.map((survivor) => this.#seeds.get(survivor) as Uint8Array),
			rests: cohort.map((member) => statementHash(bundles.get(member) as Bundle)),
			dropped: [...this.#dropped].map((peer) => {
				const { seedCommitment: commitment } = bundles.get(peer) as Bundle;
				const maskSecret = this.#maskSecrets.get(peer);
				if (maskSecret !== undefined) return { commitment, masks: { maskSecret } };
				const edges = [...this.#edgesOf(peer)].map(([survivor, seed]) => ({ peer: survivor, seed }));
				return { commitment, masks: { edges } };
			}),
			roster:
				this.#maskSecrets.size === 0
					? []
					: graph.members.flatMap((peer) => {
							const advert = roster.adverts.get(peer);
							if (advert === undefined) return [];
							return [{ peer, maskKey: advert.maskKey, rest: statementHash(advert) }];
						}),
			bundles: [...this.#dropped].flatMap((peer) =>
				this.#maskSecrets.has(peer) ? [] : [bundles.get(peer) as Bundle],
			),
		};
	}
}

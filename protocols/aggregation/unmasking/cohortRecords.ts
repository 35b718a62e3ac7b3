/**
 * Gathers all members' adverts, sharings and signed inputs for the unmasking collector. The coordinator
 * already has them. In a sparse cohort, another collector asks each member for its own, or the neighbors of
 * members that are gone.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { MerkleTree } from "#crypto/primitives/merkle.ts";
import type { PeerId } from "../../contract.ts";
import { encodeMembers } from "../../memberSet.ts";
import {
	advertFlaw,
	advertLeaf,
	bundleFlaw,
	bundleLeaf,
	cohortTree,
	metaLeaf,
	neighbourhoodOf,
	partOfTree,
	type Roster,
	rosterRootOf,
	type Sharing,
} from "../cohort/cohort.ts";
import { survivorsOf } from "../proposal.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { Advert, Bundle, Evidence, InputMeta, MessageOf, Proposal } from "../wire/messages.ts";
import { isAuthentic } from "../wire/statements.ts";

/** The number of neighbors asked at a time for a silent member's records. */
const ASKED_NEIGHBOURS = 3;

export class CohortRecords {
	readonly #context: Context;
	readonly #proposal: Proposal;
	readonly #survivors: ReadonlySet<PeerId>;
	readonly #sharing: Sharing;
	#adverts: Map<PeerId, Advert>;
	#bundles: Map<PeerId, Bundle>;
	/** Signed inputs of the survivors. */
	readonly #metas: Map<PeerId, InputMeta>;
	#tree: MerkleTree | undefined;
	#round = 0;

	/**
	 * @param sharing this node's view of the session
	 * @param metas the signed inputs in the sum that this node knows
	 */
	constructor(context: Context, proposal: Proposal, sharing: Sharing, metas: readonly InputMeta[]) {
		this.#context = context;
		this.#proposal = proposal;
		this.#survivors = new Set(survivorsOf(context.graph, proposal));
		this.#sharing = sharing;
		this.#adverts = new Map(sharing.roster.adverts);
		this.#bundles = new Map(sharing.bundles);
		this.#metas = new Map(metas.map((meta) => [meta.author, meta]));
	}

	/** Returns the complete share set, once all records have arrived. */
	whole(): Sharing | undefined {
		if (this.#missing().length > 0 || this.#metaTree() === undefined || !this.#areDecided()) return undefined;
		const roster: Roster = { ...this.#sharing.roster, adverts: this.#adverts };
		return { ...this.#sharing, roster, bundles: this.#bundles };
	}

	/**
	 * Whether the adverts and sharings received from others match the decided trees. If not, they are requested
	 * again. A member may also have signed different ones, against which its honest holders' shares would look
	 * invalid.
	 */
	#areDecided(): boolean {
		const { graph } = this.#context;
		const { roster, bundles } = this.#sharing;
		if (this.#adverts.size === roster.adverts.size && this.#bundles.size === bundles.size) return true;
		const members = encodeMembers(graph.members, roster.members);
		const rosterRoot = rosterRootOf(members, cohortTree(graph, this.#adverts, advertLeaf).root);
		if (!equalBytes(rosterRoot, this.#proposal.rosterRoot)) this.#adverts = new Map(roster.adverts);
		else if (equalBytes(cohortTree(graph, this.#bundles, bundleLeaf).root, this.#proposal.shareTree))
			return true;
		else this.#bundles = new Map(bundles);
		return false;
	}

	/** Returns `member`'s view of the signed inputs, once the records are complete. */
	evidenceFor(member: PeerId): Evidence | undefined {
		const { graph } = this.#context;
		const tree = this.#metaTree();
		if (tree === undefined) return undefined;
		const around = this.#context.shownTo(member);
		const { proof } = partOfTree(graph, tree, around);
		return { metas: around.flatMap((peer) => this.#metas.get(peer) ?? []), proof: [...proof] };
	}

	#metaTree(): MerkleTree | undefined {
		if (this.#tree !== undefined) return this.#tree;
		if ([...this.#survivors].some((survivor) => !this.#metas.has(survivor))) return undefined;
		const tree = cohortTree(this.#context.graph, this.#metas, metaLeaf);
		// A survivor signed a different input than the proposed one. Fetch the records again from others.
		if (equalBytes(tree.root, this.#proposal.metaTree)) this.#tree = tree;
		else this.#metas.clear();
		return this.#tree;
	}

	#missing(): PeerId[] {
		const { roster, cohort } = this.#sharing;
		const shared = new Set(cohort);
		return roster.members.filter(
			(member) =>
				!this.#adverts.has(member) ||
				(shared.has(member) && !this.#bundles.has(member)) ||
				(this.#survivors.has(member) && !this.#metas.has(member)),
		);
	}

	/**
	 * Asks each missing member for its records. From the second attempt on, also asks the member's next
	 * neighbors.
	 */
	prompt(out: Outbox): void {
		const { graph } = this.#context;
		const wanted = new Map<PeerId, PeerId[]>();
		const want = (of: PeerId, target: PeerId): void => {
			wanted.set(of, [...(wanted.get(of) ?? []), target]);
		};
		for (const target of this.#missing()) {
			want(target, target);
			const around = graph.neighboursOf(target);
			for (let i = 0; this.#round > 0 && i < ASKED_NEIGHBOURS; i++) {
				const next = (this.#round * ASKED_NEIGHBOURS + i) % around.length;
				want(around[next] as PeerId, target);
			}
		}
		this.#round++;
		for (const [peer, targets] of wanted) out.send(peer, { kind: "recordsRequest", targets });
	}

	take({ adverts, bundles, metas }: MessageOf<"records">): void {
		const { sidPre, admission } = this.#context;
		const { cohort, roster: known } = this.#sharing;
		for (const advert of adverts) {
			const wanted = !this.#adverts.has(advert.author) && known.members.includes(advert.author);
			if (wanted && advertFlaw(advert, sidPre, admission) === undefined)
				this.#adverts.set(advert.author, advert);
		}
		const roster = { ...known, adverts: this.#adverts };
		for (const bundle of bundles) {
			const wanted = !this.#bundles.has(bundle.author) && cohort.includes(bundle.author);
			if (wanted && bundleFlaw(bundle, roster) === undefined) this.#bundles.set(bundle.author, bundle);
		}
		for (const meta of metas) {
			const wanted = this.#survivors.has(meta.author) && !this.#metas.has(meta.author);
			if (wanted && equalBytes(meta.sid, roster.sid) && isAuthentic(meta)) this.#metas.set(meta.author, meta);
		}
	}
}

/** Returns a participant's records of the targets in its neighborhood. */
export function recordsOf(
	sharing: Sharing,
	evidence: Evidence | undefined,
	self: PeerId,
	targets: readonly PeerId[],
): MessageOf<"records"> | undefined {
	const around = new Set(neighbourhoodOf(sharing.roster.graph, self));
	const known = new Set(targets.filter((target) => around.has(target)));
	const adverts = [...known].flatMap((peer) => sharing.roster.adverts.get(peer) ?? []);
	const bundles = [...known].flatMap((peer) => sharing.bundles.get(peer) ?? []);
	const metas = evidence?.metas.filter(({ author }) => known.has(author)) ?? [];
	return adverts.length === 0 ? undefined : { kind: "records", adverts, bundles, metas };
}

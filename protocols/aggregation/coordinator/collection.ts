/**
 * The coordinator's store of keys, sharings and masked inputs (phases 0 to 2). Each item is verified on
 * arrival.
 */

import { KEPT_INPUT_BYTES } from "#crypto/aggregation/limits.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { column, rowOf } from "#crypto/encoding/columns.ts";
import { isPacked, packedSize } from "#crypto/masking/ringPacking.ts";
import type { MerkleTree } from "#crypto/primitives/merkle.ts";
import { MAX_PROOF_BYTES, SEALED_SHARE_BYTES, SHARE_LEAF_BYTES } from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import { encodeMembers } from "../../memberSet.ts";
import { fillBuffer, isBufferFull } from "../cohort/admission.ts";
import {
	advertFlaw,
	bundleFlaw,
	bundleLeaf,
	cohortTree,
	metaLeaf,
	neighbourhoodOf,
	partOfTree,
	type Roster,
	rosterOf,
	type Sharing,
	shareSetHashOf,
} from "../cohort/cohort.ts";
import { EncryptedShares } from "../cohort/encryptedShares.ts";
import { countNeeded } from "../cohort/roundNeeds.ts";
import { soundOpenedShare } from "../participant/contributor.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { claimsOf } from "../runtime/publicParts.ts";
import type {
	Advert,
	Bundle,
	Complaint,
	Evidence,
	InputMeta,
	MessageOf,
	OpenedShare,
} from "../wire/messages.ts";
import { LISTED_HASH_BYTES } from "../wire/messages.ts";
import { vectorHash } from "../wire/sessionId.ts";
import { canonical, isAuthentic, statementHash } from "../wire/statements.ts";
import { InputSum } from "./inputSum.ts";

export class Collection {
	readonly #context: Context;
	readonly #adverts = new Map<PeerId, Advert>();
	readonly #bundles = new Map<PeerId, Bundle>();
	/** Until U2 is fixed. */
	readonly #sealed = new Map<PeerId, EncryptedShares>();
	/** Complaints not answered yet, by dealer and holder. */
	readonly #complaints = new Map<PeerId, Map<PeerId, Complaint>>();
	readonly #opened: OpenedShare[] = [];
	readonly #disproved = new Set<PeerId>();
	readonly #metas = new Map<PeerId, InputMeta>();
	/** The masked inputs added up so far. */
	readonly sum: InputSum;
	/** The authors of the inputs in `sum`. */
	readonly #summed = new Set<PeerId>();
	/** Inputs that may still be excluded, because validation or their public part is pending. */
	readonly #kept = new Map<PeerId, Uint8Array>();
	readonly #keepsInputs: boolean;
	/** The members whose reply of each kind is missing. Kept as sets because it is read after every message. */
	readonly #without: Record<"advert" | "bundle" | "ack" | "input", Set<PeerId>>;
	roster: Roster | undefined;
	sharing: Sharing | undefined;
	#rosterTree: MerkleTree | undefined;
	#shareTree: MerkleTree | undefined;
	#metaTree: MerkleTree | undefined;

	/** @param sumWorkId the work id under which inputs are added up */
	constructor(context: Context, sumWorkId: string) {
		this.#context = context;
		this.#without = {
			advert: new Set(context.selected),
			bundle: new Set(),
			ack: new Set(),
			input: new Set(),
		};
		this.sum = new InputSum(context.config, sumWorkId);
		const { screening, keptInputBytes = KEPT_INPUT_BYTES, length, modulusBits } = context.config;
		const inputBytes = context.selected.length * packedSize(length, modulusBits);
		this.#keepsInputs = screening !== undefined && inputBytes <= keptInputBytes;
	}

	// Phase 0

	withoutAdvert(): PeerId[] {
		return [...this.#without.advert];
	}

	/** Whether all members have replied or the buffer is full. */
	get rosterComplete(): boolean {
		const { buffer, idleSeats } = this.#context.config;
		const awaited = this.#context.awaited(this.withoutAdvert());
		if (buffer === undefined) return awaited.length === 0;
		return isBufferFull([...this.#adverts.keys()], awaited, buffer.capacity, idleSeats);
	}

	/** Whether enough adverts have arrived for a roster. */
	get rosterPossible(): boolean {
		return this.#adverts.size >= countNeeded(this.#context.config).roster;
	}

	/**
	 * Adds an advert. A later advert replaces an earlier one, because its author restarted before the roster
	 * was fixed.
	 */
	addAdvert(advert: Advert, from: PeerId, out: Outbox): void {
		const { sidPre, admission } = this.#context;
		const flaw = advert.author === from ? advertFlaw(advert, sidPre, admission) : "it was signed by another";
		if (flaw === undefined) {
			this.#adverts.set(from, advert);
			this.#without.advert.delete(from);
		} else out.fault(from, "bad_advert", `The session keys of ${from} are refused: ${flaw}.`);
	}

	/** @throws AlthingError `aggregation.bad_roster` when too few members answered */
	fixRoster(): Roster {
		const { config, sidPre, graph } = this.#context;
		const { capacity = this.#adverts.size } = config.buffer ?? {};
		const taken = fillBuffer([...this.#adverts.values()], sidPre, capacity, config.idleSeats);
		const adverts = new Map(taken.map((advert) => [advert.author, advert]));
		const { roster, tree } = rosterOf(adverts, graph, sidPre, countNeeded(config).roster);
		this.#rosterTree = tree;
		this.roster = roster;
		this.#without.bundle = new Set(roster.members);
		return roster;
	}

	/** Returns `member`'s view of the roster. */
	rosterFor(member: PeerId): Omit<MessageOf<"roster">, "kind" | "header"> {
		const { graph } = this.#context;
		const around = neighbourhoodOf(graph, member);
		const { root, proof } = partOfTree(graph, this.#rosterTree as MerkleTree, around);
		return {
			members: encodeMembers(graph.members, this.roster?.members ?? []),
			root,
			adverts: around.flatMap((peer) => this.roster?.adverts.get(peer) ?? []),
			proof: [...proof],
		};
	}

	// Phase 1

	withoutBundle(): PeerId[] {
		return [...this.#without.bundle];
	}

	addBundle({ bundle, leaves, sealed }: MessageOf<"bundle">, from: PeerId, out: Outbox): void {
		const roster = this.roster;
		if (roster === undefined) return;
		const known = this.#bundles.get(from);
		if (known !== undefined) {
			if (bundle.author === from && isAuthentic(bundle) && !equalBytes(canonical(known), canonical(bundle))) {
				out.fault(from, "equivocation", `${from} signed two different sharings.`, [
					canonical(known),
					canonical(bundle),
				]);
			}
			return;
		}
		const holders = roster.graph.holdersOf(from).length;
		const flaw = bundle.author === from ? bundleFlaw(bundle, roster) : "it was signed by another";
		const fits =
			leaves.length === holders * SHARE_LEAF_BYTES && sealed.length === holders * SEALED_SHARE_BYTES;
		const shares = flaw === undefined && fits ? new EncryptedShares({ leaves, sealed }) : undefined;
		if (shares === undefined || !equalBytes(shares.root, bundle.root)) {
			const why = flaw ?? "its encrypted shares do not match its signed commitment";
			out.fault(from, "bad_bundle", `The sharing of ${from} is refused: ${why}.`);
			return;
		}
		this.#bundles.set(from, bundle);
		this.#without.bundle.delete(from);
		this.#sealed.set(from, shares);
	}

	/** Returns each neighbor's bundle with the encrypted share for `holder`. */
	sharesFor(holder: PeerId): MessageOf<"shares">["dealt"] {
		const { graph } = this.#context;
		const neighbours = graph.neighboursOf(holder);
		const paths = column(new Uint8Array(neighbours.length * MAX_PROOF_BYTES), MAX_PROOF_BYTES);
		const dealt: MessageOf<"shares">["dealt"] = [];
		for (const [i, dealer] of neighbours.entries()) {
			const bundle = this.#bundles.get(dealer);
			if (bundle === undefined) continue;
			const shares = this.#sealed.get(dealer) as EncryptedShares;
			dealt.push({ bundle, ...shares.shareAt(graph.holderIndex(dealer, holder), rowOf(paths, i)) });
		}
		return dealt;
	}

	/** Returns the hashes of the bundles that {@link sharesFor} would return, with zeros for the other neighbors. */
	shareListFor(holder: PeerId): Uint8Array {
		const neighbours = this.#context.graph.neighboursOf(holder);
		const hashes = new Uint8Array(neighbours.length * LISTED_HASH_BYTES);
		for (const [i, dealer] of neighbours.entries()) {
			const bundle = this.#bundles.get(dealer);
			if (bundle !== undefined) hashes.set(statementHash(bundle), i * LISTED_HASH_BYTES);
		}
		return hashes;
	}

	dealers(): PeerId[] {
		return [...this.#bundles.keys()].sort();
	}

	/** Starts waiting for acknowledgments. */
	awaitAcks(): void {
		this.#without.ack = new Set(this.#context.graph.order.filter((dealer) => this.#bundles.has(dealer)));
	}

	withoutAck(): PeerId[] {
		return [...this.#without.ack];
	}

	addAck({ complaints }: MessageOf<"ack">, from: PeerId): void {
		const sid = this.roster?.sid;
		// One acknowledgment per member, so that all complaints arrive before the dealers' deadline starts.
		if (sid === undefined || !this.#without.ack.delete(from)) return;
		for (const complaint of complaints) {
			const { author, dealer } = complaint;
			if (author !== from || !this.#bundles.has(dealer) || !equalBytes(complaint.sid, sid)) continue;
			// A dealer has no share to open for a member that is not among its holders.
			if (this.#context.graph.holderIndex(dealer, author) < 0 || !isAuthentic(complaint)) continue;
			const against = this.#complaints.get(dealer) ?? new Map<PeerId, Complaint>();
			this.#complaints.set(dealer, against.set(author, complaint));
		}
	}

	/** Returns the unanswered complaints against dealers that have not been disproved yet. */
	openComplaints(): Map<PeerId, Complaint[]> {
		const open = new Map<PeerId, Complaint[]>();
		for (const [dealer, against] of this.#complaints) {
			if (against.size > 0 && !this.#disproved.has(dealer)) open.set(dealer, [...against.values()]);
		}
		return open;
	}

	addOpenedShare(opened: OpenedShare, from: PeerId, out: Outbox): void {
		const { roster } = this;
		const against = this.#complaints.get(from);
		const bundle = this.#bundles.get(from);
		if (
			roster === undefined ||
			bundle === undefined ||
			opened.author !== from ||
			!against?.has(opened.holder)
		)
			return;
		if (!equalBytes(opened.sid, roster.sid) || !isAuthentic(opened)) return;
		if (soundOpenedShare(roster, bundle, opened) !== undefined) {
			against.delete(opened.holder);
			this.#opened.push(opened);
			return;
		}
		this.#disproved.add(from);
		out.fault(from, "bad_dealer", `${from} opened a share that is not on its committed polynomials.`, [
			canonical(bundle),
			canonical(opened),
		]);
	}

	/** Fixes U2: the dealers that acknowledged and have no open complaint. */
	fixCohort(): Sharing {
		const { graph } = this.#context;
		const doubted = this.openComplaints();
		const cohort = this.dealers().filter(
			(dealer) => !this.#without.ack.has(dealer) && !doubted.has(dealer) && !this.#disproved.has(dealer),
		);
		const roster = this.roster as Roster;
		const bundles = new Map(cohort.map((dealer) => [dealer, this.#bundles.get(dealer) as Bundle]));
		this.#shareTree = cohortTree(graph, bundles, bundleLeaf);
		const bits = encodeMembers(graph.members, cohort);
		const shareSetHash = shareSetHashOf(roster.sid, bits, this.#shareTree.root);
		this.sharing = { roster, cohort, bundles, shareSetHash };
		this.#without.input = new Set(cohort);
		this.#sealed.clear();
		return this.sharing;
	}

	/** Returns `member`'s view of the share set. */
	shareSetFor(member: PeerId): Omit<MessageOf<"shareSet">, "kind" | "header"> {
		const { graph } = this.#context;
		const { root, proof } = partOfTree(graph, this.#shareTree as MerkleTree, neighbourhoodOf(graph, member));
		return {
			cohort: encodeMembers(graph.members, this.sharing?.cohort ?? []),
			root,
			proof: [...proof],
			opened: this.#opened.filter(({ holder }) => holder === member),
		};
	}

	get shareTreeRoot(): Uint8Array | undefined {
		return this.#shareTree?.root;
	}

	// Phase 2

	withoutInput(): PeerId[] {
		const { publicBytes } = this.#context.config;
		if (publicBytes === undefined) return [...this.#without.input];
		return this.sharing?.cohort.filter((member) => !this.#isComplete(member)) ?? [];
	}

	/**
	 * Whether the round has its quota of inputs; later ones count as dropouts. A member could arrive early in
	 * every iteration and then fail validation, so later iterations wait for f more than the survivor
	 * threshold.
	 */
	get hasEnoughInputs(): boolean {
		const { enoughInputs, screening, iteration, minimumSurvivors, electorate } = this.#context.config;
		if (enoughInputs === undefined) return false;
		const withSpare = screening !== undefined && iteration > 0 ? minimumSurvivors + electorate.corruption : 0;
		return this.metas().length >= Math.max(enoughInputs, withSpare);
	}

	/**
	 * Verifies and stores a masked input.
	 * @returns whether to send a receipt
	 */
	addInput(meta: InputMeta, from: PeerId, blob: Uint8Array | undefined, out: Outbox): boolean {
		const sharing = this.sharing;
		const { length, modulusBits } = this.#context.config;
		if (sharing === undefined || !sharing.cohort.includes(from)) return false;
		const refuse = (why: string): false => {
			out.fault(from, "bad_input", `The masked input of ${from} is refused: ${why}.`);
			return false;
		};
		if (meta.author !== from) return refuse("it was signed by another");
		if (!isAuthentic(meta)) return refuse("its signature is wrong");
		if (!equalBytes(meta.sid, sharing.roster.sid) || !equalBytes(meta.shareSetHash, sharing.shareSetHash)) {
			return refuse("it was made for another session or share set");
		}
		if ((meta.publicHash === undefined) !== (this.#context.config.publicBytes === undefined))
			return refuse("its public part does not match the job's configuration");
		const known = this.#metas.get(from);
		if (known !== undefined) {
			if (equalBytes(canonical(known), canonical(meta))) return this.#isComplete(from);
			out.fault(from, "equivocation", `${from} signed two different inputs in one session.`, [
				canonical(known),
				canonical(meta),
			]);
			return false;
		}
		if (blob === undefined || !isPacked(blob, modulusBits, length)) {
			const expected = packedSize(length, modulusBits);
			return refuse(`its ${blob?.length ?? 0} bytes are not a packed vector of ${expected} bytes`);
		}
		if (!equalBytes(vectorHash(blob), meta.inputHash))
			return refuse("it is not the vector its author signed");
		this.#metas.set(from, meta);
		this.#without.input.delete(from);
		this.#kept.set(from, blob);
		this.addComplete(out);
		return this.#isComplete(from);
	}

	/** Adds the complete inputs that do not need to be kept to the running sum. */
	addComplete(out: Outbox): void {
		if (this.#keepsInputs) return;
		for (const [author, packed] of this.#kept) {
			if (!this.#isComplete(author)) continue;
			this.#kept.delete(author);
			this.#summed.add(author);
			this.sum.add(packed, author !== this.#context.self, out);
		}
	}

	/** The individual masked inputs by author, if the session keeps them. */
	get kept(): ReadonlyMap<PeerId, Uint8Array> | undefined {
		return this.#keepsInputs ? this.#kept : undefined;
	}

	/** Whether a member's masked input has arrived, along with its public part if it has one. */
	#isComplete(member: PeerId): boolean {
		const meta = this.#metas.get(member);
		return meta !== undefined && this.#context.parts.holds(claimsOf([meta]));
	}

	/** The signed meta of a member whose input is in the sum. */
	metaOf(member: PeerId): InputMeta | undefined {
		return this.#metas.get(member);
	}

	/** The authors of the inputs, in the order of their arrival. */
	get arrivals(): PeerId[] {
		return [...this.#metas.keys()];
	}

	/** Returns the signed metadata of every complete input, sorted. */
	metas(): InputMeta[] {
		const complete = [...this.#metas.values()].filter(({ author }) => this.#isComplete(author));
		return complete.sort((a, b) => (a.author < b.author ? -1 : 1));
	}

	/**
	 * Restricts the sum to the given members.
	 * @returns false if the inputs must be sent again to do so
	 */
	pass(passed: readonly PeerId[], out: Outbox): boolean {
		const chosen = new Set(passed);
		const waiting = passed.filter((author) => !this.#summed.has(author));
		const kept = waiting.flatMap((author) => this.#kept.get(author) ?? []);
		if ([...this.#summed].some((author) => !chosen.has(author)) || kept.length < waiting.length) return false;
		for (const author of [...this.#metas.keys()]) if (!chosen.has(author)) this.#metas.delete(author);
		for (const author of waiting) this.#summed.add(author);
		if (kept.length > 0) this.sum.addAll(kept, out);
		this.#kept.clear();
		return true;
	}

	/** Removes all inputs from the sum, before they are sent again. */
	startAgain(): void {
		this.sum.clear();
		this.#summed.clear();
	}

	/** Adds an input that has been resent and verified. */
	addAgain(author: PeerId, packed: Uint8Array, out: Outbox): void {
		this.#summed.add(author);
		this.sum.add(packed, author !== this.#context.self, out);
	}

	/** The session is over. */
	clear(): void {
		this.sum.clear();
		this.#kept.clear();
	}

	/**
	 * Builds the Merkle tree over the signed inputs in the sum.
	 * @returns the tree's root
	 */
	fixMetas(): Uint8Array {
		this.#metaTree = cohortTree(this.#context.graph, this.#metas, metaLeaf);
		return this.#metaTree.root;
	}

	/** Returns `member`'s view of the signed inputs, or undefined before they are fixed. */
	evidenceFor(member: PeerId): Evidence | undefined {
		const { graph } = this.#context;
		if (this.#metaTree === undefined) return undefined;
		const around = this.#context.shownTo(member);
		const { proof } = partOfTree(graph, this.#metaTree, around);
		return { metas: around.flatMap((peer) => this.#metas.get(peer) ?? []), proof: [...proof] };
	}
}

/** Collects the self seeds of a decided fast proposal, from their owners or from shares. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { checkPart, type DealtShare, openPart, reconstruct } from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import type { Bundle, OpenedPartMessage } from "../wire/messages.ts";
import { seedCommitment, sharingContext } from "../wire/sessionId.ts";
import { canonical } from "../wire/statements.ts";
import type { FastContext, FastOutbox } from "./context.ts";
import type { FastMessageOf, FastProposal } from "./messages.ts";

type SeedsMessage = FastMessageOf<"seeds">;

/** What this node knows of one member's self seed. */
interface Dealer {
	readonly bundle: Bundle;
	/** This node's own share. */
	readonly held: DealtShare | undefined;
	/** The verified shares that holders have revealed, by index. At most the threshold. */
	readonly shares: Map<number, OpenedPartMessage>;
	seed?: Uint8Array;
}

export class Seeds {
	readonly #context: FastContext;
	readonly #dealers: readonly Dealer[];

	/** @param held this node's share of each seed, in the order of U */
	constructor(context: FastContext, { dealings }: FastProposal, held: readonly (DealtShare | undefined)[]) {
		this.#context = context;
		this.#dealers = dealings.map(({ bundle }, position) => ({
			bundle,
			held: held[position],
			shares: new Map(),
		}));
	}

	/** The positions of the members whose seed is unknown. */
	get lacking(): number[] {
		return this.#dealers.flatMap(({ seed }, position) => (seed === undefined ? [position] : []));
	}

	/** All seeds in the order of U, once they are known. */
	get all(): Uint8Array[] | undefined {
		return this.lacking.length === 0 ? this.#dealers.map(({ seed }) => seed as Uint8Array) : undefined;
	}

	/**
	 * The first member whose shares give a wrong seed, once no other seed is lacking. Waiting for the others lets all
	 * members name the same offender.
	 */
	get offender(): PeerId | undefined {
		const lacking = this.#dealers.filter(({ seed }) => seed === undefined);
		const isProven = lacking.every(({ shares }) => shares.size >= this.#context.threshold);
		return isProven ? lacking[0]?.bundle.author : undefined;
	}

	/** Keeps the seeds and shares that match their commitments. It stops at the first that does not. */
	add(from: PeerId, { seeds, shares }: SeedsMessage, out: FastOutbox): void {
		const isSound =
			seeds.every(({ dealer, seed }) => this.addSeed(dealer, seed)) &&
			shares.every((share) => this.#addShare(share, out));
		if (!isSound)
			out.fault(from, "bad_opening", `${from} sent a seed or share that its dealer did not commit to.`);
	}

	/** @returns false if the seed does not match its commitment */
	addSeed(position: number, seed: Uint8Array): boolean {
		const dealer = this.#dealers[position];
		if (dealer === undefined) return false;
		if (dealer.seed !== undefined) return true;
		const { author, seedCommitment: committed } = dealer.bundle;
		if (!equalBytes(seedCommitment(this.#context.sid, author, seed), committed)) return false;
		dealer.seed = seed;
		return true;
	}

	#addShare(opened: OpenedPartMessage, out: FastOutbox): boolean {
		const { graph, sid, selected, threshold } = this.#context;
		const position = graph.positionOf(opened.target);
		const dealer = this.#dealers[position];
		if (dealer === undefined || opened.part !== "seed") return false;
		const { bundle, shares } = dealer;
		if (dealer.seed !== undefined || shares.size >= threshold || shares.has(opened.index)) return true;
		const claim = {
			context: sharingContext(sid, bundle.author),
			root: bundle.root,
			holders: selected.length,
		};
		if (!checkPart({ ...claim, part: "seed", opened })) return false;
		shares.set(opened.index, opened);
		if (shares.size < threshold) return true;
		const values = [...shares.values()].map(({ index, value }) => ({ index, share: value }));
		if (!this.addSeed(position, reconstruct(values, threshold, "seed"))) {
			const message = `${bundle.author} shared a secret that does not match its commitment.`;
			out.fault(bundle.author, "wrong_secret", message, [bundle, ...shares.values()].map(canonical));
		}
		return true;
	}

	/** Returns the seeds at these positions, and for the unknown ones every share that this node has. */
	answer(positions: readonly number[]): SeedsMessage {
		const answer: SeedsMessage = { kind: "seeds", seeds: [], shares: [] };
		for (const position of new Set(positions)) {
			const dealer = this.#dealers[position];
			if (dealer?.seed !== undefined) answer.seeds.push({ dealer: position, seed: dealer.seed });
			else if (dealer !== undefined) answer.shares.push(...this.#sharesOf(dealer));
		}
		return answer;
	}

	#sharesOf({ bundle: { author }, held, shares }: Dealer): OpenedPartMessage[] {
		if (held === undefined || shares.has(held.index)) return [...shares.values()];
		const { others, ...opened } = openPart(sharingContext(this.#context.sid, author), held, "seed");
		return [...shares.values(), { target: author, part: "seed", others: [...others], ...opened }];
	}
}

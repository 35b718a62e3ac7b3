/** Deals a self seed among the members of a fast session, and checks and opens the others' dealings. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { columnOf } from "#crypto/encoding/columns.ts";
import { openEach, sealEach } from "#crypto/primitives/aeadEach.ts";
import { deriveKey } from "#crypto/primitives/keyAgreement.ts";
import {
	checkShare,
	type DealtShare,
	dealShares,
	SEALED_SHARE_BYTES,
	SHARE_BYTES,
	SHARE_LEAF_BYTES,
	sharingTree,
} from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import { hasEdge, TAG_BYTES } from "../cohort/cohort.ts";
import type { Bundle } from "../wire/messages.ts";
import {
	channelKeys,
	DOMAIN,
	edgeTags,
	ONLY_NONCE,
	sealedData,
	seedCommitment,
	sharingContext,
} from "../wire/sessionId.ts";
import { isAuthentic, signStatement } from "../wire/statements.ts";
import type { FastContext } from "./context.ts";
import type { Dealing } from "./messages.ts";
import type { RoundKeys } from "./pairKeys.ts";

/** What a member needs to help unmask the sum. It removes no pairwise mask. */
export interface FastSecrets {
	readonly selfSeed: Uint8Array;
	/** The key that decrypts this node's share from each member of U, in order. */
	readonly openingKeys: readonly Uint8Array[];
}

export interface Dealt {
	readonly dealing: Dealing;
	readonly secrets: FastSecrets;
	/** s_uv for each mate, in order. */
	readonly pairSeeds: ReadonlyMap<PeerId, Uint8Array>;
}

/** Derives this round's pair seeds, and shares a fresh self seed among all of U, this node included. */
export function deal(context: FastContext, keys: RoundKeys): Dealt {
	const { sid, self, selected, mates, threshold, config, graph } = context;
	const ofMates = mates.map((mate) => keys.get(mate) as Uint8Array);
	const pairSeeds = ofMates.map((key) => deriveKey(key, sid, `${DOMAIN} fast mask`));
	const ownKey = config.random(32);
	const channels = channelKeys(sid, ofMates, self, mates).toSpliced(graph.positionOf(self), 0, {
		sealing: ownKey,
		opening: ownKey,
	});
	const selfSeed = config.random(32);
	const commitment = seedCommitment(sid, self, selfSeed);
	// The second half would be a mask key, which a fast session never reveals.
	const secret = new Uint8Array(64);
	secret.set(selfSeed);
	const sealingKeys = channels.map(({ sealing }) => sealing);
	const { root, response, leaves, sealed } = dealShares({
		secret,
		holders: selected.length,
		threshold,
		context: sharingContext(sid, self),
		seedCommitment: commitment,
		random: config.random,
		seal: (plain) => sealEach(sealingKeys, ONLY_NONCE, plain, sealedData(sid, self, selected)).bytes,
	});
	secret.fill(0);
	const bundle = signStatement<Bundle>(config.self, {
		kind: "bundle",
		sid,
		root,
		seedCommitment: commitment,
		response,
		edgeTags: edgeTags(sid, pairSeeds).bytes,
	});
	return {
		dealing: { bundle, leaves, sealed },
		secrets: { selfSeed, openingKeys: channels.map(({ opening }) => opening) },
		pairSeeds: new Map(mates.map((mate, index) => [mate, pairSeeds[index] as Uint8Array])),
	};
}

/** Returns why a member's dealing is invalid, judging by its public parts, or undefined. */
export function dealingFlaw(
	{ sid, selected, threshold }: FastContext,
	{ bundle, leaves, sealed }: Dealing,
	dealer: PeerId,
): string | undefined {
	const holders = selected.length;
	if (bundle.author !== dealer || !equalBytes(bundle.sid, sid))
		return "it belongs to another member or session";
	const hasSizes =
		bundle.edgeTags.length === TAG_BYTES * (holders - 1) &&
		bundle.response.length === 16 * threshold &&
		leaves.length === SHARE_LEAF_BYTES * holders &&
		sealed.length === SEALED_SHARE_BYTES * holders;
	if (!hasSizes) return "it has the wrong size";
	if (!isAuthentic(bundle)) return "its signature is wrong";
	return equalBytes(sharingTree(leaves, sealed).root, bundle.root)
		? undefined
		: "its shares are not the ones that were signed";
}

/** Returns why these are not valid dealings of all of U, in order, or undefined. */
export function dealingsFlaw(context: FastContext, dealings: readonly Dealing[]): string | undefined {
	const { selected } = context;
	if (dealings.length !== selected.length) return "it does not include every member";
	for (const [position, dealer] of selected.entries()) {
		const flaw = dealingFlaw(context, dealings[position] as Dealing, dealer);
		if (flaw !== undefined) return `the sharing of ${dealer} is invalid: ${flaw}`;
	}
	return masksCancel(context, dealings) ? undefined : "its pairwise masks do not cancel";
}

/** Whether both ends of every edge hold the same seed, so that all pairwise masks cancel. */
function masksCancel({ sharing, selected }: FastContext, dealings: readonly Dealing[]): boolean {
	const bundles = new Map(dealings.map(({ bundle }) => [bundle.author, bundle]));
	const tagged = { roster: sharing.roster, bundles };
	return selected.every((low, index) =>
		selected.slice(index + 1).every((high) => hasEdge(tagged, low, high)),
	);
}

/**
 * Returns this node's share of each self seed, or undefined where it does not decrypt or verify.
 * @param dealings without flaws, in the order of U
 */
export function sharesIn(
	{ sid, self, selected, threshold, graph }: FastContext,
	dealings: readonly Dealing[],
	{ openingKeys }: FastSecrets,
): (DealtShare | undefined)[] {
	const position = graph.positionOf(self);
	const start = position * SEALED_SHARE_BYTES;
	const own = dealings.map(({ sealed }) => sealed.subarray(start, start + SEALED_SHARE_BYTES));
	const data = sealedData(sid, selected, self);
	return openEach(openingKeys, ONLY_NONCE, columnOf(own, SEALED_SHARE_BYTES), data).map((plain, dealer) => {
		if (plain === undefined) return undefined;
		const { bundle, leaves, sealed } = dealings[dealer] as Dealing;
		const held = {
			index: position + 1,
			share: plain.subarray(0, SHARE_BYTES),
			salt: plain.subarray(SHARE_BYTES),
			proof: sharingTree(leaves, sealed).proof(2 * position),
		};
		const { root, response, seedCommitment, author } = bundle;
		const claim = { root, response, seedCommitment, threshold, holders: selected.length };
		return checkShare({ ...claim, context: sharingContext(sid, author), ...held }) ? held : undefined;
	});
}

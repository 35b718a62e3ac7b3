/**
 * Rules for which epoch may follow which. A certificate shows that a quorum signed an epoch, not that the
 * epoch is valid.
 */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { type Keyset, PURPOSES } from "../../crypto/threshold/keyset.ts";
import type { Charter, CharterChain } from "../federation/index.ts";
import { areSorted, type EpochRecord, isLater, type KnownEpoch, unpackCommitments } from "./epoch.ts";
import { isSamePlan, type KeyPlan, planFor, thresholdOf } from "./plan.ts";

type Versions = Pick<CharterChain, "head" | "at">;

/**
 * Runs the checks that need no dealings: the record names enough distinct, eligible dealers, and keeps the
 * public key.
 * @param previous the epoch being reshared; undefined for a new key
 * @returns the flaw, or undefined if there is none
 */
export function flawOfRecord(
	{ plan, dealings, commitments }: EpochRecord,
	holders: readonly PeerId[],
	previous: Keyset | undefined,
): string | undefined {
	const dealers = dealings.map(({ dealer }) => dealer);
	// With fewer distinct dealers, all of them could be corrupt.
	if (dealers.length !== (previous?.threshold ?? plan.threshold) || !areSorted(dealers))
		return "it does not name as many distinct dealers as the threshold";
	if (!dealers.every((dealer) => holders.includes(dealer) && (previous?.holders.includes(dealer) ?? true)))
		return "it names a dealer that may not deal";
	if (previous !== undefined && !isSameKey(previous, { commitments: unpackCommitments(commitments) }))
		return "it changes the public key";
	return undefined;
}

/**
 * Checks that a certified epoch is the one that its charter requires after the previous epoch. In particular,
 * it rejects a new key where resharing was possible.
 * @param previous the epoch whose hash the plan names
 * @returns the flaw, or undefined if there is none
 */
export function flawOfStep(
	chain: CharterChain,
	{ certified: { record }, keyset }: KnownEpoch,
	previous: KnownEpoch | undefined,
): string | undefined {
	const { plan } = record;
	const expected = planFor(chain.at(plan.charterVersion) as Charter, previous, true);
	if (expected === undefined || !isSamePlan(expected, plan) || !isLater(plan, previous?.keyset))
		return "the charter does not call for it";
	return flawOfRecord(record, keyset.holders, plan.passesOn ? previous?.keyset : undefined);
}

/**
 * Whether a holder of one epoch may adopt a later one, regardless of how many epochs are between them. Either
 * the public keys must be the same, or the charter's history must account for a new key.
 * @param previous the epoch before `next`, if it is known
 */
export function keepsKey(
	chain: CharterChain,
	own: KnownEpoch,
	next: KnownEpoch,
	previous: KnownEpoch | undefined,
): boolean {
	if (isSameKey(own.keyset, next.keyset)) return true;
	const ownPlan = own.certified.record.plan;
	const until = next.keyset.charterVersion;
	if (next.generation !== own.generation) {
		const isOrdered = ({ rules }: Charter) => rules.thresholdKey?.generation === next.generation;
		return next.generation > own.generation && versions(chain, 1, until).some(isOrdered);
	}
	// Two charter versions may each decide on a successor of the same epoch. The later version's decision wins.
	const isRival = (epoch: KnownEpoch | undefined) =>
		epoch !== undefined && haveSameParent(epoch.certified.record.plan, ownPlan);
	if (!ownPlan.passesOn && (isRival(next) || isRival(previous))) return true;
	const since = isRival(next) && previous !== undefined ? previous : own;
	const passed = versions(chain, since.keyset.charterVersion, until);
	return passed.some((holding, i) =>
		passed.slice(i + 1).some((later) => remaining(holding, later).length < thresholdOf(holding)),
	);
}

/**
 * Whether the members of a version could have held a key, which requires that it or an earlier version had
 * the minimum cohort.
 */
export function mayHaveKey(chain: CharterChain, version: number): boolean {
	return versions(chain, 1, version).some(({ members, rules }) => members.length >= rules.minimumCohort);
}

/** Returns the charter version that ordered this epoch's key to be replaced, or undefined if none did. */
export function newKeyOrder(chain: Versions, { generation }: KnownEpoch): Charter | undefined {
	const ordered = chain.head.rules.thresholdKey?.generation ?? 1;
	if (ordered <= generation) return undefined;
	return versions(chain, 1, chain.head.version).find(
		({ rules }) => rules.thresholdKey?.generation === ordered,
	);
}

/**
 * Whether a member can rule out that it missed an epoch that could still be reshared. Without this check, new members
 * that have not heard of the key yet, and members that were away, could form a quorum and replace it.
 * @param latest the epoch that this member knows
 * @param knowsNoLater whether a member, this one included, has reported that it knows no later epoch
 */
export function hasMissedNoKey(
	chain: CharterChain,
	latest: KnownEpoch | undefined,
	knowsNoLater: (peer: PeerId) => boolean,
): boolean {
	const { head } = chain;
	// Epochs from before an order for a new key are to be replaced anyway.
	const order = latest && newKeyOrder(chain, latest);
	const first = Math.max((latest?.keyset.charterVersion ?? 0) + 1, order?.version ?? 0);
	return versions(chain, first, head.version - 1).every((holding) => {
		const threshold = thresholdOf(holding);
		const left = remaining(holding, head);
		// Any t members include an honest one.
		const isRuledOut = left.length < threshold || left.filter(knowsNoLater).length >= threshold;
		return isRuledOut || !mayHaveKey(chain, holding.version);
	});
}

function isSameKey(a: Pick<Keyset, "commitments">, b: typeof a): boolean {
	const keyOf = (commitments: readonly Uint8Array[]) => commitments[0] ?? new Uint8Array();
	return PURPOSES.every((purpose) =>
		equalBytes(keyOf(a.commitments[purpose]), keyOf(b.commitments[purpose])),
	);
}

function haveSameParent(a: KeyPlan, b: KeyPlan): boolean {
	const parentOf = ({ previous }: KeyPlan) => previous ?? new Uint8Array();
	return a.charterVersion !== b.charterVersion && equalBytes(parentOf(a), parentOf(b));
}

/** The charter's versions from `first` to `last`, both included. */
function versions(chain: Versions, first: number, last: number): Charter[] {
	return Array.from({ length: Math.max(0, last - first + 1) }, (_, i) => chain.at(first + i) as Charter);
}

/** Returns the members of an earlier version that are still in a later one. */
function remaining(earlier: Charter, later: Charter): PeerId[] {
	const members = new Set(later.members.map(({ peer }) => peer));
	return earlier.members.map(({ peer }) => peer).filter((peer) => members.has(peer));
}

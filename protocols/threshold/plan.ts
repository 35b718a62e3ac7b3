/** Derives the key's holders, its threshold and the next epoch to generate from the charter. */
import { z } from "zod";
import { encodeCanonical, equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields, sha256 } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { quorum } from "../decision/index.ts";
import { type Charter, corruptionOf, electorateOf } from "../federation/index.ts";
import { hashBytes } from "../wire.ts";
import type { KnownEpoch } from "./epoch.ts";

const DEFAULT_REFRESH_DAYS = 30;
const DAY_MS = 86_400_000;

/** An epoch that is to be made. Members that plan the same talk about the same. */
export const planSchema = z.strictObject({
	charterVersion: z.int().min(1),
	epoch: z.int().min(1),
	threshold: z.int().min(2).max(256),
	generation: z.int().min(1),
	/** Hash of the epoch before; null for the first. */
	previous: hashBytes.nullable(),
	/** Whether the key of the epoch before is passed on; else another one is made. */
	passesOn: z.boolean(),
	/** Absent in epochs of earlier releases, whose dealings had no proofs of possession and were not kept. */
	format: z.literal(2).optional(),
});

export type KeyPlan = z.infer<typeof planSchema>;

/**
 * t, so many members can use the key: at least f + 1, so that the corrupt ones cannot, and at most n - f, so that
 * they cannot prevent it either. A charter that says otherwise has the nearest that its members allow.
 */
export function thresholdOf(charter: Charter): number {
	const f = corruptionOf(charter);
	const wanted = charter.rules.thresholdKey?.threshold ?? quorum(electorateOf(charter)) - f;
	return Math.min(charter.members.length - f, Math.max(2, f + 1, wanted));
}

/**
 * Members that must have their values of a key before it counts: a quorum, and so many that t of them are honest,
 * from whom all others can get theirs.
 */
export function confirmationsFor(charter: Charter): number {
	return Math.max(quorum(electorateOf(charter)), thresholdOf(charter) + corruptionOf(charter));
}

/**
 * What is to be made now; undefined when the key is as the charter wants it, or too few members are there for one.
 * @param renews also when nothing has changed: all shares are to be renewed
 */
export function planFor(
	charter: Charter,
	latest: KnownEpoch | undefined,
	renews: boolean,
): KeyPlan | undefined {
	const members = charter.members.map(({ peer }) => peer);
	const { keyset } = latest ?? {};
	const generation = Math.max(charter.rules.thresholdKey?.generation ?? 1, latest?.generation ?? 1);
	const next = {
		charterVersion: charter.version,
		epoch: (keyset?.epoch ?? 0) + 1,
		generation,
		previous: latest?.hash ?? null,
		format: 2,
	} as const;
	const left = keyset?.holders.filter((holder) => members.includes(holder)) ?? [];
	const isLost = keyset === undefined || left.length < keyset.threshold;
	if (isLost || latest?.generation !== generation) {
		// Alone, or nearly so, a member would know all of it.
		if (members.length < charter.rules.minimumCohort) return undefined;
		return { ...next, threshold: thresholdOf(charter), passesOn: false };
	}
	if (members.length < 2) return undefined;
	const threshold = thresholdOf(charter);
	const isRight = left.length === members.length && keyset.holders.length === members.length;
	if (isRight && threshold === keyset.threshold && !renews) return undefined;
	return { ...next, threshold, passesOn: true };
}

export function isSamePlan(a: KeyPlan, b: KeyPlan): boolean {
	return (
		a.charterVersion === b.charterVersion &&
		a.epoch === b.epoch &&
		a.threshold === b.threshold &&
		a.generation === b.generation &&
		a.passesOn === b.passesOn &&
		a.format === b.format &&
		equalBytes(a.previous ?? new Uint8Array(), b.previous ?? new Uint8Array())
	);
}

export function planHash(plan: KeyPlan): Uint8Array {
	return sha256(encodeCanonical(["althing/key-plan/1", plan]));
}

/** Who leads the decision on an epoch, in turn: an order that nobody chose. */
export function leadersOf(
	federationId: string,
	{ charterVersion, epoch }: Pick<KeyPlan, "charterVersion" | "epoch">,
	members: readonly PeerId[],
): PeerId[] {
	const place = (peer: PeerId) =>
		toHex(hashFields("althing/key-leader/1", federationId, charterVersion, epoch, peer));
	return members
		.map((peer) => ({ peer, place: place(peer) }))
		.sort((a, b) => (a.place < b.place ? -1 : 1))
		.map(({ peer }) => peer);
}

/** How long shares are used before they are renewed. */
export function refreshMs(charter: Charter): number {
	return (charter.rules.thresholdKey?.refreshDays ?? DEFAULT_REFRESH_DAYS) * DAY_MS;
}

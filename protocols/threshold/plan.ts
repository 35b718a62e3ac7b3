/** Derives the key's holders, its threshold and the next epoch to generate from the charter. */
import { z } from "zod";
import { encodeCanonical, equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields, sha256 } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Keyset } from "../../crypto/threshold/keyset.ts";
import { quorum } from "../decision/index.ts";
import { type Charter, corruptionOf, electorateOf } from "../federation/index.ts";
import { hashBytes } from "../wire.ts";

export const DEFAULT_REFRESH_DAYS = 30;
const DAY_MS = 86_400_000;

/** The parameters of an epoch to generate. Members cooperate only on identical plans. */
export const planSchema = z.strictObject({
	charterVersion: z.int().min(1),
	epoch: z.int().min(1),
	threshold: z.int().min(2).max(256),
	generation: z.int().min(1),
	/** The hash of the previous epoch. Null for the first. */
	previous: hashBytes.nullable(),
	/** Whether the previous key is reshared. Otherwise, a new key is generated. */
	passesOn: z.boolean(),
	/** Absent in epochs of earlier releases, whose dealings had no proofs of possession and were not kept. */
	format: z.literal(2).optional(),
});

export type KeyPlan = z.infer<typeof planSchema>;

/** The facts about the current epoch that determine the next one. */
interface LatestEpoch {
	readonly hash: Uint8Array;
	readonly generation: number;
	readonly keyset: Keyset;
}

/**
 * Returns the threshold t. It is at least f + 1, so that the corrupt members cannot use the key, and at most
 * n - f, so that they cannot block it. The charter's setting is clamped to this range.
 */
export function thresholdOf(charter: Charter): number {
	const f = corruptionOf(charter);
	const wanted = charter.rules.thresholdKey?.threshold ?? quorum(electorateOf(charter)) - f;
	return Math.min(charter.members.length - f, Math.max(2, f + 1, wanted));
}

/**
 * Returns the number of votes that an epoch needs: a quorum, and enough to include t honest members, who can
 * repair all other shares.
 */
export function confirmationsFor(charter: Charter): number {
	return Math.max(quorum(electorateOf(charter)), thresholdOf(charter) + corruptionOf(charter));
}

/**
 * Returns the next epoch to generate, or undefined if the key matches the charter or there are too few
 * members.
 * @param renews plan a renewal even if nothing has changed
 */
export function planFor(
	charter: Charter,
	latest: LatestEpoch | undefined,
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
		// In a smaller federation, one member or a tiny coalition would know the whole key.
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

/** Returns the leader rotation for an epoch, ordered by hash. */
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

/**
 * The interface to job beacons: public randomness from the federation's key that cannot be biased or learned
 * early.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { unlessThrown } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";

const occasionSchema = z.strictObject({
	jobId: z.string().max(128),
	/** The round whose sum was decided. Absent for the start of the job. */
	round: z.int().min(0).optional(),
});

/** The event that a beacon belongs to. Members contribute shares only once they know that it has happened. */
export type BeaconOccasion = z.infer<typeof occasionSchema>;

export interface JobBeacons {
	/** Returns the beacon public key, or undefined if too few of its holders are among these members. */
	keyAmong(members: ReadonlySet<PeerId>): Uint8Array | undefined;
	/** The holders of the key's shares, and how many of them a beacon needs. Undefined without a key. */
	readonly holding: { readonly holders: readonly PeerId[]; readonly threshold: number } | undefined;
	/** Whether every running member knows the key by now. */
	readonly isSettled: boolean;
	/**
	 * Returns the 32-byte beacon, which is the same on every member.
	 * @param signal aborts the wait for the key and its holders
	 * @throws AlthingError `keys.other_key` if the key has been replaced
	 */
	draw(occasion: BeaconOccasion, key: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
}

/** Returns the VRF input for a beacon. */
export function beaconName(federationId: string, { jobId, round }: BeaconOccasion): Uint8Array {
	return hashFields("althing/key-beacon/1", federationId, jobId, round ?? "start");
}

export function encodeOccasion(occasion: BeaconOccasion): Uint8Array {
	return encodeCanonical(occasion);
}

/** Returns undefined for malformed bytes. */
export function decodeOccasion(bytes: Uint8Array): BeaconOccasion | undefined {
	return unlessThrown(() => occasionSchema.parse(decodeCanonical(bytes)));
}

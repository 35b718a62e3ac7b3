/**
 * The interface to job beacons: public randomness from the federation's key that cannot be biased or learned
 * early.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";

const occasionSchema = z.strictObject({
	jobId: z.string().max(128),
	/** Whose sum is decided; absent for the job's start. */
	round: z.int().min(0).optional(),
});

/** What a beacon is for. Members help to draw it from when they know that its time has come. */
export type BeaconOccasion = z.infer<typeof occasionSchema>;

export interface JobBeacons {
	/** The key that gives beacons, if enough of its holders are among these members; else there is none. */
	keyAmong(members: ReadonlySet<PeerId>): Uint8Array | undefined;
	/** Whether every member that is up knows the key by now. */
	readonly isSettled: boolean;
	/**
	 * 32 bytes, the same at everybody.
	 * @param signal ends the waiting for the key and its holders
	 * @throws AlthingError `keys.other_key` when the federation has another key by now
	 */
	draw(occasion: BeaconOccasion, key: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
}

/** The name whose value the beacon is. */
export function beaconName(federationId: string, { jobId, round }: BeaconOccasion): Uint8Array {
	return hashFields("althing/key-beacon/1", federationId, jobId, round ?? "start");
}

export function encodeOccasion(occasion: BeaconOccasion): Uint8Array {
	return encodeCanonical(occasion);
}

/** @returns undefined for bytes that name no occasion */
export function decodeOccasion(bytes: Uint8Array): BeaconOccasion | undefined {
	try {
		return occasionSchema.parse(decodeCanonical(bytes));
	} catch {
		return undefined;
	}
}

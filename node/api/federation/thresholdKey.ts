/** The federation's threshold key: its status, and proposals to change it. */

import { z } from "zod";
import type { CallContext } from "../call.ts";

const peerId = z.string();
const count = z.int().min(0);

export const keyView = z.object({
	/** The federation's threshold key, or null until one has been generated. */
	key: z
		.object({
			/** Increments whenever the shares change. */
			epoch: count,
			/** Increments whenever the key itself changes. */
			generation: count,
			/** The charter version whose members hold the shares. */
			charterVersion: count,
			/** The number of shareholders needed to use the key. */
			threshold: count,
			/**
			 * Set if this node remembers a lower threshold. That many of the shareholders from that
			 * time can still reconstruct the key.
			 */
			earlierThreshold: count.optional(),
			holders: z.array(
				z.object({
					peer: peerId,
					organization: z.string(),
					self: z.boolean(),
					/** Whether the member has its share, as far as this node knows. */
					ready: z.boolean(),
				}),
			),
			/** In hex. The signing key is a standard Ed25519 key. */
			publicKeys: z.object({ signing: z.string(), sealing: z.string(), beacon: z.string() }),
			/** When this node learned of the epoch. */
			since: z.iso.datetime(),
			/** When the shares are next refreshed automatically. */
			refreshAt: z.iso.datetime(),
		})
		.nullable(),
	/** The key generation or resharing in progress. */
	making: z.object({ epoch: count, newKey: z.boolean(), threshold: count }).nullable(),
	/** Why the current shares are due to be replaced, or null. */
	renewal: z
		.object({
			reason: z.enum(["former_member", "new_key", "requested", "scheduled"]),
			since: z.iso.datetime(),
			overdue: z.boolean(),
		})
		.nullable(),
	/** Shareholders whose recovery requests await this organization's approval. */
	repairs: z.array(z.object({ peer: peerId, organization: z.string(), since: z.iso.datetime() })),
	/** Set if the federation will never have a key, because its `maximumMembers` is above 256. */
	keyless: z.literal(true).optional(),
	/** An epoch that a quorum signed but this node rejects, or null. */
	conflict: z.object({ epoch: count, reason: z.string() }).nullable(),
	/** Members that are proven to have violated the key protocol. */
	convicted: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			what: z.string(),
			/** The member's signed messages as canonical CBOR in hex, for other members to verify. */
			proof: z.string(),
		}),
	),
});

/** The key settings that a charter amendment can change. */
export const keyRules = z.strictObject({
	threshold: z.int().min(2).max(256).optional(),
	refreshDays: z.int().min(1).max(3650).optional(),
	/** Replaces the current key with a new one. */
	newKey: z.boolean().default(false),
});

/** The state of the federation's threshold key, as `keys.show` returns it. */
export type KeyStatus = z.infer<typeof keyView>;

/** Shows the federation's threshold key, and renews or recovers its shares. */
export interface KeyService {
	/** Throws `federation.none`, as the methods below do. */
	show(context: CallContext): Promise<KeyStatus>;
	/**
	 * Resolves once the request is journaled, before the refresh completes. Throws `keys.none`,
	 * `keys.no_share`.
	 */
	refresh(context: CallContext): Promise<KeyStatus>;
	/** Proposes new key settings for the charter. Throws `keys.bad_threshold`, `keys.no_change`. */
	reshare(params: z.output<typeof keyRules>, context: CallContext): Promise<{ requestId: string }>;
	/** Resolves before the share is recovered. Throws `keys.none`. */
	recover(context: CallContext): Promise<KeyStatus>;
	/** Resolves once the approval is journaled. Throws `keys.no_repair`. */
	approve(params: { member: string }, context: CallContext): Promise<KeyStatus>;
}

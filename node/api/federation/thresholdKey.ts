/** What the admin RPC tells of the federation's threshold key. */

import { z } from "zod";
import type { CallContext } from "../call.ts";

const peerId = z.string();
const count = z.int().min(0);

export const keyView = z.object({
	/** Null as long as there is none. */
	key: z
		.object({
			/** Counts up whenever the holders' shares become others. */
			epoch: count,
			/** Counts up when the key itself becomes another one. */
			generation: count,
			/** The version of the charter whose members hold it. */
			charterVersion: count,
			/** So many holders can use the key together. */
			threshold: count,
			holders: z.array(
				z.object({
					peer: peerId,
					organization: z.string(),
					self: z.boolean(),
					/** Whether it has its share, as far as this node knows. */
					ready: z.boolean(),
				}),
			),
			/** Hex; the one for signing is an ordinary Ed25519 key. */
			publicKeys: z.object({ signing: z.string(), sealing: z.string(), beacon: z.string() }),
			/** When this node learned of the epoch. */
			since: z.iso.datetime(),
			/** When all shares are renewed by themselves. */
			refreshAt: z.iso.datetime(),
		})
		.nullable(),
	/** What the members are making now. */
	making: z.object({ epoch: count, newKey: z.boolean(), threshold: count }).nullable(),
	/** Why the present shares are to be replaced; null if they are not. */
	renewal: z
		.object({
			reason: z.enum(["former_member", "new_key", "requested", "scheduled"]),
			since: z.iso.datetime(),
			overdue: z.boolean(),
		})
		.nullable(),
	/** Holders that ask for their share, and wait for this organization's approval. */
	repairs: z.array(z.object({ peer: peerId, organization: z.string(), since: z.iso.datetime() })),
	/** An epoch that a quorum signed and this node refuses; null if there is none. */
	conflict: z.object({ epoch: count, reason: z.string() }).nullable(),
	/** Members that are proven to have broken the key's protocol. */
	convicted: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			what: z.string(),
			/** Its own signed messages, for other members to check: canonical CBOR in hex. */
			proof: z.string(),
		}),
	),
});

/** What the charter can be asked to want of its key. */
export const keyRules = z.strictObject({
	threshold: z.int().min(2).max(256).optional(),
	refreshDays: z.int().min(1).max(3650).optional(),
	/** Another key instead of the present one. */
	newKey: z.boolean().default(false),
});

export type KeyStatus = z.infer<typeof keyView>;

export interface KeyService {
	/** Throws `federation.none`, as the methods below do. */
	show(context: CallContext): Promise<KeyStatus>;
	/** Throws `keys.none`, `keys.no_share`. Resolves once the request is journalled, before it is fulfilled. */
	refresh(context: CallContext): Promise<KeyStatus>;
	/** Proposes what the charter is to want of its key. Throws `keys.bad_threshold`, `keys.no_change`. */
	reshare(params: z.output<typeof keyRules>, context: CallContext): Promise<{ requestId: string }>;
	/** Throws `keys.none`. Resolves before the share is back. */
	recover(context: CallContext): Promise<KeyStatus>;
	/** Throws `keys.no_repair`. Resolves once the approval is journalled. */
	approve(params: { member: string }, context: CallContext): Promise<KeyStatus>;
}

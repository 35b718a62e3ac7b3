/**
 * Proposals under a superseded charter version. A submitter must not choose its members and rules from the past. But a
 * job can wait for days, and a member that was away meanwhile must still get it.
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type Charter, corruptionOf } from "#protocols/federation/index.ts";

/** Job ids that are remembered per sender. Beyond that, the oldest is forgotten until it is sent again. */
const MAX_REMEMBERED = 1024;

export class SupersededProposals {
	readonly #sent = new Map<PeerId, Set<string>>();

	/** Notes who sent a proposal. Returns whether an honest member is among its senders, and so took it in time. */
	vouch(sender: PeerId, jobId: string, current: Charter): boolean {
		const sent = this.#sent.get(sender) ?? new Set();
		this.#sent.set(sender, sent.add(jobId));
		if (sent.size > MAX_REMEMBERED) sent.delete(sent.values().next().value!);

		const senders = current.members.filter(({ peer }) => this.#sent.get(peer)?.has(jobId));
		// The submitter's word alone is never enough.
		return senders.length > Math.max(1, corruptionOf(current));
	}
}

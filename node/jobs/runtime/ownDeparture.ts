/** A node that has left its federation, or was expelled, keeps its jobs for reading. None of them can continue. */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type Charter, memberOf } from "#protocols/federation/index.ts";

/** Returns the error that ends a former member's unfinished jobs. Undefined while this node is a member. */
export function detectOwnDeparture(node: {
	readonly self: { readonly peer: PeerId };
	readonly charter: () => Charter;
}): AlthingError | undefined {
	if (memberOf(node.charter(), node.self.peer) !== undefined) return undefined;
	return new AlthingError(
		"job.member_gone",
		"The job had not finished when this node's membership ended. The other participants may have continued without it.",
	);
}

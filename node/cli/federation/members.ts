/** Waits for this node's admission, and for the other members. */
import { AlthingError } from "#crypto/error.ts";
import type { FederationView } from "../../api/federation/membership.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Session } from "../common/session.ts";
import { Awaited, waitFor } from "../common/waiting.ts";

/**
 * Returns the federation, or what a candidate is waiting for.
 * @throws AlthingError `federation.none` if the node has no request that can still succeed
 */
export async function admission(node: RpcClient): Promise<FederationView | Awaited> {
	try {
		return await node.call("federation.show", {});
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		const { candidacy, failure } = error.facts;
		if (candidacy !== "delivered" && candidacy !== "undelivered") throw error;
		const why = failure === undefined ? "" : ` (${error.message})`;
		return new Awaited(`the members to admit this node with \`althing federation approve\`${why}`, error);
	}
}

/**
 * Resolves once this node is a member and, if `connected` is given, that many members are connected, itself included.
 * @throws as {@link admission} and {@link waitFor}
 */
export async function awaitMembers(
	{ client, out }: Session,
	timeoutSeconds: number | undefined,
	connected = 0,
): Promise<FederationView> {
	const node = await client();
	return waitFor(out, timeoutSeconds, async () => {
		const view = await admission(node);
		if (view instanceof Awaited) return view;
		const away = view.members.filter((member) => !member.connected).map(({ organization }) => organization);
		if (view.members.length - away.length >= connected) return view;
		const lacking = connected - view.members.length;
		return new Awaited(
			lacking > 0 ? `${lacking} more to join the federation` : `${away.join(", ")} to connect`,
		);
	});
}

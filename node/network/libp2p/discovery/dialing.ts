/** Dials a peer's addresses sequentially. */
import type { Connection } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { Node } from "../config.ts";

/**
 * Dials one address after another until one answers.
 *
 * libp2p allows ten seconds for all addresses and up to six for each, so two stale addresses that drop
 * packets would make a peer permanently unreachable.
 * @param timeoutMs per address
 * @param signal aborts without trying the remaining addresses
 * @throws AggregateError with the error of each address
 */
export async function dialInTurn(
	node: Pick<Node, "dial">,
	addresses: readonly Multiaddr[],
	{ timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<{ readonly connection: Connection; readonly address: Multiaddr }> {
	const errors: unknown[] = [];
	for (const address of addresses) {
		if (signal.aborted) break;
		try {
			const connection = await node.dial(address, {
				signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
			});
			return { connection, address };
		} catch (error) {
			errors.push(error);
		}
	}
	throw new AggregateError(errors, "no address answered");
}

/** Dials a peer's addresses sequentially. */
import type { Connection } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { Node } from "../config.ts";

/**
 * Dials one address after another until one answers.
 *
 * libp2p, given all of them, tries them for ten seconds together and each for up to six: two that swallow
 * packets, such as those of a former site, would make a peer unreachable for good.
 * @param timeoutMs for each address
 * @param signal ends it without trying the others
 * @throws AggregateError of what each address answered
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

/** Dials a peer's addresses sequentially. */
import type { Connection } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { Node } from "../node.ts";
import { endpointOf, targetOf } from "../transports/endpoint.ts";
import { isRelayed } from "../wire/circuits.ts";

interface DialOptions {
	/** The time per address that is dialed directly. */
	readonly timeoutMs: number;
	/** The time per address that may go through a proxy or a relay. */
	readonly layeredDialMs: number;
	/** Aborts without trying the remaining addresses. */
	readonly signal: AbortSignal;
	/** Opens a new connection even if there is one. */
	readonly force?: boolean;
}

/**
 * Dials one address after another until one answers.
 *
 * libp2p allows ten seconds for all addresses and up to six for each, so two stale addresses that drop
 * packets would make a peer permanently unreachable.
 * @throws AggregateError with the error of each address
 */
export async function dialInTurn(
	node: Pick<Node, "dial">,
	addresses: readonly Multiaddr[],
	{ timeoutMs, layeredDialMs, signal, force = false }: DialOptions,
): Promise<{ readonly connection: Connection; readonly address: Multiaddr }> {
	const errors: unknown[] = [];
	for (const address of addresses) {
		if (signal.aborted) break;
		const endpoint = endpointOf(address);
		const isLayered =
			isRelayed(address.toString()) || (endpoint !== undefined && targetOf(endpoint).usesProxy);
		try {
			const connection = await node.dial(address, {
				force,
				signal: AbortSignal.any([signal, AbortSignal.timeout(isLayered ? layeredDialMs : timeoutMs)]),
			});
			return { connection, address };
		} catch (error) {
			errors.push(error);
		}
	}
	throw new AggregateError(errors, "no address answered");
}

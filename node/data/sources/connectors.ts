/** Gives readers the node's proxy and certificate authorities, on any thread or Ray worker. */
import { Connector } from "../../outbound/connector.ts";

/** Of this thread, by their authorities. A connector parses hundreds of certificates on first use. */
const connectors = new Map<string, Connector>();

/** @param authorities PEM certificates that are trusted in addition to the system's */
export function connectorFor(authorities: readonly string[]): Connector {
	const trust = authorities.join();
	if (!connectors.has(trust)) connectors.set(trust, new Connector({ environment: process.env, authorities }));
	return connectors.get(trust)!;
}

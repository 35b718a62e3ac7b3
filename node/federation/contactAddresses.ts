/** Chooses a node's relays, and the addresses that its tickets and its entry in the charter carry. */
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { MAX_ADDRESSES } from "../../protocols/federation/charter/declaration.ts";
import type { Ticket } from "../../protocols/federation/index.ts";
import { RESTART_THE_NODE } from "../api/restartText.ts";
import { byRelay, circuitTo, isRelayed, relaysIn } from "../network/libp2p/wire/circuits.ts";

const LOOPBACK = /^\/(?:ip4\/127\.|ip6\/::1\/)/;

/** Returns the relays in node.yaml or, if it lists none, those of the ticket with which the node joins or joined. */
export function relaysOf(
	configured: readonly string[] = [],
	ticket?: Pick<Ticket, "addresses">,
): readonly string[] {
	return configured.length > 0 ? configured : relaysIn(ticket?.addresses ?? []);
}

/**
 * Returns as many addresses as a ticket or charter holds, direct ones first. If they do not all fit, one direct address
 * and one per relay have priority. A relay counts even while it is down, because these addresses are kept for long.
 * @param own the addresses that the node announces
 */
export function contactAddresses(self: PeerId, own: readonly string[], relays: readonly string[]): string[] {
	const circuits = [...byRelay(relays, self).values()].map((group) =>
		group.map((relay) => circuitTo(relay, self)),
	);
	const others = own.filter((address) => !circuits.flat().includes(address));
	const remote = others.filter((address) => !LOOPBACK.test(address));
	const firsts = [remote, ...circuits].flatMap((group) => group.slice(0, 1));
	const chosen = [...new Set([...firsts, ...circuits.flat(), ...remote, ...others])].slice(0, MAX_ADDRESSES);
	return [
		...others.filter((address) => chosen.includes(address)),
		...chosen.filter((address) => isRelayed(address) && !others.includes(address)),
	];
}

/** @throws AlthingError `federation.no_address` if a candidate could not reach this node */
export function requireContact(addresses: string[]): string[] {
	if (addresses.length > 0) return addresses;
	throw new AlthingError(
		"federation.no_address",
		`a candidate could not reach this node, because it has no listen address and no relay. Set network.listen or network.relay.use in node.yaml, ${RESTART_THE_NODE}, and run \`althing federation invite\`. You can also ask another member to send the invitation`,
	);
}

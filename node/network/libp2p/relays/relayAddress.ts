/** Checks the address of a relay that an operator has entered. */
import { isPeerId } from "#crypto/primitives/identity.ts";
import { parseAddress } from "../discovery/addresses.ts";
import { isRelayed, relayIdOf } from "../wire/circuits.ts";

export const RELAY_ADDRESS_RULE =
	"must be a relay's address that ends in its peer id, such as /dns4/relay.example.org/tcp/443/wss/p2p/12D3KooW...";

export function isRelayAddress(text: string): boolean {
	const hasHost = /^\/(?:ip[46]|dns[46]?|dnsaddr)\//.test(text);
	return hasHost && !isRelayed(text) && isPeerId(relayIdOf(text) ?? "") && parseAddress(text) !== undefined;
}

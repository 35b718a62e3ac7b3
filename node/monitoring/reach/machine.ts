/** The names and addresses of this machine and of the node's listeners. */
import { hostname, networkInterfaces } from "node:os";
import { parseAddress } from "../../network/libp2p/discovery/addresses.ts";
import { type Endpoint, endpointOf } from "../../network/libp2p/transports/endpoint.ts";

export interface Machine {
	readonly name: string;
	/** The IP addresses of its interfaces, without loopback and link-local ones. IPv4 comes first. */
	readonly hosts: readonly string[];
}

export function inspectMachine(): Machine {
	const hosts = Object.values(networkInterfaces())
		.flatMap((addresses) => addresses ?? [])
		.filter(({ internal, address }) => !internal && !/^(?:fe80:|169\.254\.)/i.test(address))
		.sort((a, b) => a.family.localeCompare(b.family))
		.map(({ address }) => address);
	return { name: hostname(), hosts };
}

/** Returns the host and port of each TCP or WebSocket address. */
export function readEndpoints(addresses: readonly string[]): Endpoint[] {
	return addresses.flatMap((text) => {
		const address = parseAddress(text);
		return (address && endpointOf(address)) ?? [];
	});
}

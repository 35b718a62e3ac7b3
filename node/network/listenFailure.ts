/** Explains why the operating system refused a listen address. */
import { networkInterfaces } from "node:os";

/**
 * Why the system does not let a program listen, and what to configure instead; undefined for reasons of other kinds.
 * @param code of the system's error
 */
export function whyNotListening(code: string | undefined): string | undefined {
	if (code === "EADDRNOTAVAIL") {
		const own = Object.values(networkInterfaces()).flatMap((addresses = []) =>
			// Link-local addresses are of no use without their interface.
			addresses.map(({ address }) => address).filter((address) => !address.startsWith("fe80:")),
		);
		return `this machine does not have that address. Listen on one of its addresses (${own.join(", ")}), or on 0.0.0.0 for all of them. Put an external address, such as a router's, under network.announce`;
	}
	if (code === "EACCES")
		return "this user may not listen there. Choose a port above 1023, or grant the service the privilege";
	return undefined;
}

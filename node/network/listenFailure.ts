/** Explains why the operating system refused a listen address. */
import { networkInterfaces } from "node:os";

/**
 * Explains a listen error and what to configure instead, or returns undefined for other errors.
 * @param code the system error code
 * @param announce the key or flag that sets the announced address
 */
export function whyNotListening(code: string | undefined, announce = "network.announce"): string | undefined {
	if (code === "EADDRNOTAVAIL") {
		const own = Object.values(networkInterfaces()).flatMap((addresses = []) =>
			// Link-local addresses are unusable without their interface.
			addresses.map(({ address }) => address).filter((address) => !address.startsWith("fe80:")),
		);
		return `this machine does not have that address. Listen on one of its addresses (${own.join(", ")}), or on 0.0.0.0 for all of them. Put an external address, such as a router's, in ${announce}`;
	}
	if (code === "EACCES")
		return "this user may not listen there. Choose a port above 1023, or grant the service the privilege";
	return undefined;
}

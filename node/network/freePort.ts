/** Finds free TCP ports and reserves them across processes. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";

const HOST = "127.0.0.1";
/** Stays below the ephemeral port range, so that a node's port is still free when it restarts. */
const anyPort = () => 20_000 + Math.floor(Math.random() * 10_000);

/**
 * Returns a free TCP port, and reserves it against calls from any process until this process exits.
 * @param candidate returns the next port to try
 */
export async function freePort(candidate: () => number = anyPort): Promise<number> {
	for (let attempt = 0; attempt < 50; attempt++) {
		const port = candidate();
		// A node listens only once it has a federation. Until then, the UDP port with the same number reserves
		// the port.
		const claim = createSocket("udp4").unref();
		const server = createServer();
		try {
			await once(claim.bind(port, HOST), "listening");
			await once(server.listen(port, HOST), "listening");
			await once(server.close(), "close");
			return port;
		} catch {
			claim.close();
		}
	}
	throw new Error("no free port found");
}

/** Starts a listener of the organization's own clients, and explains why that fails. */
import { once } from "node:events";
import type { Server } from "node:net";
import { AlthingError } from "../../crypto/error.ts";
import { capitalized } from "../../src/jobs/results/presentation.ts";
import { whyNotListening } from "./listenFailure.ts";

/**
 * @param subject names the listener in errors, such as "the admin RPC"
 * @throws AlthingError `rpc.port_taken`, `rpc.cannot_listen`
 */
export async function listen(
	server: Server,
	where: { path: string } | { host: string; port: number },
	subject: string,
): Promise<void> {
	await once(server.listen(where), "listening").catch((cause: NodeJS.ErrnoException) => {
		const name = "path" in where ? where.path : `${where.host}:${where.port}`;
		if (cause.code === "EADDRINUSE") {
			const message = `Another program is listening on ${name}. Configure a different address.`;
			throw new AlthingError("rpc.port_taken", message, { ...where }, { cause });
		}
		const reason = whyNotListening(cause.code) ?? cause.message;
		const message = `${capitalized(subject)} cannot listen on ${name}: ${reason}.`;
		throw new AlthingError("rpc.cannot_listen", message, { ...where }, { cause });
	});
}

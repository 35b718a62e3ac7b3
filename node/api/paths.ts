/** Names in the data directory that the daemon and the command line agree on. */
import { AlthingError } from "../../crypto/error.ts";

/** sun_path is 108 bytes on Linux, one of them the terminating zero. */
const MAX_SOCKET_PATH_BYTES = 107;

/** The admin socket, where the configuration names no other. */
export const SOCKET_NAME = "rpc.sock";
/** The access token of whoever owns the data directory. */
export const ADMIN_TOKEN_FILE = "admin.token";
/** Who may call the admin RPC: hashes of all tokens. */
export const TOKENS_FILE = "rpc-tokens.json";

/** @throws AlthingError `rpc.socket_path_too_long` for a path at which the system lets nobody listen */
export function checkSocketPath(path: string): void {
	const lengthBytes = Buffer.byteLength(path);
	if (lengthBytes <= MAX_SOCKET_PATH_BYTES) return;
	throw new AlthingError(
		"rpc.socket_path_too_long",
		`The path of the admin socket, ${path}, has ${lengthBytes} bytes; the system allows ${MAX_SOCKET_PATH_BYTES}. Choose a data directory with a shorter path, or a socket elsewhere (rpc.socket in node.yaml).`,
		{ path, limitBytes: MAX_SOCKET_PATH_BYTES },
	);
}

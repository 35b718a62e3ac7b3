/** File names in the data directory that both the daemon and the CLI use. */
import { AlthingError } from "../../crypto/error.ts";
import { defineDataFile } from "./restoreRules.ts";

/** `sun_path` has 108 bytes on Linux, including the terminating zero. */
const MAX_SOCKET_PATH_BYTES = 107;

export const CONFIG_FILE = defineDataFile("node.yaml", "keep");
/** The output of a node that runs in the background. */
export const LOG_FILE = defineDataFile("node.log", "discard");
/** The default name of the admin socket. */
export const SOCKET_NAME = defineDataFile("rpc.sock", "discard");
/** The access token of the data directory's owner. */
export const ADMIN_TOKEN_FILE = defineDataFile("admin.token", "discard");
/** The hashes of all access tokens. */
export const TOKENS_FILE = defineDataFile("rpc-tokens.json", {
	subject: "Tokens",
	advice:
		"None of the tokens is valid, because any of them may have been revoked in the meantime. Run `althing token create` with the same names. The limits for those names still apply.",
});

/**
 * @param options.isNewNode whether the node has no node.yaml yet in which to set another path
 * @param options.isForTrainers whether this is a trainer socket, whose path rpc.socket does not change
 * @throws AlthingError `rpc.socket_path_too_long` if the path exceeds the system's limit for Unix sockets
 */
export function checkSocketPath(path: string, { isNewNode = false, isForTrainers = false } = {}): void {
	const lengthBytes = Buffer.byteLength(path);
	if (lengthBytes <= MAX_SOCKET_PATH_BYTES) return;
	const alternative = isForTrainers ? "" : ", or set rpc.socket in node.yaml";
	const remedy = isNewNode
		? "Set --data-dir to a shorter path."
		: `Use a data directory with a shorter path${alternative}.`;
	throw new AlthingError(
		"rpc.socket_path_too_long",
		`The path of the ${isForTrainers ? "trainer" : "admin"} socket, ${path}, has ${lengthBytes} bytes; the system allows ${MAX_SOCKET_PATH_BYTES}. ${remedy}`,
		{ path, limitBytes: MAX_SOCKET_PATH_BYTES },
	);
}

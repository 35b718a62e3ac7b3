/**
 * The daemon's exit codes, for scripts and service managers. They follow sysexits(3) where it defines a code.
 */
export const EXIT = {
	/** A clean shutdown on request (SIGTERM, SIGINT). */
	stopped: 0,
	/** The shutdown did not complete: a second signal arrived, or the deadline passed. */
	forced: 1,
	/** A bug, such as an uncaught exception or rejection. Restarting may help. Please report it. */
	internalError: 70,
	/** The data directory, journal or store is inaccessible or corrupt. Restarting does not help. */
	storage: 74,
	/** Another instance holds the data directory, or a local port is in use. Restarting later may help. */
	busy: 75,
	/** The keystore cannot be opened: wrong passphrase or file permissions. */
	noPermission: 77,
	/** The configuration is invalid, or another program uses this node's peer-to-peer port. */
	configuration: 78,
} as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

const BY_CODE: Readonly<Record<string, ExitCode>> = {
	// A signal has interrupted the start-up.
	"lifecycle.stopping": EXIT.stopped,
	"lifecycle.already_running": EXIT.busy,
	"network.port_taken": EXIT.configuration,
	"health.port_taken": EXIT.busy,
	"rpc.port_taken": EXIT.busy,
	"rpc.socket_in_use": EXIT.busy,
	"network.cannot_listen": EXIT.configuration,
	"network.bad_certificate": EXIT.configuration,
	"egress.bad_file": EXIT.configuration,
	"health.listen_failed": EXIT.configuration,
	"rpc.cannot_listen": EXIT.configuration,
	"rpc.socket_path_too_long": EXIT.configuration,
	"rpc.tls_files": EXIT.configuration,
	"rpc.tls_required": EXIT.configuration,
	"rpc.socket_directory_open": EXIT.noPermission,
	"network.store_locked": EXIT.busy,
	"network.store_unreadable": EXIT.storage,
	"store.locked": EXIT.busy,
	// The next start rebuilds the index from the journal.
	"store.damaged_index": EXIT.internalError,
};

const BY_AREA: Readonly<Record<string, ExitCode>> = {
	config: EXIT.configuration,
	keystore: EXIT.noPermission,
	store: EXIT.storage,
	lifecycle: EXIT.storage,
	token: EXIT.storage,
};

/** Returns the exit code for a start-up error or a fatal error. */
export function exitCodeOf(error: unknown): ExitCode {
	const code = (error as { code?: unknown } | null)?.code;
	if (typeof code !== "string") return EXIT.internalError;
	return BY_CODE[code] ?? BY_AREA[code.split(".")[0] ?? ""] ?? EXIT.internalError;
}

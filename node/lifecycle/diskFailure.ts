/** Turns file system errors in the data directory into messages for the operator. */
import { constants } from "node:os";
import { AlthingError } from "../../crypto/error.ts";

/** The problem and its remedy, by error code. */
const KNOWN: Readonly<Record<string, string>> = {
	ENOSPC: "its disk is full. Free some space",
	EDQUOT: "this user's disk quota is exhausted. Raise it or free some space",
	EROFS: "its disk is mounted read-only. Remount it read-write, and check it first if it used to be writable",
	EIO: "its disk reports I/O errors. Copy any readable files, and check the disk",
	EMFILE: "too many files are open. Raise the limit (ulimit -n)",
	ENFILE: "too many files are open on this machine. Raise the system-wide limit",
};
const NOT_PERMITTED: ReadonlySet<string> = new Set(["EACCES", "EPERM"]);
const NOT_OF_FILES: ReadonlySet<string> = new Set([
	"listen",
	"bind",
	"connect",
	"getaddrinfo",
	"kill",
	"spawn",
]);

/**
 * Converts a file system error in the data directory to `lifecycle.data_directory`. An {@link AlthingError}
 * or an unrelated error is returned unchanged.
 */
export function explainDiskFailure(error: unknown, directory: string): unknown {
	if (error instanceof AlthingError || !(error instanceof Error)) return error;
	const { errno, code: name = "", path = directory, syscall, message } = error as NodeJS.ErrnoException;
	// Some versions of Node.js have no name for this error.
	const code = errno === -constants.errno.EDQUOT ? "EDQUOT" : name;
	const isOurs = path.startsWith(directory) || directory.startsWith(path);
	if (syscall === undefined || NOT_OF_FILES.has(syscall) || !isOurs) return error;
	const reason = NOT_PERMITTED.has(code)
		? `this user may not use ${path}. Fix the owner and permissions of everything in the directory`
		: (KNOWN[code] ?? message);
	return new AlthingError(
		"lifecycle.data_directory",
		`The data directory ${directory} cannot be used: ${reason}.`,
		{ directory, path, reason: code },
		{ cause: error },
	);
}

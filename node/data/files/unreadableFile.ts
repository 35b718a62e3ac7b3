/** The error for a file that a caller named and that cannot be opened. */
import { AlthingError } from "#crypto/error.ts";

export function unreadableFile(path: string, cause: unknown): AlthingError {
	const reason = (cause as NodeJS.ErrnoException).code ?? String(cause);
	return new AlthingError(
		"usage.unreadable_file",
		`Cannot read ${path}: ${reason}.`,
		{ path, reason },
		{ cause },
	);
}

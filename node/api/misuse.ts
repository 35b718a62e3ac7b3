import { AlthingError } from "../../crypto/error.ts";

/** Returns the error for a command or request whose options are wrong. */
export function misuse(message: string): AlthingError {
	return new AlthingError("usage.invalid", message);
}

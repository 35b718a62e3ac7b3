/** How a client names the person who uses the data directory's token. The node records the name as unverified. */
import { userInfo } from "node:os";

/** The request header with the name, as percent-encoded UTF-8. */
export const USER_HEADER = "althing-user";

/** Returns `ALTHING_USER`, or else the login name. Under sudo, that is the name of the user who ran sudo. */
export function currentUser(): string | undefined {
	try {
		return process.env.ALTHING_USER || process.env.SUDO_USER || userInfo().username;
	} catch {
		// A container may run under a user ID that has no name.
		return undefined;
	}
}

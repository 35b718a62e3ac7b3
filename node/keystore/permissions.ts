/** Ownership and permission checks for files that hold secrets. */
import type { Stats } from "node:fs";
import { stat } from "node:fs/promises";
import { AlthingError } from "../../crypto/error.ts";

/**
 * Refuses a file or directory that anybody but its owner may read, write or enter, or that
 * belongs to another user: whoever can replace or copy a secret has it. A file that root
 * has granted is taken too: see {@link isGrantedByRoot}.
 * Throws `keystore.permissions` naming path, mode and the command that mends it.
 */
export async function refuseOpenToOthers(path: string): Promise<void> {
	const found = await stat(path);
	const user = process.geteuid?.();
	if (user !== 0 && isGrantedByRoot(found, process.getgroups?.() ?? [])) return;
	const expected = found.isDirectory() ? 0o700 : 0o600;
	const mode = found.mode & 0o777;
	if ((mode & 0o077) !== 0) {
		throw new AlthingError(
			"keystore.permissions",
			`${path} has mode ${octal(mode)}, so other users can access it. Run: chmod ${octal(expected)} ${path}`,
			{ path, mode: octal(mode), expected: octal(expected) },
		);
	}
	// Root may run tools over a service user's directory; everybody else only over their own.
	if (user !== undefined && user !== 0 && found.uid !== user) {
		throw new AlthingError(
			"keystore.permissions",
			`${path} belongs to user ${found.uid}, but this process runs as user ${user}. Run as its owner, or chown it.`,
			{ path, owner: found.uid, user },
		);
	}
}

/**
 * Whether it is root's file, which one of these groups may only read and others cannot reach. Kubernetes mounts a
 * secret so for a pod with `fsGroup`, and has no way to give it to the pod's user.
 */
export function isGrantedByRoot(
	{ uid, gid, mode }: Pick<Stats, "uid" | "gid" | "mode">,
	groups: readonly number[],
): boolean {
	return uid === 0 && groups.includes(gid) && (mode & 0o077) === 0o040;
}

function octal(mode: number): string {
	return mode.toString(8).padStart(4, "0");
}

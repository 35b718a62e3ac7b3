/** Ownership and permission checks for files that hold secrets. */
import type { Stats } from "node:fs";
import { stat } from "node:fs/promises";
import { AlthingError } from "../../crypto/error.ts";
import { quotePath } from "../../src/shell.ts";

/**
 * Rejects a path that another user owns or can access. Files that satisfy {@link isGrantedByRoot} are
 * allowed.
 * @throws AlthingError `keystore.permissions`, with the command that fixes the mode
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
			`${path} has mode ${octal(mode)}, so other users can access it. Run: chmod ${octal(expected)} ${quotePath(path)}`,
			{ path, mode: octal(mode), expected: octal(expected) },
		);
	}
	// Root may operate on a service user's directory. Other users may only use their own.
	if (user !== undefined && user !== 0 && found.uid !== user) {
		throw new AlthingError(
			"keystore.permissions",
			`${path} belongs to user ${found.uid}, but this process runs as user ${user}. Run as its owner, or chown it.`,
			{ path, owner: found.uid, user },
		);
	}
}

/**
 * Whether root owns the file, one of these groups can only read it, and others have no access. Kubernetes
 * mounts secrets this way for a pod with `fsGroup` and cannot assign them to the pod's user.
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

/**
 * Lets root act as the owner of a service's data directory. The service can then read what a command run with sudo has
 * written, and a link that its user plants leads only where that user may go anyway.
 */
import { closeSync, constants, lstatSync, openSync, type Stats, statSync } from "node:fs";
import { userInfo } from "node:os";
import { dirname, join, resolve } from "node:path";
import { AlthingError, unlessThrown } from "../../crypto/error.ts";

interface Owner {
	readonly uid: number;
	readonly gid: number;
}

/**
 * Does some work with the rights of the directory's owner, if this process is root's. The rights are those of the whole
 * process, so nothing else may run meanwhile.
 * @param act must use the path that it is given for the directory, which is valid until it ends
 * @throws AlthingError `lifecycle.data_directory`, and what `act` throws
 */
export async function asOwnerOf<Result>(
	directory: string,
	act: (directory: string) => Promise<Result>,
): Promise<Result> {
	const { path, giveBack } = enter(directory);
	try {
		return await act(path);
	} catch (error) {
		throw withPath(error, path, directory);
	} finally {
		giveBack();
	}
}

/** Like {@link asOwnerOf}, for one synchronous step. */
export function asOwnerOfSync<Result>(directory: string, act: (directory: string) => Result): Result {
	const { path, giveBack } = enter(directory);
	try {
		return act(path);
	} catch (error) {
		throw withPath(error, path, directory);
	} finally {
		giveBack();
	}
}

/** Within {@link asOwnerOf}, does one synchronous step as root again. No other file operation may be under way. */
export function withOwnRightsSync<Result>(act: () => Result): Result {
	const borrowed = process.geteuid?.();
	if (process.getuid?.() !== 0 || !borrowed) return act();

	process.seteuid?.(0);
	try {
		return act();
	} finally {
		process.seteuid?.(borrowed);
	}
}

/**
 * Takes on the owner's rights. Only root may pass the folders above a container's volume, so the owner then reaches the
 * directory through a descriptor.
 */
function enter(directory: string): { path: string; giveBack: () => void } {
	const owner = otherOwnerOf(directory);
	if (owner === undefined) return { path: directory, giveBack() {} };

	const descriptor = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
	const giveBack = borrow(owner);
	return {
		path: statOf(statSync, directory) === undefined ? `/proc/self/fd/${descriptor}` : directory,
		giveBack() {
			giveBack();
			closeSync(descriptor);
		},
	};
}

/** Makes an error name the directory as the user did. */
function withPath(error: unknown, used: string, directory: string): unknown {
	if (used === directory || !(error instanceof Error)) return error;
	const named = error as NodeJS.ErrnoException;
	named.message = named.message.replaceAll(used, () => directory);
	if (named.path !== undefined) named.path = named.path.replace(used, () => directory);
	return named;
}

/**
 * Makes root's process the directory's owner for good, so that neither the node nor its trainers can regain root.
 * @returns the user's id, if it has changed
 * @throws AlthingError `lifecycle.data_directory`
 */
export function becomeOwnerOf(directory: string): number | undefined {
	const owner = otherOwnerOf(directory);
	if (owner === undefined) return undefined;

	const giveBack = borrow(owner);
	const closed = [directory, import.meta.filename].find((path) => statOf(statSync, path) === undefined);
	giveBack();
	if (closed !== undefined) {
		const message = `The node runs as user ${owner.uid}, who owns ${directory}, but that user cannot reach ${closed}. Give that user access to that path's parent folders, or make root the owner of the data directory.`;
		throw new AlthingError("lifecycle.data_directory", message, { directory, path: closed });
	}

	const account = accountOf(owner);
	takeGroups(account);
	process.setgid?.(account.gid);
	process.setuid?.(owner.uid);
	if (account.homedir !== undefined) process.env.HOME = account.homedir;
	return owner.uid;
}

/** Takes on the owner's rights, and returns the function that gives them back. */
function borrow(owner: Owner): () => void {
	const [gid, groups] = [process.getegid?.() ?? 0, process.getgroups?.() ?? []];
	const account = accountOf(owner);
	takeGroups(account);
	process.setegid?.(account.gid);
	process.seteuid?.(owner.uid);
	return () => {
		process.seteuid?.(0);
		process.setegid?.(gid);
		process.setgroups?.(groups);
	};
}

interface Account {
	readonly gid: number;
	readonly username?: string;
	readonly homedir?: string;
}

/** A container's user may have no entry in the user database. It never inherits root's group from the directory. */
function accountOf({ uid, gid }: Owner): Account {
	process.seteuid?.(uid);
	try {
		return userInfo();
	} catch {
		return { gid: gid === 0 ? uid : gid };
	} finally {
		process.seteuid?.(0);
	}
}

function takeGroups({ username, gid }: Account): void {
	if (username === undefined) process.setgroups?.([gid]);
	else
		(process as typeof process & { initgroups(user: string, group: number): void }).initgroups(username, gid);
}

/** Returns undefined unless this process is root's and the node is another user's. */
function otherOwnerOf(directory: string): Owner | undefined {
	if (process.geteuid?.() !== 0) return undefined;

	refusePlantedPath(directory);
	const found = statOf(statSync, directory);
	if (found === undefined || found.uid === 0) return undefined;

	// Root has always run this node, for example in a container with a user's volume. No other user can forge that.
	const store = statOf(lstatSync, join(directory, "store"));
	const isRoots =
		store?.isDirectory() && store.uid === 0 && statOf(lstatSync, join(directory, "store/journal"))?.uid === 0;
	return isRoots ? undefined : found;
}

/** Applies {@link refusePlantedLink} to a directory and its parents. */
export function refusePlantedPath(directory: string): void {
	for (let path = resolve(directory); path !== dirname(path); path = dirname(path)) refusePlantedLink(path);
}

/**
 * Refuses, for root, another user's link to something that is not that user's.
 * @throws AlthingError `lifecycle.data_directory`
 */
export function refusePlantedLink(path: string): void {
	const link = process.geteuid?.() === 0 ? statOf(lstatSync, path) : undefined;
	if (!link?.isSymbolicLink() || link.uid === 0 || statOf(statSync, path)?.uid === link.uid) return;
	throw new AlthingError(
		"lifecycle.data_directory",
		`${path} is a symbolic link owned by user ${link.uid}, who does not own its target, so root does not follow it. Remove the link, or run the command as that user.`,
		{ path },
	);
}

/** The step that uses the path reports any error. */
function statOf(read: (path: string) => Stats, path: string): Stats | undefined {
	return unlessThrown(() => read(path));
}

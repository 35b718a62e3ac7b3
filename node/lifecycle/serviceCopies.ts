/**
 * The copies that root makes of files that the system service cannot read, as both sides see them. The folders are
 * root's, so that the service cannot plant a link there. It may write to the files, and so can empty one that it no
 * longer needs. Root's next command deletes the empty file.
 */
import { existsSync, readdirSync, readFileSync, rmSync, statSync, truncateSync } from "node:fs";
import { dirname, join, parse, resolve } from "node:path";

/** Tests set `ALTHING_SYSTEM_ROOT` to a temporary folder, which then stands for `/`. */
export function resolveSystemPath(path: string): string {
	return resolve(process.env.ALTHING_SYSTEM_ROOT || "/", path);
}

export function locateServiceFolders() {
	return {
		dataDirectory: resolveSystemPath("var/lib/althing"),
		/** A copy has its original's path below this folder. */
		copies: resolveSystemPath("var/lib/althing-copies"),
		/** For each running command, a file that is named after its process id and lists the copies that it needs. */
		heldCopies: resolveSystemPath("run/althing-copies"),
	};
}

export function listCopies(): string[] {
	const { copies } = locateServiceFolders();
	if (!existsSync(copies)) return [];
	return readdirSync(copies, { recursive: true, withFileTypes: true })
		.filter((entry) => entry.isFile())
		.map(({ parentPath, name }) => join(parentPath, name));
}

/** Returns a file, and for a SAS table the catalogs beside it in which the node looks for its labels. */
export function listWithCatalogs(path: string): string[] {
	const folder = dirname(path);
	if (!/\.sas7bdat(?:\.\w+)?$/i.test(path) || !existsSync(folder)) return [path];
	const wanted = [parse(path).name, "formats"].map((stem) => `${stem}.sas7bcat`.toLowerCase());
	const catalogs = readdirSync(folder).filter((name) => wanted.includes(name.toLowerCase()));
	return [path, ...catalogs.map((name) => join(folder, name))];
}

/** Returns the copies that are read through these paths. An operator may also have registered a folder of copies. */
export function selectCopies(copies: readonly string[], paths: readonly string[]): string[] {
	return copies
		.filter((copy) => paths.some((path) => copy === path || copy.startsWith(join(path, "/"))))
		.flatMap(listWithCatalogs);
}

/** Returns the copies that other running commands have made, and may be about to register. */
export function listHeldCopies(): string[] {
	const { heldCopies } = locateServiceFolders();
	if (!existsSync(heldCopies)) return [];
	return readdirSync(heldCopies).flatMap((pid) => {
		const list = join(heldCopies, pid);
		if (pid === String(process.pid)) return [];
		if (!isRunning(Number(pid))) {
			if (process.geteuid?.() === 0) rmSync(list, { force: true });
			return [];
		}
		try {
			return readFileSync(list, "utf8").split("\0").filter(Boolean);
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
			throw error;
		}
	});
}

function isRunning(pid: number): boolean {
	try {
		return process.kill(pid, 0);
	} catch (error) {
		// The service may not signal root's commands.
		return (error as NodeJS.ErrnoException).code === "EPERM";
	}
}

/** An unfinished copy has a suffix. */
export function isHeld(copy: string, held: readonly string[]): boolean {
	return held.some((one) => copy === one || (copy.startsWith(one) && copy.endsWith(".part")));
}

export function isEmptied(copy: string): boolean {
	return !statSync(copy, { throwIfNoEntry: false })?.size;
}

/**
 * Empties each copy that no dataset uses and no command holds.
 * @param paths those of all datasets
 * @returns whether a command still holds an unused copy, and the error of each copy that could not be emptied
 */
export function emptyUnusedCopies(paths: readonly string[]): { isAnyHeld: boolean; errors: unknown[] } {
	const copies = listCopies();
	const [used, held] = [selectCopies(copies, paths), listHeldCopies()];
	const unused = copies.filter((copy) => !used.includes(copy) && !isEmptied(copy));
	const errors: unknown[] = [];
	for (const copy of unused.filter((one) => !isHeld(one, held))) {
		try {
			truncateSync(copy);
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code !== "ENOENT") errors.push(error);
		}
	}
	return { isAnyHeld: unused.some((copy) => isHeld(copy, held)), errors };
}

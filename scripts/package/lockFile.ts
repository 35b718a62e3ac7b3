/** Queries on package-lock.json. A package's location is its folder, such as `node_modules/a/node_modules/b`. */

type Ranges = Readonly<Record<string, string>>;

export interface LockedPackage {
	/** Present for the project itself and for a package installed under an alias. */
	readonly name?: string;
	readonly version: string;
	readonly license?: string;
	readonly integrity?: string;
	readonly optional?: boolean;
	readonly os?: string | readonly string[];
	readonly cpu?: string | readonly string[];
	readonly libc?: string | readonly string[];
	readonly dependencies?: Ranges;
	readonly optionalDependencies?: Ranges;
	readonly peerDependencies?: Ranges;
	readonly devDependencies?: Ranges;
}

/** The lock file's `packages`, by location. The project's own location is the empty string. */
export type Lock = Readonly<Record<string, LockedPackage>>;

/** Returns the location of the package that holds a file, or undefined for one of the project's own files. */
export function locationOf(file: string): string | undefined {
	return /node_modules\/(?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+/.exec(file)?.[0];
}

export function nameAt(lock: Lock, location: string): string {
	return lock[location]?.name ?? location.split("node_modules/").at(-1)!;
}

/** Finds a package as Node.js does, in the nearest `node_modules`. */
function resolve(lock: Lock, from: string, name: string): string | undefined {
	const location = `${from}${from === "" ? "" : "/"}node_modules/${name}`;
	if (location in lock) return location;
	if (from === "") return undefined;
	return resolve(lock, from.slice(0, Math.max(0, from.lastIndexOf("/node_modules/"))), name);
}

/** Returns the locations of the packages that one package declares, in the given fields. */
export function declaredBy(
	lock: Lock,
	location: string,
	fields: readonly (keyof LockedPackage & `${string}ependencies`)[],
): string[] {
	const names = fields.flatMap((field) => Object.keys(lock[location]?.[field] ?? {}));
	return names.flatMap((name) => resolve(lock, location, name) ?? []);
}

/** Returns the locations of what npm installs with the tarball on one operating system, for any processor. */
export function runtimeLocations(lock: Lock, system: string): Set<string> {
	const found = new Set([""]);
	for (const location of found)
		for (const needed of declaredBy(lock, location, ["dependencies", "optionalDependencies"]))
			if ([lock[needed]?.os ?? system].flat().includes(system)) found.add(needed);
	found.delete("");
	return found;
}

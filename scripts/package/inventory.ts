/** Lists the third-party software of an installation, from what the build used and from the lock file. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { listCompiledComponents } from "./compiled.ts";
import { type Component, type CopiedFile, npmPurl } from "./component.ts";
import type { Contents } from "./contents.ts";
import { embeddedIn, requireReviewed } from "./embedded.ts";
import { allowedLicense, licenseTexts } from "./licenses.ts";
import { declaredBy, type Lock, locationOf, nameAt, runtimeLocations } from "./lockFile.ts";

export interface Inventory {
	/** Althing itself. */
	readonly product: Pick<Component, "name" | "purl" | "license" | "dependsOn"> & { readonly version: string };
	/** Sorted by package URL. */
	readonly components: readonly Component[];
}

const LIBRARY_FIELDS = ["dependencies", "optionalDependencies", "peerDependencies"] as const;

const sortedSet = (values: readonly string[]) => [...new Set(values)].sort();

/**
 * @param root the project's folder
 * @param system the operating system that the package is for, as in `process.platform`
 * @throws Error if a library has no license text or a license that is not allowed, or differs from the lock file
 */
export function takeInventory(root: string, contents: Contents, system: string): Inventory {
	const lock = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8")).packages as Lock;
	const used = [...contents.sources, ...contents.copies.map(({ from }) => from)];
	const bundled = new Set(used.flatMap((file) => locationOf(relative(root, file)) ?? []));
	for (const location of bundled) requireLocked(root, lock, location);
	for (const file of contents.sources) {
		const location = locationOf(relative(root, file));
		if (location === undefined) continue;
		const folder = join(root, location);
		requireReviewed(nameAt(lock, location), folder, relative(folder, file));
	}
	const installed = runtimeLocations(lock, system);
	const included = new Set([...installed, ...bundled]);
	const purlAt = (location: string) => npmPurl(nameAt(lock, location), lock[location]!.version);
	const purlsOf = (locations: string[]) => locations.filter((one) => included.has(one)).map(purlAt);

	const components = merged([
		...listCompiledComponents((paths) => listCopies(root, contents, (from) => paths.includes(from))),
		...[...included].flatMap((location): Component[] => {
			const { version, license: declared, integrity, optional } = lock[location]!;
			const name = nameAt(lock, location);
			const license = allowedLicense(name, declared);
			const folder = join(root, locationWithTexts(location));
			const texts = licenseTexts(name, license, folder);
			const inside = embeddedIn(name, version, folder);
			const needed = purlsOf(declaredBy(lock, location, LIBRARY_FIELDS));
			const component: Component = {
				purl: purlAt(location),
				name,
				version,
				license,
				texts,
				delivery: bundled.has(location) ? "bundled" : "installed",
				isOptional: optional === true && !bundled.has(location),
				...(integrity?.startsWith("sha512-")
					? { sha512: Buffer.from(integrity.slice(7), "base64").toString("hex") }
					: {}),
				files: listCopies(root, contents, (from) => locationOf(from) === location),
				dependsOn: [...needed, ...inside.map(({ purl }) => purl)],
			};
			return [component, ...inside];
		}),
	]);
	const direct = purlsOf(declaredBy(lock, "", [...LIBRARY_FIELDS, "devDependencies"]));
	// The bundler can drop a library that only re-exports another, which is then left without a parent.
	const needed = new Set(components.flatMap(({ dependsOn }) => dependsOn));
	const orphans = components.map(({ purl }) => purl).filter((purl) => !needed.has(purl));
	const { name, version, license } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
	const dependsOn = sortedSet([...direct, ...orphans]);
	return { product: { name, version, license, purl: npmPurl(name, version), dependsOn }, components };
}

/** The SBOM takes hashes from the lock file, so the bundle must come from the versions that it names. */
function requireLocked(root: string, lock: Lock, location: string): void {
	const manifest = join(root, location, "package.json");
	const locked = lock[location]?.version;
	if (!existsSync(manifest) || JSON.parse(readFileSync(manifest, "utf8")).version !== locked)
		throw new Error(`${location} differs from package-lock.json. Run npm install.`);
}

/** A binary package for another processor is not installed here, but has the texts of its sibling. */
function locationWithTexts(location: string): string {
	return location
		.replace(/(@duckdb\/node-bindings)-.*$/, "$1")
		.replace(/\/node-linux-\w+$/, `/node-linux-${process.arch}`);
}

/** @param isWanted gets the path of the original, relative to `root` */
function listCopies(root: string, { copies }: Contents, isWanted: (from: string) => boolean): CopiedFile[] {
	return copies
		.filter(({ from }) => isWanted(relative(root, from)))
		.map(({ to }) => ({
			path: relative(root, to),
			sha256: createHash("sha256").update(readFileSync(to)).digest("hex"),
		}))
		.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Joins the copies of one version that npm keeps in several folders. */
function merged(components: readonly Component[]): Component[] {
	const byPurl = Map.groupBy(components, ({ purl }) => purl);
	return [...byPurl.keys()].sort().map((purl) => {
		const copies = byPurl.get(purl)!;
		return {
			...(copies.find(({ delivery }) => delivery === "bundled") ?? copies[0]!),
			files: copies.flatMap(({ files }) => files ?? []),
			dependsOn: sortedSet(copies.flatMap(({ dependsOn }) => dependsOn)),
		};
	});
}

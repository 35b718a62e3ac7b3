/** Rewrites the npm package's SBOM and notices, which cover every processor, for what one directory holds. */
import { hash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { npmPurl } from "../package/component.ts";
import { locationOf } from "../package/lockFile.ts";
import { NOTICES_FILE, removeNotices } from "../package/notices.ts";
import { describeFile, SBOM_FILE, type SbomContent, type SbomEntry, writeSbom } from "../package/sbom.ts";
import { type Dependency, RUNTIME } from "./dependencies.ts";
import type { Architecture } from "./form.ts";

function readSbom(directory: string): SbomContent {
	return JSON.parse(readFileSync(join(directory, SBOM_FILE), "utf8"));
}

function isInstalledByNpm({ properties }: SbomEntry): boolean {
	return properties.some(({ name, value }) => name === "althing:delivery" && value === "installed");
}

/** @throws Error unless the unpacked npm package was built with these dependencies */
export function requireSameDependencies(directory: string, dependencies: readonly Dependency[]): void {
	const { components } = readSbom(directory);
	const listed = new Set(components.map(({ purl }) => purl));
	const declared = Object.keys(
		JSON.parse(readFileSync(join(directory, "package.json"), "utf8")).dependencies,
	);
	const differing = [
		...dependencies
			.filter(({ name, version }) => !listed.has(npmPurl(name, version)))
			.map(({ name }) => name),
		...declared.filter((name) => !dependencies.some((dependency) => dependency.name === name)),
	];
	if (differing.length > 0)
		throw new Error(
			`The npm tarball and this clone's package-lock.json differ in ${differing.join(", ")}. Check out the commit that the tarball was packed from.`,
		);
}

/** @param nativeFiles paths in the directory. Each gets its hash in the SBOM. */
export function rewriteContentsList(
	directory: string,
	arch: Architecture,
	dependencies: readonly Dependency[],
	nativeFiles: readonly string[],
): void {
	const sbom = readSbom(directory);
	const purls = new Map(
		dependencies.map(({ location, name, version }) => [location, npmPurl(name, version)]),
	);
	const findOwner = (path: string) =>
		purls.get(path === RUNTIME ? `node_modules/node-linux-${arch}` : (locationOf(path) ?? ""));
	const installed = new Set(purls.values());
	const absent = sbom.components.filter((entry) => isInstalledByNpm(entry) && !installed.has(entry.purl));
	const isPresent = (purl: string) => !absent.some((entry) => entry.purl === purl);

	const components = sbom.components
		.filter(({ purl }) => isPresent(purl))
		.map((entry) => {
			const copied = (entry.components ?? []).filter(({ name }) => existsSync(join(directory, name)));
			const native = nativeFiles
				.filter((path) => findOwner(path) === entry.purl)
				.map((path) => describeFile({ path, sha256: hash("sha256", readFileSync(join(directory, path))) }));
			const files = [...copied, ...native];
			return { ...entry, scope: "required", components: files.length > 0 ? files : undefined };
		});
	const edges = sbom.dependencies
		.filter(({ ref }) => isPresent(ref))
		.map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter(isPresent) }));
	const metadata = { ...sbom.metadata, properties: [{ name: "althing:platform", value: `linux-${arch}` }] };
	writeFileSync(join(directory, SBOM_FILE), writeSbom({ metadata, components, dependencies: edges }));

	const notices = join(directory, NOTICES_FILE);
	writeFileSync(notices, removeNotices(readFileSync(notices, "utf8"), absent));
}

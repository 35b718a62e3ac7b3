/**
 * Checks an installation as a security reviewer would. It compares the SBOM and the notices with the
 * installed files, and uses neither the bundler's records nor the lock file. Each check throws on failure.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { globSync, lstatSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Ajv } from "ajv";
import { NOTICES_FILE, NOTICES_RULE } from "./notices.ts";
import { SBOM_FILE } from "./sbom.ts";

const MAX_INSTALLED_BYTES = 450e6;
/** Every allowed license disclaims warranties, which a mere link to a license does not. */
const DISCLAIMER = /warrant/i;
const WEB = join(import.meta.dirname, "../../web");

interface Listed {
	readonly name: string;
	readonly version?: string;
	readonly purl: string;
	readonly hashes?: { readonly content: string }[];
	readonly properties?: { readonly value: string }[];
	readonly components?: Listed[];
}

interface Sbom {
	readonly components: Listed[];
	readonly dependencies: { readonly ref: string; readonly dependsOn: string[] }[];
}

const readJson = (path: string) => JSON.parse(readFileSync(path, "utf8"));

/**
 * @param modules the `node_modules` folder in which the tarball is the only direct dependency
 * @returns the disk use, and the number of components in the SBOM
 */
export function reviewInstallation(modules: string): { sizeBytes: number; components: number } {
	const sbom = reviewPackage(join(modules, "althing"), modules);
	const sizeBytes = diskUseBytes(modules);
	assert.ok(sizeBytes <= MAX_INSTALLED_BYTES, `The installation takes ${sizeBytes} bytes.`);
	return { sizeBytes, components: sbom.components.length };
}

/** Reviews the self-contained directory. Its SBOM must list no package that is absent, and hash every native file. */
export function reviewDirectory(directory: string): void {
	const modules = join(directory, "node_modules");
	const { components } = reviewPackage(directory, modules);
	const files = components.flatMap((component) => component.components ?? []).map(({ name }) => name);
	const native = globSync(["runtime/node", "node_modules/**/*.{node,so}"], { cwd: directory });
	assert.deepEqual(
		native.filter((path) => !files.includes(path)),
		[],
		"native files that the SBOM omits",
	);

	const present = installedNames(modules);
	const absent = components.filter(
		({ name, properties, components: parts }) =>
			properties?.some(({ value }) => value === "installed") &&
			parts === undefined &&
			!present.includes(name),
	);
	assert.deepEqual(
		absent.map(({ name }) => name),
		[],
		"packages in the SBOM that are absent",
	);
}

function reviewPackage(folder: string, modules: string): Sbom {
	const sbom: Sbom = readJson(join(folder, SBOM_FILE));
	checkSchema(sbom);
	checkGraph(sbom);
	checkNotices(sbom, readFileSync(join(folder, NOTICES_FILE), "utf8"));
	const listed = new Set(sbom.components.map(({ name }) => name));
	const present = [...bundledNames(folder), ...dashboardNames(), ...installedNames(modules)];
	const unlisted = new Set(present.filter((name) => !listed.has(name)));
	assert.deepEqual([...unlisted], [], "libraries that the SBOM omits");
	checkCopies(sbom, folder);
	const unwanted = ["**/*.{dll,exe}", "sdk/**/{tests,__pycache__}"];
	assert.deepEqual(globSync(unwanted, { cwd: folder }), [], "files that the package should not contain");
	return sbom;
}

/** Validates a document against the CycloneDX project's schema. */
export function checkSchema(sbom: unknown): void {
	const library = import.meta.resolve("@cyclonedx/cyclonedx-library/package.json");
	const schema = (name: string) =>
		readJson(fileURLToPath(new URL(`res/schema/${name}.SNAPSHOT.schema.json`, library)));
	// The document has no dates, addresses or other fields with a format.
	const ajv = new Ajv({ strict: false, validateFormats: false });
	for (const name of ["spdx", "jsf-0.82"])
		ajv.addSchema(schema(name), `http://cyclonedx.org/schema/${name}.SNAPSHOT.schema.json`);
	assert.ok(ajv.validate(schema("bom-1.6"), sbom), ajv.errorsText());
}

/** The product, which comes first, must reach exactly the listed components. */
function checkGraph({ components, dependencies }: Sbom): void {
	const edges = new Map(dependencies.map(({ ref, dependsOn }) => [ref, dependsOn]));
	const reached = new Set(dependencies[0]?.dependsOn);
	for (const ref of reached) for (const next of edges.get(ref) ?? []) reached.add(next);
	assert.deepEqual(reached, new Set(components.map(({ purl }) => purl)));
}

function checkNotices({ components }: Sbom, notices: string): void {
	const licensed = notices.split(NOTICES_RULE).flatMap((section) => {
		const end = section.indexOf("\n\n");
		const lines = DISCLAIMER.test(section) ? section.slice(0, end).split("\n") : [];
		return lines.map((line) => line.split(" (")[0]);
	});
	const titles = components.map(({ name, version }) => `${name} ${version ?? ""}`.trim());
	const missing = titles.filter((title) => !licensed.includes(title));
	assert.deepEqual(missing, [], "components without a license text");
}

function namesIn(folder: string, files: string, pattern: RegExp): string[] {
	const names = globSync(files, { cwd: folder }).flatMap((file) =>
		[...readFileSync(join(folder, file), "utf8").matchAll(pattern)].map(([, name]) => name!),
	);
	assert.ok(names.length > 0, `${files} in ${folder} name no library, so the search is out of date.`);
	return names;
}

/** The shipped scripts have a comment before each module that names its source file. */
function bundledNames(folder: string): string[] {
	return namesIn(folder, "dist/*.js", /^\s*\/\/ (?:\S*\/)?node_modules\/((?:@[^/]+\/)?[^/]+)/gm);
}

/** The dashboard is minified, so its libraries are read from its sources. */
function dashboardNames(): string[] {
	return namesIn(WEB, "**/*.{ts,tsx}", /^import (?!type )[^;]*?"((?:@[\w-]+\/)?[\w-]+)[^":]*";/gm);
}

function installedNames(modules: string): string[] {
	const manifests = globSync("**/node_modules/{*,@*/*}/package.json", { cwd: join(modules, "..") });
	const names = manifests.map((path) => readJson(join(modules, "..", path)).name);
	return names.filter((name) => name !== "althing");
}

/** Every file in `dist/` that is not text of ours must be listed, and every listed hash must match. */
function checkCopies({ components }: Sbom, folder: string): void {
	const listed = components.flatMap((component) => component.components ?? []);
	for (const { name, hashes } of listed) {
		const hash = createHash("sha256").update(readFileSync(join(folder, name)));
		assert.equal(hash.digest("hex"), hashes?.[0]?.content, `the hash of ${name}`);
	}
	const unlisted = globSync("dist/**", { cwd: folder })
		.filter((path) => !/\.(js|py|d\.ts|json|txt|css|html|svg)$/.test(path))
		.filter((path) => lstatSync(join(folder, path)).isFile() && !listed.some(({ name }) => name === path));
	assert.deepEqual(unlisted, [], "binaries that the SBOM omits");
}

/** Counts whole blocks as `du` does, but never less than a file's length, which compression could hide. */
function diskUseBytes(folder: string): number {
	return readdirSync(folder, { recursive: true, encoding: "utf8" })
		.map((path) => lstatSync(join(folder, path)))
		.reduce((sum, { blocks, size }) => sum + Math.max(blocks * 512, size), 0);
}

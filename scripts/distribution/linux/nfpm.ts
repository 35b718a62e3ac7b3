/** What the `.deb` and the `.rpm` share: their files, and their build with nFPM (https://nfpm.goreleaser.com). */
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { isInstalled, run } from "../../containers/programs.ts";
import { COMMAND } from "../directory.ts";
import type { FormInput } from "../form.ts";
import { adaptUnit, UNITS } from "./units.ts";

/** `.ci/install` installs the same version. */
export const NFPM_MODULE = "github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.2";
const PREFIX = "/usr/lib/althing";
const DESCRIPTION = `Peer-to-peer federated learning node
Althing trains models and runs studies across organizations without pooling
their records, with secure aggregation and differential privacy. This package
includes its runtime, and needs neither Node.js nor Python.`;

export interface Packager {
	readonly name: "deb" | "rpm";
	readonly zshFolder: string;
	/**
	 * Returns the keys of nFPM's configuration that differ between the packagers.
	 * @param writeHook writes a maintainer script that makes these calls of hooks.sh, and returns its path
	 */
	configure(writeHook: (name: string, calls: string) => string): object;
}

export function findMissingNfpm(): string[] {
	if (isInstalled("nfpm")) return [];
	return [
		`The .deb and .rpm need nFPM. With Go, install it with: GOBIN=$PWD/reports/bin go install ${NFPM_MODULE}`,
	];
}

/** Both dpkg and rpm sort a tilde before everything else, so 0.5.0~dev.0 is older than 0.5.0. */
export function toPackageVersion(version: string): string {
	return version.replace("-", "~");
}

/** Writes `althing-VERSION-linux-ARCH.deb` or `.rpm`. */
export async function buildPackage(input: FormInput, packager: Packager): Promise<void> {
	const { version, arch, modifiedAt, output, scratch } = input;
	const hooks = readFileSync(join(import.meta.dirname, "hooks.sh"), "utf8");
	const configuration = {
		name: "althing",
		version: toPackageVersion(version),
		version_schema: "none",
		release: "1",
		arch: arch === "x64" ? "amd64" : "arm64",
		maintainer: "The Althing authors",
		license: "Apache-2.0",
		description: DESCRIPTION,
		mtime: modifiedAt.toISOString(),
		disable_globbing: true,
		contents: await listContents(input, packager),
		...packager.configure((name, calls) => writeFile(scratch, name, `${hooks}\n${calls}\n`)),
	};
	await run("nfpm", [
		"package",
		`--config=${writeFile(scratch, "nfpm.json", JSON.stringify(configuration))}`,
		`--packager=${packager.name}`,
		`--target=${join(output, `althing-${version}-linux-${arch}.${packager.name}`)}`,
	]);
}

function writeFile(folder: string, name: string, content: string | Buffer): string {
	const path = join(folder, name);
	writeFileSync(path, content);
	chmodSync(path, 0o644);
	return path;
}

/** The package owns nothing in /etc or /var, so that no package manager can delete anything there. */
async function listContents({ directory, version, modifiedAt, scratch }: FormInput, { zshFolder }: Packager) {
	const { buildProgram } = await import("#node/cli/main.ts");
	const { completionScript } = await import("#node/cli/operations/completionScript.ts");
	const { writeManPage } = await import("./manPage.ts");
	const program = buildProgram(() => undefined);
	const read = (path: string) => readFileSync(join(directory, path), "utf8");
	const generated = {
		...Object.fromEntries(
			UNITS.map((name) => [`/usr/lib/systemd/system/${name}`, adaptUnit(read(`configs/${name}`), name)]),
		),
		"/usr/share/bash-completion/completions/althing": completionScript(program, "bash"),
		"/usr/share/fish/vendor_completions.d/althing.fish": completionScript(program, "fish"),
		[`${zshFolder}/_althing`]: completionScript(program, "zsh"),
		"/usr/share/man/man1/althing.1.gz": gzipSync(writeManPage(program, version, modifiedAt)),
		"/usr/share/doc/althing/copyright": `${read("NOTICE")}\n${read("LICENSE")}`,
	};
	return [
		{ type: "tree", src: directory, dst: PREFIX },
		{ type: "symlink", src: `../lib/althing/${COMMAND}`, dst: "/usr/bin/althing" },
		{ type: "dir", dst: "/usr/share/doc/althing" },
		{ type: "symlink", src: "../../../lib/althing/docs", dst: "/usr/share/doc/althing/manual" },
		...Object.entries(generated).map(([dst, content], index) => ({
			src: writeFile(scratch, `generated-${index}`, content),
			dst,
		})),
	];
}

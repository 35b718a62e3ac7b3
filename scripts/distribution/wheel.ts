/**
 * The Python wheels (https://packaging.python.org/specifications/binary-distribution-format/). They install the directory
 * as the package `althing_runtime`, and a .pth file that makes the SDK in that directory importable. Together they
 * exceed PyPI's limit, so Node.js is in a distribution of its own, `althing-runtime`.
 *
 * They share neither a name nor a file with the SDK's own distribution, `althing-node`, which can therefore be installed
 * or removed independently. Neither requires the other, because pip would look for it in an index, where the name is
 * not ours.
 */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isInstalled, run } from "../containers/programs.ts";
import { NOTICES_FILE } from "../package/notices.ts";
import { SBOM_FILE } from "../package/sbom.ts";
import { toPythonVersion } from "../releases/versions.ts";
import { normalizeFiles } from "./directory.ts";
import type { Architecture, Form, FormInput } from "./form.ts";
import { formatMetadata, formatRuntimeMetadata } from "./python/metadata.ts";

const PACKAGE = "althing_runtime";
const NODE_FILE = `${PACKAGE}/runtime/node`;
const LICENSE_FILES = ["LICENSE", "NOTICE", NOTICES_FILE];
/** nativeFiles.ts allows no more than these platforms guarantee (PEP 600). */
const TAGS: Readonly<Record<Architecture, string>> = {
	x64: "py3-none-manylinux_2_28_x86_64",
	arm64: "py3-none-manylinux_2_28_aarch64",
};
/** PyPI's default limit for one file, as its help states it. Its code allows slightly more, 100 MiB. */
const MAX_BYTES = 100_000_000;
/** Each program, and the package that has it. */
const TOOLS = { zip: "zip", advzip: "advancecomp" };

/** Returns the names of the two files, which are installed together. */
export function listWheelNames(version: string, arch: Architecture): string[] {
	return ["althing", PACKAGE].map((distribution) => formatWheelName(distribution, version, arch));
}

function formatWheelName(distribution: string, version: string, arch: Architecture): string {
	return `${distribution}-${toPythonVersion(version)}-${TAGS[arch]}.whl`;
}

export const wheel: Form = {
	findMissingTools: () =>
		Object.entries(TOOLS)
			.filter(([program]) => !isInstalled(program))
			.map(([program, name]) => `The wheel needs ${program}. Install the package ${name}.`),

	async build(input) {
		const staged = stageFiles(input);
		normalizeFiles(input.scratch, input.modifiedAt);
		for (const [distribution, paths] of Object.entries(staged)) await packWheel(distribution, paths, input);
	},
};

async function packWheel(
	distribution: string,
	paths: readonly string[],
	{ version, arch, fast, output, scratch }: FormInput,
): Promise<void> {
	const file = join(output, formatWheelName(distribution, version, arch));
	// ZIP files hold local times. -X leaves out owners and access times, and keeps the modes.
	execFileSync("zip", ["-q", "-X", "-nw", "-1", file, "-@"], {
		cwd: scratch,
		input: paths.join("\n"),
		env: { PATH: process.env.PATH, TZ: "UTC", LC_ALL: "C.UTF-8" },
	});
	// A fast build is larger, and is not for release.
	if (fast) return;

	// advzip compresses again with libdeflate, and saves 4% more than zip's best level.
	await run("advzip", ["--recompress", "--shrink-normal", "--quiet", file]);
	requireSizeForPypi(basename(file), statSync(file).size);
}

export function requireSizeForPypi(name: string, sizeBytes: number): void {
	if (sizeBytes >= MAX_BYTES)
		throw new Error(`${name} has ${sizeBytes} bytes, and must stay below PyPI's limit of ${MAX_BYTES}.`);
}

/** Writes the wheels' files into `scratch`. @returns their paths by distribution, with the metadata last */
function stageFiles({ directory, version, arch, scratch }: FormInput): Record<string, string[]> {
	const read = (path: string) => readFileSync(join(directory, path), "utf8");
	const write = (path: string, text: string) => {
		mkdirSync(dirname(join(scratch, path)), { recursive: true });
		writeFileSync(join(scratch, path), text);
	};

	cpSync(directory, join(scratch, PACKAGE), { recursive: true });
	write(`${PACKAGE}/__init__.py`, '"""The installation of Althing. Its Python SDK is `althing_node`."""\n');
	write(`${PACKAGE}/__main__.py`, readFileSync(join(import.meta.dirname, "python/launcher.py"), "utf8"));
	write("althing.pth", `${PACKAGE}/sdk/python/src\n`);
	const paths = readdirSync(scratch, { recursive: true, encoding: "utf8" })
		.filter((path) => statSync(join(scratch, path)).isFile())
		.sort();

	const pythonVersion = toPythonVersion(version);
	const licenseNames = LICENSE_FILES.map((path) => basename(path));
	const addMetadata = (distribution: string, files: readonly string[], own: Record<string, string>) => {
		const folder = `${distribution}-${pythonVersion}.dist-info`;
		const metadata = {
			...own,
			WHEEL: `Wheel-Version: 1.0\nGenerator: althing\nRoot-Is-Purelib: false\nTag: ${TAGS[arch]}\n`,
			...Object.fromEntries(LICENSE_FILES.map((path) => [`licenses/${basename(path)}`, read(path)])),
		};
		for (const [name, text] of Object.entries(metadata)) write(`${folder}/${name}`, text);

		const listed = [...files, ...Object.keys(metadata).map((name) => `${folder}/${name}`)];
		const record = `${folder}/RECORD`;
		write(record, [...listed.map((path) => formatRecordRow(scratch, path)), `${record},,\n`].join(""));
		return [...listed, record];
	};

	const withoutNode = paths.filter((path) => path !== NODE_FILE);
	return {
		althing: addMetadata("althing", withoutNode, {
			METADATA: formatMetadata(read("sdk/python/pyproject.toml"), pythonVersion, licenseNames),
			"entry_points.txt": `[console_scripts]\nalthing = ${PACKAGE}.__main__:main\n`,
			// PEP 770 tells scanners to look here.
			[`sboms/${basename(SBOM_FILE)}`]: read(SBOM_FILE),
		}),
		[PACKAGE]: addMetadata(PACKAGE, [NODE_FILE], {
			METADATA: formatRuntimeMetadata(pythonVersion, licenseNames),
		}),
	};
}

function formatRecordRow(root: string, path: string): string {
	if (!/^[ -~]+$/.test(path) || /[,"]/.test(path))
		throw new Error(`The wheel's paths must be ASCII without commas or quotes. Rename ${path}.`);
	const bytes = readFileSync(join(root, path));
	return `${path},sha256=${hash("sha256", bytes, "base64url")},${bytes.length}\n`;
}

/** The wheel, around a small directory. `npm run try:package` installs and runs the real one. */
import { execFileSync, spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { isInstalled } from "../../scripts/containers/programs.ts";
import type { Architecture } from "../../scripts/distribution/form.ts";
import { formatMetadata } from "../../scripts/distribution/python/metadata.ts";
import { requireSizeForPypi, wheel } from "../../scripts/distribution/wheel.ts";
import { temporaryFolder } from "./temporaryFolder.ts";

const PROJECT = readFileSync(join(import.meta.dirname, "../../sdk/python/pyproject.toml"), "utf8");
const FILES = {
	"bin/althing": '#!/bin/sh\necho "$$ $1"\nexit 7\n',
	"runtime/node": "",
	"sdk/python/pyproject.toml": PROJECT,
	"dist/THIRD-PARTY-NOTICES.txt": "notices",
	"dist/sbom.cdx.json": "{}",
	"docs/[a] b.md": "",
	LICENSE: "license",
	NOTICE: "notice",
};
const READ_ZIP = `
import json, sys, zipfile
with zipfile.ZipFile(sys.argv[1]) as wheel:
    wheel.extractall(sys.argv[2])
    print(json.dumps({entry.filename: entry.external_attr >> 16 for entry in wheel.infolist()}))`;

/** @returns the paths of the main wheel and of the one with Node.js */
async function buildWheels(arch: Architecture, files: Record<string, string> = FILES): Promise<string[]> {
	const [directory, output, scratch] = [temporaryFolder(), temporaryFolder(), temporaryFolder()];
	for (const [path, text] of Object.entries(files)) {
		mkdirSync(dirname(join(directory, path)), { recursive: true });
		writeFileSync(join(directory, path), text, { mode: path === "bin/althing" ? 0o755 : 0o644 });
	}
	const modifiedAt = new Date("2026-01-01T00:00:00Z");
	await wheel.build({ directory, version: "0.5.0-dev.0", arch, modifiedAt, fast: false, output, scratch });
	return readdirSync(output)
		.sort()
		.map((name) => join(output, name));
}

const lacksPrograms = wheel.findMissingTools().length > 0 || !isInstalled("python3");

describe.skipIf(lacksPrograms)("the wheel", { tags: ["package"] }, () => {
	it("records every file, keeps the command executable, and starts it in Python's own process", async () => {
		const folder = temporaryFolder();
		const unpack = (file: string, record: string) => {
			const listed = execFileSync("python3", ["-Ic", READ_ZIP, file, folder]);
			const modes: Record<string, number> = JSON.parse(listed.toString());
			const rows = Object.keys(modes).map((path) => {
				const bytes = readFileSync(join(folder, path));
				return path === record
					? `${path},,\n`
					: `${path},sha256=${hash("sha256", bytes, "base64url")},${bytes.length}\n`;
			});
			expect(readFileSync(join(folder, record), "utf8")).toBe(rows.join(""));
			return modes;
		};
		const start = () =>
			spawnSync("python3", ["-Bm", "althing_runtime", "a b"], { cwd: folder, encoding: "utf8" });

		const [main, runtime] = await buildWheels("x64");
		const modes = unpack(main!, "althing-0.5.0.dev0.dist-info/RECORD");
		expect(modes).toMatchObject({
			"althing_runtime/bin/althing": 0o100755,
			"althing_runtime/docs/[a] b.md": 0o100644,
			"althing-0.5.0.dev0.dist-info/licenses/THIRD-PARTY-NOTICES.txt": 0o100644,
		});
		expect(start()).toMatchObject({
			status: 1,
			stderr: expect.stringContaining("Install the althing_runtime wheel"),
		});
		const added = Object.keys(unpack(runtime!, "althing_runtime-0.5.0.dev0.dist-info/RECORD"));
		expect(added.filter((path) => path in modes)).toEqual([]);

		// Python's zipfile, unlike pip, does not restore the mode.
		expect(start()).toMatchObject({ status: 1, stderr: expect.stringContaining("Permission denied") });
		execFileSync("chmod", ["+x", join(folder, "althing_runtime/bin/althing")]);
		const { status, stdout, pid } = start();
		expect([status, stdout]).toEqual([7, `${pid} a b\n`]);
	});

	it("has its processor's tag, and the same bytes in every build", async () => {
		const [first, second] = [await buildWheels("arm64"), await buildWheels("arm64")];
		expect(first.map((path) => basename(path))).toEqual([
			"althing-0.5.0.dev0-py3-none-manylinux_2_28_aarch64.whl",
			"althing_runtime-0.5.0.dev0-py3-none-manylinux_2_28_aarch64.whl",
		]);
		expect(first.map((path) => readFileSync(path))).toEqual(second.map((path) => readFileSync(path)));
	});

	it("refuses a path that would break its list of files", async () => {
		await expect(buildWheels("x64", { ...FILES, "a,b": "" })).rejects.toThrow("Rename althing_runtime/a,b");
	});
});

it("requires packages only for the SDK's extras, and none of our names", () => {
	const requirements = formatMetadata(PROJECT, "0.5.0", []).match(/(?<=^Requires-Dist: ).*/gm)!;
	expect(requirements.filter((line) => !line.includes("; extra == ") || /althing/.test(line))).toEqual([]);
	expect(requirements.map((line) => line.replace(/[<>].*;/, ""))).toEqual(
		expect.arrayContaining(['numpy extra == "numpy"', 'numpy extra == "torch"', 'torch extra == "torch"']),
	);
	expect(() => formatMetadata(PROJECT.replace("torch = [", "torch = [\n"), "0.5.0", [])).toThrow(
		"on one line",
	);
});

it("is removed together with Node.js by every command in the manual", () => {
	const page = readFileSync(join(import.meta.dirname, "../../docs/reference/installation.md"), "utf8");
	expect(new Set(page.match(/pip uninstall [^`]*/g))).toEqual(
		new Set(["pip uninstall althing-runtime althing"]),
	);
});

it("refuses a wheel that is too large for PyPI", () => {
	expect(() => requireSizeForPypi("a.whl", 99_999_999)).not.toThrow();
	expect(() => requireSizeForPypi("a.whl", 100_000_000)).toThrow("PyPI's limit");
});

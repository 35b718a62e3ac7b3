import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { COMPILED_FILES, listCompiledComponents } from "../../scripts/package/compiled.ts";

const read = (path: string) => readFileSync(join(import.meta.dirname, "../..", path));

it.each([
	["readstat", 7],
	["libwebp", 3],
])("%s was compiled from the files in its folder as they are now", (name, files) => {
	const lines = read(`scripts/${name}/SHA256SUMS`).toString().trim().split("\n");
	for (const [digest, path] of lines.map((line) => line.split("  ")))
		expect(hash("sha256", read(path!)), `${path}: run scripts/${name}/build.sh`).toBe(digest);
	expect(lines).toHaveLength(files);
});

it("lists each compiled file in the SBOM, with the versions that the builds name", () => {
	const components = listCompiledComponents((paths) => paths.map((path) => ({ path, sha256: "" })));
	expect(components.flatMap(({ files = [] }) => files.map(({ path }) => path))).toEqual(COMPILED_FILES);

	const findVersion = (name: string) => components.find((component) => component.name === name)!.version;
	expect(read("scripts/libwebp/build.sh").toString()).toContain(`libwebp ${findVersion("libwebp")}.`);
	for (const name of ["readstat", "libwebp"])
		expect(read(`scripts/${name}/requirements.txt`).toString()).toContain(`ziglang==${findVersion("zig")} `);
});

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { VERSION } from "../../node/version.ts";
import { VERSION_PLACES, versionProblems } from "../../scripts/releases/versions.ts";

const ROOT = join(import.meta.dirname, "../..");

function temporaryFolder(): string {
	const folder = mkdtempSync(join(tmpdir(), "althing-release-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	return folder;
}

describe("versions", () => {
	const files = [...new Set(VERSION_PLACES.map(([file]) => file))];

	it("agree in all packages and configurations", () => expect(versionProblems(ROOT)).toEqual([]));

	it.each(files)("are compared in %s", (file) => {
		const root = temporaryFolder();
		for (const copied of ["package.json", ...files]) cpSync(join(ROOT, copied), join(root, copied));

		writeFileSync(join(root, file), readFileSync(join(ROOT, file), "utf8").replace(VERSION, "0.0.1"));
		expect(versionProblems(root)).toEqual([`${file} names 0.0.1, but package.json names ${VERSION}.`]);
		writeFileSync(join(root, file), "");
		expect(versionProblems(root)[0]).toContain(`${file} names no version`);
	});
});

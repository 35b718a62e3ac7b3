/** The scan with the real Grype, on a small SBOM. `npm run try:package` scans that of the self-contained directory. */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { isInstalled } from "../../scripts/containers/programs.ts";
import { type Component, npmPurl } from "../../scripts/package/component.ts";
import { embeddedIn } from "../../scripts/package/embedded.ts";
import { sbomText } from "../../scripts/package/sbom.ts";
import { importFixture, offlineSettings, tryScan } from "../../scripts/package/scanTrial.ts";
import { temporaryFolder } from "./temporaryFolder.ts";

const ROOT = join(import.meta.dirname, "../..");
const DAY_MS = 86_400_000;
const BUNDLED: Component = {
	purl: npmPurl("@libp2p/crypto", "5.2.1"),
	name: "@libp2p/crypto",
	version: "5.2.1",
	license: "MIT",
	texts: [],
	delivery: "bundled",
	dependsOn: [],
};

function writeSbomFile(folder: string): string {
	const components = [
		BUNDLED,
		...embeddedIn("@jsquash/jpeg", "2.3.0", join(ROOT, "node_modules/@jsquash/jpeg")),
		...embeddedIn("node-seal", "7.0.0", "").slice(0, 1),
		...embeddedIn("yauzl", "3.4.0", ""),
	];
	const product = { name: "althing", version: "1.0.0", purl: npmPurl("althing", "1.0.0"), license: "MIT" };
	const file = join(folder, "sbom.cdx.json");
	writeFileSync(file, sbomText({ product: { ...product, dependsOn: [] }, components }));
	return file;
}

function scan(folder: string, file = writeSbomFile(folder)) {
	const env = { ...process.env, ...offlineSettings(folder) };
	return spawnSync(process.execPath, [join(ROOT, "scripts/scan.ts"), file], { env, encoding: "utf8" });
}

function expectIncomplete({ status, stdout, stderr }: ReturnType<typeof scan>, reason: RegExp): void {
	expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
	expect(stderr).toMatch(reason);
	expect(stderr).toContain("The scan did not complete.");
}

describe.skipIf(!isInstalled("grype"))("the scan", { tags: ["package"], timeout: 120_000 }, () => {
	it("matches npm packages and native libraries, and names those without a version", async () => {
		const folder = temporaryFolder();
		const { components, unmatchable, findings } = await tryScan(writeSbomFile(folder), folder);

		expect(components).toBe(6);
		expect(unmatchable).toEqual(["pkg:github/emscripten-core/emscripten", "pkg:npm/fd-slicer"]);
		expect(findings.map(({ purl }) => purl).sort()).toEqual([
			"pkg:github/microsoft/seal@4.1.2",
			"pkg:github/mozilla/mozjpeg@3.3.1",
			"pkg:npm/%40libp2p/crypto@5.2.1",
			"pkg:npm/buffer-crc32@0.2.13",
		]);
	});

	it.each([
		["< 5.2.2", 2, `High\tFIXTURE-1\t${BUNDLED.purl}\n`],
		["< 5.2.1", 0, "Read 6 components and compared 4. Findings: 0.\n"],
	])("of a bundled 5.2.1, with an advisory for %s, exits with %i", async (range, status, line) => {
		const folder = temporaryFolder();
		await importFixture(folder, [
			{ id: "FIXTURE-1", component: { name: BUNDLED.name, cpe: undefined }, range },
		]);
		expect(scan(folder)).toMatchObject({ status, stdout: expect.stringContaining(line) });
	});

	it("fails without a database, and with an old one", async () => {
		const folder = temporaryFolder();
		expectIncomplete(scan(folder), /database does not exist/);

		await importFixture(folder, [], new Date(Date.now() - 6 * DAY_MS));
		expectIncomplete(scan(folder), /max allowed age/);
	});

	it("fails if the SBOM is cut off or empty, or if Grype skips a component", async () => {
		const folder = temporaryFolder();
		await importFixture(folder, []);
		const file = writeSbomFile(folder);
		const text = readFileSync(file, "utf8");
		const scanText = (changed: string) => {
			writeFileSync(file, changed);
			return scan(folder, file);
		};

		expectIncomplete(scanText(text.slice(0, 500)), /JSON/);
		expectIncomplete(
			scanText(JSON.stringify({ ...JSON.parse(text), components: [] })),
			/lists no components/,
		);
		expectIncomplete(scanText(text.replace('"library"', '"data"')), /did not read @libp2p\/crypto/);
	});
});

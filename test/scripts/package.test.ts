import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import manifest from "../../package.json" with { type: "json" };
import { copyFiles } from "../../scripts/package/contents.ts";
import { embeddedIn, requireReviewed } from "../../scripts/package/embedded.ts";
import { takeInventory } from "../../scripts/package/inventory.ts";
import { allowedLicense, storedText } from "../../scripts/package/licenses.ts";
import { NOTICES_FILE, noticesText } from "../../scripts/package/notices.ts";
import { checkSchema, reviewInstallation } from "../../scripts/package/review.ts";
import { SBOM_FILE, sbomText } from "../../scripts/package/sbom.ts";
import { temporaryFolder } from "./temporaryFolder.ts";

const checkout = join(import.meta.dirname, "../..");

function write(path: string, text: string): void {
	mkdirSync(dirname(path), { recursive: true });
	writeFileSync(path, text);
}

/** The locked packages of a small project, by their folder in `node_modules`. */
const PACKAGES = {
	runtime: { dependencies: { shared: "1" }, integrity: "sha512-".padEnd(7 + 86, "A") },
	"runtime-darwin": { os: ["darwin"], optional: true },
	shared: {},
	"@scope/bundled": { dependencies: { shared: "2", dropped: "1" } },
	"@scope/bundled/node_modules/shared": { version: "2.0.0" },
	dropped: {},
	"test-only": { license: "GPL-3.0-only" },
	preact: {},
	"@preact/signals": {},
	uplot: {},
};
const BUNDLED = [
	"@scope/bundled",
	"@scope/bundled/node_modules/shared",
	"preact",
	"@preact/signals",
	"uplot",
];

function project() {
	const root = temporaryFolder();
	const own = {
		name: "althing",
		version: "1.0.0",
		license: "Apache-2.0",
		dependencies: { runtime: "1" },
		optionalDependencies: { "runtime-darwin": "1" },
		devDependencies: { "@scope/bundled": "1", "test-only": "1" },
	};
	const packages: Record<string, object> = { "": own };
	for (const [name, fields] of Object.entries(PACKAGES)) {
		const locked = { version: "1.0.0", license: "MIT", ...fields };
		packages[`node_modules/${name}`] = locked;
		write(join(root, "node_modules", name, "package.json"), JSON.stringify(locked));
		write(join(root, "node_modules", name, "LICENSE"), `Copyright ${name}\n${storedText("MIT")}`);
	}
	write(join(root, "package.json"), JSON.stringify(own));
	write(join(root, "package-lock.json"), JSON.stringify({ packages }));
	const from = join(root, "node_modules/@scope/bundled/code.wasm");
	write(from, "abc");
	const copies = copyFiles([{ from, to: join(root, "dist/code.wasm") }]);
	const inventory = (bundled = BUNDLED, system = "linux") => {
		const sources = bundled.map((name) => join(root, "node_modules", name, "lib/index.js"));
		return takeInventory(root, { sources: [join(root, "own.ts"), ...sources], copies }, system);
	};
	return { root, inventory };
}

describe("the SBOM", () => {
	it("lists what is bundled or installed, with each version's own edges", () => {
		const sbom = JSON.parse(sbomText(project().inventory()));
		checkSchema(sbom);
		const [bundled, signals] = ["pkg:npm/%40scope/bundled@1.0.0", "pkg:npm/%40preact/signals@1.0.0"];
		const [preact, runtime, uplot] = ["preact", "runtime", "uplot"].map((name) => `pkg:npm/${name}@1.0.0`);
		expect(sbom.dependencies).toEqual([
			{ ref: "pkg:npm/althing@1.0.0", dependsOn: [signals, bundled, preact, runtime, uplot] },
			{ ref: signals, dependsOn: [] },
			{ ref: bundled, dependsOn: ["pkg:npm/shared@2.0.0"] },
			{ ref: preact, dependsOn: [] },
			{ ref: runtime, dependsOn: ["pkg:npm/shared@1.0.0"] },
			{ ref: "pkg:npm/shared@1.0.0", dependsOn: [] },
			{ ref: "pkg:npm/shared@2.0.0", dependsOn: [] },
			{ ref: uplot, dependsOn: [] },
		]);
		expect(sbom.components[3].hashes).toEqual([{ alg: "SHA-512", content: "0".repeat(128) }]);
		// The digest of "abc" in FIPS 180.
		expect(sbom.components[1].components[0].hashes[0].content).toMatch(/^ba7816bf8f01cfea/);
		sbom.components[0].licenses[0].license.id = "Made-Up";
		expect(() => checkSchema(sbom)).toThrow(/licenses/);
	});

	it("lists a platform's packages only for that platform", () => {
		expect(sbomText(project().inventory(BUNDLED, "darwin"))).toContain("runtime-darwin");
	});

	it("has a serial number that changes with its content", () => {
		const serialOf = (platform: NodeJS.Platform) =>
			JSON.parse(sbomText(project().inventory(BUNDLED, platform))).serialNumber;
		expect(serialOf("linux")).toMatch(
			/^urn:uuid:[\da-f]{8}-[\da-f]{4}-5[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/,
		);
		expect(serialOf("linux")).not.toBe(serialOf("darwin"));
	});

	it("does not depend on the folder or on the bundler's order", () => {
		expect(sbomText(project().inventory())).toBe(sbomText(project().inventory(BUNDLED.toReversed())));
	});
});

describe("the build refuses", () => {
	it("a license that is not allowed", () => {
		expect(() => project().inventory(["test-only"])).toThrow("test-only declares GPL-3.0-only");
		expect(allowedLicense("a", "(GPL-2.0-only OR MIT)")).toBe("(GPL-2.0-only OR MIT)");
		for (const license of [undefined, "MIT AND GPL-2.0-only", "GPL-2.0-only AND (ISC OR MIT OR Zlib)"])
			expect(() => allowedLicense("a", license)).toThrow("not allowed");
	});

	it("a library without a license text", () => {
		const { root, inventory } = project();
		write(join(root, "node_modules/shared/LICENSE"), "See https://opensource.org/license/mit");
		write(join(root, "node_modules/shared/README.md"), "## License\n\nMIT");
		expect(inventory).toThrow("shared has no license text");
		write(join(root, "node_modules/shared/README.md"), `Usage\n\n## License\n\n${storedText("MIT")}`);
		expect(noticesText(inventory())).toMatch(/shared 1.0.0 \(MIT; installed\)\n\nSee .*\n\n## License/);
	});

	it("a bundled library that is not the locked one", () => {
		const { root, inventory } = project();
		write(join(root, "node_modules/preact/package.json"), '{ "version": "1.0.1" }');
		expect(inventory).toThrow("node_modules/preact differs from package-lock.json");
	});

	it("a copy of another library in a package that was not reviewed", () => {
		const { root, inventory } = project();
		write(join(root, "node_modules/preact/lib/index.js"), "//#region node_modules/hidden/index.js");
		expect(inventory).toThrow("lib/index.js of preact seems to contain another library");
		expect(() => requireReviewed("other", root, "src/vendor/base-x.js")).toThrow("another library");
		requireReviewed("multiformats", root, "src/vendor/base-x.js");
		expect(embeddedIn("multiformats", "13.4.2", "")[0]?.texts[0]).toContain("Bitcoin Core developers");
	});

	it("an upgrade whose embedded libraries were not reviewed", () => {
		expect(embeddedIn("node-seal", "7.0.0", "")[0]?.purl).toBe("pkg:github/microsoft/seal@4.1.2");
		expect(() => embeddedIn("node-seal", "7.0.01", "")).toThrow("reviewed for 7.0.0");
	});
});

describe("the review of an installation", () => {
	function installation() {
		const inventory = project().inventory();
		const modules = join(temporaryFolder(), "node_modules");
		const files = {
			[`althing/${SBOM_FILE}`]: sbomText(inventory),
			[`althing/${NOTICES_FILE}`]: noticesText(inventory),
			"althing/dist/code.wasm": "abc",
			"althing/dist/main.js": "// node_modules/@scope/bundled/node_modules/shared/index.js",
			"runtime/package.json": '{ "name": "runtime" }',
		};
		for (const [path, text] of Object.entries(files)) write(join(modules, path), text);
		return modules;
	}

	it("passes a complete one", () => expect(reviewInstallation(installation()).components).toBe(7));

	it.each([
		["althing/dist/more.js", "// node_modules/hidden/index.js", "libraries that the SBOM omits"],
		["runtime/node_modules/hidden/package.json", '{ "name": "hidden" }', "libraries that the SBOM omits"],
		["althing/dist/more.wasm", "", "binaries that the SBOM omits"],
		["althing/dist/code.wasm", "abd", "the hash of dist/code.wasm"],
		[`althing/${NOTICES_FILE}`, "runtime 1.0.0 (MIT)\n\nMIT", "components without a license text"],
		["althing/sdk/r/tests/testthat.R", "", "files that the package should not contain"],
	])("notices %s", (path, text, complaint) => {
		const modules = installation();
		write(join(modules, path), text);
		expect(() => reviewInstallation(modules)).toThrow(complaint);
	});

	it("refuses more than 450 MB", () => {
		const modules = installation();
		write(join(modules, "large"), "");
		truncateSync(join(modules, "large"), 450e6);
		expect(() => reviewInstallation(modules)).toThrow("The installation takes");
	});
});

it("the image's build context has everything that the package ships", () => {
	const allowed = readFileSync(join(checkout, "configs/Dockerfile.dockerignore"), "utf8").split("\n");
	const sources = manifest.files.filter((name) => !/^!|^dist$|\.md$/.test(name));
	expect(sources.filter((name) => !allowed.includes(`!${name}`))).toEqual([]);
});

it("on Windows, the command says to use WSL", () => {
	const windows = 'data:text/javascript,Object.defineProperty(process,"platform",{value:"win32"})';
	const command = [`--import=${windows}`, join(checkout, "bin/althing.mjs"), "--version"];
	const { status, stderr } = spawnSync(process.execPath, command, { encoding: "utf8" });
	expect([status, stderr]).toEqual([1, expect.stringContaining("Install it in WSL 2")]);
});

it("on an old Node.js, the command explains a bundled one that cannot run", () => {
	const root = temporaryFolder();
	cpSync(join(checkout, "bin"), join(root, "bin"), { recursive: true });
	write(join(root, `node_modules/node-${process.platform}-${process.arch}/bin/node`), "not executable");
	const old = 'data:text/javascript,Object.defineProperty(process.versions,"node",{value:"20.19.0"})';
	const command = [`--import=${old}`, join(root, "bin/althing.mjs"), "--version"];
	const { status, stderr } = spawnSync(process.execPath, command, { encoding: "utf8" });
	expect([status, stderr]).toEqual([1, expect.stringMatching(/^althing cannot start .*EACCES.*\n$/)]);
});

it("the notices have the texts of the libraries that are compiled into DuckDB", () => {
	const folder = join(checkout, "node_modules/@duckdb/node-bindings");
	const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
	const texts = embeddedIn("@duckdb/node-bindings", version, folder).flatMap(({ texts }) => texts);
	for (const holder of ["Mbed TLS", "Unicode, Inc.", "RE2 Authors", "PostgreSQL Global", "Node.js API"])
		expect(texts.join()).toContain(holder);
	expect(texts.join()).toContain(`source of DuckDB ${version.split("-")[0]}.`);
});

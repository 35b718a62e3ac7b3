/** The `.deb` and `.rpm`, built from a stand-in directory. `npm run try:package` installs the real ones. */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { isInstalled } from "../../scripts/containers/programs.ts";
import { deb } from "../../scripts/distribution/deb.ts";
import type { Architecture } from "../../scripts/distribution/form.ts";
import { NFPM_MODULE, toPackageVersion } from "../../scripts/distribution/linux/nfpm.ts";
import { rpm } from "../../scripts/distribution/rpm.ts";

const ROOT = join(import.meta.dirname, "../..");
const PROGRAMS = ["nfpm", "dpkg-deb", "rpm", "mandoc", "shellcheck"];

it("installs the version of nFPM that the build asks for", () => {
	expect(readFileSync(join(ROOT, ".ci/install"), "utf8")).toContain(NFPM_MODULE);
});

describe.skipIf(!PROGRAMS.every(isInstalled))("the system packages", { tags: ["package"] }, () => {
	let folder: string;
	const call = (program: string, ...args: string[]) =>
		execFileSync(program, args, { cwd: folder, encoding: "utf8", stdio: "pipe" });
	const queryRpm = (...args: string[]) =>
		call("rpm", `--dbpath=${folder}/database`, "--query", "--package", ...args);

	/** @returns the path of both files, without the ending */
	async function build(arch: Architecture): Promise<string> {
		const output = mkdtempSync(join(folder, "output-"));
		const input = { directory: join(folder, "directory"), version: "0.5.0-dev.0", arch, output, fast: true };
		for (const form of [deb, rpm])
			await form.build({ ...input, modifiedAt: new Date("2027-01-01"), scratch: mkdtempSync(`${output}-`) });
		return join(output, `althing-0.5.0-dev.0-linux-${arch}`);
	}

	let built: string;
	beforeAll(async () => {
		folder = mkdtempSync(join(tmpdir(), "althing-packages-"));
		for (const path of ["configs/althing.service", "configs/althing-relay.service", "LICENSE", "NOTICE"])
			cpSync(join(ROOT, path), join(folder, "directory", path));
		mkdirSync(join(folder, "directory/bin"));
		writeFileSync(join(folder, "directory/bin/althing"), "#!/bin/sh\n", { mode: 0o755 });
		built = await build("x64");
		call("dpkg-deb", "--raw-extract", `${built}.deb`, "unpacked");
	}, 60_000);
	afterAll(() => rmSync(folder, { recursive: true, force: true }));

	it("state their version and processor", async () => {
		const describeBoth = (path: string) => [
			call("dpkg-deb", "--show", `--showformat=\${Version} \${Architecture}`, `${path}.deb`),
			queryRpm("--queryformat=%{VERSION}-%{RELEASE} %{ARCH}", `${path}.rpm`),
		];
		expect(describeBoth(built)).toEqual(["0.5.0~dev.0-1 amd64", "0.5.0~dev.0-1 x86_64"]);
		expect(describeBoth(await build("arm64"))).toEqual(["0.5.0~dev.0-1 arm64", "0.5.0~dev.0-1 aarch64"]);
	});

	it.each([
		["0.4.0", "0.5.0-dev.0"],
		["0.5.0-dev.9", "0.5.0-dev.10"],
		["0.5.0-dev.10", "0.5.0"],
	])("sort %s before %s", (...versions) => {
		const [earlier, later] = versions.map((version) => `${toPackageVersion(version)}-1`);
		expect(spawnSync("dpkg", ["--compare-versions", earlier!, "lt", later!]).status).toBe(0);
		expect(call("rpm", "--eval", `%{lua:print(rpm.vercmp("${earlier}", "${later}"))}`).trim()).toBe("-1");
	});

	it("own nothing in /etc or /var, and no folder of another package", () => {
		expect(call("ls", "unpacked").split("\n")).toEqual(["DEBIAN", "usr", ""]);
		const paths = queryRpm("--list", `${built}.rpm`).trim().split("\n");
		expect(paths.filter((path) => !/^\/usr\/.*althing/.test(path))).toEqual([]);
		expect(paths).toContain("/usr/share/zsh/site-functions/_althing");
	});

	it("declare the libraries in a form that rpm resolves, and have digests that RHEL 9 accepts", () => {
		expect(queryRpm("--requires", `${built}.rpm`).split("\n")).toContain("libc.so.6(GLIBC_2.28)(64bit)");
		const digests = call("rpm", `--dbpath=${folder}/database`, "--checksig", "--verbose", `${built}.rpm`);
		expect(digests).toContain("Header SHA256 digest: OK");
		expect(digests).toContain("Payload SHA256 digest: OK");
	});

	it("have the same bytes when built again", async () => {
		const again = await build("x64");
		for (const ending of [".deb", ".rpm"]) call("cmp", built + ending, again + ending);
	});

	it("have scripts that pass ShellCheck", () => {
		const scripts = ["preinst", "postinst", "prerm", "postrm"].map((name) => `unpacked/DEBIAN/${name}`);
		// Each script calls only some of the shared functions.
		const { stdout, status } = spawnSync("shellcheck", ["--exclude=SC2329", ...scripts], { cwd: folder });
		expect({ status, output: String(stdout) }).toEqual({ status: 0, output: "" });
	});

	it("have a valid man page with the commands' help", () => {
		const page = gunzipSync(readFileSync(join(folder, "unpacked/usr/share/man/man1/althing.1.gz")));
		writeFileSync(join(folder, "althing.1"), page);
		expect(String(spawnSync("mandoc", ["-Tlint", "-Wwarning", "althing.1"], { cwd: folder }).stdout)).toBe(
			"",
		);
		const text = call("mandoc", "-Tascii", "-Owidth=200", "althing.1").replace(/.[\b]/g, "");
		expect(text).toContain("althing data add [options] <name> <location>");
		expect(text).toContain('althing init --organization "Hospital A"');
		expect(text).not.toContain("map-worker");
	});
});

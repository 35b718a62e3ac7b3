import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { commitText, STAMP_FILE, sourceCommit, stampedCommit } from "../../node/build.ts";
import { VERSION } from "../../node/version.ts";
import { isInstalled } from "../../scripts/containers/programs.ts";
import { stampBundle } from "../../scripts/package/stamp.ts";
import { verifyChecksums, writeChecksums } from "../../scripts/releases/checksums.ts";
import { requirePreviousRelease, requireRecords } from "../../scripts/releases/records.ts";
import { runSteps } from "../../scripts/releases/runSteps.ts";
import {
	findPreviousVersion,
	requireChangelogEntry,
	requireCleanTree,
} from "../../scripts/releases/sources.ts";
import {
	toPythonVersion,
	toRVersion,
	VERSION_PLACES,
	versionProblems,
} from "../../scripts/releases/versions.ts";
import { temporaryFolder } from "./temporaryFolder.ts";

const ROOT = join(import.meta.dirname, "../..");

describe("versions", () => {
	const files = [...new Set(VERSION_PLACES.map(([file]) => file))];

	it("agree in all packages and configurations", () => expect(versionProblems(ROOT)).toEqual([]));

	it.each([
		["0.5.0-dev.0", "0.5.0.dev0", "0.4.99.9000"],
		["1.10.0-dev.12", "1.10.0.dev12", "1.9.99.9012"],
		["0.5.0", "0.5.0", "0.5.0"],
	])("%s is %s in Python and %s in R", (version, inPython, inR) => {
		expect([toPythonVersion(version), toRVersion(version)]).toEqual([inPython, inR]);
	});

	it.each(files)("are compared in %s", (file) => {
		const root = temporaryFolder();
		for (const copied of ["package.json", ...files]) cpSync(join(ROOT, copied), join(root, copied));

		const wanted = VERSION_PLACES.find(([name]) => name === file)![2]?.(VERSION) ?? VERSION;
		writeFileSync(join(root, file), readFileSync(join(ROOT, file), "utf8").replace(wanted, "0.0.1"));
		expect(versionProblems(root)).toEqual([
			`${file} names 0.0.1, but package.json names ${VERSION}. Write ${wanted} there.`,
		]);
		writeFileSync(join(root, file), "");
		expect(versionProblems(root)[0]).toContain(`${file} names no version`);
	});
});

function git(cwd: string, ...args: string[]): string {
	const settings = ["user.name=Test", "user.email=test@example.org", "commit.gpgSign=false"];
	return execFileSync("git", [...settings.flatMap((one) => ["-c", one]), ...args], {
		cwd,
		encoding: "utf8",
	}).trim();
}

/** Makes a repository with the files that name this project's commit. */
function makeClone(): { root: string; hash: string } {
	const root = temporaryFolder();
	cpSync(join(ROOT, ".gitattributes"), join(root, ".gitattributes"));
	mkdirSync(join(root, "node"));
	writeFileSync(join(root, "node", STAMP_FILE), "$Format:%H$\n");
	writeFileSync(join(root, "source.ts"), root);

	git(root, "init", "--quiet");
	git(root, "add", ".");
	git(root, "commit", "--quiet", "--message=First");
	return { root, hash: git(root, "rev-parse", "HEAD") };
}

describe.skipIf(!isInstalled("git"))("the commit", () => {
	it("of a clone marks changes to tracked files", () => {
		const { root, hash } = makeClone();
		writeFileSync(join(root, "job.yaml"), "");
		expect(commitText(sourceCommit(root))).toBe(hash.slice(0, 12));
		writeFileSync(join(root, "source.ts"), "");
		expect(commitText(sourceCommit(root))).toBe(`${hash.slice(0, 12)} with local changes`);
	});

	it("of an archive is its own, even inside another repository", () => {
		const { root, hash } = makeClone();
		const outer = makeClone().root;
		git(root, "archive", "--prefix=althing/", "--output=a.tar", "HEAD");
		execFileSync("tar", ["-xf", join(root, "a.tar"), "-C", outer]);
		expect(sourceCommit(join(outer, "althing"))).toEqual({ hash, modified: false });
		expect(() => requireCleanTree(join(outer, "althing"))).toThrow("in a Git clone");
	});

	it("of a copy inside another repository is unknown", () => {
		const { root } = makeClone();
		const copy = join(root, "althing");
		cpSync(join(root, "node"), join(copy, "node"), { recursive: true });
		expect(commitText(sourceCommit(copy))).toBe("unknown");
		mkdirSync(join(copy, ".git"));
		expect(sourceCommit(copy)).toBeUndefined();
	});

	it("ignores a hook's repository, and is unknown without Git", () => {
		const { root, hash } = makeClone();
		onTestFinished(() => void vi.unstubAllEnvs());
		vi.stubEnv("GIT_DIR", join(makeClone().root, ".git"));
		expect(sourceCommit(root)).toEqual({ hash, modified: false });
		vi.stubEnv("PATH", root);
		expect(sourceCommit(root)).toBeUndefined();
	});

	it("of a bundle follows its sources, or else what the builder states", () => {
		const { root, hash } = makeClone();
		const [bundle, bare, stated] = [temporaryFolder(), temporaryFolder(), "a".repeat(40)];
		const stamp = (sources: string, given?: string) => {
			stampBundle(bundle, sources, given);
			return stampedCommit(bundle);
		};

		expect(stamp(root, stated)).toEqual({ hash, modified: false });
		rmSync(join(root, "source.ts"));
		expect(stamp(root)).toEqual({ hash, modified: true });
		expect(stamp(bare, stated)).toEqual({ hash: stated, modified: false });
		expect(stamp(bare)).toBeUndefined();
		expect(() => stamp(bare, stated.slice(1))).toThrow("full hash");
	});

	it.each(["source.ts", "untracked.csv"])("of a release allows no change to %s", (file) => {
		const { root, hash } = makeClone();
		expect(requireCleanTree(root)).toBe(hash);
		writeFileSync(join(root, file), "");
		expect(() => requireCleanTree(root)).toThrow(file);
	});
});

describe("the previous release", () => {
	it("needs its records", () => {
		expect(() => requireRecords(ROOT, "e17b3432b")).not.toThrow();
		expect(() => requireRecords(ROOT, "0123abcd9")).toThrow(/0123abcd\/surface.json.*commits.ts/s);
	});

	it("needs every one of them", () => {
		const missing = () => requireRecords(ROOT, "50e6a5ce");
		expect(missing).toThrow(/50e6a5ce\/studies.json.br.*predictions.json/s);
		expect(missing).not.toThrow(/organizations|commits/);
	});

	it.skipIf(!isInstalled("git"))("must be a commit of the version before this one", () => {
		const { root } = makeClone();
		writeFileSync(join(root, "package.json"), JSON.stringify({ version: "1.1.0" }));
		git(root, "add", ".");
		git(root, "commit", "--quiet", "--message=Release");

		expect(() => requirePreviousRelease(root, "HEAD", "1.1.0")).not.toThrow();
		expect(() => requirePreviousRelease(root, "HEAD", "1.2.0")).toThrow("Set PREVIOUS_RELEASE");
	});
});

it("the previous release is the changelog's second entry", () => {
	expect(findPreviousVersion("# Changelog\n\n## 1.3.0\n\nText\n\n## 1.2.0 (2027-01-01)\n")).toBe("1.2.0");
	expect(() => findPreviousVersion("## 1.3.0\n")).toThrow("second entry");
});

it("the changelog must begin with the version's finished entry", () => {
	const check = (entry: string) => () =>
		requireChangelogEntry(`# Changelog\n\n## ${entry}\n\n## 1.2.0\n\nText\n`, "1.2.0");
	for (const heading of ["1.2.0", "1.2.0 (2027-01-01)"]) expect(check(`${heading}\n\nText`)).not.toThrow();
	for (const heading of ["1.2.0 (unreleased)", "1.2.01", "Unreleased"])
		expect(check(`${heading}\n\nText`)).toThrow("first entry");
	expect(check("1.2.0\n\n### Added")).toThrow("is empty");
	expect(() => requireChangelogEntry("## 1.2.0-dev.0\n\nText\n", "1.2.0-dev.0")).toThrow(
		"development version",
	);
});

it.each(["a.tgz", "added.tgz"])("checksums notice a later write to %s", (name) => {
	const folder = temporaryFolder();
	writeFileSync(join(folder, "a.tgz"), "abc");
	expect(() => verifyChecksums(folder)).toThrow("no complete");

	// The digest of "abc" in FIPS 180.
	expect(writeChecksums(folder)).toMatch(/^ba7816bf8f01cfea\w{48} {2}a\.tgz\n$/);
	verifyChecksums(folder);
	writeFileSync(join(folder, name), "abd");
	expect(() => verifyChecksums(folder)).toThrow("no complete");
});

describe("steps", () => {
	function start(names: string[], failing?: string) {
		const ran: string[] = [];
		const step = (name: string) => ({
			purpose: "",
			run: () => (name === failing ? Promise.reject(new Error("Mend it.")) : ran.push(name)),
		});
		return { ran, leftOut: runSteps({ a: step("a"), b: step("b"), c: step("c") }, names, () => {}) };
	}

	it("run in order, and those left out are named", async () => {
		const [all, some] = [start([]), start(["c", "a", "a"])];
		expect([await all.leftOut, all.ran]).toEqual([[], ["a", "b", "c"]]);
		expect([await some.leftOut, some.ran]).toEqual([["b"], ["a", "c"]]);
	});

	it.each([
		[[], "The step b failed. Mend it.", ["a"]],
		[["a", "d"], "no step named d", []],
	])("%j stop with: %s", async (names, message, before) => {
		const { ran, leftOut } = start(names, "b");
		await expect(leftOut).rejects.toThrow(message);
		expect(ran).toEqual(before);
	});
});

describe("the trial of the images", () => {
	it("names the missing programs, but none that .ci/install put in reports", () => {
		const { status, stderr } = spawnSync(process.execPath, [join(ROOT, "scripts/try-package.ts")], {
			env: { PATH: temporaryFolder(), ALTHING_TEST_ALL: "1" },
			encoding: "utf8",
		});
		const missing = /^Error: Testing the image and the service requires (.*)\.$/m
			.exec(stderr)?.[1]
			?.split(", ");

		expect(status).toBe(1);
		expect(missing).toContain("podman");
		expect(missing?.includes("helm")).toBe(!existsSync(join(ROOT, "reports/bin/helm")));
	});
});

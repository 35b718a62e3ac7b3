/**
 * Checks and builds a release. It publishes and tags nothing. The files stay in reports/release/candidate, and move to
 * reports/release/althing-VERSION only if one run passes every step.
 *
 * Usage: `npm run release -- [STEP... | --list]`.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { sourceCommit } from "../node/build.ts";
import { VERSION } from "../node/version.ts";
import { EVERYTHING, findMissingTools } from "./distribution/buildForms.ts";
import { findMissingEmulator } from "./distribution/trial.ts";
import { buildArtifacts, TARBALL, tryArchives, trySdks } from "./releases/artifacts.ts";
import { verifyChecksums } from "./releases/checksums.ts";
import { ROOT } from "./releases/earlierBuild.ts";
import { requirePreviousRelease, requireRecords } from "./releases/records.ts";
import { runSteps, type Step } from "./releases/runSteps.ts";
import {
	findPreviousVersion,
	requireChangelogEntry,
	requireCleanTree,
	requireOneVersion,
} from "./releases/sources.ts";
import { useInstalledPrograms } from "./suite/programs.ts";

/** The release that operators upgrade from. */
const PREVIOUS_RELEASE = "e17b3432b";
const CANDIDATE = join(ROOT, "reports/release/candidate");
const RELEASE = join(ROOT, `reports/release/althing-${VERSION}`);

function execute(program: string, ...args: string[]): void {
	// A test that lacks its program must fail, instead of being skipped.
	execFileSync(program, args, {
		cwd: ROOT,
		stdio: "inherit",
		env: { ...process.env, ALTHING_TEST_ALL: "1", ALTHING_TEST_FULL: "1" },
	});
}

function runScript(name: string, ...args: string[]): void {
	execute("npm", "run", "--silent", name, "--", ...args);
}

function verifiedCandidate(): string {
	verifyChecksums(CANDIDATE);
	return CANDIDATE;
}

const STEPS: Record<string, Step> = {
	tree: { purpose: "everything is committed", run: () => requireCleanTree(ROOT) },
	tools: {
		purpose: "the programs that build and try the forms are installed",
		run() {
			const missing = [...findMissingTools(EVERYTHING.forms), ...findMissingEmulator()];
			if (missing.length > 0) throw new Error(missing.join("\n"));
		},
	},
	versions: {
		purpose: `the packages, the chart and the manual name ${VERSION}`,
		run: () => requireOneVersion(ROOT, VERSION),
	},
	changelog: {
		purpose: `its first entry is ${VERSION}`,
		run: () => requireChangelogEntry(readFileSync(join(ROOT, "CHANGELOG.md"), "utf8"), VERSION),
	},
	records: {
		purpose: `${PREVIOUS_RELEASE} is the previous release, and the compatibility tests have its records`,
		run() {
			requirePreviousRelease(
				ROOT,
				PREVIOUS_RELEASE,
				findPreviousVersion(readFileSync(join(ROOT, "CHANGELOG.md"), "utf8")),
			);
			requireRecords(ROOT, PREVIOUS_RELEASE);
		},
	},
	docs: {
		purpose: "npm run docs changes nothing, and the site builds",
		run() {
			runScript("docs");
			requireCleanTree(ROOT);
			runScript("docs:site");
		},
	},
	checks: {
		purpose: "lint, layers, types, dead code and Python",
		run() {
			for (const name of ["lint", "imports", "types", "unused", "check:python"]) runScript(name);
		},
	},
	build: {
		purpose: "every form for x64 and arm64, the npm, Python and R packages, the SBOMs and the checksums",
		run: async (scratch) => process.stdout.write(await buildArtifacts(CANDIDATE, scratch)),
	},
	archives: {
		purpose: "the archive trains a model, and the one for arm64 starts under emulation",
		run: (scratch) => tryArchives(verifiedCandidate(), scratch),
	},
	sdks: {
		purpose: "the Python and R packages install and load",
		run: (scratch) => trySdks(verifiedCandidate(), scratch),
	},
	tarball: {
		purpose: "the tarball installs, names its commit and trains a model",
		run: () => runScript("try:package", "--package", join(verifiedCandidate(), TARBALL)),
	},
	git: {
		purpose: "a Git URL installs, names its commit and trains a model",
		run(scratch) {
			const commit = requireCleanTree(ROOT);
			execute("git", "clone", "--quiet", "--bare", ROOT, scratch);
			runScript("try:package", "--package", `git+${pathToFileURL(scratch)}#${commit}`);
		},
	},
	images: {
		purpose: "the container images build from source and run sent code",
		run: () => runScript("try:package", "--from-source", "--sent-code"),
	},
	simulator: {
		purpose: "simulated federations survive random faults, and reach every rare state",
		run: () =>
			runScript("simulate", "--seeds=1..500", "--workers=2", "--slowest-seconds=20", "--require-rare-states"),
	},
	tests: {
		purpose: "every shard passes on full samples, without a skipped test",
		run: () => runScript("test:all"),
	},
};

async function release(names: readonly string[]): Promise<void> {
	useInstalledPrograms();
	const commit = sourceCommit(ROOT)?.hash;
	const leftOut = await runSteps(STEPS, names, console.log);
	if (leftOut.length > 0)
		return console.log(`This run makes no release. It left out: ${leftOut.join(", ")}.`);
	if (requireCleanTree(ROOT) !== commit) throw new Error("The commit changed during the run. Run it again.");

	const candidate = verifiedCandidate();
	rmSync(RELEASE, { recursive: true, force: true });
	renameSync(candidate, RELEASE);
	console.log(`Release ${VERSION} of commit ${commit} is in ${RELEASE}. Nothing was tagged or published.`);
}

try {
	const { values, positionals } = parseArgs({
		options: { list: { type: "boolean" } },
		allowPositionals: true,
	});
	if (values.list)
		for (const [name, { purpose }] of Object.entries(STEPS)) console.log(name.padEnd(11) + purpose);
	else await release(positionals);
} catch (error) {
	console.error(`${(error as Error).message}\nThis run makes no release.`);
	process.exitCode = 1;
}

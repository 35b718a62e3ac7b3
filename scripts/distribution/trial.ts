/** Unpacks the `.tar.gz` and uses it as someone without Node.js would. Each check throws on failure. */
import assert from "node:assert/strict";
import { type ExecFileOptions, execFile } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { commitText, runningCommit } from "../../node/build.ts";
import { VERSION } from "../../node/version.ts";
import { isInstalled, run } from "../containers/programs.ts";
import { reviewDirectory } from "../package/review.ts";
import { SBOM_FILE } from "../package/sbom.ts";
import { tryScan } from "../package/scanTrial.ts";
import { RUNTIME } from "./dependencies.ts";
import { COMMAND } from "./directory.ts";
import type { Architecture } from "./form.ts";

const TIMEOUT_MS = 420_000;
const NOBODY = { uid: 65_534, gid: 65_534 };
/** Debian's packages qemu-user, libstdc++6-arm64-cross and libatomic1-arm64-cross have these. */
const EMULATOR = { program: "qemu-aarch64", libraries: "/usr/aarch64-linux-gnu" };

/** Runs in the directory, and writes a store in the folder that it is given. */
const USE_NATIVE_PARTS = `
const duckdb = require("@duckdb/node-bindings");
const { ClassicLevel } = require("classic-level");
const { listSupportedBackends } = require("./dist/vendor/onnxruntime-node");
(async () => {
	const result = await duckdb.query(await duckdb.connect(await duckdb.open()), "SELECT * FROM range(42)");
	const store = new ClassicLevel(process.argv[1]);
	await store.put("key", "value");
	console.log(process.arch, duckdb.row_count(result), await store.get("key"), listSupportedBackends()[0].name);
})();`;

function execute(program: string, args: readonly string[], options: ExecFileOptions) {
	return promisify(execFile)(program, args, { timeout: TIMEOUT_MS, ...options, encoding: "utf8" });
}

/** @returns the directory */
async function unpack(archive: string, folder: string): Promise<string> {
	mkdirSync(folder, { recursive: true });
	await run("tar", ["-xzf", archive, "-C", folder]);
	return join(folder, basename(archive, ".tar.gz"));
}

function listChangeTimes(directory: string): string[] {
	return ["", ...readdirSync(directory, { recursive: true, encoding: "utf8" })].map(
		(path) => `${path} ${lstatSync(join(directory, path)).ctimeMs}`,
	);
}

/** @param emulator the words that go before the runtime */
async function useNativeParts(directory: string, arch: Architecture, emulator: string[] = []): Promise<void> {
	const store = join(directory, "../store");
	const [program, ...args] = [...emulator, join(directory, RUNTIME), "-e", USE_NATIVE_PARTS, store];
	const env = { PATH: process.env.PATH, ORT_DISABLE_TELEMETRY: "1" };
	assert.equal((await execute(program!, args, { cwd: directory, env })).stdout, `${arch} 42 value cpu\n`);
}

/** With ALTHING_TEST_ALL=1, a missing scanner is a failure. */
async function scanDirectory(directory: string, scratch: string): Promise<void> {
	if (!isInstalled("grype")) {
		const message = "Scanning the SBOM requires grype. Run .ci/install grype.";
		if (process.env.ALTHING_TEST_ALL === "1") throw new Error(message);
		return console.log(message);
	}
	const { components, unmatchable } = await tryScan(join(directory, SBOM_FILE), scratch);
	console.log(`scan: read ${components} components, and matched ${components - unmatchable.length}`);
}

/**
 * Tries the archive for this machine's processor, through a symbolic link and with an empty PATH.
 * @param folder a new folder. As root, the command also runs as another user, who must be able to reach it.
 * @returns the unpacked directory
 */
export async function tryArchive(archive: string, folder: string): Promise<string> {
	const directory = await unpack(archive, folder);
	reviewDirectory(directory);
	await scanDirectory(directory, join(folder, "scan"));
	const before = listChangeTimes(directory);
	const link = join(folder, "althing");
	symlinkSync(join(basename(directory), COMMAND), link);
	const options = { cwd: folder, env: { PATH: "", HOME: folder } };

	const { stdout, stderr } = await execute(link, ["--version"], {
		...options,
		...(process.getuid?.() === 0 && NOBODY),
	});
	assert.equal(stdout, `${VERSION}\n`);
	assert.equal(stderr, `commit ${commitText(runningCommit())}\n`);
	await useNativeParts(directory, process.arch as Architecture);
	await execute(link, ["testnet", "--nodes", "3", "--rounds", "3"], options);
	assert.deepEqual(listChangeTimes(directory), before, "the command wrote into its own directory");
	return directory;
}

export function findMissingEmulator(): string[] {
	const hasLibrary = (name: string) => existsSync(join(EMULATOR.libraries, "lib", name));
	const isThere = isInstalled(EMULATOR.program) && ["libstdc++.so.6", "libatomic.so.1"].every(hasLibrary);
	return isThere
		? []
		: [
				"Trying arm64 needs Debian's qemu-user, libstdc++6-arm64-cross and libatomic1-arm64-cross. Run .ci/install containers.",
			];
}

/**
 * Writes the folder in which QEMU looks for a file first. ONNX Runtime crashes if /proc/cpuinfo describes an x64
 * processor, so this one describes a Cortex-A72.
 */
function writeEmulatedRoot(root: string): string {
	mkdirSync(join(root, "proc"), { recursive: true });
	symlinkSync(join(EMULATOR.libraries, "lib"), join(root, "lib"));
	const fields =
		"Features\t: fp asimd\nCPU implementer\t: 0x41\nCPU architecture: 8\nCPU variant\t: 0x0\nCPU part\t: 0xd08\nCPU revision\t: 3";
	const cores = cpus().map((_, index) => `processor\t: ${index}\n${fields}\n\n`);
	writeFileSync(join(root, "proc/cpuinfo"), cores.join(""));
	return root;
}

/** Checks under emulation that the arm64 command starts, and that each native part loads. It starts no node. */
export async function tryEmulatedArchive(archive: string, folder: string): Promise<void> {
	const directory = await unpack(archive, folder);
	reviewDirectory(directory);
	const emulator = ["-L", writeEmulatedRoot(join(folder, "root"))];
	const command = [join(directory, RUNTIME), join(directory, "bin/althing.mjs")];
	assert.equal(await run(EMULATOR.program, [...emulator, ...command, "--version"]), VERSION);
	await useNativeParts(directory, "arm64", [EMULATOR.program, ...emulator]);
}

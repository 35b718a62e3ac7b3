/** Builds the command that isolates a process with bubblewrap. See bwrap(1). */
import { lstat, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { totalmem } from "node:os";
import { basename, dirname, join } from "node:path";
import type { BundlesConfig } from "../../config/bundles.ts";
import { CUDA_SYSFS, findDevices } from "./gpus.ts";
import { Obstacle } from "./obstacle.ts";
import type { SharedFiles } from "./sharedFiles.ts";
import { systemCallFilter } from "./systemCalls.ts";

/** The working directory. The records are mounted in it, so that a script finds them by name and can write beside them. */
export const SCRATCH = "/tmp";
/** The name of the code's user, group and host. */
export const NAME_INSIDE = "trainer";
const SYSTEM_PATH = "/usr/bin:/bin";
const DEVICES = ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"];
/** Threads count too. Linux exempts root. */
const MAX_PROCESSES = 512;
/** When memory runs out, the kernel ends the code before the node. The code cannot undo this while /proc is read-only. */
const YIELDING = ["choom", "-n", "1000", "--", "nice", "-n", "19"];

export interface Contents {
	/** The process's own folder on this machine, which takes the generated files. */
	readonly folder: string;
	readonly shared: SharedFiles;
	/** Further read-only mounts: pairs of a path on this machine and the path inside. */
	readonly mounts: readonly (readonly [string, string])[];
	readonly gpu: string | undefined;
}

/** Returns the memory of the machine, or of the node's control group if that has less. */
export function memoryBytes(): number {
	return Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
}

/**
 * Writes the files that bubblewrap needs, and returns its command up to the program that it runs.
 * @throws Obstacle
 */
export async function prepareBubblewrap(
	{ python, scratchMiB, memoryMiB }: BundlesConfig,
	{ folder, shared, mounts, gpu }: Contents,
): Promise<string[]> {
	const filter = await writeFilter(folder);
	const readOnly = [...shared.paths.map((path) => [path, path]), ...(await writeNames(folder)), ...mounts];
	const devices = [...DEVICES, ...(gpu === undefined ? [] : await findDevices(gpu))];
	const dataBytes = memoryMiB === undefined ? Math.floor(memoryBytes() / 2) : memoryMiB * 2 ** 20;

	return [
		await withoutCapabilities(),
		YIELDING,
		["sh", "-c", 'exec "$@" 3<"$0"', filter],
		["bwrap", "--unshare-all", "--unshare-user", "--disable-userns", "--cap-drop", "ALL"],
		["--hostname", NAME_INSIDE, "--die-with-parent", "--new-session"],
		["--clearenv", "--setenv", "PATH", SYSTEM_PATH],
		["--proc", "/proc", "--size", `${scratchMiB * 2 ** 20}`, "--tmpfs", SCRATCH],
		// `--dev` would add a second writable folder, without a limit.
		devices.flatMap((device) => ["--dev-bind", device, `/dev/${basename(device)}`]),
		["--symlink", SCRATCH, "/dev/shm", "--symlink", "/proc/self/fd", "/dev/fd"],
		[...shared.links].flatMap(([path, target]) => ["--symlink", target, path]),
		readOnly.flatMap((mount) => ["--ro-bind", ...mount]),
		gpu === undefined ? ["--remount-ro", "/proc"] : await kernelFilesForCuda(),
		["--remount-ro", "/", "--seccomp", "3", "--"],
		// Set inside the user namespace, so that only the code's own processes count.
		["prlimit", `--nproc=${MAX_PROCESSES}`, `--data=${dataBytes}`, "--core=0", "--"],
		// As if the environment were activated.
		["env", `PATH=${dirname(python)}:${SYSTEM_PATH}`],
	].flat();
}

/** A node that listens on port 443 passes its capability on, and bubblewrap refuses to start with one. */
async function withoutCapabilities(): Promise<string[]> {
	const status = await readFile("/proc/self/status", "utf8");
	return /^CapAmb:\s*0*[1-9a-f]/m.test(status) ? ["setpriv", "--ambient-caps=-all", "--"] : [];
}

/**
 * CUDA names its threads through /proc/self/task, and since driver 570 it fails if it cannot. So the folders of the
 * code's own processes stay writable. The kernel's settings do not, and bubblewrap's first process is hidden: by writing
 * its memory, the code could outlive the node.
 */
async function kernelFilesForCuda(): Promise<string[]> {
	const settings: string[] = [];
	for (const name of await readdir("/proc")) {
		if (/^\d+$/.test(name)) continue;
		const status = await lstat(`/proc/${name}`);
		if (status.isDirectory() || (status.isFile() && (status.mode & 0o222) !== 0))
			settings.push(`/proc/${name}`);
	}
	return [
		settings.flatMap((path) => ["--ro-bind", path, path]),
		CUDA_SYSFS.flatMap((path) => ["--ro-bind-try", path, path]),
		["--tmpfs", "/proc/1", "--remount-ro", "/proc/1"],
	].flat();
}

/** Writes the filter on system calls into a folder, and returns its path. */
async function writeFilter(folder: string): Promise<string> {
	const filter = process.platform === "linux" ? systemCallFilter() : undefined;
	if (filter === undefined)
		throw new Obstacle({
			what: "bubblewrap is used only on Linux on x64 and arm64",
			remedy: "set bundles.container in node.yaml",
		});

	const path = join(folder, "seccomp");
	await writeFile(path, filter);
	return path;
}

/**
 * Writes the files in which libraries look up their user, group and host. This machine's own would name its people.
 * @returns their mounts
 */
async function writeNames(folder: string): Promise<string[][]> {
	const [user, group] = [process.getuid!(), process.getgid!()];
	const files = Object.entries({
		"/etc/passwd": `${NAME_INSIDE}:x:${user}:${group}::${SCRATCH}:/bin/sh\n`,
		"/etc/group": `${NAME_INSIDE}:x:${group}:\n`,
		"/etc/hosts": `127.0.0.1 localhost ${NAME_INSIDE}\n`,
	});

	await mkdir(join(folder, "etc"), { recursive: true });
	for (const [path, text] of files) await writeFile(join(folder, path), text);
	return files.map(([path]) => [join(folder, path), path]);
}

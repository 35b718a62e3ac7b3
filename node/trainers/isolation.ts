/**
 * Isolates a bundle's process with bubblewrap or the operator's container command, and tests the result. Other members
 * read `trainer.no_isolation` as the reason of a refusal, so paths and a tool's output go only to the log.
 */
import { execFile } from "node:child_process";
import { readlink, realpath, stat, writeFile } from "node:fs/promises";
import { homedir, totalmem } from "node:os";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import type { BundlesConfig } from "../config/bundles.ts";
import type { Logger } from "../logging/logger.ts";
import { systemCallFilter } from "./systemCalls.ts";

/** Where the process finds its code, socket and token. */
export const BUNDLE_INSIDE = "/althing";
export const CODE_FOLDER = "code";
/** The working directory. The records are mounted in it, so that a script finds them by name and can write beside them. */
const SCRATCH = "/tmp";
/** Programs and libraries. Debian finds BLAS through /etc/alternatives. */
const SYSTEM = ["/usr", "/bin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache"];
const DEVICES = ["null", "zero", "full", "random", "urandom"];
const NAMESPACES = ["net", "pid", "ipc", "mnt"];
const TEST_MS = 50_000;
/** Threads count too. Linux exempts root. */
const MAX_PROCESSES = 512;
/** When memory runs out, the kernel ends the code before the node. The code cannot undo this, as /proc is read-only. */
const YIELDING = ["choom", "-n", "1000", "--", "nice", "-n", "19"];
/**
 * Starts a command with only its standard streams open. LevelDB lets children inherit the store's files, and neither
 * Node.js nor bubblewrap closes them. Without `--norc`, Bash reads ~/.bashrc if its input is a socket.
 */
const WITHOUT_OPEN_FILES = [
	"bash",
	"--norc",
	"-c",
	'cd /proc/self/fd && for fd in *; do ((fd < 3)) || exec {fd}>&-; done && cd / && exec "$@"',
	"bash",
];

const findingsSchema = z.strictObject({ leaks: z.array(z.string()), unmet: z.array(z.string()) });

export interface IsolationOptions {
	readonly config: BundlesConfig;
	readonly directory: string;
	/** The node's secrets and sockets that may lie outside its data directory. */
	readonly secretFiles: readonly string[];
	readonly log: Pick<Logger, "warn">;
}

/** The whole environment of the isolating tool. The process can read that of bubblewrap. */
export function toolEnvironment({ container }: BundlesConfig): NodeJS.ProcessEnv {
	const { PATH, HOME, XDG_RUNTIME_DIR } = process.env;
	return container === undefined ? { PATH } : { PATH, HOME, XDG_RUNTIME_DIR };
}

/** Returns the memory of the machine, or of the node's control group if that has less. */
export function memoryBytes(): number {
	return Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
}

/** An isolated Python, with what has been set aside for it. */
export interface Isolation {
	readonly python: readonly string[];
	/** Called once, after the process has ended or has failed to start. */
	readonly release: () => void;
}

/**
 * Prepares the isolation of a process that runs a bundle's code.
 * @param closed aborts a wait for resources
 * @throws AlthingError as {@link testedPython}
 */
export async function openIsolation(
	options: IsolationOptions,
	name: string,
	folder: string,
	closed: AbortSignal,
): Promise<Isolation> {
	closed.throwIfAborted();
	return { python: await testedPython(options, name, folder), release: () => {} };
}

/**
 * Returns the command that starts an isolated Python, once a trial has shown that it is isolated and has the packages
 * that the code declares. The trial runs none of the code.
 * @param folder what the process sees as {@link BUNDLE_INSIDE}
 * @throws AlthingError `trainer.no_isolation`, `trainer.unmet_requirements`
 */
export async function testedPython(
	options: IsolationOptions,
	name: string,
	folder: string,
): Promise<string[]> {
	const { config } = options;
	const records = config.records[name]!;
	const recordsInside = recordsInsideOf(config, name);
	const shared = config.container === undefined ? await sharedPaths(options) : [];
	await requireApart(options, name, shared);

	const places: Record<string, string> = { bundle: folder, records, recordsInside };
	const tool =
		config.container?.map((part) =>
			part.replace(/\{(bundle|records|recordsInside)\}/g, (_, key) => places[key]!),
		) ??
		bubblewrap(config, await writeFilter(options, folder), [
			...shared.map((path) => [path, path]),
			[folder, BUNDLE_INSIDE],
			[records, recordsInside],
		]);
	const environment = Object.entries({
		HOME: SCRATCH,
		LANG: "C.UTF-8",
		PYTHONUNBUFFERED: "1",
		...config.environment,
		ALTHING_DATA_DIR: BUNDLE_INSIDE,
		ALTHING_RECORDS: recordsInside,
	}).map(([key, value]) => `${key}=${value}`);
	const python = [
		...WITHOUT_OPEN_FILES,
		...tool,
		"/usr/bin/env",
		"-C",
		SCRATCH,
		...environment,
		config.python,
	];

	await requireIsolated(options, python);
	return python;
}

/** Returns the path at which the code finds its records. */
export function recordsInsideOf({ records }: BundlesConfig, name: string): string {
	return `${SCRATCH}/${basename(records[name]!)}`;
}

/** Writes the filter on system calls into a folder, and returns its path. */
async function writeFilter(options: IsolationOptions, folder: string): Promise<string> {
	const filter = systemCallFilter();
	if (filter === undefined)
		throw noIsolation(
			options,
			"bubblewrap is used only on x64 and arm64. Set bundles.container in node.yaml",
			{},
		);

	const path = join(folder, "seccomp");
	await writeFile(path, filter);
	return path;
}

/** @param mounts pairs of a path on this machine and the path inside */
function bubblewrap(
	{ scratchMiB }: BundlesConfig,
	filterPath: string,
	mounts: readonly string[][],
): string[] {
	return [
		YIELDING,
		["sh", "-c", 'exec "$@" 3<"$0"', filterPath],
		[
			"bwrap",
			"--unshare-all",
			"--unshare-user",
			"--disable-userns",
			"--cap-drop",
			"ALL",
			"--hostname",
			"trainer",
		],
		["--die-with-parent", "--new-session", "--clearenv", "--setenv", "PATH", "/usr/bin:/bin"],
		["--proc", "/proc", "--size", `${scratchMiB * 2 ** 20}`, "--tmpfs", SCRATCH],
		// `--dev` would add a second writable folder, without a limit.
		DEVICES.flatMap((device) => ["--dev-bind", `/dev/${device}`, `/dev/${device}`]),
		["--symlink", SCRATCH, "/dev/shm", "--symlink", "/proc/self/fd", "/dev/fd"],
		mounts.flatMap((mount) => ["--ro-bind", ...mount]),
		["--remount-ro", "/proc", "--remount-ro", "/", "--seccomp", "3", "--"],
		// Set inside the user namespace, so that only the code's own processes count.
		["prlimit", `--nproc=${MAX_PROCESSES}`, `--data=${Math.floor(memoryBytes() / 2)}`, "--core=0", "--"],
	].flat();
}

/** Returns what all code may read under bubblewrap: the system, Python's environment and the operator's additions. */
async function sharedPaths(options: IsolationOptions): Promise<string[]> {
	const { python, readOnly } = options.config;
	const ask = [python, "-I", "-c", "import sys; print(sys.prefix); print(sys.base_prefix)"];
	const prefixes = await outputOf(options, ask).catch((cause: unknown) => {
		throw noIsolation(options, "Python does not start. Correct bundles.python in node.yaml", { err: cause });
	});
	const system = await Promise.all(
		SYSTEM.map(async (path) => ((await lineOf(path)).length > 0 ? [path] : [])),
	);
	return [...new Set([...system.flat(), ...prefixes.trimEnd().split("\n"), ...readOnly])];
}

/** Refuses to show the code a path that holds the node's secrets or other records, or lies in the data directory. */
async function requireApart(
	options: IsolationOptions,
	name: string,
	shared: readonly string[],
): Promise<void> {
	const { config, directory, secretFiles } = options;
	const records = config.records[name]!;
	const [directoryId] = await lineOf(directory);
	const secrets = (await Promise.all([directory, homedir(), ...secretFiles].map(lineOf))).flat();
	const allRecords = await Promise.all(Object.values(config.records).map(lineOf));

	for (const path of [records, ...shared]) {
		const line = await lineOf(path);
		const [id] = line;
		const what =
			path === records ? "the path in bundles.records" : "Python's environment or a path in bundles.readOnly";
		const refuse = (why: string) => noIsolation(options, `${what} ${why}`, { path });
		if (id === undefined) throw refuse("does not exist. Correct node.yaml");
		if (line.includes(directoryId!) || secrets.includes(id))
			throw refuse(
				"lies in the data directory, or contains it, a secret of the node or its home folder. Move them apart",
			);
		// Two trainers may read the same records.
		if (allRecords.some((other) => other.includes(id, path === records ? 1 : 0)))
			throw refuse("contains the records of a trainer. Move them apart");
	}
}

/** Starts the SDK's `althing_node.sandbox` as the code would start, and judges what it finds. */
async function requireIsolated(options: IsolationOptions, python: readonly string[]): Promise<void> {
	const { config, directory, secretFiles } = options;
	const tool = config.container === undefined ? "bubblewrap" : "the command in bundles.container";
	let findings: z.infer<typeof findingsSchema>;
	try {
		const outside = {
			namespaces: await Promise.all(NAMESPACES.map((kind) => readlink(`/proc/self/ns/${kind}`))),
			secrets: (await Promise.all([directory, ...secretFiles].map(lineOf))).flat(),
			scratchBytes: config.scratchMiB * 2 ** 20,
		};
		const output = await outputOf(options, [
			...python,
			"-m",
			"althing_node.sandbox",
			JSON.stringify(outside),
		]);
		findings = findingsSchema.parse(JSON.parse(output));
	} catch (cause) {
		const advice = /No module named '?althing_node/.test(`${cause}`)
			? "Python's environment lacks althing-node. Install the package of this release there"
			: `${tool} does not start. Use Linux with Bash, util-linux, bubblewrap 0.8 or later and user namespaces, or set bundles.container in node.yaml`;
		throw noIsolation(options, advice, { err: cause });
	}

	const { leaks, unmet } = findings;
	if (leaks.length > 0) throw noIsolation(options, `under ${tool}, ${leaks.join(", and ")}`, {});
	if (unmet.length === 0) return;
	throw new AlthingError(
		"trainer.unmet_requirements",
		`the Python environment here does not meet the code's requirements: ${unmet.join("; ")}. Change them, or ask this node's operator to install them`,
	);
}

async function outputOf(
	{ config }: IsolationOptions,
	[program = "", ...given]: readonly string[],
): Promise<string> {
	const settings = {
		env: toolEnvironment(config),
		cwd: "/",
		timeout: TEST_MS,
		killSignal: "SIGKILL",
	} as const;
	return (await promisify(execFile)(program, given, settings)).stdout;
}

/**
 * Identifies a file and each folder above it by device and inode, so that neither a link nor another spelling hides one.
 * @returns nothing if the path does not exist
 */
async function lineOf(path: string): Promise<string[]> {
	const line: string[] = [];
	let at = await realpath(path).catch(() => undefined);
	while (at !== undefined) {
		const { dev, ino } = await stat(at, { bigint: true });
		line.push(`${dev}:${ino}`);
		at = at === dirname(at) ? undefined : dirname(at);
	}
	return line;
}

function noIsolation({ log }: IsolationOptions, why: string, details: object): AlthingError {
	const message = `this node cannot isolate the job's code: ${why}`;
	log.warn(details, message);
	return new AlthingError("trainer.no_isolation", `${message}. Its operator finds the details in its log`);
}

/** Isolates a bundle's process with bubblewrap or the operator's container command, and tests the result. */
import { basename } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import type { BundlesConfig } from "../config/bundles.ts";
import type { Logger } from "../logging/logger.ts";
import { NAME_INSIDE, prepareBubblewrap, SCRATCH } from "./isolation/bubblewrap.ts";
import { GpuPool } from "./isolation/gpus.ts";
import { Obstacle } from "./isolation/obstacle.ts";
import { findSharedFiles, type NodeFiles, requireApart } from "./isolation/sharedFiles.ts";
import { runTrial } from "./isolation/trial.ts";

export { memoryBytes } from "./isolation/bubblewrap.ts";
export { toolEnvironment } from "./isolation/tools.ts";

/** Where the process finds its code, socket and token. */
export const BUNDLE_INSIDE = "/althing";
export const CODE_FOLDER = "code";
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

/** By the settings of a node, since one process may run several nodes. */
const gpuPools = new WeakMap<BundlesConfig, GpuPool>();

export interface IsolationOptions extends NodeFiles {
	readonly log: Pick<Logger, "warn">;
}

/** An isolated Python, with what has been set aside for it. */
export interface Isolation {
	readonly python: readonly string[];
	/** Called once, after the process has ended or has failed to start. */
	readonly release: () => void;
}

/**
 * Prepares the isolation of a process that runs a bundle's code. If the node has GPUs, the process gets one to itself.
 * @param closed aborts the wait for a GPU
 * @throws AlthingError `trainer.no_free_gpu`, or as {@link testedPython}
 */
export async function openIsolation(
	options: IsolationOptions,
	name: string,
	folder: string,
	closed: AbortSignal,
): Promise<Isolation> {
	const { config } = options;
	closed.throwIfAborted();
	if (config.gpus.length === 0)
		return { python: await testedPython(options, name, folder), release: () => {} };

	const pool = gpuPools.getOrInsertComputed(config, () => new GpuPool(config.gpus));
	const gpu = await pool.take(closed);
	const release = () => pool.giveBack(gpu);
	try {
		return { python: await testedPython(options, name, folder, gpu), release };
	} catch (error) {
		release();
		throw error;
	}
}

/**
 * Returns the command that starts an isolated Python, once a trial has shown that it is isolated and has the packages
 * that the code declares.
 * @param folder what the process sees as {@link BUNDLE_INSIDE}
 * @param gpu by default the first, which may be in use: the trial computes nothing on it
 * @throws AlthingError `trainer.no_isolation`, `trainer.unmet_requirements`
 */
export async function testedPython(
	options: IsolationOptions,
	name: string,
	folder: string,
	gpu = options.config.gpus[0],
): Promise<string[]> {
	try {
		const python = await preparePython(options, name, folder, gpu);
		const { unmet } = await runTrial(options, python, false);
		if (unmet.length === 0) return python;
		throw new AlthingError(
			"trainer.unmet_requirements",
			`the Python environment here does not meet the code's requirements: ${unmet.join("; ")}. Change them, or ask this node's operator to install them`,
		);
	} catch (error) {
		if (error instanceof Obstacle) options.log.warn(error.explain(), "this node cannot isolate a job's code");
		throw error;
	}
}

/**
 * Returns the command that should start an isolated Python. No code may run with it before a trial.
 * @throws Obstacle
 */
export async function preparePython(
	files: NodeFiles,
	name: string,
	folder: string,
	gpu: string | undefined,
): Promise<string[]> {
	const { config } = files;
	const environment = Object.entries({
		HOME: SCRATCH,
		USER: NAME_INSIDE,
		LOGNAME: NAME_INSIDE,
		LANG: "C.UTF-8",
		PYTHONUNBUFFERED: "1",
		// Hugging Face's libraries would otherwise retry the network before they read their cache.
		HF_HUB_OFFLINE: "1",
		...config.environment,
		ALTHING_DATA_DIR: BUNDLE_INSIDE,
		ALTHING_RECORDS: recordsInsideOf(config, name),
	}).map(([key, value]) => `${key}=${value}`);

	const tool = await prepareTool(files, name, folder, gpu);
	return [...WITHOUT_OPEN_FILES, ...tool, "/usr/bin/env", "-C", SCRATCH, ...environment, config.python];
}

async function prepareTool(
	files: NodeFiles,
	name: string,
	folder: string,
	gpu: string | undefined,
): Promise<string[]> {
	const { config } = files;
	const [records, recordsInside] = [config.records[name]!, recordsInsideOf(config, name)];
	if (config.container !== undefined) {
		await requireApart(files, name, []);
		const places: Record<string, string | undefined> = { bundle: folder, records, recordsInside, gpu };
		return config.container.map((part) =>
			part.replace(/\{(bundle|records|recordsInside|gpu)\}/g, (_, key) => places[key]!),
		);
	}

	const shared = await findSharedFiles(config);
	await requireApart(files, name, shared.paths);
	const mounts = [
		[folder, BUNDLE_INSIDE],
		[records, recordsInside],
	] as const;
	return prepareBubblewrap(config, { folder, shared, mounts, gpu });
}

/** Returns the path at which the code finds its records. */
export function recordsInsideOf({ records }: BundlesConfig, name: string): string {
	return `${SCRATCH}/${basename(records[name]!)}`;
}

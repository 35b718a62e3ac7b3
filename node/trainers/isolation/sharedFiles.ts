/** The files of this machine that all code may read under bubblewrap, and the check that they hold no secret. */
import { existsSync } from "node:fs";
import { access, constants, readlink, realpath, stat } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import type { BundlesConfig } from "../../config/bundles.ts";
import { Obstacle } from "./obstacle.ts";
import { runTool } from "./tools.ts";

/** Programs and libraries. Debian finds BLAS through /etc/alternatives, and Python finds libraries with /sbin/ldconfig. */
const SYSTEM = ["/usr", "/bin", "/sbin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache"];
/** Prints the program that made a virtual environment, and the folders of both. */
const ASK_PYTHON = "import sys; print(sys._base_executable, sys.prefix, sys.base_prefix, sep='\\n')";
/** Linux follows no more in one path. */
const MAX_LINKS = 40;

export interface SharedFiles {
	/** Files and folders, by paths without links. */
	readonly paths: readonly string[];
	/** The links outside them that lead to them, each with its target. */
	readonly links: ReadonlyMap<string, string>;
}

export interface NodeFiles {
	readonly config: BundlesConfig;
	readonly directory: string;
	/** The node's secrets and sockets that may lie outside its data directory. */
	readonly secretFiles: readonly string[];
}

/**
 * Finds the system, Python's environment and the operator's additions. A virtual environment may reach its Python
 * through links in other folders, such as ~/.local/bin. The code gets those links, and nothing else of their folders.
 * @throws Obstacle
 */
export async function findSharedFiles(config: BundlesConfig): Promise<SharedFiles> {
	const { python, readOnly } = config;
	const { hasFailed, output } = await runTool(config, [python, "-I", "-c", ASK_PYTHON]);
	if (hasFailed) {
		const remedy =
			"correct bundles.python in node.yaml. The node's user must be able to run it, and the systemd unit hides /home and /root";
		throw new Obstacle({ what: "Python does not start", remedy }, { path: python, output });
	}
	const [basePython = python, ...prefixes] = output.trimEnd().split("\n");

	const links = new Map<string, string>();
	const paths = new Set<string>();
	for (const path of [...SYSTEM.filter((one) => existsSync(one)), ...prefixes, ...readOnly])
		paths.add(await follow(path, links));
	for (const program of [python, basePython]) await follow(program, links);

	const isOutside = (path: string) => ![...paths].some((folder) => path.startsWith(`${folder}/`));
	return {
		paths: [...paths],
		links: new Map([...links].filter(([path]) => isOutside(path))),
	};
}

/** Resolves a path as the kernel does, and adds each link on the way to `links`. */
async function follow(path: string, links: Map<string, string>): Promise<string> {
	const ahead = path.split("/");
	let at = "/";
	for (let followed = 0; ahead.length > 0;) {
		const next = join(at, ahead.shift()!);
		const target = followed < MAX_LINKS ? await readlink(next).catch(() => undefined) : undefined;
		if (target === undefined) {
			at = next;
			continue;
		}
		followed++;
		links.set(next, target);
		ahead.unshift(...target.split("/"));
		if (isAbsolute(target)) at = "/";
	}
	return at;
}

/**
 * Refuses to show the code a path that holds the node's secrets or other records, or lies in the data directory.
 * @throws Obstacle
 */
export async function requireApart(
	{ config, directory, secretFiles }: NodeFiles,
	name: string,
	shared: readonly string[],
): Promise<void> {
	const records = config.records[name]!;
	const [directoryId] = await lineOf(directory);
	const secrets = (await Promise.all([directory, homedir(), ...secretFiles].map(lineOf))).flat();
	const allRecords = await Promise.all(Object.values(config.records).map(lineOf));

	for (const [place, path] of [records, ...shared].entries()) {
		const isRecords = place === 0;
		const line = await lineOf(path);
		const [id] = line;
		const subject = isRecords
			? "the path in bundles.records"
			: "Python's environment or a path in bundles.readOnly";
		const refuse = (why: string, remedy: string) =>
			new Obstacle({ what: `${subject} ${why}`, remedy }, { path });

		if (id === undefined)
			throw refuse("does not exist", "correct node.yaml. The systemd unit hides /home, /root and /tmp");
		if (line.includes(directoryId!) || secrets.includes(id))
			throw refuse(
				"is inside the data directory, or contains the data directory, one of the node's secrets or the node's home folder",
				"move them apart",
			);
		// Two trainers may read the same records.
		if (allRecords.some((other) => other.includes(id, isRecords ? 1 : 0)))
			throw refuse("contains the records of a trainer", "move them apart");
		await access(path, constants.R_OK).catch(() => {
			throw refuse("cannot be read", "let the node's user read it");
		});
	}
}

/**
 * Identifies a file and each folder above it by device and inode, so that neither a link nor another spelling hides one.
 * @returns nothing if the path does not exist
 */
export async function lineOf(path: string): Promise<string[]> {
	const line: string[] = [];
	let at = await realpath(path).catch(() => undefined);
	while (at !== undefined) {
		const { dev, ino } = await stat(at, { bigint: true });
		line.push(`${dev}:${ino}`);
		at = at === dirname(at) ? undefined : dirname(at);
	}
	return line;
}

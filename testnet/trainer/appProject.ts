/** How the testnet starts a Flower or FLARE project: on how many nodes, and with which command at each. */
import { readFile, stat } from "node:fs/promises";
import { dirname, join, resolve, sep } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import type { AppOptions, Framework } from "../appOptions.ts";
import { DEFAULT_NODES, MIN_NODES } from "../options.ts";
import { findInterpreter, nameAfterFolder } from "./trainerFolder.ts";

/** The smallest federation in which a sum hides each update from the other participants. */
export const USUAL_NODES = 3;

/** Where a project states the size of its simulation. The testnet runs no code before its nodes exist. */
const STATED_NODES: Record<Framework, { readonly file: string; readonly pattern: RegExp }> = {
	flower: { file: "pyproject.toml", pattern: /^\s*(?:options\.)?num-supernodes\s*=\s*(\d+)/m },
	flare: { file: "job.py", pattern: /\bn(?:um)?_clients\b(?:["'][^)\n]*\bdefault)?\s*=\s*(\d+)\b/ },
};
const CLIENTS_ARGUMENT = /(?:^| )--n(?:um)?_clients[ =](\d+)(?: |$)/;

export interface AppProject {
	readonly framework: Framework;
	/** The trainer's name. */
	readonly name: string;
	/** Holds all of the project's code. */
	readonly folder: string;
	/** What the adapter gets: the folder, or a FLARE project's job file or script. */
	readonly target: string;
	readonly python: string;
	readonly nodes: number;
	/** The number of clients that the project or its arguments state, if any. */
	readonly statedNodes: number | undefined;
	readonly adapterArguments: readonly string[];
}

/** @throws AlthingError `usage.invalid` if the project does not exist, or lies outside `options.folder` */
export async function readAppProject(path: string, options: AppOptions): Promise<AppProject> {
	const { framework, adapterArguments, python } = options;
	const found = await stat(path).catch(() => undefined);
	if (found === undefined || (framework === "flower" && !found.isDirectory()))
		throw new AlthingError("usage.invalid", `There is no folder ${path}.`);
	const target = resolve(path);
	const ownFolder = found.isDirectory() ? target : dirname(target);
	const folder = options.folder === undefined ? ownFolder : resolve(options.folder);
	if (!isWithin(ownFolder, folder))
		throw new AlthingError("usage.invalid", `--folder must contain ${path}, but it is ${folder}.`);

	const { file, pattern } = STATED_NODES[framework];
	const source = await readFile(join(ownFolder, file), "utf8").catch(() => "");
	const [, count] = CLIENTS_ARGUMENT.exec(adapterArguments.join(" ")) ?? pattern.exec(source) ?? [];
	const statedNodes = count === undefined ? undefined : Number(count);
	const usual = Math.max(MIN_NODES, Math.min(DEFAULT_NODES, statedNodes ?? USUAL_NODES));

	// The process starts in another folder. A name without a folder is looked up on the PATH.
	const chosen = python?.includes(sep) ? resolve(python) : python;
	return {
		...{ framework, folder, target, statedNodes },
		adapterArguments: folder === ownFolder ? adapterArguments : [`--folder=${folder}`, ...adapterArguments],
		name: nameAfterFolder(ownFolder),
		python: chosen ?? (await findInterpreter(folder)),
		nodes: options.nodes ?? usual,
	};
}

/** Whether a path is a folder or lies below it. Both are absolute. */
export function isWithin(path: string, folder: string): boolean {
	return join(path, sep).startsWith(join(folder, sep));
}

/** Returns the name that the project's framework gives to a node. @param index from 0 */
export function nameSite({ framework }: Pick<AppProject, "framework">, index: number): string {
	return framework === "flare" ? `site-${index + 1}` : `partition-${index}`;
}

/** Returns the command that runs the project at one node. The user's options come last, so that they win. */
export function buildAppCommand(project: AppProject, index: number): string[] {
	const { framework, python, name, target, nodes, adapterArguments } = project;
	const site = nameSite(project, index);
	const identity =
		framework === "flare"
			? `--site-name=${site}`
			: `--node-config=partition-id=${index} num-partitions=${nodes}`;
	const own = adapterArguments.map((word) =>
		word
			.replaceAll("{partition-id}", String(index))
			.replaceAll("{num-partitions}", String(nodes))
			.replaceAll("{site}", site),
	);
	return [python, "-m", `althing_node.${framework}`, name, target, identity, ...own];
}

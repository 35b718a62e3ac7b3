/** The options of `testnet --flower` and `testnet --flare`. An app is a Flower project or a FLARE project. */
import { existsSync } from "node:fs";
import { AlthingError } from "../crypto/error.ts";

export type Framework = "flower" | "flare";

export interface AppOptions {
	readonly framework: Framework;
	/** The adapter's options, and the project's own arguments after `--`. They may contain placeholders. */
	readonly adapterArguments: readonly string[];
	readonly python: string | undefined;
	/** The folder with all of a FLARE project's modules, if that is above the folder of its job. */
	readonly folder: string | undefined;
	/** Undefined unless the user has chosen it. */
	readonly nodes: number | undefined;
	/** The folder for the model and the app's files. It does not exist yet. */
	readonly out: string | undefined;
}

const REPEATED = { type: "string", multiple: true } as const;

/** The options that are passed to each framework's adapter under the same name. */
const ADAPTER_FLAGS = {
	flower: ["run-config", "node-config", "client", "server", "client-args", "server-args"],
	flare: ["model", "script-args", "waive"],
} as const;

type AdapterFlag = (typeof ADAPTER_FLAGS)[Framework][number];

export const APP_FLAGS = {
	flower: { type: "string" },
	flare: { type: "string" },
	python: { type: "string" },
	folder: { type: "string" },
	...(Object.fromEntries(
		Object.values(ADAPTER_FLAGS)
			.flat()
			.map((flag) => [flag, REPEATED]),
	) as Record<AdapterFlag, typeof REPEATED>),
} as const;

type Flags = Partial<
	Record<"flower" | "flare" | "python" | "folder" | "trainer" | "out" | "epsilon", string | undefined> &
		Record<AdapterFlag, string[] | undefined>
>;

export const APP_USAGE = `Options for an unchanged Flower or FLARE project, which runs with secure aggregation and no noise.
Each node uses a copy of the project's folder. No node is killed unless you pass --drop:

  --flower FOLDER    an app with a pyproject.toml, or client.py and server.py; each node gets its
                     partition-id and num-partitions
  --flare FOLDER     a project for the Client API; the nodes are site-1, site-2 and so on.
                     The arguments of its job.py go last: -- --num_rounds 5
  --folder FOLDER    with --flare, the repository's root, if the job imports modules from there
  --nodes N          number of nodes (default: the project's setting, up to 5, or else 3)
  --python PROGRAM   Python interpreter with the project's packages (default: its .venv, or python3)
  --data FILE        split a CSV file or a folder among the nodes; each part keeps the name
  --job FILE         extra job settings, such as training.metrics
  --out FOLDER       where to put the model and the files that the project writes
                     (default: a new temporary folder)
  --run-config, --node-config, --client, --server, --client-args=, --server-args=
                     as for python -m althing_node.flower
  --model, --script-args=, --waive
                     as for python -m althing_node.flare. In all of these, {partition-id},
                     {num-partitions} and {site} stand for each node's own values`;

/**
 * Returns the project's folder and options, or undefined if the flags name no project.
 * @param command the arguments after `--`
 * @throws AlthingError `usage.invalid`
 */
export function readAppOptions(
	flags: Flags,
	command: readonly string[],
	nodes: number | undefined,
): { readonly path: string; readonly app: AppOptions } | undefined {
	const { flower, flare, trainer, python, folder, out } = flags;
	if ([flower, flare, trainer].filter((path) => path !== undefined).length > 1)
		throw invalid("Pass only one of --flower, --flare and --trainer");
	for (const framework of ["flower", "flare"] as const) {
		const misplaced = ADAPTER_FLAGS[framework].find((flag) => flags[flag] !== undefined);
		if (misplaced !== undefined && flags[framework] === undefined)
			throw invalid(`--${misplaced} requires --${framework}`);
	}
	if (folder !== undefined && flare === undefined) throw invalid("--folder requires --flare");
	const path = flower ?? flare;
	if (path === undefined) {
		if (python !== undefined) throw invalid("--python requires --flower or --flare");
		return undefined;
	}

	const framework = flower === undefined ? "flare" : "flower";
	if (flags.epsilon !== undefined)
		throw invalid(`--epsilon does not apply to --${framework}, because the node adds no noise to such code`);
	if (framework === "flower" && command.length > 0)
		throw invalid(`"${command[0]}" is not an option. Pass settings with --run-config or --client-args=`);
	if (out !== undefined && existsSync(out)) throw invalid(`--out ${out} exists. Choose another name`);

	const passed = ADAPTER_FLAGS[framework].flatMap((flag) =>
		(flags[flag] ?? []).map((value) => `--${flag}=${value}`),
	);
	const adapterArguments = command.length === 0 ? passed : [...passed, "--", ...command];
	return { path, app: { framework, adapterArguments, python, folder, nodes, out } };
}

function invalid(message: string): AlthingError {
	return new AlthingError("usage.invalid", `${message}. See althing testnet --help.`);
}

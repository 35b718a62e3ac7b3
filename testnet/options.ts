/** Parses the options of `npm run testnet`. */
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { AlthingError } from "../crypto/error.ts";
import { catalog } from "../src/data/catalog.ts";
import { isNodeAttack, type NodeAttack, nodeAttacks } from "./attacks/nodeAttacks.ts";

export const MIN_NODES = 2;
export const MAX_NODES = 20;
export const DEFAULT_DATA = "digits-8x8";

export interface TrainerOptions {
	/** The script, or the folder that contains it. */
	readonly path: string;
	/** The command that starts the script, or empty for the default. */
	readonly command: readonly string[];
	/** The training data: a file, a folder or a bundled dataset. */
	readonly data: string | undefined;
	/** The column used for the non-IID split. */
	readonly label: string | undefined;
	readonly job: string | undefined;
}

export interface TestnetOptions {
	readonly nodes: number;
	/** The job file, which names a bundled dataset. A custom trainer has its own job. */
	readonly job: string;
	/** A custom trainer: the user's own model and training script. */
	readonly trainer?: TrainerOptions;
	/** Overrides the job file's number of rounds. */
	readonly rounds?: number;
	/** Overrides the job file's epsilon. */
	readonly epsilon?: number;
	/**
	 * The fraction of participants to kill in one round, in (0, 0.5]. If absent, the scripted scenario runs.
	 */
	readonly drop?: number;
	/** The attack that the last `attackers` organizations run, to demonstrate Byzantine robustness. */
	readonly attack?: NodeAttack;
	readonly attackers: number;
	/** Whether to leave the nodes running until interrupted, and to keep their directories. */
	readonly keep: boolean;
	/** Whether to print one JSON object per line instead of text. */
	readonly json: boolean;
	/** The parent of the nodes' directories. Defaults to a new temporary directory. */
	readonly directory?: string;
	readonly help: boolean;
}

export const USAGE = `Usage: althing testnet [options] [-- command]

Runs a federation on this machine, with one process per organization. It trains a model with
differential privacy on a real dataset, kills and restarts nodes, and prints a summary.

  --nodes N          number of organizations, ${MIN_NODES} to ${MAX_NODES} (default: 5); a job may allow fewer sizes
  --rounds N         training rounds (default: from the job file)
  --data NAME        ${[...catalog.keys()].join(", ")}
                     (default: ${DEFAULT_DATA})
  --job FILE         job file for one of these datasets, or for "patients", whose columns are
                     split among the organizations (default: the dataset's job in configs/jobs);
                     a query, MPC, PSI or vertical job prints its result and kills no node
  --trainer FOLDER   train your own model with the folder's train.py, which reads a data file and
                     calls althing_node; each organization gets a share of that file under the
                     same name. To use another command, put it last: -- venv/bin/python fit.py
  --data FILE        with --trainer: the records, as a CSV file or a folder of files
                     (default: the only table in the folder, or ${DEFAULT_DATA})
  --label COLUMN     with --trainer: the column used for the non-IID split
  --epsilon E        the job's privacy budget (default: from the job file)
  --drop FRACTION    instead of the scripted failures, kill this fraction of the participants
                     (up to 0.5) while a round collects updates, then restart them
  --attack NAME      FOR TESTING: make some nodes attack the federation: ${Object.keys(nodeAttacks).join(", ")}
  --attackers N      number of attackers, taken from the last nodes (default: 1)
  --keep             keep the nodes running until Ctrl-C
  --json             print one JSON object per line: events, then the summary
  --directory PATH   parent of the nodes' directories (default: a new temporary directory)
  --help             show this help

Exit codes: 0 all checks passed, 1 failure, 2 usage error, 130 interrupted.`;

/** @throws AlthingError `usage.invalid` naming the option and what it allows */
export function parseOptions(args: readonly string[]): TestnetOptions {
	const { values, positionals: command } = readArguments(args);
	const { trainer, data = DEFAULT_DATA } = values;
	if (trainer === undefined) requireShipped(values, data, command);
	else if ((values.attack ?? values.attackers) !== undefined)
		throw invalid("--attack works only with built-in models, so it cannot be combined with --trainer");
	const nodes = number("--nodes", values.nodes, { least: MIN_NODES, most: MAX_NODES, whole: true });
	const rounds = number("--rounds", values.rounds, { least: 1, most: 10_000, whole: true });
	const epsilon = number("--epsilon", values.epsilon, { least: 0.01, most: 100, whole: false });
	const attackers = number("--attackers", values.attackers, { least: 1, most: MAX_NODES, whole: true });
	const { attack } = values;
	if (attack !== undefined && !isNodeAttack(attack))
		throw invalid(`--attack must be one of ${Object.keys(nodeAttacks).join(", ")}, not "${attack}"`);
	if (attack === undefined && attackers !== undefined) throw invalid("--attackers needs --attack");
	if (attack !== undefined && (attackers ?? 1) < nodeAttacks[attack].least)
		throw invalid(
			`--attack ${attack} requires ${nodeAttacks[attack].least} organizations or more, which share their updates. Pass --attackers`,
		);
	if (2 * (attackers ?? 1) >= (nodes ?? 5) && attack !== undefined)
		throw invalid(`--attackers must be fewer than half of the ${nodes ?? 5} organizations`);
	const drop = number("--drop", values.drop, { least: 0.01, most: 0.5, whole: false });
	return {
		nodes: nodes ?? 5,
		job: values.job ?? jobOf(data),
		...(trainer === undefined
			? {}
			: { trainer: { path: trainer, command, data: values.data, label: values.label, job: values.job } }),
		...(rounds === undefined ? {} : { rounds }),
		...(epsilon === undefined ? {} : { epsilon }),
		...(drop === undefined ? {} : { drop }),
		...(values.directory === undefined ? {} : { directory: values.directory }),
		...(attack === undefined ? {} : { attack }),
		attackers: attack === undefined ? 0 : (attackers ?? 1),
		keep: values.keep ?? false,
		json: values.json ?? false,
		help: values.help ?? false,
	};
}

/** Validates the data options of a run without a custom trainer. */
function requireShipped(
	{ job, data: given, label }: Readonly<Record<string, string | boolean | undefined>>,
	data: string,
	[command]: readonly string[],
): void {
	if (command !== undefined) throw invalid(`"${command}" is not an option`);
	if (label !== undefined) throw invalid("--label requires --trainer");
	if (job !== undefined && given !== undefined)
		throw invalid("--job cannot be combined with --data, because the job file names its dataset");
	if (!catalog.has(data))
		throw invalid(
			`--data must be one of ${[...catalog.keys()].join(", ")}, not "${data}"; with --trainer it may be any file`,
		);
}

function jobOf(data: string): string {
	return fileURLToPath(new URL(`../configs/jobs/${data}.yaml`, import.meta.url));
}

function readArguments(args: readonly string[]) {
	try {
		return parseArgs({
			args: [...args],
			options: {
				nodes: { type: "string" },
				rounds: { type: "string" },
				data: { type: "string" },
				job: { type: "string" },
				epsilon: { type: "string" },
				drop: { type: "string" },
				attack: { type: "string" },
				attackers: { type: "string" },
				keep: { type: "boolean" },
				json: { type: "boolean" },
				directory: { type: "string" },
				trainer: { type: "string" },
				label: { type: "string" },
				help: { type: "boolean" },
			},
			allowPositionals: true,
		});
	} catch (cause) {
		throw invalid(cause instanceof Error ? cause.message : String(cause));
	}
}

function number(
	option: string,
	text: string | undefined,
	allowed: { least: number; most: number; whole: boolean },
): number | undefined {
	if (text === undefined) return undefined;
	const value = text.trim() === "" ? Number.NaN : Number(text);
	const { least, most, whole } = allowed;
	if (value >= least && value <= most && (!whole || Number.isInteger(value))) return value;
	throw invalid(
		`${option} must be a ${whole ? "whole number" : "number"} from ${least} to ${most}, not "${text}"`,
	);
}

function invalid(message: string): AlthingError {
	return new AlthingError("usage.invalid", `${message}. See althing testnet --help.`);
}

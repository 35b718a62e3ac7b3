/** The command line of `npm run testnet`. */
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { AlthingError } from "../crypto/error.ts";
import { catalog } from "../src/data/catalog.ts";
import { isNodeAttack, type NodeAttack, nodeAttacks } from "./attacks/nodeAttacks.ts";

export const MIN_NODES = 2;
export const MAX_NODES = 20;
export const DEFAULT_DATA = "digits-8x8";

export interface TrainerOptions {
	/** The folder with the script, or the script. */
	readonly path: string;
	/** Starts the script; empty for the usual way. */
	readonly command: readonly string[];
	/** Its records: a file, a folder, or a shipped data set. */
	readonly data: string | undefined;
	/** Column that they are dealt by. */
	readonly label: string | undefined;
	readonly job: string | undefined;
}

export interface TestnetOptions {
	readonly nodes: number;
	/** The job file to run, on the shipped data set that it names; a trainer has its own. */
	readonly job: string;
	/** A model of the user's own, trained by a script of theirs. */
	readonly trainer?: TrainerOptions;
	/** Rounds of the job; by default those of its job file. */
	readonly rounds?: number;
	/** Epsilon of the job; by default that of its job file. */
	readonly epsilon?: number;
	/** Share of the participants killed in one round, in (0, 0.5]; without it the scripted scenario runs. */
	readonly drop?: number;
	/** What the last `attackers` organizations do to the federation, for its robustness to be seen. */
	readonly attack?: NodeAttack;
	readonly attackers: number;
	/** Leave the nodes running at the end, until interrupted, and their directories afterwards. */
	readonly keep: boolean;
	/** One JSON object a line instead of text. */
	readonly json: boolean;
	/** Where the nodes' directories go; by default a new temporary one. */
	readonly directory?: string;
	readonly help: boolean;
}

export const USAGE = `Usage: althing testnet [options] [-- command]

Starts several organizations as processes on this machine, founds a federation, trains a
model in private on a real data set, kills nodes on the way, and says how it went.

  --nodes N          organizations, ${MIN_NODES} to ${MAX_NODES} (default 5); a job may allow fewer sizes
  --rounds N         rounds of training (default: as the job file says)
  --data NAME        ${[...catalog.keys()].join(", ")}
                     (default ${DEFAULT_DATA})
  --job FILE         a job file for one of these data sets (default: the one in configs/jobs
                     that has the data set's name) or for "patients", whose columns are split
                     among the organizations; for a query, MPC, PSI or vertical job the
                     testnet shows the result and kills no node
  --trainer FOLDER   train your own model: the folder has train.py, which reads its records
                     from a file and calls althing_node; each organization gets a share of
                     that file under the same name. To start the script with another
                     command, put it at the end, after --: -- venv/bin/python fit.py
  --data FILE        with --trainer: the records, a text table or a folder of files
                     (default: the only table in the folder, or ${DEFAULT_DATA})
  --label COLUMN     with --trainer: the column by which records are split unevenly
  --epsilon E        privacy budget of the job (default: as the job file says)
  --drop FRACTION    instead of the scripted failures, kill this share of the participants
                     while one round collects their updates, up to 0.5; they come back
  --attack NAME      FOR TESTING: some nodes attack the federation: ${Object.keys(nodeAttacks).join(", ")}
  --attackers N      how many, the last ones (default 1)
  --keep             leave the nodes running at the end, until Ctrl-C
  --json             one JSON object a line: events, then the summary
  --directory PATH   put the nodes' directories there (default: a new temporary directory)
  --help

Exit codes: 0 everything held, 1 something did not, 2 wrong usage, 130 interrupted.`;

/** @throws AlthingError `usage.invalid` naming the option and what it allows */
export function parseOptions(args: readonly string[]): TestnetOptions {
	const { values, positionals: command } = readArguments(args);
	const { trainer, data = DEFAULT_DATA } = values;
	if (trainer === undefined) requireShipped(values, data, command);
	else if ((values.attack ?? values.attackers) !== undefined)
		throw invalid("--attack is for models that the nodes train themselves: leave --trainer out");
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
			`--attack ${attack} is one of ${nodeAttacks[attack].least} organizations or more, which tell each other their updates: give --attackers`,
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

/** Without a trainer: what the nodes' own models train on. */
function requireShipped(
	{ job, data: given, label }: Readonly<Record<string, string | boolean | undefined>>,
	data: string,
	[command]: readonly string[],
): void {
	if (command !== undefined) throw invalid(`"${command}" is no option`);
	if (label !== undefined) throw invalid("--label goes with --trainer");
	if (job !== undefined && given !== undefined)
		throw invalid("--job names its data set itself: leave --data out");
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

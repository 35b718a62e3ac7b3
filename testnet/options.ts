/** Parses the options of `npm run testnet`. */

import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { AlthingError } from "../crypto/error.ts";
import { shortName } from "../node/api/common.ts";
import { SYNONYMS } from "../node/cli/common/synonyms.ts";
import type { FormatFlags } from "../node/cli/data/formatOptions.ts";
import { MAX_ROWS_ABOVE } from "../node/data/files/header.ts";
import { catalog } from "../src/data/catalog.ts";
import { normalText } from "../src/data/features/text.ts";
import { requireAccountTotal } from "../src/privacy/slack.ts";
import { APP_FLAGS, APP_USAGE, type AppOptions, readAppOptions } from "./appOptions.ts";
import { isNodeAttack, type NodeAttack, nodeAttacks } from "./attacks/nodeAttacks.ts";

export const MIN_NODES = 2;
export const MAX_NODES = 20;
export const DEFAULT_NODES = 5;
export const DEFAULT_DATA = "digits-8x8";
export const DEFAULT_EPSILON = 3;
const DEFAULT_NAME = "records";

/** The user's own records, for a built-in model or any job file. */
export interface OwnDataOptions extends FormatFlags {
	/** One file or folder with all records, or one for each site. */
	readonly files: readonly string[];
	/** The dataset's name, unless a job file names it. */
	readonly name: string;
	readonly nodes?: number | undefined;
	readonly job?: string | undefined;
	readonly runsJob: boolean;
	/** The file for the job's report. */
	readonly out?: string | undefined;
	/** The file of a public schema. */
	readonly schema?: string | undefined;
	/** A JSON file with the categories of some columns, in order. */
	readonly categoriesFile?: string | undefined;
	/** The path of each file's mapping, by the file's path. */
	readonly mappings?: ReadonlyMap<string, string> | undefined;
	readonly sheet?: string | undefined;
	readonly headerLine?: number | undefined;
	/** Whether numbers that look like codes for a missing value are real. */
	readonly accept?: boolean | undefined;
	readonly siteColumn?: string | undefined;
	readonly label?: string | undefined;
	/** False for `--no-person`. */
	readonly person?: string | false | undefined;
	readonly clusters?: readonly string[] | undefined;
	readonly key?: string | undefined;
	readonly ignore: readonly string[];
}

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
	/** Present for a Flower or FLARE project. */
	readonly app?: AppOptions;
}

export interface TestnetOptions {
	readonly nodes: number;
	/** The job file, which names a bundled dataset. A custom trainer has its own job. */
	readonly job: string;
	/** A custom trainer: the user's own model and training script. */
	readonly trainer?: TrainerOptions;
	readonly own?: OwnDataOptions;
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
	/** Whether the end of standard input interrupts the testnet, so that it cannot outlive the program that started it. */
	readonly stopsWithInput: boolean;
	/** Whether to print one JSON object per line instead of text. */
	readonly json: boolean;
	/** The parent of the nodes' directories. Defaults to a new temporary directory. */
	readonly directory?: string;
	readonly help: boolean;
}

export const USAGE = `Usage: althing testnet [options] [-- command]

Runs a federation on this machine, with one process per organization. It trains a model with
differential privacy on a real dataset, kills and restarts nodes, and prints a summary.
With your own data, it compares the federated model with each site alone and with pooled records:

  althing testnet --data patients.csv --label outcome --site-column hospital

It also runs an unchanged project: althing testnet --flower FOLDER, or --flare FOLDER.

  --nodes N          number of organizations, ${MIN_NODES} to ${MAX_NODES} (default: ${DEFAULT_NODES}); a job may restrict this
  --rounds N         training rounds (default: from the job file)
  --data NAME        bundled dataset: ${[...catalog.keys()].join(", ")}
                     (default: ${DEFAULT_DATA})
  --job FILE         job file for one of these datasets, or for "patients", whose columns are
                     split among the organizations (default: the dataset's job in configs/jobs);
                     a query, MPC, PSI or vertical job prints its result and kills no node
  --trainer FOLDER   train your own model with the folder's train.py, which reads a data file and
                     calls althing_node; each organization gets a part of that file under the
                     same name. To use another command, put it last: -- venv/bin/python fit.py
  --data FILE        with --trainer, the records, as a CSV file or a folder of files
                     (default: the only table in the folder, or ${DEFAULT_DATA})
  --label COLUMN     with --trainer, the column used for the non-IID split
  --epsilon E        the job's privacy budget (default: from the job file)
  --drop FRACTION    instead of the scripted failures, kill this fraction of the participants
                     (up to 0.5) while a round collects updates, then restart them
  --attack NAME      FOR TESTING: make some nodes attack the federation: ${Object.keys(nodeAttacks).join(", ")}
  --attackers N      number of attackers, taken from the last nodes (default: 1)
  --keep             keep the nodes running until Ctrl-C or althing stop
  --stop-with-input  also stop when standard input closes (for programs that start a testnet)
  --json             print one JSON object per line: events, then the summary
  --directory PATH   parent of the nodes' directories (default: a new temporary directory)
  --help             show this help

${APP_USAGE}

Options for your own data, without --trainer. No node is killed. The copies of your data are
removed at the end, unless you pass both --keep and --directory:

  --data FILE...     a file or folder in any format that althing data add reads, or one per site
  --site-column NAME the column that names each record's site (default: a random split);
                     with --nodes, the smallest sites are merged
  --label COLUMN     the column to predict, with the default model at epsilon ${DEFAULT_EPSILON}
  --job FILE         job to run instead of the default training, such as a study or a query
  --out FILE         write the job's report, as .html, .pdf, .docx or .csv
  --no-job           with --keep, load all records into the nodes without running a job
  --name NAME        the dataset's name (default: the job's, or ${DEFAULT_NAME})
  --ignore A,B       columns to leave out
  --person COLUMN    the column that identifies persons (default: a column named like patient_id)
  --no-person        protect single rows, even if a column seems to identify persons
  --cluster COLUMN   the column that identifies clusters, such as hospitals; a random split keeps each together
  --key COLUMN       the column by which sites match records; each file then has its own columns
  --categories-file FILE
                     JSON file of categorical columns, reference level first: { "stage": ["2", "1"] }
  --schema FILE      a public schema (default: the job's, or one inferred for rehearsal only)
  --mapping FILE     maps your column names, codes and units to the schema; pass one, or one per file
  --sheet, --decimal, --date-format, --missing-values, --encoding, --layout, --header-line, --accept
                     as for althing train

Exit codes: 0 all checks passed, 1 failure, 2 usage error, 130 interrupted.`;

/** @throws AlthingError `usage.invalid` naming the option and what it allows */
export function parseOptions(args: readonly string[]): TestnetOptions {
	const { values, positionals: command } = readArguments(args);
	const given = values.data?.at(-1);
	const data = given ?? DEFAULT_DATA;
	const nodes = number("--nodes", values.nodes, { least: MIN_NODES, most: MAX_NODES, whole: true });
	const project = readAppOptions(values, command, nodes);
	const trainer = project?.path ?? values.trainer;
	const own = trainer === undefined && !catalog.has(data) ? ownData(values, command, nodes) : undefined;
	const isMisplaced = (flag: string) => flag in values && !(flag === "out" && project !== undefined);
	const misplaced = own ? undefined : Object.keys(OWN_DATA_FLAGS).find(isMisplaced);
	if (misplaced !== undefined)
		throw invalid(`--${misplaced} requires --data FILE, without --trainer, --flower or --flare`);
	if (trainer === undefined && own === undefined) requireShipped(values, command);
	if (trainer !== undefined && (values.attack ?? values.attackers) !== undefined)
		throw invalid("--attack works only with built-in models, so it cannot be combined with your own code");
	const rounds = number("--rounds", values.rounds, { least: 1, most: 10_000, whole: true });
	const epsilon = number("--epsilon", values.epsilon, { least: 0.01, most: 100, whole: false });
	requireAccountTotal(epsilon ?? 0);
	const attackers = number("--attackers", values.attackers, { least: 1, most: MAX_NODES, whole: true });
	const { attack } = values;
	if (attack !== undefined && !isNodeAttack(attack))
		throw invalid(`--attack must be one of ${Object.keys(nodeAttacks).join(", ")}, not "${attack}"`);
	if (attack === undefined && attackers !== undefined) throw invalid("--attackers needs --attack");
	if (attack !== undefined && (attackers ?? 1) < nodeAttacks[attack].least)
		throw invalid(
			`--attack ${attack} requires ${nodeAttacks[attack].least} organizations or more, which share their updates. Pass --attackers`,
		);
	if (2 * (attackers ?? 1) >= (nodes ?? DEFAULT_NODES) && attack !== undefined)
		throw invalid(`--attackers must be fewer than half of the ${nodes ?? DEFAULT_NODES} organizations`);
	const drop = number("--drop", values.drop, { least: 0.01, most: 0.5, whole: false });
	return {
		nodes: nodes ?? DEFAULT_NODES,
		job: values.job ?? jobOf(data),
		...(trainer === undefined
			? {}
			: {
					trainer: { path: trainer, command, data: given, label: values.label, job: values.job, ...project },
				}),
		...(own && { own }),
		...(rounds === undefined ? {} : { rounds }),
		...(epsilon === undefined ? {} : { epsilon }),
		...(drop === undefined ? {} : { drop }),
		...(values.directory === undefined ? {} : { directory: values.directory }),
		...(attack === undefined ? {} : { attack }),
		attackers: attack === undefined ? 0 : (attackers ?? 1),
		keep: values.keep ?? false,
		stopsWithInput: values["stop-with-input"] ?? false,
		json: values.json ?? false,
		help: values.help ?? false,
	};
}

type Flags = ReturnType<typeof readArguments>["values"];

const OWN_DATA_FLAGS = {
	"site-column": { type: "string" },
	"no-job": { type: "boolean" },
	out: { type: "string" },
	name: { type: "string" },
	ignore: { type: "string", multiple: true },
	person: { type: "string" },
	"no-person": { type: "boolean" },
	cluster: { type: "string", multiple: true },
	key: { type: "string" },
	schema: { type: "string" },
	"categories-file": { type: "string" },
	mapping: { type: "string", multiple: true },
	sheet: { type: "string" },
	decimal: { type: "string", multiple: true },
	"date-format": { type: "string", multiple: true },
	"missing-values": { type: "string", multiple: true },
	encoding: { type: "string" },
	layout: { type: "string", multiple: true },
	"header-line": { type: "string" },
	accept: { type: "boolean" },
} as const;

/** Validates the options of a run on a bundled dataset. */
function requireShipped({ job, data, label }: Flags, [command]: readonly string[]): void {
	if (command !== undefined) throw invalid(`"${command}" is not an option`);
	if (label !== undefined) throw invalid("--label requires --trainer or --data FILE");
	if (job !== undefined && data !== undefined)
		throw invalid("--job cannot be combined with a bundled --data, because the job file names its dataset");
}

/** @param more the files that follow `--data`, as a shell's wildcard lists them */
function ownData(flags: Flags, more: readonly string[], nodes: number | undefined): OwnDataOptions {
	const { job, out, name = DEFAULT_NAME, schema, sheet, decimal, encoding, mapping } = flags;
	const files = [...flags.data!, ...more];
	const absent = files.find((file) => !existsSync(file));
	if (absent !== undefined)
		throw invalid(`--data must be one of ${[...catalog.keys()].join(", ")} or a file, not "${absent}"`);
	if (files.length > MAX_NODES) throw invalid(`--data takes at most ${MAX_NODES} files`);
	if (new Set(files).size < files.length) throw invalid("--data names a file twice");
	if (files.length > 1 && (flags["site-column"] !== undefined || (nodes ?? files.length) !== files.length))
		throw invalid("With several files, each file is one site. Omit --site-column and --nodes");
	if (mapping !== undefined && mapping.length !== 1 && mapping.length !== files.length)
		throw invalid("Pass --mapping once for all files, or once for each file, in the same order");
	if ((flags.drop ?? flags.attack) !== undefined) throw invalid("--drop and --attack need a bundled dataset");
	if (flags["no-job"] && (!flags.keep || (job ?? out ?? flags.rounds ?? flags.epsilon) !== undefined))
		throw invalid("--no-job needs --keep, and cannot be combined with --job, --out, --rounds or --epsilon");
	if (out !== undefined && existsSync(out)) throw invalid(`--out ${out} exists. Choose another name`);
	if (flags.name !== undefined && job !== undefined)
		throw invalid("--name cannot be combined with --job, because the job file names its dataset");
	const [badName] = shortName.safeParse(name).error?.issues ?? [];
	if (badName !== undefined) throw invalid(`--name ${badName.message}`);
	const headerLine = number("--header-line", flags["header-line"], {
		least: 1,
		most: MAX_ROWS_ABOVE,
		whole: true,
	});

	const [siteColumn, label, person, key] = (["site-column", "label", "person", "key"] as const).map(
		(flag) => flags[flag] && normalText(flags[flag]),
	);
	const ignore = flags.ignore?.flatMap((list) => list.split(",")).map(normalText) ?? [];
	const named = [siteColumn, label, ...new Set([person, key]), ...new Set(ignore)].filter(
		(one) => one !== undefined,
	);
	if (new Set(named).size < named.length)
		throw invalid("--site-column, --label, --person and --ignore must name different columns");
	if (flags["no-person"] && person !== undefined) throw invalid("Pass either --person or --no-person");
	const clusters = flags.cluster && [...new Set(flags.cluster.map(normalText))];
	if (clusters?.some((column) => [label, person, ...ignore].includes(column)))
		throw invalid("--cluster cannot name the label, the person or an ignored column");
	return {
		...{ files, name, nodes, job, runsJob: !flags["no-job"], schema, siteColumn, label, key, ignore },
		person: flags["no-person"] ? false : person,
		...{ sheet, decimal, encoding, dateFormat: flags["date-format"], missingValues: flags["missing-values"] },
		...{ out, clusters, headerLine, layout: flags.layout, accept: flags.accept },
		mappings: mapping && new Map(files.map((file, at) => [file, mapping[at] ?? mapping[0]!])),
		categoriesFile: flags["categories-file"],
	};
}

function jobOf(data: string): string {
	return fileURLToPath(new URL(`../configs/jobs/${data}.yaml`, import.meta.url));
}

const FLAGS = {
	nodes: { type: "string" },
	rounds: { type: "string" },
	data: { type: "string", multiple: true },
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
	"stop-with-input": { type: "boolean" },
	...OWN_DATA_FLAGS,
	...APP_FLAGS,
} as const;

/** Replaces `--dataset` and `--output` by the spellings in {@link FLAGS}. What follows `--` is a trainer's command. */
function respell(args: readonly string[]): string[] {
	const end = args.includes("--") ? args.indexOf("--") : args.length;
	const declared = (flag: string) => (flag.slice("--".length) in FLAGS ? flag : (SYNONYMS.get(flag) ?? flag));
	return args.map((word, index) => (index < end ? word.replace(/^--[a-z-]+/, declared) : word));
}

/** The parser would take the -99 of `--missing-values -99` for a flag. */
function attachNegativeCodes(args: readonly string[]): string[] {
	const isCode = (at: number) => args[at - 1] === "--missing-values" && /^-\d/.test(args[at] ?? "");
	return args.flatMap((word, at) => (isCode(at) ? [] : isCode(at + 1) ? `${word}=${args[at + 1]}` : word));
}

function readArguments(args: readonly string[]) {
	try {
		return parseArgs({
			args: attachNegativeCodes(respell(args)),
			options: FLAGS,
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

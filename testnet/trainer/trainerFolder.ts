/** Derives a trainer's name and start command from the user's folder. */
import { readdir, readFile, stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { parse } from "yaml";
import { AlthingError } from "../../crypto/error.ts";
import { quotePath } from "../../src/shell.ts";

/** The script names to look for, in order of preference. */
const SCRIPTS = ["train.py", "main.py"];
const INTERPRETERS = [".venv/bin/python", "venv/bin/python"];
const JOB_FILES = ["job.yaml", "job.yml"];
const TABLE = /\.(csv|tsv)(\.gz)?$/i;
const NAME = /^[a-z0-9][a-z0-9-]{0,63}$/;
/** Matches the trainer's name in a Python or R call such as `althing.train("ward-cnn", ...)`. */
const NAMED = /\b\w*(?:train|serve)\(\s*(?:name\s*=\s*)?(["'])([a-z0-9][a-z0-9-]*)\1/;

export interface TrainerFolder {
	readonly name: string;
	readonly path: string;
	/** The command that starts the script, from any working directory. */
	readonly command: readonly string[];
	/** The folder's job file, if it has one. */
	readonly jobFile?: string;
	/** The folder's table, if it has exactly one. It is the default training data. */
	readonly table?: string;
}

/**
 * @param given a folder, or the script in it
 * @param command a command to run instead of the folder's script
 * @throws AlthingError `usage.invalid` if the folder or script is missing
 */
export async function readTrainerFolder(given: string, command: readonly string[]): Promise<TrainerFolder> {
	const found = await stat(given).catch(() => undefined);
	if (found === undefined) throw invalid(`There is no folder ${given}.`);
	const path = resolve(found.isDirectory() ? given : dirname(given));
	const files = await readdir(path);
	const has = (names: readonly string[]) => names.find((name) => files.includes(name));
	const scripts = files.filter((name) => name.endsWith(".py"));
	const only = scripts.length === 1 ? scripts[0] : undefined;
	const script = found.isDirectory() ? (has(SCRIPTS) ?? only) : basename(given);
	if (script === undefined && command.length === 0)
		throw invalid(
			`${given} has no ${SCRIPTS[0]}: name the script, --trainer ${quotePath(join(given, scripts[0] ?? "fit.py"))}, or give the command that starts it after --: -- Rscript fit.R`,
		);
	const jobFile = has(JOB_FILES);
	const tables = files.filter((name) => TABLE.test(name));
	return {
		path,
		name: await nameOf(path, script, jobFile),
		command:
			command.length > 0
				? await Promise.all(command.map((word) => inPlace(word, path)))
				: [await findInterpreter(path), join(path, script!)],
		...(jobFile === undefined ? {} : { jobFile: join(path, jobFile) }),
		...(tables.length === 1 ? { table: join(path, tables[0]!) } : {}),
	};
}

/** Takes the trainer's name from the job file, the script or the folder, in that order. */
async function nameOf(path: string, script?: string, jobFile?: string): Promise<string> {
	const text = (file: string) => readFile(join(path, file), "utf8").catch(() => "");
	const job: unknown = jobFile === undefined ? undefined : parse(await text(jobFile), { logLevel: "silent" });
	const said = (job as { readonly model?: { readonly name?: unknown } } | undefined)?.model?.name;
	if (typeof said === "string" && NAME.test(said)) return said;
	const called = script === undefined ? undefined : NAMED.exec(await text(script))?.[2];
	return called ?? nameAfterFolder(path);
}

export function nameAfterFolder(path: string): string {
	const slug = basename(path)
		.toLowerCase()
		.replace(/[^a-z0-9]+/g, "-")
		.replace(/^-+|-+$/g, "");
	return NAME.test(slug) ? slug : "trainer";
}

/** Returns the Python of a folder's virtual environment, or else the one on the PATH. */
export async function findInterpreter(path: string): Promise<string> {
	for (const name of INTERPRETERS) {
		const own = join(path, name);
		if (await stat(own).catch(() => undefined)) return own;
	}
	return "python3";
}

/** Makes a file argument absolute, because the process starts in its organization's folder. */
async function inPlace(word: string, folder: string): Promise<string> {
	for (const path of [resolve(word), join(folder, word)])
		if ((await stat(path).catch(() => undefined))?.isFile()) return path;
	return word;
}

function invalid(message: string): AlthingError {
	return new AlthingError("usage.invalid", message);
}

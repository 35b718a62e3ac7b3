/** Gets the declarations that a file needs: prompts on a terminal, and otherwise writes a schema template. */

import { readFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { formatOption } from "#src/shell.ts";
import { FILL } from "../../data/describing/proposal.ts";
import { parseBounds, parseCategories } from "../../training/declarations.ts";
import type { Undeclared } from "../../training/read/smallTable.ts";
import { formatCorrectedCommand } from "../common/commandLine.ts";
import { makeOutputFolder, writeInPlace } from "../common/outputFiles.ts";
import { printable } from "../common/text.ts";

/** Answers in the form of the flags that declare columns. */
type Declared = Record<"bounds" | "categories" | "ignore", string[]>;

const QUESTIONS = {
	number: "bounds, such as 0,110",
	date: "first and last date, such as 1920-01-01,2030-12-31",
	category: "categories, such as east,west",
	"yes-no": "categories, such as yes,no",
} as const;

/**
 * Prompts for each undeclared column until the answer is valid.
 * @throws AlthingError `train.cancelled`
 */
export async function askDeclarations({ label, open }: Undeclared): Promise<Declared> {
	using terminal = createInterface({ input: process.stdin, output: process.stderr });
	const lines = terminal[Symbol.asyncIterator]();
	const declared: Declared = { bounds: [], categories: [], ignore: [] };
	process.stderr.write(
		"Too few records share the values of these columns to measure them privately. Base your answers on public knowledge, not\non the records: the answers become part of the model. An empty answer leaves a feature out.\n",
	);
	for (const { name, kind } of open) {
		const isLabel = name === label;
		const question =
			isLabel && kind === "category" ? "all classes of the label, separated by commas" : QUESTIONS[kind];
		terminal.setPrompt(`${printable(name)}: ${question}: `);
		for (;;) {
			terminal.prompt();
			const { value: answer, done } = await lines.next();
			if (done === true) throw new AlthingError("train.cancelled", "The questions were not answered.");
			const hasBounds = kind === "number" || kind === "date";
			try {
				if (answer.trim() === "" && !isLabel) declared.ignore.push(name);
				else {
					(hasBounds ? parseBounds : parseCategories)(name, answer, isLabel);
					declared[hasBounds ? "bounds" : "categories"].push(`${name}=${answer}`);
				}
				break;
			} catch (error) {
				if (!hasCode(error, "train.bad_declaration")) throw error;
				process.stderr.write(`${printable((error as Error).message)}\n`);
			}
		}
	}
	return declared;
}

/**
 * Writes a schema file to complete, next to the output folder.
 * @returns the error that names the open columns, the file and the command to run next
 */
export async function withTemplate(undeclared: Undeclared, output: string): Promise<AlthingError> {
	const { columns, cause, name, template } = undeclared;
	const schemaFile = await writeOnce(join(dirname(resolve(output)), name), template);
	const command = commandWith(process.argv.slice(2), schemaFile);
	return new AlthingError(
		"train.too_few_records",
		[
			`${cause} Replace each ${FILL} in ${schemaFile} from public knowledge, then run:`,
			"",
			`  ${command}`,
			"",
			"Or repeat your command with these flags filled in; --ignore COLUMN leaves a column out, and --text COLUMN reads free text:",
			"",
			...listFlagLines(undeclared),
		].join("\n"),
		{ columns, schemaFile, command },
	);
}

/** Returns the error that names the open columns of a proposal, which takes no schema file. */
export function createDeclarationError(undeclared: Undeclared): AlthingError {
	const { columns, cause } = undeclared;
	const lines = [
		`${cause} Ask a member with more records to propose, or repeat your command with these flags filled in from public knowledge; --ignore COLUMN leaves a column out:`,
		"",
		...listFlagLines(undeclared),
	];
	return new AlthingError("train.too_few_records", lines.join("\n"), { columns });
}

function listFlagLines({ open, label }: Undeclared): string[] {
	const flags = open.map(({ name: column, kind }) =>
		kind === "number" || kind === "date"
			? formatOption("--bounds", `${column}=MIN,MAX`)
			: formatOption("--categories", `${column}=${kind === "yes-no" ? "yes,no" : "A,B"}`),
	);
	const asQuantity = `If the label is a quantity, pass ${formatOption("--bounds", `${label}=MIN,MAX`)} instead of its classes.`;
	const mayBeQuantity = open.some((column) => column.name === label && column.kind === "category");
	return [`  ${flags.join(" ")}`, "", ...(mayBeQuantity ? [asQuantity] : [])];
}

/**
 * Writes a new file and returns its path. It never overwrites a template that the user may have filled in.
 */
async function writeOnce(stem: string, text: string): Promise<string> {
	for (let number = 1; ; number++) {
		const path = `${stem}${number === 1 ? "" : `-${number}`}.schema.yaml`;
		try {
			await makeOutputFolder(dirname(path));
			await writeInPlace(path, text, { flag: "wx" });
			return path;
		} catch (cause) {
			const { code, syscall } = cause as NodeJS.ErrnoException;
			if (code !== "EEXIST" || syscall === "mkdir")
				throw new AlthingError(
					"train.bad_output",
					`The file has too few records to measure its schema, and ${path} cannot be written (${code}). Choose an --output inside a writable folder, or declare the columns with --bounds and --categories.`,
					{ path },
				);
			if ((await readFile(path, "utf8").catch(() => undefined)) === text) return path;
		}
	}
}

/** Returns the POSIX shell command for `args`, with a schema file instead of the column declarations. */
export function commandWith(args: readonly string[], schemaFile: string): string {
	const isFlag = (arg: string | undefined): boolean =>
		/^--(?:bounds|categories|ignore|text|image|encoder|header-line)$/.test(arg ?? "");
	const kept = args.filter((arg, i) => !isFlag(arg.split("=")[0]) && !isFlag(args[i - 1]));
	return formatCorrectedCommand(kept, ["--description", schemaFile]);
}

/** The cell format flags, shared by every command that reads a data file. */

import { type Command, Option } from "commander";
import { AlthingError } from "#crypto/error.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { repeated, sheetOption } from "../common/arguments.ts";

/** The values of each flag as typed, such as `comma` or `weight=comma`. */
export interface FormatFlags {
	readonly decimal?: readonly string[] | undefined;
	readonly dateFormat?: readonly string[] | undefined;
	readonly missingValues?: readonly string[] | undefined;
	readonly encoding?: string | undefined;
	readonly layout?: readonly string[] | undefined;
	readonly accept?: boolean | undefined;
}

/** The flags for a model's input file. `mapping` is a path, or false for `--no-mapping`. */
export interface InputFlags extends FormatFlags {
	readonly mapping?: string | false | undefined;
}

const FLAGS = {
	decimal: ["[column=]mark", "decimal mark: point or comma"],
	dateFormat: ["[column=]order", "order of day, month and year: dmy, mdy or ymd"],
	missingValues: ["[column=]codes", "codes for a missing value, such as -99,999"],
} as const;

/** The keys of the flags that can apply to one column. */
const CELL_FORMAT_KEYS = Object.keys(FLAGS) as readonly (keyof typeof FLAGS)[];
/** The keys of the flags that state formats. */
export const FORMAT_KEYS = [...CELL_FORMAT_KEYS, "encoding", "layout"] as const;
/** The keys of the flags that only a command with a file takes. */
export const FILE_FLAG_KEYS = [...FORMAT_KEYS, "sheet", "accept"] as const;

/** Returns the flag that sets an option, such as `--date-format` for `dateFormat`. */
export function spellFlag(key: string): string {
	return `--${key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** Creates the command-line option for a format flag. */
function formatOption(key: keyof typeof FLAGS): Option {
	const [value, about] = FLAGS[key];
	return new Option(
		`${spellFlag(key)} <${value}>`,
		`${about}; it applies to all columns unless you name one; repeatable`,
	).argParser(repeated);
}

function encodingOption(): Option {
	const about = "encoding of a text file that is not in UTF-8, such as windows-1250 or shift_jis";
	return new Option("--encoding <name>", about);
}

export function layoutOption(): Option {
	const about = "layout of a text file that could be parsed in more than one way; repeatable";
	const option = new Option("--layout <trait>", about).choices([
		"row-names",
		"trailing-separator",
		"literal-quotes",
	]);
	const parseChoice = option.parseArg!;
	return option.argParser((text, before: readonly string[] | undefined) => [
		...new Set(repeated(parseChoice(text, text), before)),
	]);
}

export const ACCEPT_OPTION = [
	"--accept",
	"use the records even if rows look like totals or notes, or many values do not fit the schema",
] as const;

/** Adds the options for {@link FormatFlags} but `--accept`, and `--sheet`. */
export function withFormatOptions(command: Command): Command {
	return command
		.addOption(formatOption("decimal"))
		.addOption(formatOption("dateFormat"))
		.addOption(formatOption("missingValues"))
		.addOption(encodingOption())
		.addOption(layoutOption())
		.addOption(sheetOption());
}

/** Adds the options for {@link InputFlags} and `--sheet`. */
export function withInputOptions(command: Command): Command {
	return withFormatOptions(command)
		.option(...ACCEPT_OPTION)
		.option(
			"--mapping <file>",
			"file that maps your columns to the schema (default: the mapping of the job's dataset)",
		)
		.option("--no-mapping", "apply no mapping, because the file already matches the schema");
}

/**
 * Parses the format flags.
 * @throws AlthingError `usage.invalid` for an invalid value
 */
export async function statedByFlags(flags: FormatFlags): Promise<StatedFormats> {
	// Imported lazily, so that other commands start without loading these modules.
	const { columnFormatSchema, statedFormatsSchema } = await import("#src/data/features/columnFormat.ts");
	const { overriding } = await import("#src/data/formats/statedFormats.ts");

	const ofFile = statedFormatsSchema.safeParse({ encoding: flags.encoding, layout: flags.layout });
	const [issue] = ofFile.error?.issues ?? [];
	if (issue !== undefined)
		throw new AlthingError("usage.invalid", `--${String(issue.path[0])} ${issue.message}.`);

	let [forAll, forOne]: [StatedFormats, StatedFormats] = [ofFile.data!, {}];
	for (const key of CELL_FORMAT_KEYS)
		for (const text of flags[key] ?? []) {
			const equals = text.lastIndexOf("=");
			const value = text.slice(equals + 1);
			const { data, error } = columnFormatSchema.safeParse({
				[key]: key === "missingValues" ? value.split(",") : value,
			});
			if (data === undefined)
				throw new AlthingError("usage.invalid", `${spellFlag(key)} ${text}: ${error.issues[0]?.message}.`);
			if (equals < 0) forAll = overriding(forAll, data);
			else forOne = overriding(forOne, { formats: { [text.slice(0, equals)]: data } });
		}
	return overriding(forAll, forOne);
}

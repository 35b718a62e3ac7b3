/** The flags with which a member names its file for a job. */
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { repeated } from "../../common/arguments.ts";
import {
	ACCEPT_OPTION,
	FILE_FLAG_KEYS,
	type FormatFlags,
	spellFlag,
	withFormatOptions,
} from "../../data/formatOptions.ts";
import { GROUNDS, type Grounds, withGroundsFlags } from "../../data/statement/flags.ts";

export interface FileFlags extends FormatFlags, Grounds {
	readonly mapping?: string | undefined;
	readonly acceptMapping?: boolean | undefined;
	readonly answer?: readonly string[] | undefined;
	/** False for `--no-person`. */
	readonly person?: boolean | undefined;
	readonly sheet?: string | undefined;
	readonly stream?: boolean | undefined;
	readonly review?: boolean | undefined;
	readonly prompt?: boolean | undefined;
}

const KEYS = [
	"mapping",
	"acceptMapping",
	"answer",
	"stream",
	"review",
	...FILE_FLAG_KEYS,
	...GROUNDS,
] as const;

export const ACCEPT_MAPPING_OPTION = [
	"--accept-mapping",
	"apply the column mapping that the node suggests for the file; each uncertain match needs an --answer",
] as const;

export const ANSWER_OPTION = [
	"--answer <id=choice>",
	"answer a question that the command printed about the mapping, match a column to yours (column:NAME=YOURS), or confirm a unit (unit:NAME=); repeatable",
] as const;

export const NO_PERSON_OPTION = [
	"--no-person",
	"protect single rows, even if a column seems to identify persons; a person with several rows then gets weaker protection",
] as const;

export function withFileFlags(command: Command): Command {
	return withFormatOptions(withGroundsFlags(command))
		.option("--mapping <file>", "YAML file that maps your column names, units and codes to the job's schema")
		.option(...ACCEPT_OPTION)
		.option(...ACCEPT_MAPPING_OPTION)
		.option(...ANSWER_OPTION, repeated)
		.option(
			"--review",
			"require a second approval before training, so that you can first see how your data differs from the other members' data",
		)
		.option(...NO_PERSON_OPTION)
		.option("--stream", "stream the file instead of loading it into memory");
}

/** @throws AlthingError `usage.invalid` if a flag describes a file */
export function requireNoFileFlags(flags: FileFlags): void {
	if (flags.person === false) throw new AlthingError("usage.invalid", "--no-person needs --file.");
	const key = KEYS.find((one) => flags[one] !== undefined);
	if (key === undefined) return;
	throw new AlthingError("usage.invalid", `${spellFlag(key)} needs --file.`);
}

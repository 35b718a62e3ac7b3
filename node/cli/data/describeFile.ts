/** `althing data describe`: inspects a file, prompts on a terminal and writes a draft schema. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { quoteForShell } from "#src/shell.ts";
import { CONFIG_FILE } from "../../api/paths.ts";
import {
	createLikelyError,
	describeRecognized,
	recognizePerson,
} from "../../data/describing/personChoice.ts";
import { openIn } from "../../data/describing/proposal.ts";
import type { RemoteSettings } from "../../data/sources/remoteSettings.ts";
import {
	chooseAsDeclared,
	type DraftOptions,
	findLikelyPerson,
	type InspectedFile,
	inspectFile,
	renderDraft,
} from "../../training/draft/draftSchema.ts";
import type { Output } from "../common/output.ts";
import { writeInPlace } from "../common/outputFiles.ts";
import { askingOnTerminal, isInteractive } from "../common/prompt.ts";
import { printable } from "../common/text.ts";
import { askSchema } from "./describeWizard.ts";
import { FORMAT_KEYS, type FormatFlags, spellFlag, statedByFlags } from "./formatOptions.ts";
import { limitMapping } from "./limitMapping.ts";
import { groundsArguments } from "./statement/completion.ts";
import { askGrounds } from "./statement/questions.ts";

export interface DescribeOptions extends DraftOptions, FormatFlags {
	readonly output?: string;
	readonly force?: true;
}

const READING_KEYS = ["credentials", "sheet", ...FORMAT_KEYS] as const;

const NO_LABEL =
	"The draft has no label, so each training job must name the column to predict. To include a label, pass --label COLUMN.";

/**
 * Returns the draft schema and the paths in it that are left to fill. Also writes it to `output`, if given. On a terminal, it then
 * asks for the purpose and legal basis. Neither those nor the flags for reading the file belong in the public schema, so
 * they become `addFlags` for `data add`.
 * @throws AlthingError `data.*`, `usage.no_such_column`, `usage.invalid`, `usage.file_exists`, and as `declaredColumns`
 */
export async function describeFile(
	path: string,
	options: DescribeOptions,
	out: Output,
): Promise<{
	readonly text: string;
	readonly open: readonly string[];
	readonly name: string;
	readonly addFlags: string;
}> {
	const { output } = options;
	const messages = {
		warn: (text: string) => out.note(`warning: ${printable(text)}`),
		note: (text: string) => out.note(printable(text)),
	};
	// No node takes part: the user's own process reads, with the user's own credentials.
	const file = await inspectFile(path, await statedByFlags(options), options, messages);
	const { name, looks, cells, declaredFor } = file;
	const isTerminal = isInteractive(out);
	const choice = isTerminal
		? await askingOnTerminal(
				(ask) =>
					askSchema(name, looks, ask, { ...options, likelyPerson: findLikelyPerson(file) }, declaredFor),
				"cancel",
			)
		: chooseAsDeclared(file, options.person ?? choosePerson(file));
	const { text, schema } = await renderDraft(file, choice, messages);
	if (choice.person && !isTerminal && !options.person) messages.note(describeRecognized(choice.person));
	if (choice.label.kind === "none") out.note(NO_LABEL);

	await writeDraft(text, options);
	const mapping = output === undefined ? undefined : limitMapping(choice, cells, output);
	if (mapping?.text) await writeDraft(mapping.text, { output: mapping.path });
	const open = [...openIn(schema), ...(mapping?.text ? [`the numbers in ${mapping.path}`] : [])];

	const grounds =
		isTerminal && output !== undefined ? await askingOnTerminal((ask) => askGrounds(ask, {}), "skip") : {};
	const addFlags = [
		...READING_KEYS.flatMap((key) => [options[key] ?? []].flat().flatMap((value) => [spellFlag(key), value])),
		...(mapping ? ["--mapping", mapping.path] : []),
		...groundsArguments(grounds),
	]
		.map((word) => ` ${quoteForShell(word)}`)
		.join("");
	return { text, open, name, addFlags };
}

/** @throws AlthingError `data.choose_unit` if the names of the columns leave the person open */
function choosePerson(file: InspectedFile): string | undefined {
	const [person, likely] = [recognizePerson(file.personCandidates), findLikelyPerson(file)];
	if (person === undefined && likely !== undefined) throw createLikelyError(likely);
	return person;
}

/** Writes a draft to `output`, if that is given. @throws AlthingError `usage.file_exists` */
export async function writeDraft(text: string, { output, force }: DescribeOptions): Promise<void> {
	if (output === undefined) return;
	await writeInPlace(output, text, { flag: force ? "w" : "wx" }).catch((cause: NodeJS.ErrnoException) => {
		const why = cause.code === "EEXIST" ? "it exists. Pass --force to overwrite it" : cause.code;
		throw new AlthingError("usage.file_exists", `${output} cannot be written: ${why}.`, { path: output });
	});
}

/** Returns `data.streaming.remote` from the node.yaml of this data directory, if it has one. */
export async function loadRemoteSettings(dataDirectory: string): Promise<RemoteSettings | undefined> {
	if (!existsSync(join(dataDirectory, CONFIG_FILE))) return undefined;
	const { loadOwnersConfig } = await import("../../lifecycle/ownersConfig.ts");
	return (await loadOwnersConfig(dataDirectory)).data.streaming.remote;
}

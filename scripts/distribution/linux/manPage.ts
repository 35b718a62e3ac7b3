/** Writes althing(1) in the macros of man(7), from the commands' own help. */
import type { Command } from "commander";
import { pathOf } from "#node/cli/common/commandTree.ts";
import { exampleLines } from "#node/cli/help/examples.ts";
import { publicCommands } from "#node/cli/help/overview.ts";

const FILES = {
	"/var/lib/althing": "The service's keys, data and configuration (node.yaml).",
	"/etc/althing/passphrase": "The passphrase of the service's keys.",
	"/usr/share/doc/althing/manual": "The manual, in Markdown. Begin with index.md.",
};

/** Escapes text so that roff prints it as it is, and commands can be copied from the page. */
function escapeText(text: string): string {
	return text
		.replaceAll("\\", "\\e")
		.replaceAll("-", "\\-")
		.replaceAll("'", "\\(aq")
		.replaceAll('"', "\\(dq")
		.replaceAll("~", "\\(ti")
		.replace(/[^\n -~]/gu, (one) => `\\[u${one.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}]`)
		.replace(/^\./gm, "\\&.");
}

function formatItem(term: string, description: string): string[] {
	return [".TP", `\\fB${escapeText(term)}\\fR`, escapeText(description)];
}

function formatInputs(command: Command): string[] {
	const help = command.createHelp();
	const described = command.registeredArguments.filter(({ description }) => description !== "");
	const options = command.options.filter(({ hidden }) => !hidden);
	return [
		...described.flatMap((argument) => formatItem(argument.name(), help.argumentDescription(argument))),
		...options.flatMap((option) => formatItem(option.flags, help.optionDescription(option))),
	];
}

function formatCommand(command: Command): string[] {
	const examples = exampleLines(command).map(escapeText);
	return [
		`.SS "${escapeText(`althing ${pathOf(command)} ${command.usage()}`.trim())}"`,
		escapeText(command.description()),
		...(examples.length === 0 ? [] : [".IP", ".EX", ...examples, ".EE"]),
		...formatInputs(command),
		...publicCommands(command).flatMap(formatCommand),
	];
}

export function writeManPage(program: Command, version: string, date: Date): string {
	const lines = [
		`.TH ALTHING 1 ${date.toISOString().slice(0, 10)} "Althing ${version}" "Althing Manual"`,
		".SH NAME",
		"althing \\- peer\\-to\\-peer federated learning node",
		".SH SYNOPSIS",
		`\\fBalthing\\fR ${escapeText(program.usage())}`,
		".SH DESCRIPTION",
		escapeText(program.description()),
		".SH OPTIONS",
		...formatInputs(program),
		".SH COMMANDS",
		...publicCommands(program).flatMap(formatCommand),
		".SH FILES",
		...Object.entries(FILES).flatMap(([path, description]) => formatItem(path, description)),
	];
	return `${lines.join("\n")}\n`;
}

/** The command reference, from the command line's own tree. Unlike `--help`, it has the internal commands too. */
import type { Argument, Command, Option } from "commander";
import { exampleLines } from "../../node/cli/help/examples.ts";
import { buildProgram } from "../../node/cli/main.ts";
import { code, codes, paragraphs, sentence, table } from "./format.ts";

const options = (command: Command) => command.options.filter(({ hidden }) => !hidden);

function details(input: Option | Argument): string {
	const { description, argChoices, defaultValue } = input;
	const hasDefault = typeof defaultValue === "string" || typeof defaultValue === "number";
	return [
		"mandatory" in input && input.mandatory ? "**Required.**" : "",
		sentence(description),
		argChoices === undefined ? "" : `One of ${codes(argChoices)}.`,
		hasDefault ? `Default: ${code(String(defaultValue))}.` : "",
	]
		.filter((part) => part !== "")
		.join(" ");
}

function placeholder(argument: Argument): string {
	const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
	return argument.required ? `<${name}>` : `[${name}]`;
}

function inputTable(command: Command): string {
	const described = command.registeredArguments.filter(({ description }) => description !== "");
	const rows = [
		...described.map((argument) => [code(placeholder(argument)), details(argument)]),
		...options(command).map((option) => [code(option.flags), details(option)]),
	];
	return rows.length === 0 ? "" : table([described.length === 0 ? "Option" : "Input", "Description"], rows);
}

function section(command: Command, parents: readonly string[]): string {
	const path = [...parents, command.name()];
	const examples = exampleLines(command);
	const usage = [...path, ...command.registeredArguments.map(placeholder)].join(" ");
	const aliases = command.aliases();
	return paragraphs([
		`${"#".repeat(path.length)} ${path.join(" ")}`,
		command.registeredArguments.length === 0 ? "" : code(usage),
		`${sentence(command.description())}${aliases.length === 0 ? "" : ` Alias: ${codes(aliases)}.`}`,
		examples.length === 0 ? "" : ["```sh", ...examples, "```"].join("\n"),
		inputTable(command),
		...command.commands.map((child) => section(child, path)),
	]);
}

export function globalOptions(): string {
	return inputTable(buildProgram(() => undefined));
}

export function commandSections(): string {
	const program = buildProgram(() => undefined);
	return paragraphs(program.commands.map((command) => section(command, [program.name()])));
}

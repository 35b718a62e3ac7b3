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

/** Returns the table of a command's inputs, or one table for each group if its help groups the options. */
function inputTables(command: Command): string {
	const described = command.registeredArguments.filter(({ description }) => description !== "");
	const groups = Map.groupBy(options(command), ({ helpGroupHeading }) => helpGroupHeading);
	const optionRows = (group: readonly Option[] = []) =>
		group.map((option) => [code(option.flags), details(option)]);
	const rows = [
		...described.map((argument) => [code(placeholder(argument)), details(argument)]),
		...optionRows(groups.get(undefined)),
	];
	return paragraphs([
		rows.length === 0 ? "" : table([described.length === 0 ? "Option" : "Input", "Description"], rows),
		...[...groups].flatMap(([heading, group]) =>
			heading === undefined ? [] : [`**${heading}**`, table(["Option", "Description"], optionRows(group))],
		),
	]);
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
		inputTables(command),
		...command.commands.map((child) => section(child, path)),
	]);
}

export function globalOptions(): string {
	return inputTables(buildProgram(() => undefined));
}

export function commandSections(): string {
	const program = buildProgram(() => undefined);
	return paragraphs(program.commands.map((command) => section(command, [program.name()])));
}

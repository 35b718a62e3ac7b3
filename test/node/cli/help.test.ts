import { type Command, CommanderError } from "commander";
import { describe, expect, it } from "vitest";
import { everyCommand, pathOf } from "#node/cli/common/commandTree.ts";
import { acceptSynonyms, SYNONYMS } from "#node/cli/common/synonyms.ts";
import { EXAMPLES } from "#node/cli/help/examples.ts";
import { publicCommands } from "#node/cli/help/overview.ts";
import { buildProgram } from "#node/cli/main.ts";

/** Parses a command line with the real parser. Returns what it printed, or what its handler would receive. */
function parse(args: readonly string[]) {
	const result = { printed: "", path: undefined as string | undefined, options: {} };
	const program = buildProgram((command) => {
		command.action(() => void Object.assign(result, { path: pathOf(command), options: command.opts() }));
	});
	for (const command of everyCommand(program))
		command.exitOverride().configureOutput({
			writeOut: (text) => {
				result.printed += text;
			},
			writeErr: () => undefined,
			getOutHelpWidth: () => 80,
		});

	try {
		program.parse([...args], { from: "user" });
	} catch (error) {
		if (!(error instanceof CommanderError && error.exitCode === 0)) throw error;
	}
	return result;
}

const helpOf = (path: string) => parse([...path.split(" ").filter(Boolean), "--help"]).printed;
const program = buildProgram(() => undefined);

describe("althing --help", () => {
	const overview = helpOf("");

	it("fits 50 lines of 80 columns", () => {
		const lines = overview.trimEnd().split("\n");
		expect(lines.length).toBeLessThanOrEqual(50);
		expect(lines.filter((line) => line.length > 80)).toEqual([]);
	});

	it("names every public command under its group", () => {
		for (const command of publicCommands(program)) {
			expect(command.helpGroup(), `add ${command.name()} to help/overview.ts`).not.toBe("");
			const group = overview.split("\n\n").find((block) => block.startsWith(command.helpGroup()));
			expect(group).toMatch(new RegExp(`  ${command.name()}\\b|, ${command.name()}\\b`));
		}
	});

	it("hides an internal command, which still runs", () => {
		expect(overview).not.toContain("map-worker");
		expect(parse(["map-worker"]).path).toBe("map-worker");
	});

	it("leaves suggestions and the help command working", () => {
		expect(() => parse(["restor"])).toThrow("Did you mean restore?");
		expect(parse(["help", "train"]).printed).toBe(helpOf("train"));
	});
});

describe("althing train --help", () => {
	const help = helpOf("train");
	/** The long flags under each heading, in the printed order. */
	const groups = [...help.matchAll(/^(\S.*):\n((?: {2}-.*\n(?: {3}.*\n)*)+)/gm)].map(
		([, heading, rows = ""]) => ({
			heading,
			flags: [...rows.matchAll(/^ {2}(?:-[\w-]+, )?(--[\w-]+)/gm)].map(([, flag]) => flag),
		}),
	);

	it("starts with the options that most trainings need", () => {
		expect(groups[0]).toEqual({
			heading: "Main options",
			flags: [
				"--label",
				"--epsilon",
				"--exact",
				"--person",
				"--no-person",
				"--federation",
				"--data",
				"--output",
			],
		});
	});

	it("groups the others by topic", () => {
		expect(groups.slice(1).map(({ heading }) => heading)).toEqual([
			"Choosing rows and columns",
			"Choosing the model",
			"Differential privacy",
			"Training with --federation",
			"Survival models",
			"Text and images",
			"Describing the columns",
			"Reading the file",
			"Purpose and legal basis",
			"Repeating a training",
			"Other options",
		]);
	});

	it("lists every option once", () => {
		const { options } = program.commands.find((command) => command.name() === "train")!;
		const declared = options.filter(({ hidden }) => !hidden).map(({ long }) => long);

		expect(groups.flatMap(({ flags }) => flags)).toEqual([...declared, "--help"]);
		expect(declared.length).toBeGreaterThanOrEqual(50);
		expect(options.filter(({ hidden }) => hidden).map(({ long }) => long)).toEqual(["--dataset", "--out"]);
	});

	it("fits 80 columns", () => {
		expect(help.split("\n").filter((line) => line.length > 80)).toEqual([]);
	});
});

describe("examples", () => {
	/** Returns the arguments of each example that a help text opens with, as a shell would pass them. */
	function printedExamples(help: string): string[][] {
		const [, block = ""] = /^Examples:\n(.*?)\n\nUsage:/s.exec(help) ?? [];
		return [...block.replaceAll("\\\n", "").matchAll(/^ {2}althing (.*?)(?: > \S+)?$/gm)].map(
			([, line = ""]) => [...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word),
		);
	}

	it.each(Object.entries(EXAMPLES))("of %s open its help, and run it", (path, examples) => {
		const reached = printedExamples(helpOf(path)).map((args) => parse(args).path);
		expect(reached).toEqual(examples.map(() => path));
	});

	it("open the help of every command that the overview describes", () => {
		// The testnet prints its own help.
		const common = program.commands.filter((one) => one.summary() !== "" && one.name() !== "testnet");
		expect(common.filter((one) => printedExamples(helpOf(one.name())).length === 0).map(pathOf)).toEqual([]);
	});
});

describe("flags with two spellings", () => {
	const declared = [...everyCommand(program)].flatMap((command) =>
		command.options
			.filter(({ long, hidden }) => SYNONYMS.has(long) && !hidden)
			.map(({ long = "" }) => ({ path: pathOf(command), flag: long, other: SYNONYMS.get(long)!, command })),
	);

	/** Returns the shortest valid call of a command, apart from one flag. */
	function callWithout(flag: string, command: Command): string[] {
		const operands = command.registeredArguments.filter(({ required }) => required);
		const options = command.options.filter(({ mandatory, long }) => mandatory && long !== flag);
		return [
			...pathOf(command).split(" "),
			...operands.map(({ argChoices }) => argChoices?.[0] ?? "1"),
			...options.flatMap(({ long = "", argChoices }) => [long, argChoices?.[0] ?? "1"]),
		];
	}

	it("are there to be checked", () => expect(declared.length).toBeGreaterThan(25));

	it.each(declared)("$path takes $other for $flag", ({ path, flag, other, command }) => {
		const call = callWithout(flag, command);
		const expected = parse([...call, flag, "value"]);
		expect(expected).toMatchObject({ path, options: { [flag.slice(2)]: "value" } });
		expect(parse([...call, other, "value"])).toEqual(expected);
		expect(command.helpInformation()).not.toContain(`  ${other} `);
	});

	it("are refused together", () => {
		expect(() => parse(["psi", "--dataset=a", "--data", "b"])).toThrow(
			"--data and --dataset are the same option",
		);
	});

	it("are asked for by the documented name", () => {
		expect(() => parse(["psi"])).toThrow("required option '--data <set>' not specified");
	});

	it("keep their meanings in a command that declares both", () => {
		const command = program.createCommand().option("--out <file>").option("--output <format>");
		acceptSynonyms(command);
		command.parse(["--out", "a.txt", "--output", "json"], { from: "user" });
		expect(command.opts()).toEqual({ out: "a.txt", output: "json" });
	});
});

/** `althing testnet`, which passes its arguments to the testnet, and `althing job rehearse`, which runs a job on one. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { JOB_REPORT_FORMATS } from "#src/jobs/results/reportFormats.ts";
import { parseInteger } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import type { LaunchTestnet } from "../jobs/mockRun.ts";
import type { RehearseOptions } from "../jobs/rehearse.ts";

export function registerTestnet(program: Command, bind: Bind, launch: LaunchTestnet): void {
	bind(
		program
			.command("testnet [options...]")
			.description("run a local federation that trains a private model, on example data or your own")
			.allowUnknownOption()
			.helpOption(false),
		// The flag goes first, because the last arguments may be a trainer's own command.
		async ({ out }, args) => launch(out.json ? ["--json", ...args] : args),
	);

	bind<RehearseOptions>(
		program.commands
			.find((command) => command.name() === "job")!
			.command("rehearse <file>")
			.description(
				"test a job locally on mock data generated from its schema; needs no real data, budget or approval",
			)
			.option("--schema <file>", "schema of the dataset (default: from the job, this node or another member)")
			.option(
				"--rows <number>",
				"number of mock rows per organization (default: 1000)",
				wholeNumber(10, 100_000),
			)
			.option(
				"--nodes <number>",
				"number of organizations to simulate (default: the federation's size, limited to between 3 and 8, or 2 for two partners)",
				wholeNumber(2, 20),
			)
			.option("--out <file>", "also write the report to this file")
			.addOption(
				new Option("--format <format>", "file format (default: from the --out extension, or html)").choices(
					JOB_REPORT_FORMATS,
				),
			)
			.option("--force", "overwrite an existing file"),
		async (session, [file = ""], options) =>
			(await import("../jobs/rehearse.ts")).rehearse(session, file, options, launch),
	);
}

function wholeNumber(least: number, most: number): (text: string) => number {
	return (text) => {
		const value = parseInteger(text);
		if (value >= least && value <= most) return value;
		throw new InvalidArgumentError(`It must be from ${least} to ${most}.`);
	};
}

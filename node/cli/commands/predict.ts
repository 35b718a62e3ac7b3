/** `althing model predict` and `althing model inputs`, which read a file of records in the same way. */
import type { Command } from "commander";
import { sheetOption } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { formatOption } from "../data/formatOptions.ts";
import type { FileOptions } from "../models/predictions.ts";

export function registerPredict(model: Command, bind: Bind): void {
	bind<FileOptions & { personal?: boolean }>(
		withFileOptions(
			model
				.command("predict <job> <file>")
				.description(
					"apply a job's latest model to records: a file as it is registered, with or without its label, or JSON",
				)
				.option("--personal", "this organization's own model instead of the common one"),
		),
		async ({ client, out }, [job = "", file = ""], { personal = false, ...options }) => {
			const { printPredictions } = await import("../models/predictions.ts");
			await printPredictions({ node: await client(), out, job, file, options }, personal);
		},
	);

	bind<FileOptions>(
		withFileOptions(
			model
				.command("inputs <job> <file>")
				.description("print a file's records as JSON Lines, normalized for the job's exported model"),
		),
		async ({ client, out }, [job = "", file = ""], options) => {
			const { printInputs } = await import("../models/predictions.ts");
			await printInputs({ node: await client(), out, job, file, options });
		},
	);
}

function withFileOptions(command: Command): Command {
	return command
		.addOption(formatOption("decimal"))
		.addOption(formatOption("dateFormat"))
		.addOption(formatOption("missingValues"))
		.addOption(sheetOption());
}

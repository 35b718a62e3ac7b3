/**
 * `althing model predict` and `althing model inputs`, which share their options for reading a file of
 * records.
 */
import { type Command, Option } from "commander";
import { parseHorizons } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { withInputOptions } from "../data/formatOptions.ts";
import type { FileOptions } from "../models/predictions.ts";

export function createHorizonsOption(): Option {
	return new Option(
		"--horizons <times>",
		"for a survival model: the times at which to predict risks, such as 365,1825",
	).argParser(parseHorizons);
}

export function registerPredict(model: Command, bind: Bind): void {
	bind<FileOptions & { personal?: boolean; horizons?: number[] }>(
		withInputOptions(
			model
				.command("predict <job> <file>")
				.description("run a job's latest model on a data file (with or without labels) or on JSON records")
				.option("--personal", "use this organization's personalized model instead of the global model")
				.addOption(createHorizonsOption()),
		),
		async ({ client, out }, [job = "", file = ""], { personal = false, horizons, ...options }) => {
			const { printPredictions } = await import("../models/predictions.ts");
			await printPredictions(
				{ node: await client(), out, job, file, options },
				{ personal, ...(horizons && { horizons }) },
			);
		},
	);

	bind<FileOptions & { derived?: boolean }>(
		withInputOptions(
			model
				.command("inputs <job> <file>")
				.description("print a file's records as JSON Lines, normalized for the job's exported model")
				.option("--derived", "print the model's features, with the job's derived columns computed"),
		),
		async ({ client, out }, [job = "", file = ""], { derived, ...options }) => {
			const { printInputs } = await import("../models/predictions.ts");
			await printInputs({ node: await client(), out, job, file, options }, derived);
		},
	);
}

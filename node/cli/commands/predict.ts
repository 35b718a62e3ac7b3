/**
 * `althing model predict` and `althing model inputs`, which share their options for reading a file of
 * records.
 */
import { type Command, InvalidArgumentError, Option } from "commander";
import type { RpcClient } from "../../rpc/client.ts";
import { parseHorizons } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { withInputOptions } from "../data/formatOptions.ts";
import type { FileOptions } from "../models/predictions.ts";

export function createHorizonsOption(): Option {
	return new Option(
		"--horizons <times>",
		"times at which a survival model predicts risk, such as 365,1825",
	).argParser(parseHorizons);
}

export function createAnalysisOption(): Option {
	return new Option("--analysis <name-or-number>", "model to use if the study fitted several");
}

function parseThreshold(text: string): number {
	if (Number(text) > 0 && Number(text) < 1) return Number(text);
	throw new InvalidArgumentError("It must be a number between 0 and 1, such as 0.2.");
}

/** Returns the model ID of a study's fit if one is chosen, and otherwise the job. */
export async function chooseFit(node: RpcClient, job: string, analysis: string | undefined): Promise<string> {
	return analysis === undefined ? job : (await node.call("model.show", { job, analysis })).id;
}

export function registerPredict(model: Command, bind: Bind): void {
	bind<
		FileOptions & {
			personal?: boolean;
			horizons?: number[];
			analysis?: string;
			threshold?: number;
			csv?: boolean;
		}
	>(
		withInputOptions(
			model
				.command("predict <job> <file>")
				.description("run a job's latest model on a data file (with or without labels) or on JSON records")
				.option("--personal", "use this organization's personalized model instead of the global model")
				.option(
					"--threshold <probability>",
					"add a column that is 1 if the predicted probability is at least this, and otherwise 0",
					parseThreshold,
				)
				.option("--csv", "print the predictions as CSV at full precision")
				.addOption(createHorizonsOption())
				.addOption(createAnalysisOption()),
		),
		async (
			{ client, out },
			[job = "", file = ""],
			{ personal = false, horizons, analysis, threshold, csv, ...options },
		) => {
			const { printPredictions } = await import("../models/predictions.ts");
			const node = await client();
			await printPredictions(
				{ node, out, job: await chooseFit(node, job, analysis), file, options },
				{ personal, threshold, csv, ...(horizons && { horizons }) },
			);
		},
	);

	bind<FileOptions & { derived?: boolean; analysis?: string }>(
		withInputOptions(
			model
				.command("inputs <job> <file>")
				.description(
					"convert a file's records to the input format of the job's exported model, and print them as JSON Lines",
				)
				.option("--derived", "print the model's features, including the columns that the job derives")
				.addOption(createAnalysisOption()),
		),
		async ({ client, out }, [job = "", file = ""], { derived, analysis, ...options }) => {
			const { printInputs } = await import("../models/predictions.ts");
			const node = await client();
			await printInputs({ node, out, job: await chooseFit(node, job, analysis), file, options }, derived);
		},
	);
}

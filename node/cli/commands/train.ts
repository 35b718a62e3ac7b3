/** `althing train` */
import { type Command, InvalidArgumentError, Option } from "commander";
import { fittingFormat, modelFormats, networkFormats, treeFormats } from "../../rpc/modelFormats.ts";
import type { ModelFormat } from "../../rpc/services.ts";
import type { Bind } from "../session.ts";
import { bytesText, figure, table } from "../text.ts";
import type { Trained, TrainOptions } from "../train/train.ts";

interface Options {
	label: string;
	epsilon: number;
	delta: number;
	description?: string;
	hidden?: number;
	model?: TrainOptions["model"];
	format: ModelFormat;
	output: string;
	force?: true;
	passphraseFile?: string;
}

export function registerTrain(program: Command, bind: Bind): void {
	bind<Options>(
		program
			.command("train <file>")
			.description("train a private model on a file of this organization's own records, and export it")
			.requiredOption("--label <column>", "the column that the model learns to tell")
			.requiredOption(
				"--epsilon <number>",
				"privacy loss of a record, at most: 1 is strong, 8 weak",
				positive,
			)
			.option("--delta <number>", "chance beside it, far below one in the number of records", positive, 1e-6)
			.option(
				"--description <name|file>",
				"bounds and categories as publicly known; without it private questions find them, for a part of epsilon",
			)
			.option("--hidden <units>", "a network with a hidden layer, instead of a linear model", positive)
			.addOption(
				new Option(
					"--model <kind>",
					"a model for tables that comes with its curves, instead of a linear model",
				)
					.choices(["explainable_boosting", "boosted_trees"])
					.conflicts("hidden"),
			)
			.addOption(new Option("--format <format>", "file format").choices(modelFormats).default("onnx"))
			.option("--output <directory>", "where to write the model", "model")
			.option("--force", "replace files that exist")
			.option(
				"--passphrase-file <file>",
				"where no node runs: the passphrase of the one in the data directory",
			),
		async (session, [file = ""], { passphraseFile, force = false, ...options }) => {
			// Before any budget is spent.
			fittingFormat(options.format, options.model === undefined ? networkFormats : treeFormats);
			const { withNode } = await import("../train/commandNode.ts");
			const { train } = await import("../train/train.ts");
			const trained = await withNode(session, { passphraseFile }, (client) =>
				train(session, client, file, { ...options, force }),
			);
			session.out.result(trained, report);
		},
	);
}

function positive(text: string): number {
	const value = Number(text);
	if (value > 0 && Number.isFinite(value)) return value;
	throw new InvalidArgumentError("It must be a number above 0.");
}

function report({ files, epsilon, delta, budget, accuracy, meanError, dataset, job }: Trained): string {
	const { description, size, training } = epsilon;
	const quality =
		accuracy === undefined
			? meanError === undefined
				? "not evaluated"
				: `off by ${figure(meanError)} on average`
			: `${Math.round(100 * accuracy)} % right`;
	const costs = [
		...(description === 0 ? [] : [["bounds and categories of the columns", figure(description)]]),
		["the number of records", figure(size)],
		["training", figure(training)],
		["in all, at most", figure(description + size + training)],
	];
	return [
		`${files.map((file) => `${file.path}  ${bytesText(file.sizeBytes)}`).join("\n")}`,
		"",
		`On records that were held out, with noise: ${quality}.`,
		"",
		table(["WHAT PRIVACY COST A RECORD", "EPSILON"], costs, ""),
		"",
		`At delta ${delta}. All that was asked of ${dataset} so far: ${figure(budget.spent)} of the ${figure(budget.limit)} that its budget allows.`,
		"Taken as public: names and kinds of the columns, which have gaps, and the label's classes.",
		`Predict with \`althing model predict ${job.slice(0, 12)} FILE\`.`,
	].join("\n");
}

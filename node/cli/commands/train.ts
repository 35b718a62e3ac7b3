/** `althing train`: declares the command's options and prints its report. */

import { type Command, InvalidArgumentError, Option } from "commander";
import { MAX_ROWS_PER_PERSON } from "../../../src/jobs/keys/personLimits.ts";
import {
	accuracyText,
	errorText,
	TOO_NOISY,
} from "../../../src/techniques/training/evaluation/metricText.ts";
import { fittingFormat, modelFormats, networkFormats, treeFormats } from "../../api/jobs/modelFormats.ts";
import { repeated, sheetOption } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { bytesText, figure, printable, table } from "../common/text.ts";
import { type FormatFlags, formatOption, statedByFlags } from "../data/formatOptions.ts";
import { DERIVE_OPTION, WHERE_OPTION } from "../jobs/derivationArguments.ts";
import type { TrainOptions } from "../train/options.ts";
import type { Trained } from "../train/train.ts";

interface Options extends Omit<TrainOptions, "force" | keyof FormatFlags>, FormatFlags {
	force?: true;
	passphraseFile?: string;
}

export function registerTrain(program: Command, bind: Bind): void {
	bind<Options>(
		program
			.command("train <file>")
			.description("train a differentially private model on a local file and export it")
			.requiredOption("--label <column>", "column to predict, from the file or --derive")
			.requiredOption(
				"--epsilon <number>",
				"maximum privacy loss per record, or per person with --person: 1 is strong, 8 is weak",
				positive,
			)
			.option("--delta <number>", "total delta; keep it far below 1 / the number of records", positive, 1e-6)
			.option("--person <column>", "column that identifies persons; epsilon then covers all rows of a person")
			.option(
				"--rows-per-person <count>",
				"average at most this many rows of each person in a round (default: the noisy median)",
				rowCount,
			)
			.option(...WHERE_OPTION, repeated)
			.option(...DERIVE_OPTION, repeated)
			.option(
				"--features <a,b>",
				"columns to learn from (default: all but the label and its sources); repeatable",
				repeated,
			)
			.option(
				"--schema, --description <name|file>",
				"public schema of the file; without one, part of epsilon is spent to estimate it",
			)
			.option(
				"--mapping <file>",
				"YAML file that maps the column names, units and codes of the file to --schema",
			)
			.addOption(
				declaring("--bounds <column=min,max>", "public bounds of a numeric or date column; repeatable"),
			)
			.addOption(
				declaring(
					"--categories <column=a,b>",
					"public categories of a column, or all classes of the label; repeatable",
				),
			)
			.addOption(declaring("--ignore <column>", "exclude a column; repeatable"))
			.addOption(formatOption("decimal"))
			.addOption(formatOption("dateFormat"))
			.addOption(formatOption("missingValues"))
			.addOption(sheetOption())
			.option(
				"--stream",
				"stream the file instead of loading it into memory; required for large files of persons",
			)
			.option(
				"--hidden <units>",
				"train a neural network with one hidden layer of this size instead of a linear model",
				positive,
			)
			.addOption(
				new Option(
					"--model <kind>",
					"train a tree model, exported with its feature effect curves, instead of a linear model",
				)
					.choices(["explainable_boosting", "boosted_trees"])
					.conflicts("hidden"),
			)
			.addOption(new Option("--format <format>", "file format").choices(modelFormats).default("onnx"))
			.option("--output <directory>", "output directory", "model")
			.option("--force", "overwrite existing files")
			.option(
				"--passphrase-file <file>",
				"passphrase of the node in the data directory, if it is not running",
			),
		async (
			session,
			[file = ""],
			{ passphraseFile, force = false, decimal, dateFormat, missingValues, ...given },
		) => {
			const formats = await statedByFlags({ decimal, dateFormat, missingValues });
			const options = { ...given, force, ...(await namedColumns(given)), ...formats };
			const { withNode } = await import("../train/commandNode.ts");
			const { requireOutputFolder } = await import("../train/outputFolder.ts");
			const { notProtected } = await import("../train/cardText.ts");
			const { train, withCost } = await import("../train/train.ts");
			let hasStarted = false;
			try {
				fittingFormat(options.format, options.model === undefined ? networkFormats : treeFormats);
				await requireOutputFolder(options);
				const trained = await withNode(session, { passphraseFile }, (client) => {
					hasStarted = true;
					return train(session, client, file, options);
				});
				session.out.result(trained, () => report(trained, notProtected(trained.unit)));
			} catch (error) {
				// Once training has started, its errors already state their privacy cost.
				throw hasStarted ? error : withCost(error);
			}
		},
	);
}

function declaring(flags: string, description: string): Option {
	return new Option(flags, description).argParser(repeated).conflicts("description");
}

/** Normalizes `--person` and splits `--features`, in which a name with a comma is quoted as in CSV. */
async function namedColumns({ person, features }: Pick<TrainOptions, "person" | "features">) {
	const { normalText } = await import("../../../src/data/features/text.ts");
	const { rowsOf } = await import("../../data/files/separator.ts");
	return {
		...(person === undefined ? {} : { person: normalText(person) }),
		...(features && { features: features.flatMap((text) => rowsOf(text, ",", true).flat()) }),
	};
}

function rowCount(text: string): number {
	const value = Number(text);
	if (Number.isInteger(value) && value >= 1 && value <= MAX_ROWS_PER_PERSON) return value;
	throw new InvalidArgumentError(`It must be a whole number from 1 to ${MAX_ROWS_PER_PERSON}.`);
}

function positive(text: string): number {
	const value = Number(text);
	if (value > 0 && Number.isFinite(value)) return value;
	throw new InvalidArgumentError("It must be a number above 0.");
}

function report(trained: Trained, notProtected: string): string {
	const { files, epsilon, delta, budget, dataset, job, warnings, unit } = trained;
	const { description, size, training } = epsilon;
	const costs = [
		...(description === 0 ? [] : [["schema", figure(description)]]),
		[`counting ${unit}s`, figure(size)],
		["training", figure(training)],
		["total, at most", figure(description + size + training)],
	];
	return [
		`${files.map((file) => `${file.path}  ${bytesText(file.sizeBytes)}`).join("\n")}`,
		"",
		...settingsLines(trained),
		`On the test set, with noise (95 % interval): ${qualityText(trained)}.`,
		...warnings.map((warning) => `warning: ${printable(warning)}`),
		"",
		table(["PRIVACY COST", "EPSILON"], costs, ""),
		"",
		`At delta ${delta}${unit === "person" ? ", per person" : ""}. Dataset ${dataset} has spent ${figure(budget.spent)} of its budget of ${figure(budget.limit)}.`,
		...(budget.unit === "mixed"
			? ["That total includes charges per record, so it is not a guarantee per person."]
			: []),
		`Not protected: ${notProtected}.`,
		`Predict with \`althing model predict ${job.slice(0, 12)} FILE\`, after \`althing start\` if the node is not running.`,
	].join("\n");
}

function settingsLines({ unit, rowsPerPerson, cohort }: Trained): string[] {
	const lines = (cohort?.facts ?? []).map(({ label, value }) => printable(`${label}: ${value}`));
	if (cohort !== undefined) lines.push(`size, with noise: ${cohort.size} ${unit}s`);
	if (rowsPerPerson !== undefined)
		lines.push(
			`unit of privacy: person; a round uses at most ${rowsPerPerson} of a person's rows, and metrics count each person once`,
		);
	return lines.length === 0 ? [] : [...lines, ""];
}

function qualityText(trained: Trained): string {
	const { accuracy, majorityAccuracy = 0, meanError, tooNoisy, unit } = trained;
	if (tooNoisy) return `${TOO_NOISY}; more ${unit}s or a larger epsilon would help`;
	if (meanError !== undefined) return `mean error ${errorText(trained)}`;
	if (accuracy === undefined) return "not evaluated";
	return `accuracy ${accuracyText(trained)}; majority class: ${Math.round(100 * majorityAccuracy)} %`;
}

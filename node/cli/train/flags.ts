/** Declares the options of `althing train`, in the groups and the order of its help. */

import { type Command, InvalidArgumentError, Option } from "commander";
import { MAX_ROWS_PER_PERSON } from "#src/jobs/keys/personLimits.ts";
import { MODEL_KINDS } from "#src/learning/modelKinds.ts";
import { modelFormats } from "../../api/jobs/modelFormats.ts";
import { DERIVE_OPTION, WHERE_OPTION } from "../../training/derivationArguments.ts";
import { headerLineOption, parseHorizons, parseInteger, repeated } from "../common/arguments.ts";
import { withEmbeddingFlags } from "../data/embeddingFlags.ts";
import { ACCEPT_OPTION, FILE_FLAG_KEYS, withFormatOptions } from "../data/formatOptions.ts";
import { GROUNDS, withGroundsFlags } from "../data/statement/flags.ts";
import { waitForOption } from "../jobs/waitForOption.ts";
import { ACCEPT_MAPPING_OPTION, ANSWER_OPTION, NO_PERSON_OPTION } from "./joint/fileFlags.ts";

/** The flags that describe a file or start a node. A registered dataset has its schema, and its node is running. */
const OF_A_FILE = [
	...["person", "description", "mapping", "bounds", "categories", "ignore"],
	...FILE_FLAG_KEYS,
	...["headerLine", "stream", "passphraseFile"],
	...GROUNDS,
];

/** The flags that configure differential privacy or choose a model. They conflict with `--exact`. */
export const PRIVATE_OPTIONS = ["epsilon", "delta", "rowsPerPerson", "sitesPerPerson", "model", "hidden"];

export function withTrainOptions(command: Command): Command {
	addMainOptions(command.optionsGroup("Main options:"));
	addSelectionOptions(command.optionsGroup("Choosing rows and columns:"));
	addModelOptions(command.optionsGroup("Choosing the model:"));
	addPrivacyOptions(command.optionsGroup("Differential privacy:"));
	addFederationOptions(command.optionsGroup("Training with --federation:"));
	addSurvivalOptions(command.optionsGroup("Survival models:"));
	withEmbeddingFlags(command.optionsGroup("Text and images:"));
	addSchemaOptions(command.optionsGroup("Describing the columns:"));
	addReadingOptions(command.optionsGroup("Reading the file:"));
	withGroundsFlags(command.optionsGroup("Purpose and legal basis:"));
	addRepetitionOptions(command.optionsGroup("Repeating a training:"));
	addOtherOptions(command.optionsGroup("Other options:"));
	return command;
}

function addMainOptions(command: Command): void {
	command
		.option(
			"--label <column>",
			"column to predict, which may be one that --derive computes; a file needs this option or --time",
		)
		.option(
			"--epsilon <number>",
			"maximum privacy loss for each record, or for each person if a column identifies persons; 1 is strong protection and 8 is weak",
			positive,
		)
		.addOption(
			new Option(
				"--exact",
				"train without noise, which gives no differential privacy; pass either this option or --epsilon",
			).conflicts(PRIVATE_OPTIONS),
		)
		.option(
			"--person <column>",
			"column of the file that identifies the person of each row, so that epsilon covers all rows of a person (default: a column named like patient_id)",
		)
		.option(...NO_PERSON_OPTION)
		.option(
			"--federation",
			"train together with the other members; if you pass a file, each member supplies its own",
		)
		.addOption(
			new Option(
				"--data <name>",
				"registered dataset to train on instead of a file; with --federation, it may be one that other members publish",
			).conflicts(OF_A_FILE),
		)
		.option("--output <directory>", "directory to write the model to", "model");
}

function addSelectionOptions(command: Command): void {
	command
		.option(
			"--features <a,b>",
			"columns to use as features; repeatable (default: all except the label and the columns that it is derived from)",
			repeated,
		)
		.addOption(declaring("--ignore <column>", "comma-separated columns of the file to leave out; repeatable"))
		.option(...WHERE_OPTION, repeated)
		.option(...DERIVE_OPTION, repeated);
}

function addModelOptions(command: Command): void {
	command
		.addOption(
			new Option(
				"--model <kind>",
				"with --epsilon, the kind of model to train (default: additive, or a linear model if an additive one would be refused)",
			).choices(MODEL_KINDS),
		)
		.option("--hidden <units>", "train a neural network with one hidden layer of this many units", positive)
		.addOption(
			new Option(
				"--format <format>",
				"file format of the exported model; xgboost trains explainable boosting unless you pass --model",
			)
				.choices(modelFormats)
				.default("onnx"),
		);
}

function addPrivacyOptions(command: Command): void {
	command
		.option(
			"--delta <number>",
			"total delta of the privacy guarantee; keep it far below 1 divided by the number of records",
			positive,
			1e-6,
		)
		.option(
			"--rows-per-person <count>",
			"maximum number of rows that each round averages for one person (default: 8)",
			rowCount,
		)
		.option(
			"--sites-per-person <count>",
			"with --federation, the maximum number of members that hold rows of the same person (default: 1)",
			positive,
		);
}

function addFederationOptions(command: Command): void {
	command
		.addOption(waitForOption())
		.option(
			"--yes",
			"do not ask for confirmation before estimating the file's schema and publishing its columns",
		)
		.option(
			"--expected-records <count>",
			"with --data and --epsilon, the approximate number of records or persons at all members together (default: estimated from this organization's dataset)",
			parseInteger,
		)
		.option(
			"--leave-sites-out",
			"with --exact, also cross-validate by leaving out each organization in turn; this reveals each organization's own totals",
		);
}

function addSurvivalOptions(command: Command): void {
	command
		.addOption(
			new Option(
				"--time <column>",
				"column with the time until the event or until censoring; use it with --event instead of --label",
			).conflicts("label"),
		)
		.option(
			"--event <event>",
			"class of the label whose risk is predicted; with --time, the column or column=value that marks the event",
		)
		.option(
			"--horizons <times>",
			"times at which to predict the risk of the event, such as 365,1825",
			parseHorizons,
		);
}

function addSchemaOptions(command: Command): void {
	command
		.option(
			"--schema, --description <name|file>",
			"public schema of the file; without it, a part of epsilon is spent on estimating the schema",
		)
		.option(
			"--mapping <file>",
			"YAML file that maps your file's column names, units and codes to those of --schema, or of the dataset that --again trains on",
		)
		.addOption(
			declaring("--bounds <column=min,max>", "publicly known range of a numeric or date column; repeatable"),
		)
		.addOption(
			declaring(
				"--categories <column=a,b>",
				"publicly known categories of a column, or all classes of the label; repeatable",
			),
		);
}

function addReadingOptions(command: Command): void {
	withFormatOptions(command)
		.option(...ACCEPT_OPTION)
		.addOption(headerLineOption().conflicts("description"))
		.option(
			"--stream",
			"stream the file instead of loading it into memory; a large file with a person column needs this option",
		);
}

function addRepetitionOptions(command: Command): void {
	command
		.option(
			"--again <name>",
			"add the file, or the dataset's new records, and repeat this earlier training with the same options",
		)
		.option(...ACCEPT_MAPPING_OPTION)
		.option(...ANSWER_OPTION, repeated);
}

function addOtherOptions(command: Command): void {
	command
		.option(
			"--name <name>",
			"with --data or --federation, the name of the job, and of the dataset if you pass a file (default: based on the dataset or the label)",
		)
		.option("--force", "overwrite existing files in the output directory")
		.option(
			"--passphrase-file <file>",
			"file with the node's passphrase, which is used if you train on a file without --federation and the node is not running",
		)
		.helpOption("-h, --help", "show this help");
}

function declaring(flags: string, description: string): Option {
	return new Option(flags, description).argParser(repeated).conflicts("description");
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

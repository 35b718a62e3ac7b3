/** `althing train`: declares the command's options, and trains on a file or a registered dataset. */

import { type Command, InvalidArgumentError, Option } from "commander";
import { MAX_ROWS_PER_PERSON } from "../../../src/jobs/keys/personLimits.ts";
import { MODEL_KINDS } from "../../../src/learning/modelKinds.ts";
import { fittingFormat, modelFormats, networkFormats, treeFormats } from "../../api/jobs/modelFormats.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { DERIVE_OPTION, WHERE_OPTION } from "../../training/derivationArguments.ts";
import { isTreeKind } from "../../training/models.ts";
import { misuse, requireConsistent, requireShareable } from "../../training/requests.ts";
import { headerLineOption, parseHorizons, parseInteger, repeated } from "../common/arguments.ts";
import type { Bind, Session } from "../common/session.ts";
import { type EmbeddingFlags, withEmbeddingFlags } from "../data/embeddingFlags.ts";
import {
	CELL_FORMAT_KEYS,
	type FormatFlags,
	statedByFlags,
	withFormatOptions,
} from "../data/formatOptions.ts";
import { GROUNDS, withGroundsFlags } from "../data/statement/flags.ts";
import { waitForOption } from "../jobs/waitForOption.ts";
import { ACCEPT_MAPPING_OPTION, ANSWER_OPTION } from "../train/joint/fileFlags.ts";
import type { TrainOptions } from "../train/options.ts";

interface Options extends Omit<TrainOptions, "force" | keyof FormatFlags>, FormatFlags, EmbeddingFlags {
	again?: string;
	acceptMapping?: true;
	answer?: string[];
	force?: true;
	passphraseFile?: string;
}

/** The flags that describe a file or start a node. A registered dataset has its schema, and its node is running. */
const OF_A_FILE = [
	...["person", "description", "mapping", "bounds", "categories", "ignore"],
	...CELL_FORMAT_KEYS,
	...["sheet", "headerLine", "stream", "passphraseFile"],
	...GROUNDS,
];

/** The flags that configure differential privacy or choose a model. They conflict with `--exact`. */
const PRIVATE_OPTIONS = ["epsilon", "delta", "rowsPerPerson", "sitesPerPerson", "model", "hidden"];

/** The choices that `--again` takes from the earlier training. */
const REPEATED_OPTIONS = [
	...PRIVATE_OPTIONS,
	...["data", "federation", "name", "label", "time", "event", "horizons", "exact", "format"],
	...["where", "derive", "features", "person", "description", "bounds", "categories", "ignore"],
	...["headerLine", "text", "image", "yes", "leaveSitesOut", "expectedRecords"],
	...GROUNDS,
];

export function registerTrain(program: Command, bind: Bind): void {
	const command = program.command("train [file]");
	bind<Options>(
		withFormatOptions(withGroundsFlags(withEmbeddingFlags(command)))
			.description("train a model on a file, a folder of images or a registered dataset, and export it")
			.addOption(
				new Option(
					"--data <name>",
					"dataset to train on, instead of a file; with --federation, it may be one that other members publish",
				).conflicts(OF_A_FILE),
			)
			.addOption(
				new Option(
					"--again <name>",
					"repeat an earlier training with its choices, after adding the file, or the dataset's new records",
				),
			)
			.option(...ACCEPT_MAPPING_OPTION)
			.option(...ANSWER_OPTION, repeated)
			.option("--federation", "train together with the other members; for a file, each of them names its own")
			.option(
				"--name <name>",
				"name of the job, with --data or --federation; a file's dataset gets it too (default: from the dataset or the label)",
			)
			.option(
				"--yes",
				"with a file and --federation, do not ask before measuring it and publishing its columns",
			)
			.addOption(waitForOption())
			.option("--label <column>", "column to predict, from the records or --derive; required for a file")
			.addOption(
				new Option(
					"--time <column>",
					"for a survival model, instead of --label: the time to the event or to censoring",
				).conflicts("label"),
			)
			.addOption(
				new Option(
					"--event <column[=value]>",
					"with --time: the column that says whether the event occurred",
				).conflicts("label"),
			)
			.option(
				"--horizons <times>",
				"with --time: the times at which to predict risks, such as 365,1825",
				parseHorizons,
			)
			.addOption(
				new Option(
					"--exact",
					"train without noise, and so without differential privacy, instead of --epsilon",
				).conflicts(PRIVATE_OPTIONS),
			)
			.option(
				"--leave-sites-out",
				"with --exact and --federation, also validate by leaving out each organization in turn; reveals each one's own totals",
			)
			.option(
				"--epsilon <number>",
				"maximum privacy loss per record, or per person if a column identifies persons: 1 is strong, 8 is weak",
				positive,
			)
			.option("--delta <number>", "total delta; keep it far below 1 / the number of records", positive, 1e-6)
			.option("--person <column>", "column that identifies persons; epsilon then covers all rows of a person")
			.option(
				"--rows-per-person <count>",
				"average at most this many rows of each person in a round (default: the noisy median of a file, or 8)",
				rowCount,
			)
			.option(
				"--sites-per-person <count>",
				"with --federation, the most members that hold rows of the same person (default: 1)",
				positive,
			)
			.option(
				"--expected-records <count>",
				"with --data, --federation and --epsilon, about how many records or persons all members have together (default: from this organization's)",
				parseInteger,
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
				"YAML file that maps the column names, units and codes of the file to --schema, or to the dataset of --again",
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
			.addOption(headerLineOption().conflicts("description"))
			.option(
				"--stream",
				"stream the file instead of loading it into memory; required for large files of persons",
			)
			.option("--hidden <units>", "train a neural network with one hidden layer of this size", positive)
			.addOption(
				new Option(
					"--model <kind>",
					"kind of model (default: additive, or linear if that would be refused)",
				).choices(MODEL_KINDS),
			)
			.addOption(new Option("--format <format>", "file format").choices(modelFormats).default("onnx"))
			.option("--output <directory>", "output directory", "model")
			.option("--force", "overwrite existing files")
			.option(
				"--passphrase-file <file>",
				"passphrase of the node in the data directory, if it is not running",
			),
		async (session, [file], { force = false, delta, ...flags }) => {
			if (flags.again !== undefined) {
				requireNoChoices(command);
				const { trainAgain } = await import("../train/again.ts");
				const output = command.getOptionValueSource("output") === "default" ? undefined : flags.output;
				return trainAgain(session, flags.again, file, { ...flags, force, output });
			}
			if (flags.acceptMapping || flags.answer) throw misuse("--accept-mapping and --answer need --again.");
			const options = { ...flags, force, ...(!flags.exact && { delta }), ...(await namedColumns(flags)) };
			requireOneForm(file, options);
			const { decimal, dateFormat, missingValues, encoding, layout, ...others } = options;
			if (file === undefined) return runTraining(session, undefined, others);

			const { CLASS_COLUMN, IMAGE_COLUMN, writeImageTable } = await import("../data/imageFolder.ts");
			const table = flags.image ? undefined : await writeImageTable(file, session.out);
			if (table && flags.federation)
				throw misuse(
					"In a federation, images need a dataset that the members have registered with `althing data describe` and `althing data add`. Name it with --data.",
				);
			const { label = table && CLASS_COLUMN, image = table && !flags.description ? [IMAGE_COLUMN] : [] } =
				flags;
			if ((label ?? flags.time) === undefined)
				throw misuse("required option '--label <column>' not specified");
			const formats = await statedByFlags({ decimal, dateFormat, missingValues, encoding, layout });
			// With a mapping, the schema has its own name for the person.
			const person = others.person ?? (flags.mapping === undefined ? table?.person : undefined);
			return runTraining(session, table?.path ?? file, { ...others, label, image, person, ...formats });
		},
	);
}

/**
 * The messages of a training can advise any of its flags, so this refusal says where the flag is accepted.
 * @throws AlthingError `usage.invalid`
 */
function requireNoChoices(command: Command): void {
	const given = command.options.find(
		(option) =>
			REPEATED_OPTIONS.includes(option.attributeName()) &&
			command.getOptionValueSource(option.attributeName()) === "cli",
	);
	if (given !== undefined)
		throw misuse(
			`--again repeats the choices of the earlier training, so it cannot be used with ${given.long}. To change one, run \`althing train --data DATASET\` with all of your choices, or train on the file anew if it concerns the schema.`,
		);
}

/** @throws AlthingError `usage.invalid` for a flag that would have no effect, `model.wrong_format` */
function requireOneForm(file: string | undefined, flags: Omit<Options, "force">): void {
	const { data, federation, where, derive, description: schema, mapping, text, image } = flags;
	if (flags.yes && (!federation || data !== undefined)) throw misuse("--yes needs a file and --federation.");
	if (flags.name !== undefined && !federation && data === undefined)
		throw misuse("--name needs --data or --federation.");
	if ((file === undefined) === (data === undefined)) throw misuse("Give either a file or --data NAME.");
	requireConsistent(flags);
	if (file !== undefined && federation) requireShareable({ where, derive, schema, mapping, text, image });
}

async function runTraining(
	session: Session,
	file: string | undefined,
	options: TrainOptions & EmbeddingFlags & Pick<Options, "passphraseFile">,
): Promise<void> {
	const { withNode } = await import("../train/commandNode.ts");
	const { requireOutputFolder } = await import("../train/outputFolder.ts");
	const { reportText } = await import("../train/result/reportText.ts");
	const { withCost } = await import("../../training/spending.ts");
	const { train } = await import("../train/train.ts");
	const isAloneOnFile = file !== undefined && !options.federation;
	try {
		if (isAloneOnFile)
			fittingFormat(options.format, isTreeKind(options.model) ? treeFormats : networkFormats);
		await requireOutputFolder(options);
		if (options.format === "tfjs" && (options.text?.length || options.image?.length))
			throw misuse("A model of text or images has no TensorFlow.js format. Omit --format.");
		const embedded = isAloneOnFile ? await chooseEncoders(session, options) : undefined;

		const trainAt = (client: RpcClient) => train(session, client, file, { ...options, embedded });
		const trained = isAloneOnFile
			? await withNode(session, options, trainAt)
			: await trainAt(await session.client());
		session.out.result(trained, () => reportText(trained));
	} catch (error) {
		throw withCost(error);
	}
}

/** Encoders need the node's configuration, and with it every technique, so they are loaded only for their flags. */
async function chooseEncoders(session: Session, flags: EmbeddingFlags) {
	if (![flags.text, flags.image, flags.encoder].some((values) => values?.length)) return [];
	return (await import("../data/encoders.ts")).embeddedColumns(session, flags);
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

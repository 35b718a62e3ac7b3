/** `althing train`: checks the combination of its options, and trains on a file or a registered dataset. */

import type { Command } from "commander";
import { misuse } from "../../api/misuse.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { requireConsistent, requireShareable } from "../../training/requests.ts";
import type { Bind, Session } from "../common/session.ts";
import type { EmbeddingFlags } from "../data/embeddingFlags.ts";
import { type FormatFlags, statedByFlags } from "../data/formatOptions.ts";
import { GROUNDS } from "../data/statement/flags.ts";
import { PRIVATE_OPTIONS, withTrainOptions } from "../train/flags.ts";
import type { TrainOptions } from "../train/options.ts";

interface Options extends Omit<TrainOptions, "force" | keyof FormatFlags>, FormatFlags, EmbeddingFlags {
	again?: string;
	acceptMapping?: true;
	answer?: string[];
	force?: true;
	passphraseFile?: string;
}

/** The choices that `--again` takes from the earlier training. */
const REPEATED_OPTIONS = [
	...PRIVATE_OPTIONS,
	...["data", "federation", "name", "label", "time", "event", "horizons", "exact", "format"],
	...["where", "derive", "features", "person", "description", "bounds", "categories", "ignore"],
	...["headerLine", "text", "image", "yes", "leaveSitesOut", "expectedRecords"],
	...GROUNDS,
];

export function registerTrain(program: Command, bind: Bind): void {
	const command = program
		.command("train [file]")
		.description("train a model on a file, a folder of images or a registered dataset, and export the model");
	bind<Options>(withTrainOptions(command), async (session, [file], { force = false, delta, ...flags }) => {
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
		if ((label ?? flags.time) === undefined) throw misuse("required option '--label <column>' not specified");
		const formats = await statedByFlags({ decimal, dateFormat, missingValues, encoding, layout });
		// With a mapping, the schema has its own name for the person.
		const person = others.person ?? (flags.mapping === undefined ? table?.person : undefined);
		return runTraining(session, table?.path ?? file, { ...others, label, image, person, ...formats });
	});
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
			`--again repeats the choices of the earlier training, so it cannot be used with ${given.long}. To change a choice, run \`althing train --data DATASET\` with all of your choices, or start a new training on the file if the change affects the schema.`,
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
		await requireOutputFolder(options);
		if (options.format === "tfjs" && (options.text?.length || options.image?.length))
			throw misuse("A text or image model cannot be exported in TensorFlow.js format. Omit --format.");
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

/** Normalizes `--person` and splits `--features`, in which a name with a comma is quoted as in CSV. */
async function namedColumns({ person, features }: Pick<TrainOptions, "person" | "features">) {
	const { normalText } = await import("#src/data/features/text.ts");
	const { rowsOf } = await import("../../data/files/separator.ts");
	return {
		...(person && { person: normalText(person) }),
		...(features && { features: features.flatMap((text) => rowsOf(text, ",", true).flat()) }),
	};
}

/** Refuses a training request whose options contradict each other, or would have no effect. */
import type { AlthingError } from "../../crypto/error.ts";
import { quoteForShell } from "../../src/shell.ts";
import { fittingFormat, networkFormats, survivalFormats, treeFormats } from "../api/jobs/modelFormats.ts";
import { misuse } from "../api/misuse.ts";
import { isTreeKind, requireOneModel, statedModel } from "./models.ts";
import type { CommonOptions } from "./options.ts";
import type { FileRequest } from "./run.ts";

/** The options that only a private training has, with their flags. */
const PRIVATE_OPTIONS = {
	delta: "--delta",
	rowsPerPerson: "--rows-per-person",
	sitesPerPerson: "--sites-per-person",
} as const;
/** The options that choose or tune a model. */
const MODEL_OPTIONS = { model: "--model", hidden: "--hidden", rounds: "--rounds" } as const;

/** @throws AlthingError `usage.invalid`, `model.wrong_format` */
export function requireConsistent(
	options: CommonOptions & { readonly waitFor?: unknown; readonly data?: string | undefined },
): void {
	const { federation, sitesPerPerson, waitFor, format, model, label, time, event, horizons } = options;
	if (!federation && sitesPerPerson !== undefined) throw misuse("--sites-per-person needs --federation.");
	if (!federation && waitFor !== undefined) throw misuse("--wait-for needs --federation.");
	if (time !== undefined && event === undefined)
		throw misuse("A survival model needs both --time and --event.");
	if (time !== undefined && label !== undefined) throw misuse("Give either --label, or --time and --event.");
	if (time === undefined && horizons !== undefined) throw misuse("--horizons needs --time and --event.");
	if (options.leaveSitesOut && !(federation && options.exact))
		throw misuse("--leave-sites-out needs --exact and --federation.");
	if (options.expectedRecords !== undefined && !(federation && options.data !== undefined && !options.exact))
		throw misuse("--expected-records needs --data, --federation and --epsilon.");
	requirePrivacyChoice(options);
	requireOneModel(options);
	if (format === undefined) return;
	if (time !== undefined) fittingFormat(format, survivalFormats);
	if (statedModel(options) !== undefined)
		fittingFormat(format, isTreeKind(model) ? treeFormats : networkFormats);
}

/**
 * Requires exactly one of `epsilon` and `exact`, and refuses the options that have no effect with `exact`.
 * @throws AlthingError `usage.invalid`
 */
function requirePrivacyChoice(options: CommonOptions): void {
	const { epsilon, exact = false, format = "onnx" } = options;
	if (exact === (epsilon !== undefined))
		throw misuse(
			`Give ${exact ? "only " : ""}one of --epsilon (to train with differential privacy) or --exact (to train without noise).`,
		);
	if (!exact) return;

	const findGiven = (flags: Readonly<Record<string, string>>) =>
		Object.entries(flags).find(([key]) => Reflect.get(options, key) !== undefined)?.[1];
	const privateFlag = findGiven(PRIVATE_OPTIONS);
	if (privateFlag !== undefined)
		throw misuse(`${privateFlag} is a setting of differential privacy, so it cannot be used with --exact.`);
	const modelFlag = findGiven(MODEL_OPTIONS);
	if (modelFlag !== undefined)
		throw misuse(
			`${modelFlag} cannot be used with --exact, which chooses the model and its number of rounds. To train another model without noise, submit a job file that names it.`,
		);
	if (format !== "onnx")
		throw misuse(`A model that is trained with --exact is exported as ONNX. Leave out --format ${format}.`);
}

/** @throws AlthingError `usage.invalid` */
export function requireConsistentFile({
	file,
	label,
	time,
	federation,
	name,
	where,
	derive,
}: FileRequest): void {
	if ((label ?? time) === undefined) throw misuse("Training on a file needs a label, the column to predict.");
	const declares = [file.bounds, file.categories, file.ignore, file.embedded].some((list) => list?.length);
	if (file.schema !== undefined && (declares || file.headerLine !== undefined))
		throw misuse(
			"A schema describes every column, so it cannot be combined with options that declare columns or specify the header line.",
		);
	if (!federation && name !== undefined) throw misuse("--name needs --data or --federation.");
	if (federation)
		requireShareable({
			where,
			derive,
			schema: file.schema,
			mapping: file.mapping,
			[file.embedded?.[0]?.kind ?? "text"]: file.embedded?.[0],
		});
}

/** @throws AlthingError `usage.invalid` for a flag of a file that needs a schema which the members have agreed on */
export function requireShareable(flags: Readonly<Record<string, unknown>>): void {
	const [flag] = Object.entries(flags).find(([, given]) => given !== undefined) ?? [];
	if (flag === "where" || flag === "derive")
		throw misuse(
			`In a federation, --${flag} needs --data NAME. First train on the file without --${flag}, which registers the dataset at every member.`,
		);
	if (flag !== undefined)
		throw misuse(
			`In a federation, --${flag} needs a dataset that the members have registered with \`althing data add\`. Name it with --data.`,
		);
}

/** @param earlier the choices of the latest training on the dataset, if this node has started one */
export function refuseWithoutLabel(
	dataset: string,
	{ label, time, event }: Pick<CommonOptions, "label" | "time" | "event"> = {},
): AlthingError {
	const problem = `Each training job on dataset ${dataset} must name the column to predict, because its schema has no label.`;
	if ((label ?? time) === undefined) return misuse(`${problem} Add --label COLUMN.`);

	const target = time === undefined ? ["--label", label!] : ["--time", time];
	const flags = event === undefined ? target : [...target, "--event", event];
	return misuse(
		`${problem} To predict the same as its last training, add \`${flags.map(quoteForShell).join(" ")}\`.`,
	);
}

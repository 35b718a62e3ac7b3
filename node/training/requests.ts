/** Refuses a training request whose options contradict each other, or would have no effect. */
import { AlthingError } from "../../crypto/error.ts";
import { fittingFormat, networkFormats, treeFormats } from "../api/jobs/modelFormats.ts";
import { requirePrivacyChoice } from "./exactOptions.ts";
import { isTreeKind, requireOneModel, statedModel } from "./models.ts";
import type { CommonOptions } from "./options.ts";
import type { FileRequest } from "./run.ts";

/** @throws AlthingError `usage.invalid`, `model.wrong_format` */
export function requireConsistent(options: CommonOptions & { readonly waitFor?: unknown }): void {
	const { federation, sitesPerPerson, waitFor, format, model, label, time, event, horizons } = options;
	if (!federation && sitesPerPerson !== undefined) throw misuse("--sites-per-person needs --federation.");
	if (!federation && waitFor !== undefined) throw misuse("--wait-for needs --federation.");
	if ((time === undefined) !== (event === undefined))
		throw misuse("A survival model needs both --time and --event.");
	if (time !== undefined && label !== undefined) throw misuse("Give either --label, or --time and --event.");
	if (time === undefined && horizons !== undefined) throw misuse("--horizons needs --time and --event.");
	requirePrivacyChoice(options);
	requireOneModel(options);
	if (format !== undefined && statedModel(options) !== undefined)
		fittingFormat(format, isTreeKind(model) ? treeFormats : networkFormats);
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
	if ((label ?? time) === undefined) throw misuse("A file needs a label, the column to predict.");
	const declares = [file.bounds, file.categories, file.ignore, file.embedded].some((list) => list?.length);
	if (file.schema !== undefined && (declares || file.headerLine !== undefined))
		throw misuse(
			"A schema describes every column, so it cannot be combined with declarations or a header line.",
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
			`In a federation, --${flag} needs --data NAME. Train on the file without it first, which registers that dataset at every member.`,
		);
	if (flag !== undefined)
		throw misuse(
			`In a federation, --${flag} needs a dataset that the members have registered with \`althing data add\`. Name it with --data.`,
		);
}

export function misuse(message: string): AlthingError {
	return new AlthingError("usage.invalid", message);
}

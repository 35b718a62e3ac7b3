/** Applies `--where`, `--derive`, `--features` and the flags that choose a label to a registered schema. It reads no record. */
import { AlthingError } from "../../crypto/error.ts";
import { compileDerivation, readableColumns, withSources } from "../../src/data/derivation/compile.ts";
import { derivedFeature } from "../../src/data/derivation/derivedFeature.ts";
import { effectiveSchema, labelName, listLabelColumns } from "../../src/data/derivation/effectiveSchema.ts";
import { recognizeEvent } from "../../src/data/derivation/eventClass.ts";
import { tokensOf } from "../../src/data/expressions/tokens.ts";
import { type DerivationKeys, derivationKeys } from "../../src/data/features/derivationKeys.ts";
import { columnsOf, type FeatureColumn } from "../../src/data/features/featureColumns.ts";
import { caseless, normalText } from "../../src/data/features/text.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { formatOption } from "../../src/shell.ts";
import { checkValue } from "../../src/yaml/issues.ts";
import { badDeclaration } from "./declarations.ts";
import { cohortKeysOf, derivedColumnOf } from "./derivationArguments.ts";
import type { CommonOptions, TrainOptions } from "./options.ts";
import { asExpression, shortConditionOf } from "./shortConditions.ts";

type CohortFlags = Pick<
	TrainOptions,
	"label" | "where" | "derive" | "features" | "time" | "event" | "horizons"
>;

export function hasCohortFlags({ where, derive, features, time }: CohortFlags): boolean {
	return (where ?? derive ?? features ?? time) !== undefined;
}

/** Returns the column that a request predicts: its label, or the column of `--event COLUMN=VALUE`. */
export function findPredicted({
	label,
	time,
	event,
}: Pick<CommonOptions, "label" | "time" | "event">): string | undefined {
	return time === undefined ? label : normalText(event!.split("=")[0]!);
}

/** Returns the flag that names the predicted column. A survival model refuses `--label`. */
export function choosePredictedFlag({ time }: Pick<CohortFlags, "time">): string {
	return time === undefined ? "--label" : "--event";
}

/** Returns the label if it is a column of the file, and undefined if it is derived. */
export function fileLabel({ label, derive = [] }: CohortFlags): string | undefined {
	return derive.some((text) => caseless(derivedColumnOf(text).name) === caseless(label)) ? undefined : label;
}

/** Whether a schema can only be used with other flags, or the flags with another schema. */
export function isCohortError(error: unknown): error is AlthingError {
	return error instanceof AlthingError && /^(?:data\.bad_derivation|expression\.)/.test(error.code);
}

/**
 * Returns the schema that the model is trained with. Of two classes, its label has the event second.
 * @throws AlthingError `usage.invalid`, `train.unclear_event`, `train.bad_declaration`, `data.bad_derivation`, `expression.*`
 */
export function trainedSchema(registered: DatasetSchema, flags: CohortFlags): DatasetSchema {
	const schema = applyFlags(registered, flags);
	const { label } = schema;
	if (label.kind !== "class" || label.classes.length > 2 || flags.event !== undefined) return schema;

	const event = recognizeEvent(label.classes);
	if (event === label.classes[0]) return applyFlags(registered, { ...flags, event });
	// Whoever writes a schema's own label states the order of its classes.
	if (event !== undefined || labelName(schema) === labelName(registered)) return schema;
	const choices = label.classes.map((one) => formatOption("--event", one)).join(" or ");
	throw new AlthingError(
		"train.unclear_event",
		`It is not clear which class of "${label.column}" is the event, whose risk the model predicts. Add ${choices}.`,
		{ column: label.column },
	);
}

/** Without a cohort flag, an event or another label, the result is `registered`. */
function applyFlags(registered: DatasetSchema, flags: CohortFlags): DatasetSchema {
	const label = normalText(flags.label) === labelName(registered) ? undefined : flags.label;
	if ((label ?? flags.event) === undefined && !hasCohortFlags(flags)) return registered;
	try {
		const columns = [...readableColumns(registered), ...derivedColumns(registered, flags)];
		const where = flags.where?.map((text) => asExpression(text, columns));
		const { time, event, horizons, features } = flags;
		const target = time === undefined ? { label, event } : { time, event, horizons };
		const keys = checked({ ...cohortKeysOf({ ...flags, where }), ...target, features });
		return effectiveSchema(registered, keys, "model");
	} catch (error) {
		if (!isCohortError(error)) throw error;
		// The messages name the keys of a job file.
		const message = error.message
			.replace(/^data\.derive\./, "--derive ")
			.replace(/\bdata\.(?=where|derive|label|features|time|event|horizons)/g, "--");
		throw new AlthingError(error.code, message, error.facts);
	}
}

/** Warns if the default features lack the registered label, because another label is predicted that is not computed from it. */
export function omittedLabelWarnings(
	schema: DatasetSchema,
	{ features }: Pick<CohortFlags, "features">,
): string[] {
	const { derivation } = schema;
	const name = derivation && labelName(derivation.from);
	if (derivation === undefined || name === undefined || features !== undefined) return [];
	const isFeature = columnsOf(schema.features).some((column) => column.name === name);
	if (isFeature || withSources(compileDerivation(derivation), listLabelColumns(schema)).has(name)) return [];
	return [
		`Column ${name} is not used as a feature, because it is the label in the dataset's schema. To use it, list it with the other features in --features.`,
	];
}

function checked(keys: object): DerivationKeys {
	return checkValue(keys, derivationKeys, { code: "usage.invalid", root: "flags" });
}

/** @throws AlthingError `train.bad_declaration` for a number or a date without bounds */
function derivedColumns(from: DatasetSchema, { derive }: CohortFlags): readonly FeatureColumn[] {
	const { derive: columns } = checked(cohortKeysOf({ derive }));
	if (columns === undefined) return [];
	const { derived } = compileDerivation({ from, columns });
	return columns.map((column) => {
		const { type } = derived.get(column.name)!;
		if (column.bounds !== undefined || (type.kind !== "number" && type.kind !== "date"))
			return derivedFeature(column, type);
		throw badDeclaration(
			column.name,
			`a derived ${type.kind} needs public bounds. Write ${formatOption("--derive", `${column.name}:MIN..MAX=${column.expression}`)}`,
		);
	});
}

/**
 * Returns the columns of a header that the cohort flags name. It needs no schema, so it works before one is measured.
 * @throws AlthingError `usage.invalid`, `expression.*`
 */
export function namedColumns(header: readonly string[], flags: CohortFlags): Set<string> {
	const { where = [], derive = [], features = [], time } = flags;
	const columns = header.map((name) => ({ name }));
	const namesIn = (text: string) =>
		tokensOf(text).flatMap(({ kind, value }) => (kind === "word" || kind === "name" ? [value] : []));
	const named = new Set(
		[
			...features,
			...(time === undefined ? [] : [time]),
			...where.flatMap((text) => shortConditionOf(text, columns)?.name ?? namesIn(text)),
			...derive.flatMap((text) => namesIn(String(derivedColumnOf(text).expression))),
		].map(caseless),
	);
	return new Set(header.filter((name) => named.has(caseless(name))));
}

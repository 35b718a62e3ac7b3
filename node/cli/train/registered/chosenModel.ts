/** Chooses a kind of model from public facts: the schema, epsilon, the number of members and this organization's public size. */
import { columnsOf } from "../../../../src/data/features/featureColumns.ts";
import { type DatasetSchema, privacyUnitOf } from "../../../../src/data/schema.ts";
import { networkFormats, treeFormats } from "../../../api/jobs/modelFormats.ts";
import { linearModel, type StatedModel } from "../models.ts";
import type { DatasetOptions } from "../options.ts";

export interface ChosenModel {
	readonly model: StatedModel;
	/** A clause that follows "because". */
	readonly reason: string;
}

/**
 * The records times epsilon, for each column and output, from which curves come close to their accuracy without noise.
 * Chosen on the development tables of `npm run bench -- untuned`.
 */
const MIN_SIGNAL_OF_CURVES = 1500;
const CURVES = { kind: "explainable_boosting" } as const;

/** Returns the models to try in order. A later one is for when the node refuses the earlier. */
export function chosenModels(
	schema: DatasetSchema,
	{ epsilon, format }: Pick<DatasetOptions, "epsilon" | "format">,
	{
		participants,
		declaredSize = 0,
	}: { readonly participants: number; readonly declaredSize?: number | undefined },
): ChosenModel[] {
	const linear = (reason: string) => ({ model: linearModel(schema), reason });
	const holds = (formats: readonly string[]) => formats.includes(format);
	if (!holds(networkFormats)) return [{ model: CURVES, reason: `--format ${format} holds only tree models` }];
	if (!holds(treeFormats)) return [linear(`--format ${format} holds no tree model`)];
	if (schema.derivation?.where !== undefined)
		return [linear("the size of the cohort is not public, and a linear model needs the fewest records")];
	const { label, features } = schema;
	const columns = columnsOf(features).length;
	const outputs = label.kind === "class" && label.classes.length > 2 ? label.classes.length : 1;
	const size = participants * declaredSize;
	const assumed =
		participants === 1 ? "" : ` (if each of the ${participants} members has this one's public size)`;
	const facts = `about ${size.toLocaleString("en")} ${privacyUnitOf(schema)}s${assumed} at epsilon ${epsilon}`;
	const curves = `a curve for each of ${columns} columns${outputs === 1 ? "" : ` and ${outputs} classes`}`;
	if (size * epsilon < MIN_SIGNAL_OF_CURVES * columns * outputs)
		return [linear(`${facts} are too few for ${curves}`)];
	return [
		{ model: CURVES, reason: `${facts} are enough for ${curves}` },
		linear(`this node would refuse ${CURVES.kind}`),
	];
}

/** The proposal of a job for which each member names a file, with or without noise. */
import { listLabelColumns, registeredSchemaOf } from "../../data/derivation/effectiveSchema.ts";
import { splitEventKey } from "../../data/derivation/survivalColumns.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { normalText } from "../../data/features/text.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import type { ProposedRange } from "../../jobs/keys/proposedRanges.ts";
import type { Specification } from "../../jobs/specification.ts";
import { isMeasuring } from "./followedBy.ts";

/** What a job that asks for files gives a member to compare its own file with. */
export interface Proposal {
	/** The schema to register the file with. In a training, its last columns are the targets, and every column may be missing. */
	readonly schema: DatasetSchema;
	/** The label, or the time column and the event column. A file must have them. */
	readonly targets: readonly string[];
	/** Without the columns whose histograms showed too little. */
	readonly ranges: readonly ProposedRange[];
	/** Set if the job validates a model: the dataset that the model was trained on. */
	readonly trainedOn?: string | undefined;
}

/** Returns the proposal of a resolved job, or undefined if the job takes no file. */
export function readProposal(spec: Specification): Proposal | undefined {
	if (!isMeasuring(spec)) return findDirectProposal(spec);
	const { description: schema } = spec.data;
	const { label, event, ranges = [] } = spec.followedBy;
	return { schema, targets: listTargets(schema, label, event), ranges };
}

interface FileKeys {
	readonly takesFile?: { readonly ranges?: ProposedRange[]; readonly targets?: string[] };
	readonly predictions?: { readonly trainedOn: string };
}

/** A validation, and a training without noise, need no measurement, so their own job asks for the files. */
function findDirectProposal(spec: Specification): Proposal | undefined {
	const { takesFile, predictions } = spec as FileKeys;
	const { description } = spec.data;
	if (takesFile === undefined || description === undefined) return undefined;
	const { ranges = [], targets = listLabelColumns(description) } = takesFile;
	const schema = registeredSchemaOf(description);
	return { schema, targets, ranges, ...(predictions && { trainedOn: predictions.trainedOn }) };
}

function listTargets({ features }: DatasetSchema, label: string, event: string | undefined): string[] {
	if (event === undefined) return [label];
	const names = columnsOf(features).map(({ name }) => name);
	return [label, splitEventKey(normalText(event), (name) => names.includes(name)).name];
}

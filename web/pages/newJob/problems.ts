/** Finds the place in the form of each problem that the node found in the job file. */
import type { ResultOf } from "../../rpc/types.ts";
import type { FormField, Group } from "../forms/fields.ts";

export interface PlacedProblem {
	/** A field, or an analysis as a whole. */
	readonly place?: FormField | Group | undefined;
	readonly message: string;
	/** The message after the name of its place. */
	readonly text: string;
}

/** @param groups the form that wrote the file, unless the file was edited as text */
export function placeProblem(
	{ key, line, message: stated, analysis: named }: ResultOf<"job.check">["problems"][number],
	groups: readonly Group[] = [],
): PlacedProblem {
	const index = named?.index ?? /^analyses\.(\d+)/.exec(key ?? "")?.[1];
	const analysis = groups.find((group) => group.analysis === Number(index));
	const isWhole = analysis !== undefined && named !== undefined;
	const field =
		isWhole || key === undefined
			? undefined
			: fieldAt(
					groups.flatMap(({ fields }) => fields),
					key,
				);

	const place = field ?? analysis;
	const names = place ? [analysis?.title, field?.label] : [line && `Line ${line}`, key];
	const where = names.filter(Boolean).join(", ");
	const message = requestFor(field) ?? (isWhole ? named.message : stated);
	return { place, message, text: where ? `${where}: ${message}` : message };
}

/** The node words a missing choice as a key of the file, such as a formula, that the form does not show. */
function requestFor(field: FormField | undefined): string | undefined {
	if (field?.options === undefined || field.value.length > 0) return undefined;
	return field.value === "" ? "Choose a column." : "Choose at least one.";
}

/** Finds a field whose key equals, contains or lies under this one. Of a value's parts, it is the first empty one. */
function fieldAt(fields: readonly FormField[], key: string): FormField | undefined {
	const parts = fields.filter(({ partOf }) => partOf === key);
	if (parts.length > 0) return parts.find(({ value }) => value.length === 0) ?? parts.at(-1);
	return fields.find((field) => `${key}.`.startsWith(`${field.key}.`) || field.key.startsWith(`${key}.`));
}

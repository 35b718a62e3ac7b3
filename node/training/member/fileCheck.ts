/** Compares a member's file with what a job expects, and decides through which mapping it is read. */
import { AlthingError } from "#crypto/error.ts";
import type { Misfit } from "#protocols/agreement/index.ts";
import { listLabelColumns } from "#src/data/derivation/effectiveSchema.ts";
import type { Mapping } from "#src/data/mapping/keys.ts";
import type { Proposal } from "#src/techniques/queries/proposal.ts";
import type { JsonObject } from "../../api/common.ts";
import type { FileFit, FitChoices, MatchRequest, Mismatch } from "../../api/jobs/fileFit.ts";
import { mappingFrom, schemaFrom } from "../../data/declarations.ts";
import { findOtherPersons, requireNamedColumns } from "../match/existingSchema.ts";
import type { Match } from "../match/matchFile.ts";
import type { JointParts } from "../runs/parts.ts";
import { buildNamedFile, type GivenFile } from "./ownFile.ts";

export type FileMatch = Match & { readonly header: readonly string[] };

/**
 * Registers nothing, and sends nothing.
 * @param inherited applies unless the operator gives a mapping
 * @param earlier the mapping of the same file for another job, which is then suggested
 * @throws AlthingError `data.bad_mapping`, or a read error
 */
export function matchGivenFile(
	{ run }: Pick<JointParts, "run">,
	given: GivenFile & Pick<FitChoices, "answers">,
	expected: Proposal,
	inherited?: Mapping,
	earlier?: Mapping,
): Promise<FileMatch> {
	const { schema } = expected;
	const isInherited = given.mapping === undefined;
	const isEmpty = Object.keys(given.mapping ?? {}).length === 0;
	const stated = isEmpty ? undefined : mappingFrom(given.mapping, schema);
	const mapping = isInherited ? inherited : stated;
	const file = buildNamedFile(given, schema, mapping);
	return run("match", {
		file,
		expected,
		options: {
			mapping,
			isInherited,
			earlier: isInherited ? earlier : undefined,
			answers: given.answers,
			stated: file.stated,
			// A validation states no ranges that would reveal another unit.
			...(expected.trainedOn !== undefined && { owner: "schema" as const }),
		},
	});
}

/** `data.match` for a schema. @throws AlthingError `data.bad_description`, and as {@link matchGivenFile} */
export async function matchForSchema(
	{ run }: Pick<JointParts, "run">,
	given: MatchRequest,
): Promise<FileFit> {
	const schema = schemaFrom(given.schema!);
	requireNamedColumns(schema, "The schema");
	const stated = mappingFrom(given.mapping, schema);
	const file = buildNamedFile(given, schema, stated);
	const { mismatches, mapping } = await run("match", {
		file,
		expected: { schema, targets: listLabelColumns(schema), ranges: [] },
		options: { mapping: stated, answers: given.answers, stated: file.stated, owner: "schema" },
	});
	const warnings = findOtherPersons(schema, mapping).map(({ problem }) => problem);
	return { mismatches, mapping: mapping as JsonObject, warnings };
}

/** How a file is read, or why it cannot be. */
export type Verdict =
	| { readonly mapping: Mapping; readonly unresolved: readonly Mismatch[] }
	| { readonly misfit: Misfit; readonly error: AlthingError };

const ERROR_CODES: Readonly<Record<Misfit, string>> = {
	columns: "data.wrong_columns",
	label: "data.unknown_label",
	values: "data.mapping_needed",
};
const COLUMN_CODES: readonly Mismatch["code"][] = ["renamed_column", "absent_column", "missing_column"];

/**
 * Applies a suggestion only if the operator has accepted it. An approval cannot be taken back, so an open question refuses
 * the file, unless the caller asks to read it as it is: with neither `acceptMapping` nor `strict`.
 */
export function judgeMatch(
	{ mismatches, mapping, unchanged }: Match,
	{ acceptMapping, strict }: FitChoices,
	targets: readonly string[],
): Verdict {
	const undecided = mismatches.filter(({ status }) => status !== "warning");
	const causes = undecided.filter(({ status }) => !acceptMapping || status !== "suggested");
	if (causes.length === 0)
		return { mapping, unresolved: mismatches.filter(({ status }) => status === "warning") };
	const isBlocked = causes.some(({ status }) => status === "blocking");
	if (!isBlocked && !acceptMapping && !strict && unchanged !== undefined)
		return { mapping: unchanged, unresolved: mismatches };

	const lacked = causes.filter(({ code }) => COLUMN_CODES.includes(code)).map(({ column }) => column);
	const label = causes.find(({ column, code }) => targets.includes(column) && code !== "other_unit");
	let misfit: Misfit = label === undefined ? "values" : "label";
	if (lacked.length > 0) misfit = "columns";

	let remedy = "Accept the suggested mapping with --accept-mapping, or pass your own with --mapping.";
	if (isBlocked) remedy = "Correct the file, or pass a mapping with --mapping.";
	if (causes.some(({ choices }) => choices)) remedy = "Answer each question, and accept the mapping.";
	const message = [
		"In its current form, the file does not match the schema.",
		...causes.map((one) => one.message),
		remedy,
	].join("\n");
	const facts = { columns: lacked, ...(label && { column: label.column }) };
	return { misfit, error: new AlthingError(ERROR_CODES[misfit], message, facts) };
}

/** Returns a warning for each mismatch that the file's mapping leaves as it is. */
export function describeUnresolved(unresolved: readonly Mismatch[]): string[] {
	return unresolved.map(({ status, message }) =>
		status === "suggested"
			? `${message} This was not applied, because the mapping was not accepted.`
			: message,
	);
}

/** These are stored and shown to privacy officers, so they name columns and quote no cell. */
export function summarizeUnresolved(unresolved: readonly Mismatch[]): string[] {
	const sentences = unresolved.flatMap(({ code, column, status }) => {
		const name = JSON.stringify(column);
		if (code === "other_unit" || code === "other_range")
			return `Column ${name} may have a different unit from the proposer's, and no mapping converts it.`;
		const isSpelling = code === "other_spelling" || (code === "unknown_values" && status === "question");
		return isSpelling
			? `Column ${name} has values that the proposer may spell differently, and no mapping translates them. If they are different categories, they need no translation.`
			: [];
	});
	return [...new Set(sentences)];
}

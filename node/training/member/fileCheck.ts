/** Compares a member's file with what a job expects, and decides through which mapping it is read. */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "../../../crypto/error.ts";
import type { Misfit } from "../../../protocols/agreement/index.ts";
import type { Mapping } from "../../../src/data/mapping/keys.ts";
import type { Proposal } from "../../../src/techniques/queries/proposal.ts";
import type { FitChoices, Mismatch } from "../../api/jobs/fileFit.ts";
import { mappingFrom } from "../../data/declarations.ts";
import type { Match } from "../match/matchFile.ts";
import type { JointParts } from "../runs/parts.ts";
import { buildNamedFile, type GivenFile } from "./ownFile.ts";

export type FileMatch = Match & { readonly header: readonly string[] };

/**
 * Registers nothing, and sends nothing.
 * @param inherited applies unless the operator gives a mapping
 * @throws AlthingError `data.bad_mapping`, or a read error
 */
export function matchGivenFile(
	{ run }: Pick<JointParts, "run">,
	given: GivenFile & Pick<FitChoices, "answers">,
	expected: Proposal,
	inherited?: Mapping,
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
		options: { mapping, isInherited, answers: given.answers, stated: file.stated },
	});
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

/** Applies a suggestion only if the operator has accepted it. */
export function judgeMatch(
	{ mismatches, mapping, unchanged }: Match,
	{ acceptMapping, strict }: FitChoices,
	targets: readonly string[],
): Verdict {
	const blocking = mismatches.filter(({ status }) => status === "blocking");
	if (blocking.length === 0 && acceptMapping)
		return { mapping, unresolved: mismatches.filter(({ status }) => status !== "suggested") };
	if (blocking.length === 0 && unchanged !== undefined && (!strict || isDeepStrictEqual(mapping, unchanged)))
		return { mapping: unchanged, unresolved: mismatches };

	const causes = acceptMapping ? blocking : mismatches.filter(({ status }) => status !== "warning");
	const lacked = causes.filter(({ code }) => COLUMN_CODES.includes(code)).map(({ column }) => column);
	const label = causes.find(({ column, code }) => targets.includes(column) && code !== "other_unit");
	let misfit: Misfit = label === undefined ? "values" : "label";
	if (lacked.length > 0) misfit = "columns";

	const remedy =
		blocking.length === 0
			? "Accept the suggested mapping with --accept-mapping, or pass your own with --mapping."
			: "Correct the file, or pass a mapping with --mapping.";
	const message = ["The file does not fit as it is.", ...causes.map((one) => one.message), remedy].join("\n");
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
